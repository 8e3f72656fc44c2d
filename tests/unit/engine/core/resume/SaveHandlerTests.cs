using Sched.Engine;
using Xunit;
using static Sched.Tests.Engine.KeyedEngine;

namespace Sched.Tests.Engine;

/// <summary>A handler saves state, which stays while its job can run again.</summary>
public sealed class SaveHandlerTests : IDisposable
{
    private readonly KeyedEngine _cluster = new();

    private long UsedBytes => _cluster.Engine.Namespaces.Find(Namespace)!.UsedQuotaBytes;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void A_delayed_or_repeated_save_does_not_replace_a_later_save()
    {
        var lease = Start();

        Assert.Equal(ResultCode.Done, _cluster.SaveText(lease, 2, "b").Code);
        Assert.Equal(ResultCode.Duplicate, _cluster.SaveText(lease, 1, "a").Code);
        Assert.Equal(ResultCode.Duplicate, _cluster.SaveText(lease, 2, "c").Code);
        Assert.Equal("b", _cluster.FindSavedText(1));
    }

    [Fact]
    public void An_expired_lease_cannot_save_and_the_next_lease_counts_from_1()
    {
        var old = Start();
        _cluster.SaveText(old, 5, "a");
        _cluster.ReplaceSession();
        Assert.Equal(ResultCode.LeaseLost, _cluster.SaveText(old, 6).Code);

        var next = Assert.Single(_cluster.LeaseResumable());
        Assert.Equal(ResultCode.Done, _cluster.SaveText(next, 1, "b").Code);
        Assert.Equal(ResultCode.LeaseLost, _cluster.SaveText(next with { Token = old.Token }, 7).Code);
        Assert.Equal(ResultCode.LeaseLost, _cluster.SaveText(next with { Session = old.Session }, 7).Code);
        Assert.Equal(ResultCode.LeaseLost, _cluster.SaveText(next with { Seq = long.MinValue }, 7).Code);
        Assert.Equal("b", _cluster.FindSavedText(1));
    }

    [Theory]
    [InlineData(1, Limits.MaxSavedStateBytes, Limits.MaxNameChars, ResultCode.Done)]
    [InlineData(1, 0, 0, ResultCode.Done)]
    [InlineData(0, 0, 0, ResultCode.OutOfBounds)]
    [InlineData(1, Limits.MaxSavedStateBytes + 1, 0, ResultCode.OutOfBounds)]
    [InlineData(1, 0, Limits.MaxNameChars + 1, ResultCode.OutOfBounds)]
    public void The_number_state_and_step_are_bounded(long number, int bytes, int chars, ResultCode expected) =>
        Assert.Equal(
            expected, _cluster.Apply(new SaveState(Start(), number, new byte[bytes], new string('s', chars))).Code);

    [Theory]
    [InlineData(1, Delivery.AtLeastOnce)]
    [InlineData(0, Delivery.AtMostOnce)]
    public void A_job_with_one_attempt_cannot_save(int maxAttempts, Delivery delivery)
    {
        var lease = Start(new RunPolicy(maxAttempts, 0, 0) { Delivery = delivery });

        Assert.Equal(ResultCode.SingleAttempt, _cluster.SaveText(lease).Code);
        Assert.Null(_cluster.Engine.SavedStates.Find(1));
    }

    [Fact]
    public void The_first_save_counts_toward_a_full_quota_and_success_returns_it()
    {
        var lease = Start();
        var neededBytes = UsedBytes + Limits.MaxSavedStateBytes;

        SetByteQuota(1);
        Assert.Equal(ResultCode.Done, _cluster.SaveText(lease).Code);
        Assert.Equal(neededBytes, UsedBytes);
        Assert.Equal(ResultCode.Done, _cluster.SaveText(lease, 2, "longer").Code);
        Assert.Equal(neededBytes, UsedBytes);

        _cluster.AckLease(lease, AckType.Success);
        Assert.Null(_cluster.Engine.SavedStates.Find(1));
        Assert.Equal(0, UsedBytes);
    }

    [Fact]
    public void A_save_reports_that_the_job_is_cancelling()
    {
        var lease = Start();
        _cluster.Apply(new CancelJobs(Namespace, Ids(1), Force: false));

        var (first, repeated) = (_cluster.SaveText(lease), _cluster.SaveText(lease));

        Assert.Equal((ResultCode.Done, 1L), (first.Code, first.ReturnValue));
        Assert.Equal((ResultCode.Duplicate, 1L), (repeated.Code, repeated.ReturnValue));
    }

    [Fact]
    public void A_release_after_a_save_uses_no_attempt_and_no_free_return()
    {
        _cluster.Submit("");
        for (var i = 0; i < 3 * Limits.MaxUncountedReleases; i++)
        {
            var lease = Assert.Single(_cluster.LeaseResumable());
            if (i % 3 != 1)
            {
                _cluster.SaveText(lease);
            }

            _cluster.ReleaseStarted(lease);
        }

        Assert.Equal(0, _cluster.Engine.Runs.Find(1)!.Value.Attempts);
        _cluster.ReleaseStarted(_cluster.LeaseResumable()[0]);
        Assert.Equal(1, _cluster.Engine.Runs.Find(1)!.Value.Attempts);
    }

    [Fact]
    public void A_worker_that_cannot_read_saved_state_gets_only_the_other_jobs()
    {
        SaveAndRelease(Start());
        _cluster.Submit("");

        Assert.Equal([2], _cluster.LeaseSeqs());
        Assert.False(CanLease(readsSavedState: false));
        Assert.True(CanLease(readsSavedState: true));
        Assert.Equal(1, Assert.Single(_cluster.LeaseResumable()).Seq);
    }

    [Fact]
    public void A_skipped_job_with_saved_state_does_not_block_a_skipped_retry()
    {
        SaveAndRelease(Start());
        _cluster.Submit("");
        _cluster.Apply(new OpenSession(new SessionId(2, 1), Namespace, ["q"], Limits.DefaultSessionTtlMs, "idle"));
        _cluster.Ack(AckType.Retry, _cluster.Lease(1));
        _cluster.Advance(_cluster.Engine.Runs.Find(2)!.Value.DueMs - _cluster.ClockMs);
        Assert.Empty(_cluster.LeaseSeqs());

        _cluster.Advance(10_000);

        Assert.Equal([2], _cluster.LeaseSeqs());
    }

    [Fact]
    public void A_skipped_job_of_a_paused_key_does_not_hide_another_job()
    {
        _cluster.Submit("a");
        SaveAndRelease(_cluster.LeaseResumable()[0]);
        Assert.Empty(_cluster.LeaseSeqs());
        _cluster.Pause("a");

        _cluster.Submit("b");

        Assert.True(CanLease(readsSavedState: false));
    }

    [Theory]
    [InlineData(AckType.Retry, false)]
    [InlineData(AckType.Retry, true)]
    [InlineData(AckType.Fail, false)]
    [InlineData(AckType.Fail, true)]
    public void A_requeue_keeps_the_state_and_child_IDs_unless_it_starts_over(AckType failure, bool startsOver)
    {
        var lease = Start();
        var (childId, usedBytes) = (_cluster.Engine.Families.CreateChildId(1, "g", 0), UsedBytes);
        _cluster.SaveText(lease);
        _cluster.AckLease(lease, failure);

        _cluster.Apply(new RequeueJobs(Namespace, Ids(1), AllowDuplicateRun: false) { StartsOver = startsOver });

        Assert.Equal(startsOver ? null : "s", _cluster.FindSavedText(1));
        Assert.Equal(!startsOver, childId.SequenceEqual(_cluster.Engine.Families.CreateChildId(1, "g", 0)));
        Assert.Equal(usedBytes + (startsOver ? 0 : Limits.MaxSavedStateBytes), UsedBytes);
        Assert.Equal(startsOver ? 1 : 0, _cluster.LeaseSeqs().Length);
    }

    [Fact]
    public void A_waiting_job_that_has_not_failed_starts_over_once()
    {
        SaveAndRelease(Start());
        var startOver = new RequeueJobs(Namespace, Ids(1), AllowDuplicateRun: false) { StartsOver = true };

        _cluster.Apply(startOver);
        _cluster.Apply(startOver);

        Assert.Null(_cluster.FindSavedText(1));
        Assert.Equal(1, _cluster.Engine.SavedStates.Find(1)!.Generation);
        Assert.Equal([1], _cluster.LeaseSeqs());
    }

    [Fact]
    public void A_worker_skips_more_jobs_with_saved_state_than_one_log_entry_can_move()
    {
        const int Count = Limits.MaxWorkUnitsPerEntry + 1;
        using var cluster = new NearLimitEngine();
        for (var seq = 1; seq <= Count; seq++)
        {
            cluster.Submit(1);
            cluster.SavedStates.Put(new SavedStateView(seq, 1) { HasState = true });
        }

        cluster.Submit(1);

        Assert.Equal(0, cluster.Grant());
        Assert.True(cluster.Engine.Sessions.CanLeaseFromQueue(1, Queue, 0, cluster.ClockMs));
        Assert.Equal(1, cluster.Grant());
        Assert.False(cluster.Engine.Sessions.CanLeaseFromQueue(1, Queue, 0, cluster.ClockMs));
    }

    [Fact]
    public void A_bulk_operation_can_start_over()
    {
        var lease = Start();
        _cluster.SaveText(lease);
        _cluster.AckLease(lease, AckType.Fail);
        var number = _cluster.Apply(new StartBulkOperation(
            Namespace, "b", new BulkAction(BulkKind.StartOver), new BulkScope("", 0, false), default)).ReturnValue;

        _cluster.Apply(new BulkStep(number, 1, [1], default));

        Assert.Null(_cluster.FindSavedText(1));
        Assert.Equal([1], _cluster.LeaseSeqs());
    }

    [Fact]
    public void The_state_of_a_dead_job_is_dropped_when_its_retention_ends()
    {
        var lease = Start();
        _cluster.SaveText(lease);
        _cluster.AckLease(lease, AckType.Fail);
        Assert.Equal("s", _cluster.FindSavedText(1));

        _cluster.Advance((Limits.DefaultFailureRetentionHours + 1) * 3_600_000L);

        Assert.Null(_cluster.Engine.SavedStates.Find(1));
        Assert.Equal(0, UsedBytes);
    }

    [Fact]
    public void A_save_needs_feature_level_2()
    {
        using var cluster = new KeyedEngine(FeatureLevels.Initial);
        cluster.Submit("");
        var lease = new LeaseRef(1, 1, cluster.Lease(1)[0].Token);

        Assert.Equal(ResultCode.OutOfBounds, cluster.SaveText(lease).Code);
        cluster.RaiseFeatureLevel();
        Assert.Equal(ResultCode.Done, cluster.SaveText(lease).Code);
    }

    private LeaseRef Start(RunPolicy? policy = null)
    {
        var job = Job("");
        _cluster.Submit(job with { Spec = job.Spec with { Policy = policy } });
        return _cluster.LeaseResumable()[0];
    }

    private void SaveAndRelease(LeaseRef lease)
    {
        _cluster.SaveText(lease);
        _cluster.ReleaseStarted(lease);
    }

    private bool CanLease(bool readsSavedState) =>
        _cluster.Engine.Sessions.CanLeaseFromQueue(
            1, Queue, 0, _cluster.ClockMs, readsSavedState ? WorkerCapabilities.SavedState : default);

    private void SetByteQuota(long bytes) =>
        _cluster.Apply(new PutNamespace(Namespace, null) { Limits = new NamespaceLimits(PayloadBytes: bytes) });
}
