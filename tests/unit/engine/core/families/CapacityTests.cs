using Sched.Engine;
using Xunit;
using static Sched.Tests.Engine.FamilyCommands;
using static Sched.Tests.Engine.KeyedEngine;

namespace Sched.Tests.Engine;

/// <summary>Families in a full namespace, whose quota of ten jobs leaves groups a margin of five more.</summary>
public sealed class CapacityTests : IDisposable
{
    private const int Quota = 10;
    private const int Margin = 5;

    private KeyedEngine _cluster = new();

    // Jobs 1 to 10, which fill the quota.
    private LeaseRef[] _roots;

    public CapacityTests() => _roots = FillQuota();

    private PrecedenceView Precedence => _cluster.Engine.Capacity.GetPrecedence(1);

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData(Margin, 0)]
    [InlineData(Margin + 1, 1)]
    public void A_group_beyond_the_margin_is_admitted_with_precedence(int count, long holder)
    {
        _cluster.AwaitChildren(_roots[0], count);

        Assert.Equal(holder, Precedence.HolderSeq);
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(1, 2)]
    public void The_byte_quota_has_the_same_margin(long extraBytes, long holder)
    {
        const long Bytes = 100_000;
        _cluster.SetQuotas(new NamespaceLimits(PayloadBytes: Bytes));
        _cluster.Apply(Group(_roots[0], 1) with { QuotaBytes = Bytes });

        var result = _cluster.Apply(Group(_roots[1], 1) with { QuotaBytes = (Bytes / 2) - Quota + extraBytes });

        Assert.Equal((ResultCode.ChildrenMissing, holder), (result.Code, Precedence.HolderSeq));
    }

    [Fact]
    public void Children_ignore_the_submit_rate()
    {
        _cluster.SetQuotas(new NamespaceLimits(SubmitsPerSecond: 1));

        Assert.Equal(Margin, _cluster.AwaitChildren(_roots[0], Margin).Length);
    }

    [Fact]
    public void A_reservation_excludes_other_jobs_and_outlasts_the_lease_but_not_the_next_group()
    {
        Finish(_roots[1..]);
        _cluster.RunGroup(_roots[0], Quota - 1);
        _cluster.ReplaceSession();
        Assert.Equal(ResultCode.JobQuota, _cluster.SubmitOne(Job("")).Code);

        _cluster.RunGroup(_cluster.LeaseJob(1), 1, "other");

        Assert.Equal(ResultCode.Done, _cluster.SubmitOne(Job("")).Code);
    }

    [Fact]
    public void A_parent_waits_for_capacity_without_an_attempt_a_suspension_or_its_maximum_age()
    {
        var children = _cluster.AwaitChildren(_roots[0], Margin + 1);
        WaitForCapacity(_roots[1], 2);
        Assert.Empty(_cluster.Engine.Families.ListGroups(2));
        _cluster.Advance(Limits.PrecedenceTimeoutMs - 1);

        _cluster.RunJobs(AckType.Success, children[..2]);
        Assert.Equal(FamilyWait.Capacity, _cluster.GetRun(2).FamilyWait);
        _cluster.RunJobs(AckType.Success, children[2]);

        Assert.Equal(RunState.Scheduled, _cluster.AckLease(_cluster.LeaseJob(2), AckType.Retry).State);
        Assert.Equal((1, 0), (_cluster.GetRun(2).Attempts, _cluster.Engine.SavedStates.Find(2)!.SuspensionCount));
    }

    [Fact]
    public void The_oldest_family_is_admitted_first_and_keeps_its_room()
    {
        var child = _cluster.LeaseJob(_cluster.AwaitChildren(_roots[0], 1)[0]);
        var others = _cluster.AwaitChildren(_roots[2], Margin);
        WaitForCapacity(_roots[1], 2);
        WaitForCapacity(child, 2);

        _cluster.RunJobs(AckType.Success, others[..3]);

        Assert.Equal((RunState.Ready, RunState.Scheduled), (_cluster.GetState(child.Seq), _cluster.GetState(2)));
        WaitForCapacity(_roots[3], 1);
        Assert.Equal(2, _cluster.AwaitChildren(_cluster.LeaseJob(child.Seq), 2).Length);
    }

    [Fact]
    public void Precedence_passes_to_one_descendant_at_a_time_and_then_to_the_next_family()
    {
        var children = _cluster.AwaitChildren(_roots[1], Margin + 1);
        WaitForCapacity(_roots[0], Quota);
        var grandchildren = _cluster.AwaitChildren(_cluster.LeaseJob(children[0]), 2);
        WaitForCapacity(_cluster.LeaseJob(children[1]), 2);
        Assert.Equal(children[0], Precedence.HolderSeq);

        _cluster.RunJobs(AckType.Success, [.. grandchildren, children[0]]);
        Assert.Equal(children[1], Precedence.HolderSeq);
        _cluster.RunJobs(AckType.Success, children[1..]);
        Assert.Equal((2, RunState.Scheduled), (Precedence.HolderSeq, _cluster.GetState(1)));
        _cluster.RunJobs(AckType.Success, 2);

        Assert.Equal((1, RunState.Ready), (Precedence.HolderSeq, _cluster.GetState(1)));
    }

    [Fact]
    public void Parents_that_abandon_their_children_add_at_most_one_quota_per_timeout()
    {
        Assert.Equal(ResultCode.ChildrenMissing, _cluster.RunGroup(_roots[0], Quota).Code);
        Assert.All(Enumerable.Range(0, Quota - 1), index =>
            Assert.Equal(ResultCode.Done, _cluster.SubmitChild(_roots[0], index, Job("")).Code));
        Finish(_roots[0]);

        WaitForCapacity(_roots[1], Quota);
        _cluster.Advance(Limits.PrecedenceTimeoutMs - 1);
        Assert.Equal(RunState.Scheduled, _cluster.GetState(2));
        _cluster.Advance(1);

        Assert.Equal((2, RunState.Ready), (Precedence.HolderSeq, _cluster.GetState(2)));
    }

    [Fact]
    public void An_idle_family_loses_its_precedence_after_a_time_that_doubles()
    {
        var children = _cluster.AwaitChildren(_roots[0], Margin + 1);
        WaitForCapacity(_roots[1], Margin);
        WaitForCapacity(_roots[2], Margin);
        _cluster.Advance(Limits.PrecedenceTimeoutMs - 1);
        _cluster.SaveText(_cluster.LeaseJob(children[0]));

        AssertPassesAfter(Limits.PrecedenceTimeoutMs, from: 1, to: 2);
        AssertPassesAfter(2 * Limits.PrecedenceTimeoutMs, from: 2, to: 3);

        Assert.Equal([1, 2], Precedence.Lapsed);
        Assert.Equal(Margin, _cluster.AwaitChildren(_cluster.LeaseJob(2), Margin).Length);
    }

    [Fact]
    public void The_time_stops_doubling_so_that_the_youngest_family_gets_its_turn()
    {
        _cluster.AwaitChildren(_roots[0], Margin + 1);
        Array.ForEach(_roots[1..], root => WaitForCapacity(root, Margin));

        for (var seq = 1; seq < Quota; seq++)
        {
            AssertPassesAfter(Limits.PrecedenceTimeoutMs << Math.Min(seq - 1, 7), from: seq, to: seq + 1);
        }
    }

    [Fact]
    public void A_rewind_does_not_prolong_precedence_or_wake_a_waiting_parent()
    {
        _cluster.Advance(60_000);
        _cluster.AwaitChildren(_roots[0], Margin + 1);
        WaitForCapacity(_roots[1], Margin);

        Assert.Equal(ResultCode.Done, _cluster.Apply(new RewindTime(30_000, 0)).Code);

        AssertPassesAfter(Limits.PrecedenceTimeoutMs, from: 1, to: 2);
        Assert.Equal(FamilyWait.Children, _cluster.GetRun(1).FamilyWait);
    }

    [Fact]
    public void A_job_that_waits_for_capacity_can_start_over_or_be_cancelled_but_not_rescheduled()
    {
        _cluster.AwaitChildren(_roots[0], Margin + 1);
        WaitForCapacity(_roots[1], 1);
        WaitForCapacity(_roots[2], 1);
        var now = new RescheduleJobs(Namespace, Ids(2), 0, DueIsDelay: true, AllowDuplicateRun: false);

        Assert.Equal(ResultCode.InvalidState, _cluster.Apply(now).Items[0].Code);
        Assert.Equal(RunState.Ready, _cluster.RequeueJob(2, startsOver: true).State);
        Assert.Equal(RunState.Cancelled, _cluster.CancelJob(3).State);
        Assert.Empty(_cluster.Engine.Capacity.ListWaiters(1, 9));
    }

    [Fact]
    public void A_group_that_exceeds_the_job_quota_with_the_groups_of_its_ancestors_is_too_large()
    {
        var child = _cluster.LeaseJob(_cluster.AwaitChildren(_roots[0], 4)[0]);

        AssertTooLarge(FamilyLimit.Jobs, Group(child, Quota - 3));
        Assert.Equal(ResultCode.ChildrenMissing, _cluster.RunGroup(child, Quota - 4).Code);
    }

    [Fact]
    public void A_group_that_exceeds_the_byte_quota_with_the_kept_state_and_results_is_too_large()
    {
        const long NeededBytes = Limits.MaxSavedStateBytes + (2 * Limits.MaxInlineResultBytes) + ChildBytes;
        _cluster.SaveText(_roots[0]);
        _cluster.RunJobs(AckType.Success, _cluster.AwaitChildren(_roots[0], 2));
        var group = Group(_cluster.LeaseJob(1), 1, "next");

        _cluster.SetQuotas(new NamespaceLimits(PayloadBytes: NeededBytes - 1));
        AssertTooLarge(FamilyLimit.Bytes, group);
        _cluster.SetQuotas(new NamespaceLimits(PayloadBytes: NeededBytes));
        Assert.Equal(ResultCode.ChildrenMissing, _cluster.Apply(group).Code);
    }

    [Fact]
    public void A_group_that_exceeds_the_share_of_a_lone_namespace_is_too_large()
    {
        UseLevelThatLimitsSavedStates();
        var child = _cluster.LeaseJob(_cluster.AwaitChildren(_roots[0], 1)[0]);
        var group = Group(child, 1);

        AssertTooLarge(FamilyLimit.SavedStates, group with { ResumeLimits = new(2, 24) });
        AssertTooLarge(FamilyLimit.WaitReferences, group with { ResumeLimits = new(4, 22) });
        Assert.Equal(ResultCode.ChildrenMissing, _cluster.Apply(group with { ResumeLimits = new(4, 24) }).Code);
    }

    [Fact]
    public void A_first_save_beyond_the_share_uses_the_reserve_or_waits_and_saves_nothing()
    {
        UseLevelThatLimitsSavedStates();
        SaveState[] saves =
            [.. _roots.Select(lease => new SaveState(lease, 1, default, "") { ResumeLimits = new(2, 9) })];

        Assert.Equal(
            [ResultCode.Done, ResultCode.Done, ResultCode.WaitsForCapacity],
            saves[..3].Select(save => _cluster.Apply(save).Code));
        Assert.Equal(ResultCode.WaitsForCapacity, _cluster.Apply(saves[2]).Code);
        Assert.Equal((2, null), (Precedence.HolderSeq, _cluster.FindSavedText(3)));

        Finish(_roots[1]);
        Assert.Equal(ResultCode.Done, _cluster.Apply(saves[2] with { Lease = _cluster.LeaseJob(3) }).Code);
        Assert.Equal(0, _cluster.Engine.SavedStates.Find(3)!.EarlierFailureCount);
    }

    [Fact]
    public void A_family_that_has_lost_its_precedence_does_not_keep_the_reserve_from_the_job_that_it_waits_for()
    {
        UseLevelThatLimitsSavedStates();
        var save = new SaveState(_roots[0], 1, default, "") { ResumeLimits = new(2, 9) };
        var suspension = new Suspension([new WaitTarget(3, IsBatch: false)], Limits.MaxSuspensionMs);
        _cluster.Apply(save);
        _cluster.Apply(save with { Lease = _roots[1], Suspension = suspension });
        Assert.Equal(ResultCode.WaitsForCapacity, _cluster.Apply(save with { Lease = _roots[2] }).Code);

        AssertPassesAfter(Limits.PrecedenceTimeoutMs, from: 2, to: 3);
    }

    [Fact]
    public void While_the_cluster_rejects_children_the_parent_waits_longer_each_time_until_it_makes_progress()
    {
        var lease = _roots[0];
        var delays = Enumerable.Range(0, 7).Select(_ => RetryLater()).ToList();
        _cluster.SaveText(lease);

        Assert.Equal([10_000, 20_000, 40_000, 80_000, 160_000, 300_000, 300_000], delays);
        Assert.Equal(10_000, RetryLater());
        Assert.Equal(RunState.Scheduled, _cluster.AckLease(lease, AckType.Retry).State);

        long RetryLater()
        {
            Assert.Equal(ResultCode.Suspended, _cluster.RunGroup(lease, 1, action: ChildrenAction.RetryLater).Code);
            var delayMs = _cluster.GetRun(1).DueMs - _cluster.ClockMs;
            _cluster.Advance(delayMs);
            lease = _cluster.LeaseJob(1);
            return delayMs;
        }
    }

    private LeaseRef[] FillQuota()
    {
        _cluster.SetQuotas(new NamespaceLimits(Jobs: Quota));
        var policy = new RunPolicy(2, 1_000, 1_000) { MaxAgeMs = 5_000 };
        _cluster.Submit([.. Enumerable.Repeat(JobWith(new JobSpec { Policy = policy }), Quota)]);
        return _cluster.LeaseResumable(Quota);
    }

    private void UseLevelThatLimitsSavedStates()
    {
        _cluster.Dispose();
        _cluster = new KeyedEngine(FeatureLevels.Version1);
        _roots = FillQuota();
    }

    private void Finish(params LeaseRef[] leases) =>
        Array.ForEach(leases, lease => _cluster.AckLease(lease, AckType.Success));

    private void WaitForCapacity(LeaseRef parent, int count)
    {
        Assert.Equal(ResultCode.Suspended, _cluster.RunGroup(parent, count).Code);
        var run = _cluster.GetRun(parent.Seq);
        Assert.Equal((RunState.Scheduled, FamilyWait.Capacity, 0), (run.State, run.FamilyWait, run.Attempts));
    }

    private void AssertPassesAfter(long timeoutMs, long from, long to)
    {
        _cluster.Advance(timeoutMs - 1);
        Assert.Equal((from, RunState.Scheduled), (Precedence.HolderSeq, _cluster.GetState(to)));
        Assert.Equal(_cluster.ClockMs + 1, _cluster.Engine.DueRunQueries.NextDueMs);
        _cluster.Advance(1);
        Assert.Equal((to, RunState.Ready), (Precedence.HolderSeq, _cluster.GetState(to)));
    }

    private void AssertTooLarge(FamilyLimit limit, RunChildren group)
    {
        var result = _cluster.Apply(group);
        Assert.Equal((ResultCode.FamilyTooLarge, limit), (result.Code, (FamilyLimit)result.ReturnValue));
    }
}
