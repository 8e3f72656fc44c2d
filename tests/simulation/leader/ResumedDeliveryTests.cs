using Sched.Engine;
using Sched.Leader;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>Which workers get a job with saved state, and what they receive with it.</summary>
public sealed class ResumedDeliveryTests
{
    private const string Queue = "import";

    private static readonly TimeSpan Moment = TimeSpan.FromSeconds(2);

    [Fact]
    public void Only_a_worker_that_reads_saved_state_gets_it_even_when_it_is_redelivered()
    {
        using var leader = new FaultFreeLeader();
        leader.Run(async () =>
        {
            await leader.SubmitAsync("default", Queue, jobs: 1);
            var first = await Worker.OpenAsync(leader, readsSavedState: true);
            var lease = Assert.Single(first.Runs).Lease;
            Assert.Null(first.Runs[0].SavedState);
            Assert.Equal(ResultCode.Done, await first.SaveAsync(lease, number: 1));
            first.Session.SetCredit(0, 0, 0);
            await first.Session.ReleaseLeasesAsync([new RunRef(lease.Run.Seq, lease.Token)], [], isPrefetched: false);

            var old = await Worker.OpenAsync(leader, readsSavedState: false);
            var next = await Worker.OpenAsync(leader, readsSavedState: true);
            var resumed = await Worker.OpenAsync(leader, readsSavedState: true, next.Session.SessionIdText);

            Assert.Empty(old.Runs);
            Assert.Equal("step 1", Assert.Single(next.Runs).SavedState?.Step);
            Assert.Equal("step 1", Assert.Single(resumed.Runs).SavedState?.Step);
            Assert.Equal(0, resumed.Runs[0].SaveNumber);
            Assert.Equal(ResultCode.LeaseLost, await first.SaveAsync(lease, number: 2));
        });
    }

    [Fact]
    public void A_suspension_frees_the_slot_and_the_job_learns_of_its_timeout()
    {
        using var leader = new FaultFreeLeader();
        leader.Run(async () =>
        {
            var target = await leader.SubmitAsync("default", "other", jobs: 1);
            await leader.SubmitAsync("default", Queue, jobs: 2);
            var worker = await Worker.OpenAsync(leader, readsSavedState: true);
            var lease = Assert.Single(worker.Runs).Lease;
            var wait = new Suspension([new WaitTarget(target[0], IsBatch: false)], TimeoutMs: 5_000);

            Assert.Equal(ResultCode.Done, await worker.SaveAsync(lease, number: 1, wait));
            Assert.Equal(ResultCode.Duplicate, await worker.SaveAsync(lease, number: 1, wait));
            await leader.PauseAsync(Moment);
            Assert.Equal(2, worker.Runs.Count);

            worker.Session.SetCredit(slots: 2, prefetch: 0, bytes: 1 << 20);
            await leader.PauseAsync(3 * Moment);
            var again = worker.Runs[^1];
            Assert.Equal(lease.Run.Seq, again.Lease.Run.Seq);
            Assert.Equal(lease.Run.Attempt, again.Lease.Run.Attempt);
            Assert.True(again.HasWaitTimedOut);
        });
    }

    [Fact]
    public void A_session_gains_the_capability_when_the_feature_level_rises()
    {
        using var leader = new FaultFreeLeader(level: FeatureLevels.Initial);
        leader.Run(async () =>
        {
            await leader.SubmitAsync("default", Queue, jobs: 1);
            var worker = await Worker.OpenAsync(leader, readsSavedState: true);
            var lease = Assert.Single(worker.Runs).Lease;
            await Assert.ThrowsAsync<FeatureNotEnabledException>(() => worker.SaveAsync(lease, number: 1));

            await leader.Runtime.ProposeFeatureLevelAsync("test", FeatureLevels.Version1);
            Assert.Equal(ResultCode.Done, await worker.SaveAsync(lease, number: 1));
            await worker.Session.ReleaseLeasesAsync([new RunRef(lease.Run.Seq, lease.Token)], [], isPrefetched: false);
            await leader.PauseAsync(Moment);

            Assert.Equal("step 1", worker.Runs[^1].SavedState?.Step);
        });
    }

    // Has one slot, and keeps its leases.
    private sealed class Worker(FaultFreeLeader leader) : IWorkerSink
    {
        public SessionConnection Session { get; private set; } = null!;

        public List<DeliveredRun> Runs { get; } = [];

        public static async Task<Worker> OpenAsync(FaultFreeLeader leader, bool readsSavedState, string resume = "")
        {
            var worker = new Worker(leader);
            var hello = new WorkerHello("default", [Queue], "worker", "1", Limits.MaxSessionTtlMs, resume, [], [])
            {
                Capabilities = readsSavedState ? WorkerCapabilities.SavedState : default,
            };
            worker.Session = await leader.Runtime.Workers.OpenWorkerSessionAsync("test", hello, worker);
            worker.Session.SetCredit(slots: 1, prefetch: 0, bytes: 1 << 20);
            await leader.PauseAsync(Moment);
            return worker;
        }

        public async Task<ResultCode> SaveAsync(LeaseView lease, long number, Suspension? wait = null)
        {
            Assert.True(SessionIds.TryParse(Session.SessionIdText, out var id));
            var save = new SaveState(new LeaseRef(0, lease.Run.Seq, lease.Token), number, new byte[1], $"step {number}")
            {
                Suspension = wait,
            };
            return (await leader.Runtime.Workers.SaveStateAsync(id, save)).Code;
        }

        public void SendLeases(DeliveredBlock block) => Runs.AddRange(block.Runs);

        public void SendRecall(IReadOnlyList<string> queues, IReadOnlyList<long> tokens) =>
            Assert.Fail("Nothing is paused.");

        public void SendDrain() => Assert.Fail("No worker is drained.");

        public void SendLeaseNotices(IReadOnlyList<LeaseNotice> notices)
        {
        }

        public void OnClosed(string reason)
        {
        }
    }
}
