using Sched.Engine;
using Xunit;
using static Sched.Tests.Engine.FamilyCommands;
using static Sched.Tests.Engine.KeyedEngine;

namespace Sched.Tests.Engine;

/// <summary>A job with saved state or children is not replaced, and can still finish.</summary>
public sealed class BegunJobTests : IDisposable
{
    private readonly KeyedEngine _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData(KeyOrdering.None)]
    [InlineData(KeyOrdering.Block)]
    public void A_parent_finishes_before_the_latest_job_with_its_unique_key(KeyOrdering ordering)
    {
        _cluster.SetQueue(ordering: ordering);
        var job = Keyed(UniqueJob(UniqueConflict.Latest), "parent");
        var parent = _cluster.StartJob(job);
        var child = _cluster.AwaitChildren(parent, Job("child"))[0];

        var replaced = _cluster.SubmitOne(job).RunSeq;
        var latest = _cluster.SubmitOne(job).RunSeq;

        Assert.Equal(RunState.Cancelled, _cluster.GetState(replaced));
        Assert.Equal([child, parent.Seq, latest], RunAll());
    }

    [Fact]
    public void The_newer_job_does_not_hold_up_the_children_of_the_older_one_in_their_ordered_key()
    {
        _cluster.SetQueue(ordering: KeyOrdering.Block);
        var parent = _cluster.StartJob(UniqueJob(UniqueConflict.Latest));
        _cluster.SaveText(parent);
        var newer = _cluster.SubmitOne(Keyed(UniqueJob(UniqueConflict.Latest), "k")).RunSeq;

        var child = _cluster.AwaitChildren(parent, Job("k"))[0];

        Assert.Equal([child, parent.Seq, newer], RunAll());
    }

    [Fact]
    public void A_newer_job_cannot_join_a_batch_that_a_child_of_the_older_job_waits_for()
    {
        var name = "b"u8.ToArray();
        var batch = _cluster.Apply(new OpenBatch(Namespace, new NewJob { Id = name })).ReturnValue;
        _cluster.Submit(Job("") with { Id = "b/1"u8.ToArray(), BatchName = name, DueMs = 60_000 });
        _cluster.Apply(new CloseBatch(Namespace, "b"));
        var child = JobWith(new JobSpec { After = new byte[1] }) with
        {
            Dependencies = new([new WaitTarget(batch, IsBatch: true)], WaitKind.WaitOnFailure),
        };
        var parent = _cluster.StartJob(UniqueJob(UniqueConflict.Latest));
        _cluster.AwaitChildren(Group(parent, 1) with { QuotaBytes = 1 << 14 }, child);

        var member = _cluster.SubmitOne(
            UniqueJob(UniqueConflict.Latest) with { Id = "b/2"u8.ToArray(), BatchName = name });

        Assert.Equal(ResultCode.WaitCycle, member.Code);
    }

    [Fact]
    public void A_job_with_saved_state_keeps_its_retries_after_its_key_was_taken()
    {
        var older = _cluster.StartJob(UniqueJob(UniqueConflict.Latest));
        _cluster.SaveText(older);
        var newer = _cluster.SubmitOne(UniqueJob(UniqueConflict.Latest)).RunSeq;

        _cluster.AckLease(older, AckType.Retry);
        _cluster.Advance(60_000);

        Assert.Equal([older.Seq, newer], RunAll());
    }

    [Fact]
    public void A_dead_job_that_blocks_the_holder_of_its_unique_key_can_be_requeued()
    {
        _cluster.SetQueue(ordering: KeyOrdering.Block);
        var job = Keyed(UniqueJob(UniqueConflict.Latest), "k");
        var older = _cluster.StartJob(job);
        var newer = _cluster.SubmitOne(job).RunSeq;
        _cluster.AckLease(older, AckType.Fail);

        Assert.Equal(ResultCode.Done, _cluster.RequeueJob(older.Seq).Code);

        Assert.Equal([older.Seq, newer], RunAll());
    }

    private static NewJob Keyed(NewJob job, string key) =>
        job with { Spec = job.Spec with { Key = Job(key).Spec.Key } };

    // Returns the jobs in the order in which they ran. Only one may be ready at a time.
    private List<long> RunAll()
    {
        var seqs = new List<long>();
        while (_cluster.LeaseResumable(10) is { Length: > 0 } leases)
        {
            seqs.Add(Assert.Single(leases).Seq);
            _cluster.AckLease(leases[0], AckType.Success);
        }

        return seqs;
    }
}
