using System.Text;
using Sched.Engine;
using Sched.Tests.Model;
using Xunit;
using static Sched.Tests.Engine.KeyedEngine;

namespace Sched.Tests.Engine;

/// <summary>The undo of a bulk cancellation. A twin is restored from a snapshot after each entry.</summary>
public sealed class UndoTests : IDisposable
{
    private const long HourMs = 3_600_000;
    private const long DayMs = 24 * HourMs;

    private KeyedEngine _cluster = new();
    private int _undoCount;

    private JobEngine Engine => _cluster.Engine;

    private long UsedBytes => Engine.Namespaces.Find(Namespace)!.UsedQuotaBytes;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void A_job_returns_with_its_id_payload_and_current_due_time_after_compaction_and_a_restart()
    {
        _cluster.Submit(Large("a", 30 * DayMs), Large("b", 30 * DayMs), Large("c", 0));
        _cluster.Apply(new RescheduleJobs(Namespace, Named("b"), 60 * DayMs, false, false));
        var before = DueTimes(1, 2, 3);
        Cancel(1, 2, 3);
        _cluster.Advance(DayMs - 1);
        _cluster.Restart();

        Assert.Equal(3, Undo().ChangedJobCount);

        Assert.Equal(before, DueTimes(1, 2, 3));
        Assert.Equal([3], _cluster.LeaseSeqs());
        Assert.Equal((2, 0), (_cluster.QueueView.ScheduledCount, _cluster.QueueView.CancelledCount));
    }

    [Fact]
    public void After_a_day_the_undo_is_rejected_and_the_payloads_and_quota_are_freed()
    {
        _cluster.Submit(Large("a", 30 * DayMs));
        Cancel(1);
        _cluster.Advance(DayMs - 1);
        Assert.Equal((2_048, true), (UsedBytes, Engine.History.MustKeepJobRecord(1)));

        _cluster.Advance(1);

        Assert.Equal((0, false), (UsedBytes, Engine.History.MustKeepJobRecord(1)));
        Assert.Equal(ResultCode.BulkOperationNotFound, StartUndo().Code);
    }

    [Fact]
    public void Neither_a_short_retention_nor_a_clock_step_shortens_the_day()
    {
        _cluster.Apply(new PutQueue(Namespace, "q", RunPolicy.Unset) { History = new RetentionPolicy(1, 1) });
        _cluster.Submit(Large("a", 30 * DayMs));
        Cancel(1);
        _cluster.Apply(new StepTime(2 * DayMs));
        _cluster.Advance(DayMs - 1);
        _cluster.Restart();

        var again = _cluster.Apply(new SubmitJobs(Namespace, ["q"], [Large("a", 30 * DayMs)]));

        Assert.Equal(ResultCode.Duplicate, again.Items[0].Code);
        Assert.Equal(1, Undo().ChangedJobCount);
    }

    [Fact]
    public void A_delete_past_the_retention_reserves_the_id_for_an_hour_even_if_the_outcome_was_evicted()
    {
        CancelAndOutliveRetention(Large("a", DayMs));

        var deleted = _cluster.Apply(new DeleteJobs(Namespace, [.. Named("a"), .. Named("a")]));

        Assert.All(deleted.Items, static item => Assert.Equal(ResultCode.Done, item.Code));
        Assert.Equal([new UndoSkip(UndoSkipReason.Deleted, 1)], Undo().Skips);
        _cluster.Advance(HourMs - 1);
        _cluster.Restart();
        Assert.Equal((0, ResultCode.Duplicate), (UsedBytes, Resubmit()));
        Assert.True(
            RetentionRules.IsRetained(_cluster.ReadOutcome(1), Engine.Clock.SteadyMs, long.MaxValue, long.MaxValue));
        _cluster.Advance(1);
        Assert.Equal(ResultCode.Done, Resubmit());

        ResultCode Resubmit() => _cluster.Apply(new SubmitJobs(Namespace, ["q"], [Large("a", DayMs)])).Items[0].Code;
    }

    [Theory]
    [InlineData("cancel", ResultCode.Done, 0)]
    [InlineData("delete", ResultCode.Done, 0)]
    [InlineData("dependent", ResultCode.Done, 0)]
    [InlineData("key", ResultCode.Done, 0)]
    [InlineData("requeue", ResultCode.AlreadyFinished, 1)]
    [InlineData("reschedule", ResultCode.AlreadyFinished, 1)]
    [InlineData("move", ResultCode.AlreadyFinished, 1)]
    [InlineData("resubmit", ResultCode.Duplicate, 1)]
    [InlineData("delete queue", ResultCode.Done, 1)]
    public void Every_command_finds_an_undoable_job_past_its_retention(string name, ResultCode code, int restored)
    {
        var job = Unique("k") with { Id = "a"u8.ToArray() };
        CancelAndOutliveRetention(job);

        var result = _cluster.Apply(name switch
        {
            "cancel" => new CancelJobs(Namespace, Named("a"), Force: false),
            "delete" => new DeleteJobs(Namespace, Named("a")),
            "dependent" => new SubmitJobs(Namespace, ["q"], [After(1)]),
            "key" => new CancelByKey(Namespace, "k"u8.ToArray()),
            "requeue" => new RequeueJobs(Namespace, Named("a"), AllowDuplicateRun: true),
            "reschedule" => new RescheduleJobs(Namespace, Named("a"), DayMs, false, false),
            "move" => new MoveJobs(Namespace, Named("a"), "other"),
            "resubmit" => new SubmitJobs(Namespace, ["idle"], [job]),
            _ => new DeleteQueue(Namespace, "idle"),
        });
        _cluster.Restart();

        Assert.Equal(code, result.Items is [var item] ? item.Code : result.Code);
        Assert.Equal(restored, Undo().ChangedJobCount);
    }

    [Fact]
    public void A_discard_frees_the_quota_past_the_retention_and_stops_a_running_undo()
    {
        CancelAndOutliveRetention(Large("a", DayMs));
        var undo = StartUndo().ReturnValue;

        var discard = Start("discard", new BulkAction(BulkKind.Discard) { CancellationId = "oops" }).ReturnValue;

        Assert.Equal(BulkState.Stopped, RunSteps(undo, static _ => [1]).State);
        Assert.Equal(1, RunSteps(discard, static _ => throw new InvalidOperationException()).ChangedJobCount);
        _cluster.Advance(1);
        Assert.Equal((0, 0), (UsedBytes, Engine.Runs.LiveCount));
        Assert.Equal(ResultCode.BulkOperationNotFound, StartUndo().Code);
    }

    [Fact]
    public void A_corrupt_job_is_skipped_only_if_it_is_next_and_the_undo_continues()
    {
        _cluster.Submit("", "");
        Cancel(1, 2);
        var number = StartUndo().ReturnValue;

        _cluster.Apply(BulkStep.SkipCorruptJob(number, 1, seq: 2));
        _cluster.Apply(BulkStep.SkipCorruptJob(number, 2, seq: 1));

        Assert.Equal([new UndoSkip(UndoSkipReason.Corrupt, 1)], RunSteps(number, static _ => [2]).Skips);
        Assert.Equal((false, true), (Engine.Runs.IsLive(1), Engine.Runs.IsLive(2)));
    }

    [Theory]
    [InlineData(UniqueScope.WhilePending, UniqueConflict.Reject)]
    [InlineData(UniqueScope.WhileActive, UniqueConflict.Latest)]
    public void A_job_whose_key_returns_to_a_running_job_is_reported_by_the_cancel(
        UniqueScope scope, UniqueConflict onConflict)
    {
        var job = Job("") with { Spec = new JobSpec { Unique = new UniqueRule("k"u8.ToArray(), scope, onConflict) } };
        _cluster.Submit(job);
        _cluster.Lease(1);
        _cluster.Submit(job);

        Cancel(2);

        var undo = Engine.BulkOperations.FindUndo(Namespace, "oops")!;
        Assert.Equal((0, new UndoSkip(UndoSkipReason.UniqueKeyShared, 1)), (undo.JobCount, Assert.Single(undo.Skips)));
    }

    [Fact]
    public void Other_cancels_and_deletes_retain_nothing_and_a_requeue_restores_nothing()
    {
        _cluster.Submit(Large("a", DayMs), Large("b", DayMs), Large("c", DayMs), Large("d", DayMs));
        _cluster.Apply(new CancelJobs(Namespace, Named("a"), Force: false));
        _cluster.Apply(new DeleteJobs(Namespace, Named("b")));
        _cluster.Apply(new BulkStep(Start("plain", new BulkAction(BulkKind.Cancel)).ReturnValue, 1, [3], default));
        Assert.Equal(2_048, UsedBytes);
        Cancel(4);

        Assert.Equal(ResultCode.BulkOperationNotFound, StartUndo("plain").Code);
        var requeue = _cluster.Apply(new RequeueJobs(Namespace, Named("d"), AllowDuplicateRun: false));
        Assert.Equal(ResultCode.AlreadyFinished, requeue.Items[0].Code);
    }

    [Fact]
    public void Jobs_that_cannot_be_restored_are_counted_by_reason()
    {
        _cluster.Submit(Job(""));
        _cluster.Release(_cluster.Lease(1));
        _cluster.Submit(Large("deleted", DayMs), Large("again", DayMs), Large("target", DayMs));
        _cluster.Submit(After(4), Unique("taken"), Unique("cancelled"));
        _cluster.Apply(new OpenBatch(Namespace, new NewJob { Id = "b"u8.ToArray() }));
        _cluster.Submit(Large("b/1", DayMs) with { BatchName = "b"u8.ToArray() }, Large("awaited", DayMs));
        _cluster.Submit(Unique("free"));
        Cancel(1, 2, 3, 5, 4, 6, 7, 9, 10, 11);
        _cluster.Apply(new DeleteJobs(Namespace, Named("deleted")));
        _cluster.Apply(new CancelJobs(Namespace, Named("again"), Force: false));
        _cluster.Submit(Unique("taken"), After(10));
        _cluster.Apply(new CancelJobs(Namespace, Ids(12), Force: false));
        _cluster.Apply(new CancelByKey(Namespace, "cancelled"u8.ToArray()));

        var undo = Undo();

        UndoSkip[] expected =
        [
            new(UndoSkipReason.WasLeased, 1), new(UndoSkipReason.Deleted, 1), new(UndoSkipReason.CancelledAgain, 1),
            new(UndoSkipReason.HasDependencies, 1), new(UndoSkipReason.HasDependents, 2),
            new(UndoSkipReason.InBatch, 1), new(UndoSkipReason.UniqueKeyUsed, 2),
        ];
        Assert.Equal(expected, undo.Skips);
        Assert.Equal((1, true), (undo.ChangedJobCount, Engine.Runs.IsLive(11)));
        var conflict = _cluster.Apply(new SubmitJobs(Namespace, ["q"], [Unique("free")]));
        Assert.Equal(ResultCode.UniqueConflict, conflict.Items[0].Code);
    }

    [Fact]
    public void A_full_byte_quota_rejects_new_jobs_but_not_the_undo_and_a_delete_frees_it()
    {
        _cluster.Submit(Large("a", DayMs), Large("b", DayMs));
        Cancel(1, 2);
        SetQuota(new NamespaceLimits { PayloadBytes = 4_096 });
        Assert.Equal(
            ResultCode.PayloadQuota, _cluster.Apply(new SubmitJobs(Namespace, ["q"], [Large("c", 0)])).Items[0].Code);

        _cluster.Apply(new DeleteJobs(Namespace, Named("a")));
        _cluster.Submit(Large("c", 0));

        Assert.Equal((1, 4_096), (Undo().ChangedJobCount, UsedBytes));
    }

    [Fact]
    public void A_full_job_quota_stops_the_undo_and_the_next_undo_restores_the_rest_once()
    {
        _cluster.Submit("", "", "");
        Cancel(1, 2, 3);
        SetQuota(new NamespaceLimits { Jobs = 1 });

        var first = Undo();
        SetQuota(new NamespaceLimits { Jobs = 10 });

        Assert.Equal([new BulkRejection(ResultCode.JobQuota, 2)], first.Rejections);
        Assert.Equal((1, 2, 0), (first.ChangedJobCount, Undo().ChangedJobCount, Undo().ChangedJobCount));
    }

    [Fact]
    public void A_step_that_another_undo_has_overtaken_restores_nothing()
    {
        _cluster.Submit("", "");
        Cancel(1, 2);
        var (one, other) = (StartUndo().ReturnValue, StartUndo().ReturnValue);

        BulkStep[] steps = [new(one, 1, [1], default), new(other, 1, [1, 2], default), new(other, 2, [2], default)];

        Assert.Equal([1, 0, 1], steps.Select(step => _cluster.Apply(step).ReturnValue).ToArray());
    }

    [Fact]
    public void An_undo_stops_its_cancellation()
    {
        _cluster.Submit("", "");
        var cancel = Start("oops", new BulkAction(BulkKind.UndoableCancel)).ReturnValue;
        _cluster.Apply(new BulkStep(cancel, 1, [1], new byte[] { 1 }));

        Undo();

        Assert.Equal(ResultCode.StepRejected, _cluster.Apply(new BulkStep(cancel, 2, [2], default)).Code);
        Assert.Equal(2, Engine.Runs.LiveCount);
    }

    [Fact]
    public void A_deleted_queue_is_created_again_and_a_deleted_namespace_ends_the_undo()
    {
        _cluster.Apply(new PutNamespace("shop", CreateQueues: true));
        _cluster.Apply(new SubmitJobs("shop", ["mail"], [Large("a", DayMs)]));
        RunStep("first", new BulkAction(BulkKind.UndoableCancel));
        Assert.Equal(ResultCode.Done, _cluster.Apply(new DeleteQueue("shop", "mail")).Code);
        Assert.Equal(ResultCode.BulkOperationNotFound, StartUndo("first").Code);

        RunStep("undo", new BulkAction(BulkKind.Undo) { CancellationId = "first" });

        Assert.Equal("mail", Engine.Queues.GetView(Engine.Runs.Find(1)!.Value.QueueNumber).Name);
        RunStep("second", new BulkAction(BulkKind.UndoableCancel));
        Assert.Equal(ResultCode.Done, _cluster.Apply(new DeleteNamespace("shop")).Code);
        _cluster.Apply(new PutNamespace("shop", CreateQueues: true));
        _cluster.Advance(1);
        Assert.Null(Engine.BulkOperations.FindUndo("shop", "second"));
        Assert.False(Engine.History.MustKeepJobRecord(1));

        void RunStep(string id, BulkAction action) => Assert.Equal(
            1, _cluster.Apply(new BulkStep(Start(id, action, "shop").ReturnValue, 1, [1], default)).ReturnValue);
    }

    [Theory]
    [InlineData(60_000)]
    [InlineData(3 * HourMs)]
    public void A_job_that_is_due_on_the_minute_becomes_ready_once(long dueMs)
    {
        _cluster.Submit(Job("") with { DueMs = dueMs, DueIsDelay = false });
        Cancel(1);
        Undo();

        _cluster.Advance(dueMs);

        Assert.Equal((0, 1), (_cluster.QueueView.ScheduledCount, _cluster.QueueView.ReadyCount));
        Assert.Equal([1], _cluster.LeaseSeqs());
    }

    [Fact]
    public void A_job_whose_start_deadline_has_passed_meanwhile_expires()
    {
        _cluster.Submit(Job("") with { Spec = new JobSpec { StartDeadlineMs = 1_000 } });
        Cancel(1);
        _cluster.Advance(2_000);

        Undo();

        Assert.Empty(_cluster.LeaseSeqs());
        Assert.Equal(RunState.Expired, _cluster.ReadOutcome(1).State);
    }

    [Fact]
    public void A_job_that_waited_for_its_unique_key_keeps_its_start_deadline()
    {
        var unique = new UniqueRule("k"u8.ToArray(), UniqueScope.WhileActive, UniqueConflict.Latest);
        var job = Job("") with { Spec = new JobSpec { Unique = unique, StartDeadlineMs = 5_000 } };
        _cluster.Submit(job);
        var older = _cluster.Lease(1);
        _cluster.Submit(job);
        _cluster.Advance(4_000);
        _cluster.Ack(AckType.Success, older);
        Cancel(2);

        Undo();

        _cluster.Advance(999);
        Assert.Equal(1, _cluster.QueueView.ReadyCount);
        _cluster.Advance(1);
        Assert.Equal(RunState.Expired, _cluster.ReadOutcome(2).State);
    }

    [Fact]
    public void A_job_that_was_submitted_late_keeps_its_start_deadline()
    {
        _cluster.Advance(HourMs);
        _cluster.Submit(new NewJob { DueMs = _cluster.ClockMs - 4_000, Spec = new() { StartDeadlineMs = 5_000 } });
        Cancel(1);

        Undo();

        _cluster.Advance(999);
        Assert.Equal(1, _cluster.QueueView.ReadyCount);
        _cluster.Advance(1);
        Assert.Equal(RunState.Expired, _cluster.ReadOutcome(1).State);
    }

    [Fact]
    public void An_ordered_key_keeps_its_order_although_only_some_of_its_stale_tickets_are_left()
    {
        const int Jobs = 700;
        UseEngineWithoutTwin();
        _cluster.SetQueue(ordering: KeyOrdering.Continue);
        _cluster.Submit(Job("k"), Job("k") with { DueMs = 10 });
        _cluster.Submit([.. Enumerable.Repeat("k", Jobs)]);
        _cluster.Advance(20);
        var head = _cluster.Lease(1);
        Cancel([.. Enumerable.Range(2, Jobs + 1).Select(static seq => (long)seq)]);

        Undo();

        var order = new List<long>();
        for (var leased = head; leased.Length > 0; leased = _cluster.Lease(1))
        {
            order.Add(leased[0].Seq);
            _cluster.Ack(AckType.Success, leased);
        }

        Assert.Equal([1, .. Enumerable.Range(3, Jobs).Select(static seq => (long)seq), 2], order);
    }

    [Fact]
    public void Large_jobs_are_restored_within_the_read_budget_of_each_entry()
    {
        const int Jobs = 3 * Limits.MaxReadBytesPerEntry / Limits.MaxPayloadBytes;
        UseEngineWithoutTwin();
        var job = Job("") with { Spec = new JobSpec { Body = new byte[Limits.MaxPayloadBytes] } };
        for (var i = 0; i < Jobs; i++)
        {
            _cluster.Submit(job);
        }

        Cancel([.. Enumerable.Range(1, Jobs).Select(static seq => (long)seq)]);

        var undo = Undo();

        Assert.Equal(Jobs, undo.ChangedJobCount);
        Assert.True(undo.AppliedStepCount > 1);
    }

    [Fact]
    public void Above_the_cap_the_largest_cancellation_expires_after_an_hour_and_is_released_in_steps()
    {
        using var state = new EngineState(new InMemoryJobStore());
        var ns = state.Queues.AddNamespace(Namespace);
        using var table = new UndoTable(state.Context, state.Queues, maxJobs: 5_000);
        var (small, large) = (table.RecordCancelStep(1, ns.Number, "a"), table.RecordCancelStep(2, ns.Number, "b"));
        for (var seq = 1; seq <= 5_001; seq++)
        {
            table.Add(seq == 1 ? small : large, new RunRow { Seq = seq, DueMs = seq * 7_919L % 1_000 }, latenessMs: 0);
        }

        var bytes = ((long[])[HourMs - 1, HourMs, HourMs, DayMs]).Select(clockMs =>
        {
            state.Context.ClockMs = clockMs;
            table.RemoveExpired();
            return ns.UndoBytes;
        });

        Assert.Equal([5_001, 905, 1, 0], bytes.ToArray());
    }

    [Fact]
    public void Feature_level_1_has_no_undo()
    {
        _cluster.Dispose();
        _cluster = new KeyedEngine(FeatureLevels.Initial);

        Assert.Equal(ResultCode.OutOfBounds, Start("oops", new BulkAction(BulkKind.UndoableCancel)).Code);
        Assert.Equal(ResultCode.OutOfBounds, StartUndo().Code);
    }

    private static NewJob Large(string id, long delayMs) => new()
    {
        Id = Encoding.UTF8.GetBytes(id),
        DueMs = delayMs,
        DueIsDelay = true,
        Spec = new JobSpec { Body = new byte[2_000] },
    };

    private static NewJob Unique(string key) => Job("") with
    {
        Spec = new JobSpec
        {
            Unique = new UniqueRule(Encoding.UTF8.GetBytes(key), UniqueScope.WhileActive, UniqueConflict.Reject),
        },
    };

    private static NewJob After(long seq) => Job("") with
    {
        Spec = new JobSpec { After = new byte[1] },
        Dependencies = new([new WaitTarget(seq, IsBatch: false)], WaitKind.WaitOnFailure),
    };

    private static JobRef[] Named(string id) => [new JobRef(Encoding.UTF8.GetBytes(id))];

    private void UseEngineWithoutTwin()
    {
        _cluster.Dispose();
        _cluster = new KeyedEngine(hasTwin: false);
    }

    private void CancelAndOutliveRetention(NewJob job)
    {
        _cluster.Apply(new PutQueue(Namespace, "idle", RunPolicy.Unset) { History = new RetentionPolicy(1, 2) });
        _cluster.Apply(new SubmitJobs(Namespace, ["idle"], [job]));
        Cancel(1);
        _cluster.Advance(3 * HourMs);
        _cluster.Restart();
        Assert.False(Engine.History.IsRetained(_cluster.ReadOutcome(1)));
    }

    private long[] DueTimes(params long[] seqs) => Array.ConvertAll(seqs, seq => Engine.Runs.Find(seq)!.Value.DueMs);

    private void SetQuota(NamespaceLimits limits) =>
        _cluster.Apply(new PutNamespace(Namespace, null) { Limits = limits });

    private Result Start(string id, BulkAction action, string ns = Namespace) =>
        _cluster.Apply(new StartBulkOperation(ns, id, action, new BulkScope("", 0, IsFailedOnly: false), default));

    private Result StartUndo(string id = "oops") =>
        Start($"undo-{++_undoCount}", new BulkAction(BulkKind.Undo) { CancellationId = id });

    private void Cancel(params long[] seqs)
    {
        var number = Start("oops", new BulkAction(BulkKind.UndoableCancel)).ReturnValue;
        RunSteps(number, operation => operation.AppliedStepCount == 0 ? seqs : operation.DeferredRuns);
    }

    private BulkView Undo() => RunSteps(StartUndo().ReturnValue, _ =>
        Array.ConvertAll(Engine.BulkOperations.ListUndoCandidates(Namespace, "oops", 256), static job => job.Seq));

    private BulkView RunSteps(long number, Func<BulkView, long[]> listRuns)
    {
        while (true)
        {
            var operation = Engine.BulkOperations.RetainedOperations.Single(each => each.Number == number);
            if (operation.State != BulkState.Running)
            {
                return operation;
            }

            var marked = Engine.BulkOperations.ListMarked(Namespace, operation.StartCommand.Id, 256);
            var step = new BulkStep(
                number, operation.AppliedStepCount + 1, operation.IsSweeping ? marked : listRuns(operation), default);
            Assert.Equal(ResultCode.Done, _cluster.Apply(step).Code);
        }
    }
}
