using System.Text;
using Sched.Engine;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>
/// A broken worker fails every job immediately, so it always has free slots and attracts more jobs. Jobs must not use
/// up their attempts on it, and healthy workers must not be slowed down.
/// </summary>
public sealed class BrokenWorkerTests : IDisposable
{
    private static readonly TimeSpan AtOnce = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly FaultFreeLeader _leader = new();
    private int _entries;

    public BrokenWorkerTests() => _leader.Applied += _ => _entries++;

    public void Dispose() => _leader.Dispose();

    [Fact]
    public void With_one_attempt_at_most_five_jobs_are_dead()
    {
        _leader.Run(async () =>
        {
            await PutQueueAsync(attempts: 1);
            var broken = await OpenAsync(AtOnce, static _ => AckType.Retry);
            var healthy = await OpenAsync(Second, static _ => AckType.Success);

            await _leader.SubmitAsync("default", "mail", 60);
            await WhenDoneAsync();

            Assert.Equal((55, 5), (Queue.SucceededCount, Queue.DeadCount));
            Assert.Equal((55, 5), (healthy.Starts.Count, broken.Starts.Count));
        });
    }

    [Fact]
    public void With_three_attempts_no_job_is_dead()
    {
        _leader.Run(async () =>
        {
            await PutQueueAsync(attempts: 3);
            await OpenAsync(AtOnce, static _ => AckType.Retry);
            await OpenAsync(Second, static _ => AckType.Success);

            await _leader.SubmitAsync("default", "mail", 60);
            await WhenDoneAsync();

            Assert.Equal((60, 0), (Queue.SucceededCount, Queue.DeadCount));
        });
    }

    [Fact]
    public void A_quarantined_worker_gets_one_job_at_a_time_with_exponential_backoff()
    {
        _leader.Run(async () =>
        {
            await PutQueueAsync(attempts: 3);
            var healthy = await OpenAsync(Second, static _ => AckType.Success);
            await _leader.SubmitAsync("default", "mail", 1);
            await WhenDoneAsync();
            var broken = await OpenAsync(AtOnce, static _ => AckType.Retry);

            var begin = _leader.Time.Elapsed;
            await _leader.SubmitAsync("default", "mail", 60);
            await WhenDoneAsync();

            // Ignore the first starts, because those jobs were granted before the worker's fifth failure put it in
            // quarantine. From then on, the leader grants it about one job per second to see whether it has recovered.
            var tries = broken.Starts.Where(start => start.At > begin + (Second / 2)).ToList();
            Assert.InRange(broken.Starts.Count - tries.Count, 5, 12);
            Assert.InRange(tries.Count, 3, 5);
            for (var i = 1; i < tries.Count; i++)
            {
                Assert.InRange((tries[i].At - tries[i - 1].At).TotalSeconds, 1 << i, (1 << i) + 1.1);
            }

            Assert.Equal((61, 0), (Queue.SucceededCount, Queue.DeadCount));
            Assert.Equal(61, healthy.Starts.Count);
            Assert.InRange(_entries, 1, 1_000);
        });
    }

    [Fact]
    public void One_success_ends_the_quarantine()
    {
        _leader.Run(async () =>
        {
            await PutQueueAsync(attempts: 3);
            var isBroken = true;
            await OpenAsync(Second, static _ => AckType.Success);
            await _leader.SubmitAsync("default", "mail", 1);
            await WhenDoneAsync();
            var quarantine = await OpenAsync(AtOnce, _ => isBroken ? AckType.Retry : AckType.Success);
            await _leader.SubmitAsync("default", "mail", 60);
            await _leader.PauseAsync(Second / 2);
            Assert.NotNull(Session(quarantine).QuarantinedUntilMs);

            isBroken = false;
            await WhenDoneAsync();

            Assert.Null(Session(quarantine).QuarantinedUntilMs);
            Assert.True(quarantine.Starts.Count > 40);
        });
    }

    [Fact]
    public void No_worker_is_quarantined_during_an_outage_that_affects_all_workers()
    {
        _leader.Run(async () =>
        {
            await PutQueueAsync(attempts: 2);
            var first = await OpenAsync(AtOnce, static _ => AckType.Retry);
            var second = await OpenAsync(AtOnce, static _ => AckType.Retry);

            var begin = _leader.Time.Elapsed;
            await _leader.SubmitAsync("default", "mail", 60);
            await WhenDoneAsync();

            Assert.Equal(120, first.Starts.Count + second.Starts.Count);
            Assert.Equal(60, Queue.DeadCount);
            Assert.Null(Session(first).QuarantinedUntilMs);
            Assert.InRange(_leader.Time.Elapsed - begin, Second, 2 * Second);
        });
    }

    [Fact]
    public void A_single_worker_gets_its_retries_when_they_are_due()
    {
        _leader.Run(async () =>
        {
            await PutQueueAsync(attempts: 20);
            var failures = 10;
            var only = await OpenAsync(AtOnce, _ => failures-- > 0 ? AckType.Retry : AckType.Success);

            var begin = _leader.Time.Elapsed;
            await _leader.SubmitAsync("default", "mail", 5);
            await WhenDoneAsync();

            Assert.Equal(15, only.Starts.Count);
            Assert.InRange(_leader.Time.Elapsed - begin, 2 * Second, 2.5 * Second);
        });
    }

    [Fact]
    public void A_job_that_fails_everywhere_slows_no_worker()
    {
        _leader.Run(async () =>
        {
            await PutQueueAsync(attempts: 100);
            var poison = (await _leader.SubmitAsync("default", "mail", 1))[0];
            var ackOf = AckType (long seq) => seq == poison ? AckType.Retry : AckType.Success;
            var workers = new[] { await OpenAsync(AtOnce, ackOf), await OpenAsync(AtOnce, ackOf) };

            for (var i = 0; i < 30; i++)
            {
                var submitted = _leader.Time.Elapsed;
                var jobs = await _leader.SubmitAsync("default", "mail", 2);
                await _leader.PauseAsync(Second);
                Assert.All(jobs, job => Assert.InRange(
                    workers.Select(worker => worker.Started.GetValueOrDefault(job)).Max() - submitted,
                    TimeSpan.Zero, TimeSpan.FromMilliseconds(100)));
            }

            // The job alternates between the workers, because each fails it immediately.
            Assert.All(workers, worker => Assert.InRange(worker.Starts.Count(start => start.Seq == poison), 10, 20));
        });
    }

    [Fact]
    public void A_retry_waits_ten_seconds_for_another_worker_without_blocking_other_jobs()
    {
        _leader.Run(async () =>
        {
            await PutQueueAsync(attempts: 3);
            var failed = 0L;
            var busy = await OpenAsync(25 * Second, static _ => AckType.Success, slots: 1);
            var held = await _leader.SubmitAsync("default", "mail", 1);
            var free = await OpenAsync(AtOnce, seq => seq == failed ? AckType.Retry : AckType.Success, slots: 1);
            var retried = failed = (await _leader.SubmitAsync("default", "mail", 1))[0];
            await _leader.PauseAsync(2 * Second);
            failed = 0;
            _entries = 0;

            var submitted = _leader.Time.Elapsed;
            var next = await _leader.SubmitAsync("default", "mail", 1);
            await _leader.PauseAsync(14 * Second);

            Assert.Equal(held, busy.Started.Keys);
            Assert.InRange(free.Started[next[0]] - submitted, TimeSpan.Zero, TimeSpan.FromMilliseconds(100));
            var starts = free.Starts.Where(start => start.Seq == retried).Select(static start => start.At).ToList();
            Assert.InRange(starts[1] - starts[0], 11 * Second, 12.5 * Second);
            Assert.InRange(_entries, 1, 30);
        });
    }

    [Fact]
    public void Cancelled_jobs_that_a_worker_skipped_do_not_block_other_jobs()
    {
        _leader.Run(async () =>
        {
            await PutQueueAsync(attempts: 3);
            await OpenAsync(400 * Second, static _ => AckType.Success, slots: 1);
            await _leader.SubmitAsync("default", "mail", 1);
            var free = await OpenAsync(AtOnce, seq => seq < 10 ? AckType.Retry : AckType.Success, slots: 1);
            await _leader.SubmitAsync("default", "mail", 5);
            await _leader.PauseAsync(Second / 10);
            JobRef[] jobs = [.. Enumerable.Range(1, 1_000).Select(i => new JobRef(Encoding.UTF8.GetBytes($"{i}")))];
            var once = new JobSpec { Policy = RunPolicy.Unset with { Delivery = Delivery.AtMostOnce } };
            for (var i = 0; i < 3; i++)
            {
                var submit = new SubmitJobs("default", ["mail"], [.. jobs.Select(
                    job => new NewJob { Id = (byte[])[.. job.Id.Span, (byte)('a' + i)], Spec = once })]);
                await _leader.Runtime.ProposeAsync("test", submit);
            }

            await _leader.PauseAsync(Second);
            for (var i = 0; i < 3; i++)
            {
                var cancel = new CancelJobs(
                    "default", [.. jobs.Select(job => new JobRef((byte[])[.. job.Id.Span, (byte)('a' + i)]))], false);
                await _leader.Runtime.ProposeAsync("test", cancel);
            }

            var next = await _leader.SubmitAsync("default", "mail", 1);
            await _leader.PauseAsync(2 * Second);

            Assert.Contains(next[0], free.Started.Keys);
        });
    }

    private QueueView Queue => _leader.Read(static engine => engine.Queues.GetView(1));

    private SessionView Session(FixedDurationWorker worker) => _leader.Read(
        engine => engine.Sessions.List(0, 10).Single(
            session => Sched.Leader.SessionIds.Format(session.Id) == worker.Session.SessionIdText));

    private async Task PutQueueAsync(int attempts) => await _leader.Runtime.ProposeAsync(
        "test", new PutQueue("default", "mail", new RunPolicy(attempts, 0, 0) { Delays = new RetryDelays(1_000) }));

    private Task<FixedDurationWorker> OpenAsync(TimeSpan handlerTime, Func<long, AckType> ackOf, int slots = 2) =>
        _leader.OpenAsync("default", "mail", slots, prefetch: 64, handlerTime, ackOf: ackOf);

    private async Task WhenDoneAsync()
    {
        while (_leader.Read(static engine => engine.Runs.LiveCount) > 0)
        {
            await _leader.PauseAsync(Second / 100);
        }
    }
}
