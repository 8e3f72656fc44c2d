using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;
using Sched.Tests.Model;
using Sched.Tests.Simulation.Fakes;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

public sealed class PayloadPrefetcherTests : IAsyncDisposable
{
    private const int Jobs = 300;

    private readonly VirtualTime _time = new(new DateTimeOffset(2026, 3, 1, 11, 0, 0, TimeSpan.Zero));
    private readonly SerialScheduler _scheduler = new(usesThreadPool: false);
    private readonly InMemoryJobStore _store = new();
    private readonly EngineHost _host;
    private readonly FakeLog _log;
    private readonly SlowReader _reader;
    private readonly Sink _sink = new();

    public PayloadPrefetcherTests()
    {
        _host = new EngineHost(_store);
        _reader = new SlowReader(_store, _time);
        _log = new FakeLog(_time, _host, new Random(1), new Transcript(_time)) { HasFaults = false };
        var random = new Random(2);
        Runtime = new LeaderRuntime(
            _log, _host, _scheduler, _time, _reader, () => (ulong)random.NextInt64(), new LeaderOptions(),
            NullLogger.Instance);
        Runtime.Start();
        _log.Elect();
        RunUntil(() => Runtime.IsLeading);
    }

    private LeaderRuntime Runtime { get; }

    public async ValueTask DisposeAsync()
    {
        var stopping = _scheduler.RunAsync(() => Runtime.DisposeAsync().AsTask());
        RunUntil(() => stopping.IsCompleted);
        await stopping;
        _host.Dispose();
    }

    [Fact]
    public void Jobs_submitted_long_ago_are_in_memory_when_they_are_due()
    {
        Run(() => OpenWorkerAsync(slots: Jobs));
        Run(() => SubmitAsync(TimeSpan.FromMinutes(5)));
        RunUntil(() => _sink.Delivered == Jobs);

        Assert.NotEmpty(_reader.ReadAt);
        Assert.All(_reader.ReadAt, at => Assert.InRange(at.TotalSeconds, 285, 299));
        Assert.Equal(Jobs, _reader.JobsRead);
        Assert.InRange(_time.Elapsed.TotalSeconds, 300, 300.1);
    }

    [Fact]
    public void Jobs_that_wait_for_a_slot_are_read_while_they_wait()
    {
        Run(() => SubmitAsync(TimeSpan.Zero));
        _log.Depose();
        RunUntil(() => !Runtime.IsLeading);
        _log.Elect();
        RunUntil(() => Runtime.IsLeading);

        // The new leader has none of the payloads in memory.
        Run(() => OpenWorkerAsync(slots: 1));
        RunUntil(() => _reader.JobsRead == Jobs);
        Assert.Equal(1, _sink.Delivered);
    }

    [Fact]
    public void No_payload_is_read_if_no_job_is_due()
    {
        Run(() => OpenWorkerAsync(slots: Jobs));
        Run(() => SubmitAsync(TimeSpan.FromHours(5)));
        RunUntil(() => _time.Elapsed > TimeSpan.FromHours(4));
        Assert.Equal(0, _reader.JobsRead);
    }

    private async Task OpenWorkerAsync(int slots)
    {
        await Runtime.ProposeAsync("test", new PutQueue("default", "mail", RunPolicy.Default));
        var hello = new WorkerHello("default", ["mail"], "worker", "", Limits.MaxSessionTtlMs, "", [], []);
        var session = await Runtime.Workers.OpenWorkerSessionAsync("worker", hello, _sink);
        session.SetCredit(slots, 0, 1 << 20);
        _ = KeepAliveAsync(session);
    }

    private async Task KeepAliveAsync(SessionConnection session)
    {
        while (_time.Elapsed < TimeSpan.FromDays(1))
        {
            await Task.Delay(TimeSpan.FromSeconds(10), _time);
            await session.KeepAliveAsync();
        }
    }

    private async Task SubmitAsync(TimeSpan delay)
    {
        NewJob[] jobs =
        [
            .. Enumerable.Range(0, Jobs).Select(i => new NewJob
            {
                Id = Encoding.UTF8.GetBytes($"job-{i}"),
                DueMs = (long)delay.TotalMilliseconds,
                DueIsDelay = true,
                Spec = new JobSpec { Body = new byte[100] },
            }),
        ];
        await Runtime.ProposeAsync("test", new SubmitJobs("default", ["mail"], jobs));
    }

    private void Run(Func<Task> work)
    {
        var running = _scheduler.RunAsync(work);
        RunUntil(() => running.IsCompleted);
        running.GetAwaiter().GetResult();
    }

    private void RunUntil(Func<bool> holds)
    {
        while (!holds())
        {
            if (!_scheduler.TryRunNextTask())
            {
                Assert.True(_time.RunNext(), "Nothing will ever happen again.");
            }
        }
    }

    /// <summary>A reader that takes 10 ms and records when it is called.</summary>
    private sealed class SlowReader(InMemoryJobStore store, VirtualTime time) : IPayloadReader
    {
        public List<TimeSpan> ReadAt { get; } = [];

        public int JobsRead { get; private set; }

        public async Task<JobRecord[]> ReadJobsAsync(long[] seqs)
        {
            ReadAt.Add(time.Elapsed);
            JobsRead += seqs.Length;
            await Task.Delay(TimeSpan.FromMilliseconds(10), time);
            var jobs = new JobRecord[seqs.Length];
            store.ReadJobs(seqs, jobs);
            return jobs;
        }

        public Task<ValueRecord[]> ReadValuesAsync(ValueKey[] keys) => throw new NotSupportedException();

        public Task<OutcomeRecord> ReadOutcomeAsync(long seq) => throw new NotSupportedException();
    }

    private sealed class Sink : IWorkerSink
    {
        public int Delivered { get; private set; }

        public void SendLeases(DeliveredBlock block)
        {
            Assert.All(block.Runs, run => Assert.Equal(run.Lease.Run.Seq, run.Job.Seq));
            Delivered += block.Runs.Length;
        }

        public void SendLeaseNotices(IReadOnlyList<LeaseNotice> notices) => Assert.Fail("Nothing was cancelled.");

        public void SendDrain() => Assert.Fail("No worker is drained.");

        public void SendRecall(IReadOnlyList<string> queues, IReadOnlyList<long> tokens) =>
            Assert.Fail("Nothing was paused.");

        public void OnClosed(string reason) => Assert.Equal(DisconnectReason.NotLeader, reason);
    }
}
