using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>Combines a suspended job and a dependent, which wait for the same job, with other features.</summary>
public sealed class WaitInteractionTests : IDisposable
{
    private const long Target = 1;
    private const long Suspended = 2;
    private const long Dependent = 3;
    private const long TargetDelayMs = 600_000;

    private static readonly WaitTarget[] Targets = [new(Target, IsBatch: false)];

    private static readonly JobSpec WithFollowUps = new() { OnSuccess = "a"u8.ToArray(), OnDead = "b"u8.ToArray() };

    private static readonly NewJob UniqueJob = KeyedEngine.Job("") with
    {
        Spec = WithFollowUps with
        {
            Unique = new UniqueRule("u"u8.ToArray(), UniqueScope.WhileActive, UniqueConflict.Replace),
        },
    };

    private static readonly NewJob DependentJob = KeyedEngine.Job("") with
    {
        Spec = WithFollowUps with { After = "after"u8.ToArray() },
        Dependencies = new Dependencies(Targets, WaitKind.WaitOnFailure),
    };

    private readonly KeyedEngine _cluster = new();
    private readonly SaveState _suspension;

    public WaitInteractionTests()
    {
        _cluster.Submit(KeyedEngine.Job("") with { DueMs = TargetDelayMs }, UniqueJob);
        _suspension = new SaveState(Assert.Single(_cluster.LeaseResumable()), 1, "row 7"u8.ToArray(), "load")
        {
            Suspension = new Suspension(Targets, Limits.DefaultSuspensionMs),
        };
    }

    private int FollowUpCount => _cluster.Engine.History.ListPendingFollowUps(10).Count;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void Saved_state_and_waits_survive_a_leader_change_and_a_restore()
    {
        StartWaits();

        _cluster.Apply(new NewTerm());
        _cluster.RestoreBackup(afterMs: 5_000);

        Assert.Empty(_cluster.LeaseResumable());
        FinishTarget();
        Assert.Equal([Suspended, Dependent], _cluster.LeaseResumable(2).Select(static lease => lease.Seq).Order());
        Assert.Equal("row 7", _cluster.FindSavedText(Suspended));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_cancelled_or_deleted_job_loses_its_state_and_wait_and_leaves_its_target(bool isDeleted)
    {
        StartWaits();
        JobRef[] jobs = [.. KeyedEngine.Ids(Suspended), .. KeyedEngine.Ids(Dependent)];

        var result = isDeleted
            ? _cluster.Apply(new DeleteJobs(KeyedEngine.Namespace, jobs))
            : _cluster.Apply(new CancelJobs(KeyedEngine.Namespace, jobs, Force: false));

        Assert.Equal([RunState.Cancelled, RunState.Cancelled], result.Items.Select(static item => item.State));
        Assert.Null(_cluster.FindSavedText(Suspended));
        Assert.Empty(_cluster.Engine.Waits.ListWaiters(Targets[0], 10));
        Assert.False(_cluster.Engine.Waits.IsPinned(Target));
        Assert.Equal(0, FollowUpCount);
        FinishTarget();
        Assert.Empty(_cluster.LeaseResumable());
    }

    [Fact]
    public void Follow_ups_start_only_when_the_waiting_jobs_finish()
    {
        StartWaits();
        FinishTarget();
        Assert.Equal(0, FollowUpCount);

        Array.ForEach(_cluster.LeaseResumable(2), lease => _cluster.AckLease(lease, AckType.Success));

        Assert.Equal(2, FollowUpCount);
    }

    [Fact]
    public void No_job_replaces_a_suspended_job()
    {
        StartWaits();

        Assert.Equal(ResultCode.UniqueConflict, _cluster.SubmitOne(UniqueJob).Code);

        Assert.NotNull(_cluster.FindSavedText(Suspended));
    }

    [Fact]
    public void The_result_of_a_target_counts_toward_the_quota_which_rejects_only_a_dependent()
    {
        Assert.Equal(ResultCode.Done, _cluster.SaveText(_suspension.Lease).Code);
        _cluster.Apply(new PutNamespace(KeyedEngine.Namespace, null)
        {
            Limits = new NamespaceLimits(PayloadBytes: Limits.MaxSavedStateBytes + Limits.MaxInlineResultBytes),
        });

        var submitted = _cluster.Apply(
            new SubmitJobs(KeyedEngine.Namespace, ["q"], [DependentJob, KeyedEngine.Job("")]));

        Assert.Equal([ResultCode.PayloadQuota, ResultCode.Done], submitted.Items.Select(static item => item.Code));
        var usedBytes = _cluster.GetUsedBytes();
        Assert.Equal(ResultCode.Done, _cluster.Apply(_suspension with { Number = 2 }).Code);
        Assert.Equal(usedBytes + Limits.QuotaBytesPerWaitTarget + Limits.MaxInlineResultBytes, _cluster.GetUsedBytes());
    }

    [Fact]
    public void The_target_of_a_suspension_stays_pinned_beyond_its_retention()
    {
        _cluster.Apply(_suspension);
        FinishTarget();

        _cluster.Advance(2 * Limits.DefaultSuccessRetentionHours * RetentionPolicy.HourMs);

        Assert.True(_cluster.Engine.Waits.IsPinned(Target));
        Assert.Equal(TargetStatus.Succeeded, _cluster.Engine.Waits.FindSuspension(Suspended)!.Targets[0].Status);
        _cluster.AckLease(Assert.Single(_cluster.LeaseResumable()), AckType.Success);
        Assert.False(_cluster.Engine.Waits.IsPinned(Target));
    }

    private void StartWaits()
    {
        Assert.Equal(ResultCode.Done, _cluster.Apply(_suspension).Code);
        _cluster.Submit(DependentJob);
    }

    private void FinishTarget()
    {
        _cluster.Advance(TargetDelayMs);
        var lease = Assert.Single(_cluster.LeaseResumable());
        Assert.Equal(Target, lease.Seq);
        _cluster.AckLease(lease, AckType.Success);
    }
}
