using Sched.Engine;
using Xunit;
using static Sched.Tests.Engine.KeyedEngine;

namespace Sched.Tests.Engine;

/// <summary>Pauses of keys and queues by operators and applications.</summary>
public sealed class KeyPauseTests : IDisposable
{
    private readonly KeyedEngine _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void A_paused_key_accepts_jobs_in_all_priorities_and_delays_no_other_key()
    {
        _cluster.Submit("a", "b");
        _cluster.Pause("a");
        Assert.Single(_cluster.Effects.PausedKeys);
        _cluster.Submit(Job("a"), Job("a") with { Spec = Job("a").Spec with { Priority = 0 } });

        Assert.Equal([2], _cluster.LeaseSeqs());
        Assert.Equal((3, 3), (_cluster.QueueView.ReadyCount, _cluster.QueueView.KeyThrottledRunCount));
        Assert.Equal(BlockReason.KeyPaused, _cluster.Engine.Backlogs.GetRunBlocker(1, Queue).Reason);
        Assert.True(_cluster.Engine.Keys.IsRunPaused(1, Queue));
        Assert.False(_cluster.Engine.Keys.IsRunPaused(2, Queue));

        _cluster.Resume("a");
        Assert.Equal([Queue], _cluster.Effects.NewlyLeasableQueues);
        Assert.Equal([4, 1, 3], _cluster.LeaseSeqs());
    }

    [Theory]
    [InlineData("a")]
    [InlineData("")]
    public void No_source_shortens_or_ends_the_pause_of_another(string key)
    {
        _cluster.Pause(key, PauseSource.Application, _cluster.ClockMs + 9_000);
        _cluster.Pause(key, PauseSource.Application, _cluster.ClockMs + 5_000);
        _cluster.Pause(key, PauseSource.Operator, _cluster.ClockMs + 1_000);
        _cluster.Submit("a");

        _cluster.Advance(1_000);
        _cluster.Resume(key, PauseSource.Handler);
        _cluster.Apply(new PauseQueue(Namespace, "q", IsPaused: false));
        _cluster.Advance(3_999);
        Assert.Empty(_cluster.LeaseSeqs());
        Assert.Equal(_cluster.ClockMs + 1, _cluster.Engine.DueRunQueries.NextDueMs);

        _cluster.Advance(1);
        Assert.Equal([Queue], _cluster.Effects.NewlyLeasableQueues);
        Assert.Equal([1], _cluster.LeaseSeqs());
    }

    [Fact]
    public void A_plain_queue_pause_removes_the_end_of_the_operators_pause_and_keeps_its_note()
    {
        var untilMs = _cluster.ClockMs + 1_000;
        _cluster.Apply(new SetPause(Namespace, "q", "", PauseSource.Operator, untilMs) { Note = "why" });
        Assert.Equal([Queue], _cluster.Effects.PausedQueues);
        Assert.Equal([new PauseView(PauseSource.Operator, untilMs, "why")], _cluster.Engine.Keys.GetQueuePauses(Queue));

        _cluster.Apply(new PauseQueue(Namespace, "q", IsPaused: true));
        _cluster.Advance(1_000);

        Assert.Equal(
            [new PauseView(PauseSource.Operator, long.MaxValue, "why")], _cluster.Engine.Keys.GetQueuePauses(Queue));
    }

    [Fact]
    public void A_request_cannot_start_a_handlers_pause() =>
        Assert.Equal(ResultCode.OutOfBounds, _cluster.Pause("a", PauseSource.Handler));

    [Fact]
    public void Recalled_jobs_go_first_in_their_original_order()
    {
        _cluster.Submit("a", "a", "a", "a", "a");
        var leases = _cluster.Lease(4);
        _cluster.Release(leases[1]);
        _cluster.Pause("a");
        _cluster.Release(leases[2], leases[0], leases[3]);
        _cluster.Submit("b");
        Assert.Equal([6], _cluster.LeaseSeqs());

        _cluster.Resume("a");

        Assert.Equal([1, 2, 3, 4, 5], _cluster.LeaseSeqs());
        Assert.Equal(1, _cluster.Engine.Runs.Find(1)!.Value.Attempts);
    }

    [Fact]
    public void Jobs_recalled_from_a_paused_queue_keep_their_order()
    {
        _cluster.Submit("a", "a", "a", "a", "a");
        var leases = _cluster.Lease(4);
        _cluster.Release(leases[3]);
        _cluster.Pause("");
        _cluster.Release(leases[1], leases[2]);
        _cluster.RateLimit(leases[0], 1_000, AckType.QueueRateLimited);

        _cluster.Resume("");
        _cluster.Advance(1_000);

        Assert.Equal([1, 2, 3, 4, 5], _cluster.LeaseSeqs());
    }

    [Fact]
    public void Returned_jobs_of_a_key_at_its_limit_go_before_its_backlog()
    {
        _cluster.Submit("a", "a", "a", "a");
        var leases = _cluster.Lease(3);
        _cluster.Release(leases[2], leases[1]);
        _cluster.Override("a", concurrency: 1);
        _cluster.Submit("b");
        Assert.Equal([5], _cluster.LeaseSeqs());

        _cluster.Override("a");

        Assert.Equal([2, 3, 4], _cluster.LeaseSeqs());
    }

    [Fact]
    public void A_job_that_returns_after_the_resume_does_not_overtake_older_returned_jobs()
    {
        _cluster.Submit("a", "a", "a", "a", "a");
        var leases = _cluster.Lease(4);
        _cluster.Pause("a");
        _cluster.Release(leases[3], leases[0], leases[1]);
        _cluster.Resume("a");
        Assert.Equal([1], _cluster.LeaseSeqs(1));

        _cluster.Release(leases[2]);

        Assert.Equal([2, 3, 4, 5], _cluster.LeaseSeqs());
    }

    [Theory]
    [InlineData(FeatureLevels.Initial, 2, 1)]
    [InlineData(FeatureLevels.Version1, 1, 2)]
    public void Returned_jobs_go_before_other_keys_and_are_sorted_from_level_2(int level, long first, long second)
    {
        using var cluster = new KeyedEngine(level);
        cluster.Submit("a", "a");
        var leases = cluster.Lease(2);
        cluster.Submit("b");

        cluster.Release(leases[1], leases[0]);

        Assert.Equal([first, second, 3], cluster.LeaseSeqs());
    }

    [Fact]
    public void Cancelled_deleted_and_moved_jobs_leave_a_paused_key()
    {
        _cluster.Submit("a", "a", "a", "a");
        var leases = _cluster.Lease(2);
        _cluster.Pause("a");
        _cluster.Release(leases);

        _cluster.Apply(new CancelJobs(Namespace, Ids(2), Force: false));
        _cluster.Apply(new DeleteJobs(Namespace, Ids(3)));
        _cluster.Apply(new MoveJobs(Namespace, Ids(4), "other"));

        Assert.Equal(1, _cluster.QueueView.KeyThrottledRunCount);
        Assert.Equal(1, _cluster.Engine.Queues.CountLeasableRuns(2));
        _cluster.Resume("a");
        Assert.Equal([1], _cluster.LeaseSeqs());
    }

    [Fact]
    public void Requeued_jobs_and_follow_ups_wait_for_a_paused_key()
    {
        _cluster.Submit(Job("a") with { Spec = Job("a").Spec with { OnDead = new byte[1] } });
        var leases = _cluster.Lease(1);
        _cluster.Pause("a");
        _cluster.Ack(AckType.Fail, leases);

        _cluster.Submit(Job("a") with { SourceFollowUp = _cluster.Effects.FollowUpsToSubmit[0] });
        _cluster.Apply(new RequeueJobs(Namespace, Ids(1), AllowDuplicateRun: false));

        Assert.Empty(_cluster.LeaseSeqs());
        _cluster.Resume("a");
        Assert.Equal([2, 1], _cluster.LeaseSeqs());
    }

    [Fact]
    public void A_job_of_a_paused_key_can_be_replaced_by_its_unique_key()
    {
        var unique = new UniqueRule("u"u8.ToArray(), UniqueScope.WhileActive, UniqueConflict.Replace);
        var job = Job("a") with { Spec = Job("a").Spec with { Unique = unique } };
        _cluster.Pause("a");
        _cluster.Submit(job);
        _cluster.Submit(job);

        Assert.Empty(_cluster.LeaseSeqs());
        _cluster.Resume("a");
        Assert.Equal([2], _cluster.LeaseSeqs());
    }

    [Fact]
    public void A_block_of_jobs_waits_for_its_paused_key()
    {
        _cluster.Pause("a");
        _cluster.Apply(new SubmitBlock(Namespace, "q", new JobBlock
        {
            UuidHighBits = 0x0197f1b2_3c4d_75b1,
            FirstUuidLowBits = 0x8a6b_7c8d_9e00_0000,
            DueMs = 0,
            DueIsDelay = true,
            SharedSpec = Job("a").Spec,
            ContentHashes = new byte[3 * sizeof(ulong)],
            Lengths = new byte[3 * JobBlock.BytesPerLength],
            BodySuffixes = default,
        }));

        Assert.Empty(_cluster.LeaseSeqs());
        _cluster.Resume("a");
        Assert.Equal(RunState.Ready, _cluster.RateLimit(_cluster.Lease(1)[0], 1_000).State);
        Assert.Single(_cluster.Engine.Keys.Get(Queue, "a").Pauses);
    }

    [Fact]
    public void A_job_of_a_paused_key_expires_at_its_start_deadline()
    {
        _cluster.Pause("a");
        _cluster.Submit(Job("a") with { Spec = Job("a").Spec with { StartDeadlineMs = 1_000 } });

        _cluster.Advance(1_000);

        Assert.Equal((1, 0), (_cluster.QueueView.ExpiredCount, _cluster.QueueView.KeyThrottledRunCount));
    }

    [Fact]
    public void A_pause_ends_at_its_time_after_a_leader_change_and_a_restore()
    {
        _cluster.Pause("a", untilMs: _cluster.ClockMs + 5_000);
        _cluster.Pause("b", untilMs: _cluster.ClockMs + 9_000);
        _cluster.Submit("a", "b");
        _cluster.Apply(new NewTerm());
        Assert.Empty(_cluster.LeaseSeqs());

        _cluster.RestoreBackup(afterMs: 8_999);

        Assert.Equal([1], _cluster.LeaseSeqs());
        _cluster.Advance(1);
        Assert.Equal([2], _cluster.LeaseSeqs());
    }

    [Fact]
    public void Many_pauses_with_the_same_end_take_several_entries()
    {
        using var large = new KeyedEngine(hasTwin: false);
        for (var i = 0; i < 2_000; i++)
        {
            large.Pause($"k{i}", untilMs: 2_000);
        }

        large.Apply(new StepTime(2_000));

        Assert.Equal(ResultCode.Partial, large.Apply(new AdvanceTime(2_000)).Code);
        Assert.Equal(ResultCode.Done, large.Apply(new AdvanceTime(2_000)).Code);
        Assert.Equal(0, large.Engine.Keys.CountOverrides(Namespace));
    }
}
