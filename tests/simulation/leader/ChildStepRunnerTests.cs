using Sched.Engine;
using Sched.Server.Storage;
using Sched.Testing;
using Sched.Tests.Simulation.Fakes;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>Tests that the leader cancels the children of a cancelled parent.</summary>
public sealed class ChildStepRunnerTests : IDisposable
{
    private const string Namespace = JobEngine.DefaultNamespace;
    private const string Group = "pages";

    // More than two steps.
    private const int ChildCount = (2 * Limits.MaxChildrenPerStep) + 1;

    private static readonly CancelJobs CancelParent = new(Namespace, [new JobRef("1"u8.ToArray())], Force: true);

    private readonly List<CorruptRecordException> _reported = [];
    private readonly FaultyReader _store;
    private readonly FaultFreeLeader _leader;

    public ChildStepRunnerTests()
    {
        var store = new MemoryStore();
        _store = new FaultyReader(store);
        _leader = new FaultFreeLeader(
            ownStore: store, readerOf: host => new CorruptionCheckingReader(_store, host, _reported.Add));
    }

    public void Dispose() => _leader.Dispose();

    [Fact]
    public void A_new_leader_cancels_the_children_of_a_parent_that_was_cancelled_before_its_term()
    {
        var children = SubmitFamily();

        _leader.ChangeTerm(betweenTerms: CancelParent);
        _leader.Rest(TimeSpan.FromSeconds(1));

        Assert.DoesNotContain(children, IsLive);
        Assert.Equal(0, CountReferences());
    }

    [Fact]
    public void A_child_with_a_lost_record_is_left_out_and_its_siblings_are_cancelled()
    {
        var children = SubmitFamily();
        _store.LostJobs.Add(children[300]);

        _leader.Run(() => _leader.Runtime.ProposeAsync("test", CancelParent));
        _leader.Rest(TimeSpan.FromSeconds(1));

        Assert.Equal([children[300]], children.Where(IsLive));
        Assert.NotEmpty(_reported);
        Assert.Equal(0, CountReferences());
    }

    private bool IsLive(long seq) => _leader.Read(engine => engine.Runs.IsLive(seq));

    private long CountReferences() => _leader.Read(static engine => engine.Waits.CountReferences(Namespace).InCluster);

    private long[] SubmitFamily()
    {
        long[] children = [];
        _leader.Run(async () =>
        {
            var parent = (await _leader.SubmitAsync(Namespace, "mail", jobs: 1))[0];
            await new HoldingWorker(_leader, "mail").ConnectAsync(slots: 1);
            var run = _leader.Read(engine => engine.Runs.FindStartedRun(parent))!.Value;
            children = await SubmitChildrenAsync(new LeaseRef(run.SessionNumber, parent, run.LeaseToken));
        });
        return children;
    }

    private async Task<long[]> SubmitChildrenAsync(LeaseRef lease)
    {
        var spec = new JobSpec { Body = World.BodyOf("") };
        var start = new RunChildren(lease, Group, ChildCount, default, ChildrenAction.Start)
        {
            QuotaBytes = ChildCount * RunChildren.GetQuotaBytes(spec, dependencyCount: 0),
        };
        await _leader.Runtime.ProposeAsync("test", start);
        var jobs = Enumerable.Range(0, ChildCount).Select(index => new NewJob
        {
            Id = _leader.Read(engine => engine.Families.CreateChildId(lease.Seq, Group, index)),
            Spec = spec,
            Child = new ChildRef(lease, Group, index),
        });

        var applied = await _leader.Runtime.ProposeAsync("test", new SubmitJobs(Namespace, [Group], [.. jobs]));
        Assert.All(applied.Result.Items, static item => Assert.Equal(ResultCode.Done, item.Code));
        return [.. applied.Result.Items.Select(static item => item.RunSeq)];
    }
}
