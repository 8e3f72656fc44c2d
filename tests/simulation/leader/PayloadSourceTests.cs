using Microsoft.Extensions.Logging.Abstractions;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;
using Sched.Tests.Model;
using Sched.Tests.Simulation.Fakes;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

public sealed class PayloadSourceTests : IDisposable
{
    private readonly EngineHost _host = new(new InMemoryJobStore());
    private readonly RecordingReader _reader = new();
    private readonly PayloadSource _source;

    public PayloadSourceTests()
    {
        var time = new VirtualTime(new DateTimeOffset(2026, 3, 1, 11, 0, 0, TimeSpan.Zero));
        Command[] commands =
        [
            new Genesis(0, new HashKey(1, 2), Guid.NewGuid(), FeatureLevels.MaxSupported),
            new PutQueue(JobEngine.DefaultNamespace, "mail", RunPolicy.Default),
        ];
        _host.RunLocked(engine =>
        {
            var header = new EntryHeader(engine.LastAppliedIndex + 1, 1, 1, 1);
            engine.Apply(in header, commands, new Result[commands.Length], new Effects());
        });
        _source = new PayloadSource(
            _host, _reader, new LeaderClock(time), time, new LeaderOptions(), NullLogger.Instance);
    }

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task Jobs_of_alternating_keys_are_read_once_in_submit_order_and_delivered_in_lease_order()
    {
        long[] seqs = [1, 3, 5, 7, 2, 4, 6, 8];
        _host.JobCache.Enable();
        _host.JobCache.Add(new JobRecord { Seq = 5 });

        var block = await LoadAsync(seqs);

        Assert.Equal(["jobs 1 2 3 4 6 7 8"], _reader.Reads);
        Assert.Equal(seqs, block.Runs.Select(static run => run.Job.Seq).ToArray());
    }

    [Fact]
    public async Task Jobs_of_grouped_keys_are_first_read_as_slices()
    {
        await LoadAsync([11, 12, 13, 14, 1, 2, 3, 4]);

        Assert.Equal("slices 11 12 13 14 1 2 3 4", _reader.Reads[0]);
    }

    [Fact]
    public async Task A_job_that_finished_after_its_grant_is_not_delivered()
    {
        var job = new NewJob { DueIsDelay = true, Spec = new JobSpec() };
        Command[] commands =
        [
            new SubmitJobs(JobEngine.DefaultNamespace, ["mail"], [job, job with { Id = "gone"u8.ToArray() }]),
            new CancelJobs(JobEngine.DefaultNamespace, [new JobRef("gone"u8.ToArray())], Force: true),
        ];
        _host.RunLocked(engine => Array.ForEach(commands, command => engine.Apply(
            new EntryHeader(engine.LastAppliedIndex + 1, 1, 1, engine.FeatureLevel), [command], new Result[1],
            new Effects())));

        var block = await LoadAsync([1, 2]);

        Assert.Equal(1, Assert.Single(block.Runs).Job.Seq);
        Assert.Empty(block.UnreadableLeases);
    }

    private Task<DeliveredBlock> LoadAsync(long[] seqs)
    {
        var firstToken = new FencingToken(1);
        var leases = seqs.Select((seq, i) =>
            new LeaseView(1, new LeasedRun(seq, 1, 0, 0, 0, IsCancelling: false), firstToken.Plus(i), 1_000, 2_000));
        return _source.LoadLeasedJobsAsync(firstToken, [.. leases], static () => true);
    }

    /// <summary>A store in which every job exists, but none is in a block.</summary>
    private sealed class RecordingReader : IPayloadReader
    {
        public List<string> Reads { get; } = [];

        public Task<JobRecord[]> ReadJobsAsync(long[] seqs)
        {
            Reads.Add($"jobs {string.Join(' ', seqs)}");
            return Task.FromResult(Array.ConvertAll(seqs, static seq => new JobRecord { Seq = seq }));
        }

        public Task<BlockRecord[]?> ReadBlockSlicesAsync(long[] seqs)
        {
            Reads.Add($"slices {string.Join(' ', seqs)}");
            return Task.FromResult<BlockRecord[]?>(null);
        }

        public Task<ValueRecord[]> ReadValuesAsync(ValueKey[] keys) => throw new NotSupportedException();

        public Task<OutcomeRecord> ReadOutcomeAsync(long seq) => throw new NotSupportedException();
    }
}
