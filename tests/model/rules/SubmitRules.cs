using System.Text;
using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// Rules for submits: a repeated ID creates no second job, and no job overtakes an earlier job of its key that a limit
/// rejected.
/// </summary>
internal sealed partial class SubmitRules(ModelState state, AdmissionRules admission)
{
    // Due times are 40-bit millisecond values.
    private const long MaxDueMs = (1L << 40) - 2;

    public void Check(Command command, Result result, RecordRules records)
    {
        var submit = (command as SubmitBlock)?.Split() ?? (SubmitJobs)command;
        var space = state.Namespaces.GetValueOrDefault(submit.Namespace);
        Expect.Code(result, ResultCode.Done);
        Expect.Number(result.Items.Length, submit.Jobs.Length, "The number of answers");
        int[] limited =
            [.. Enumerable.Range(0, submit.Jobs.Length).Where(i => SubmitOrder.IsLimitRejection(result.Items[i].Code))];
        for (var i = 0; i < submit.Jobs.Length; i++)
        {
            var (spec, itemResult) = (submit.Jobs[i], result.Items[i]);
            if (spec.SourceFollowUp is not { } owed)
            {
                var named = state.FindBatch(submit.Namespace, Encoding.UTF8.GetString(spec.BatchName.Span));
                var earlier = EarlierLimitOf(submit, result, limited, i);
                if (!IsAnsweredAgain(space, submit.Call, spec, itemResult, $"item {i}"))
                {
                    CheckItem(
                        space, spec, submit.Queues[spec.QueueIndex], named, itemResult, $"item {i}", records, earlier);
                }

                ExpireIfTooLate(itemResult);
                continue;
            }

            if (!TakeOffList(owed))
            {
                Expect.Answer(itemResult, ResultCode.FollowUpGone, null, $"item {i}");
                continue;
            }

            // A follow-up job joins the batch of the job that triggered it.
            var predecessor = owed.IsForBatch ? null : state.Runs[owed.ParentSeq];
            var batch = predecessor?.Batch;
            if (batch is { IsCancelled: true })
            {
                Expect.Answer(itemResult, ResultCode.FollowUpGone, null, $"item {i}");
            }
            else
            {
                spec = spec with { BatchName = default };
                CheckItem(space, spec, submit.Queues[spec.QueueIndex], batch, itemResult, $"item {i}", records);
            }

            if (batch is not null && batch.AwaitsFollowUpOf.Remove(predecessor!) && itemResult.Code != ResultCode.Done)
            {
                var isHarmless = itemResult.Code is ResultCode.FollowUpGone or ResultCode.Duplicate
                    or ResultCode.ReturnedExisting;
                batch.Rejected += isHarmless ? 0 : 1;
                state.NoteProgress(batch);
            }

            ExpireIfTooLate(itemResult);
        }
    }

    // Checks that a job of a repeated call gets its first answer, or else records the answer if it is final.
    private bool IsAnsweredAgain(ModelNamespace? space, long call, NewJob spec, ItemResult result, string about)
    {
        if (space is null || call == 0 || spec.Id.IsEmpty)
        {
            return false;
        }

        var key = (call, Encoding.UTF8.GetString(spec.Id.Span), spec.ContentHash);
        var answer = new ItemResult(result.Code, result.RunSeq, result.State);
        if (space.Answers.TryGetValue(key, out var first) && state.SteadyMs < first.ExpiresMs)
        {
            return first.Answer == answer
                ? true
                : throw new ModelMismatchException($"{about} got {answer} after {first.Answer} in the same call.");
        }

        if (spec.Child is null && result.Code is not (ResultCode.Done or ResultCode.Duplicate)
            && !SubmitOrder.IsLimitRejection(result.Code))
        {
            space.Answers.TryAdd(key, (answer, state.SteadyMs + RetentionPolicy.HourMs));
        }

        return false;
    }

    private void ExpireIfTooLate(ItemResult item)
    {
        if (item.Code == ResultCode.Done)
        {
            state.ExpireIfTooLate(state.Runs[item.RunSeq]);
        }
    }

    private static ResultCode? EarlierLimitOf(SubmitJobs submit, Result result, int[] limited, int index)
    {
        return limited.TakeWhile(i => i < index).Where(i => KeysOf(i).Intersect(KeysOf(index)).Any())
            .Select(i => (ResultCode?)result.Items[i].Code).LastOrDefault();

        IEnumerable<(string? Queue, string Key)> KeysOf(int i)
        {
            var job = submit.Jobs[i];
            if (!job.Spec.Key.IsEmpty)
            {
                yield return (submit.Queues[job.QueueIndex], Convert.ToHexString(job.Spec.Key.Span));
            }

            if (job.Spec.Unique is { } rule)
            {
                yield return (null, Convert.ToHexString(rule.Key.Span));
            }
        }
    }

    private void CheckItem(
        ModelNamespace? space, NewJob spec, string queueName, ModelBatch? batch, ItemResult result, string about,
        RecordRules records, ResultCode? earlier = null)
    {
        if (space is null)
        {
            Expect.Answer(result, ResultCode.NamespaceNotFound, null, about);
            return;
        }

        if (spec.Child is not null && !CheckIsNextChild(space, spec, result, about))
        {
            return;
        }

        var id = Encoding.UTF8.GetString(spec.Id.Span);
        if (RepetitionOf(space, spec, id, batch) is var (repetition, old))
        {
            Expect.Answer(result, repetition, old, about);
            return;
        }

        batch = batch?.Number > state.CheckedSeq ? null : batch;
        if (!spec.BatchName.IsEmpty && batch is not { AcceptsJobs: true })
        {
            Expect.Answer(result, batch is null ? ResultCode.BatchNotFound : ResultCode.BatchDone, null, about);
            return;
        }

        var dueMs = spec.DueIsDelay ? state.ClockMs + spec.DueMs : spec.DueMs;
        var code = earlier ?? (dueMs > MaxDueMs ? ResultCode.DueOutOfRange : CheckDependencies(spec, batch));
        code = code == ResultCode.Done ? RejectionOf(space, spec, queueName, batch, result.Code) : code;
        code = code == ResultCode.Done && WaitsForWaiterOfBatch(space, spec, batch) ? ResultCode.WaitCycle : code;
        if (code != ResultCode.Done)
        {
            Expect.Answer(result, code, null, about);
            return;
        }

        if (TryFindSchedule(space, spec, result, about, out var schedule))
        {
            CheckClaims(space, spec, queueName, result, about, (queue, last) =>
                Accept(space, queue, spec, id, dueMs, schedule, last, batch), records);
        }
    }

    // Checks whether the job gets its unique key, its wait references and its queue, and then accepts it.
    private void CheckClaims(
        ModelNamespace space, NewJob spec, string queueName, ItemResult result, string about,
        Func<ModelQueue, ModelRun?, ModelRun> accept, RecordRules records)
    {
        var last = state.Keys.HolderOf(space.Name, spec.Spec.Unique);
        if (last is not null && RejectionOf(spec.Spec.Unique!, last) is { } rejection)
        {
            Expect.Answer(result, rejection, rejection == ResultCode.NotYourKey ? null : last, about);
            return;
        }

        var code = TakesKeyFromDependency(space, spec) ? ResultCode.WaitCycle : AdmitDependencies(spec, result.Code);
        if (code != ResultCode.Done || space.FindOrCreate(queueName, state) is not { } queue)
        {
            Expect.Answer(result, code == ResultCode.Done ? space.WhyNoQueue : code, null, about);
            return;
        }

        if (spec is { SourceFollowUp: null, Child: null } && !space.Submits.TryTake(state.SteadyMs))
        {
            throw new ModelMismatchException(
                $"{about} was accepted, but more jobs were submitted than the namespace allows.");
        }

        var run = accept(queue, last);
        Place(run, result.State);
        records.Submitted(run);
        space.Versions.Record(VersionOf(spec), state.SteadyMs);
        Expect.Answer(result, ResultCode.Done, run, about);
        Expect.Number(result.DueMs, run.DueMs, $"The due time of {about}");
    }

    // Returns the result for a job whose ID or version was used before; null for any other job.
    private (ResultCode Code, ModelRun? Old)? RepetitionOf(
        ModelNamespace space, NewJob spec, string id, ModelBatch? batch)
    {
        var old = space.RunsById.GetValueOrDefault(id);
        old = old is not null && state.IsReserved(old) ? old : null;
        var isSame = old is not null && old.Spec.ContentHash == spec.ContentHash && spec.Child is null
            && (spec.BatchName.IsEmpty || batch is null || old.Batch == batch);
        return batch is null && !spec.BatchName.IsEmpty && state.FeatureLevel >= 3 ? (ResultCode.BatchNotFound, null)
            : isSame ? (ResultCode.Duplicate, old)
            : space.Versions.IsSuperseded(VersionOf(spec)) ? (ResultCode.Superseded, null)
            : old is not null ? (ResultCode.JobIdReused, old)
            : null;
    }

    private static ModelVersion VersionOf(NewJob spec) =>
        spec.Spec.Unique is { } rule ? ModelVersion.OfKey(rule.Key, rule.Version, rule.Owner) : default;

    // Returns the result of the checks for cycles and quotas. If a submit rate limit is set, the model trusts the
    // engine's rate limit errors, because the engine rounds rates down and may reject a job exactly at the limit.
    private ResultCode RejectionOf(
        ModelNamespace space, NewJob spec, string queueName, ModelBatch? batch, ResultCode actual) =>
        IsBehindWaiterOfBatch(space, spec, queueName, batch) ? ResultCode.WaitCycle
        : spec.Child is not null && IsHeldUpByAncestor(space, spec, queueName, actual) ? ResultCode.WaitCycle
        : spec.Child is not null || spec.SourceFollowUp is not null ? ResultCode.Done
        : actual == ResultCode.SubmitQuota && space.Submits.Rule.IsSet ? ResultCode.SubmitQuota
        : space.CapacityFor(
            spec, state, VersionOf(spec), ReplacedBy(space, spec), state.BytesFor(spec.Dependencies?.Targets ?? []));

    private ModelRun? ReplacedBy(ModelNamespace space, NewJob spec) =>
        state.Keys.HolderOf(space.Name, spec.Spec.Unique) is { HasBegun: false } last
        && RejectionOf(spec.Spec.Unique!, last) is null
            ? last
            : null;

    // An operator's job that replaces or follows another job keeps that job's key owner.
    private static NewJob WithInheritedOwner(NewJob spec, ModelRun? last) =>
        last is not null
        && spec.Spec.Unique is { Owner: 0, OnConflict: UniqueConflict.Replace or UniqueConflict.Latest } rule
            ? spec with { Spec = spec.Spec with { Unique = rule with { Owner = last.Spec.Spec.Unique!.Owner } } }
            : spec;

    // Finds the schedule that a manually triggered run belongs to. Such a run counts toward that schedule's concurrency
    // limit.
    private bool TryFindSchedule(
        ModelNamespace space, NewJob spec, ItemResult result, string about, out ModelSchedule? schedule)
    {
        schedule = null;
        if (spec.TriggeredScheduleName.IsEmpty)
        {
            return true;
        }

        var name = Encoding.UTF8.GetString(spec.TriggeredScheduleName.Span);
        var isKnown = state.Schedules.TryGetValue((space.Name, name), out schedule);
        if (isKnown && schedule!.Revision > state.CheckedSeq)
        {
            Expect.Answer(result, ResultCode.ChangedConcurrently, null, about);
            return false;
        }

        if (isKnown && schedule!.HasCapacity)
        {
            return true;
        }

        Expect.Answer(result, isKnown ? ResultCode.InvalidState : ResultCode.ScheduleNotFound, null, about);
        Expect.Number(result.RunSeq, isKnown ? schedule!.Running.Keys[0] : 0, $"The live run that rejects {about}");
        return false;
    }

    private bool TakeOffList(FollowUp owed)
    {
        var isOwed =
            state.Owed.TryGetValue((owed.ParentSeq, owed.Kind), out var number) && number == owed.OutcomeNumber;
        return isOwed && state.Owed.Remove((owed.ParentSeq, owed.Kind));
    }

    // Returns the rejection code for a unique key conflict; null if the new job is accepted.
    private static ResultCode? RejectionOf(UniqueRule rule, ModelRun last) => rule.OnConflict switch
    {
        _ when last.HasBegun && (last.IsCancelling || last.Spec.Spec.Unique!.Scope == UniqueScope.WhilePending) => null,
        UniqueConflict.Reject when !ModelKeys.MayDisplace(rule.Owner, last) => ResultCode.UniqueConflict,
        UniqueConflict.ReturnExisting when !ModelKeys.MayDisplace(rule.Owner, last) => ResultCode.ReturnedExisting,
        _ when !ModelKeys.MayDisplace(rule.Owner, last) => ResultCode.NotYourKey,
        UniqueConflict.ReturnExisting => ResultCode.ReturnedExisting,
        UniqueConflict.Latest => null,
        UniqueConflict.Replace when !last.HasBegun => null,
        _ => ResultCode.UniqueConflict,
    };

    private ModelRun Accept(
        ModelNamespace space,
        ModelQueue queue,
        NewJob spec,
        string id,
        long dueMs,
        ModelSchedule? schedule,
        ModelRun? last,
        ModelBatch? batch)
    {
        var seq = ++state.LastSeq;
        var run = new ModelRun
        {
            Seq = seq,
            Queue = queue,
            FirstQueue = queue,
            Id = id.Length > 0 ? id : ModelIds.FromSeq(seq),
            HasClientId = id.Length > 0,
            Spec = WithInheritedOwner(spec, last),
            DueMs = dueMs,
            SubmittedMs = state.ClockMs,
            FirstDueMs = Math.Max(dueMs, state.ClockMs),
            DelayEra = dueMs <= state.ClockMs ? -1 : spec.DueIsDelay ? state.Era : 0,
            Schedule = schedule,
            FireTimeMs = schedule is null ? 0 : state.ClockMs,
            Batch = batch,
        };
        batch?.Members.Add(run);
        if (last is { HasBegun: false })
        {
            state.Finish(last, RunState.Cancelled, replacedBy: run);
        }

        state.Runs.Add(seq, run);
        space.RunsById[run.Id] = run;
        state.Keys.Take(run);
        queue.Order.NoteSubmitted(run);
        if (spec.Dependencies is { } dependencies)
        {
            state.AddWait(state.CreateWait(run, dependencies.Kind, dependencies.Targets));
        }

        if (spec.Child is not null)
        {
            AddToGroup(run);
        }

        return run;
    }

    private void Place(ModelRun run, RunState actual)
    {
        if (state.FeatureLevel >= FeatureLevels.Version1 && run.DueMs > 0 && run.DueMs < state.ClockMs
            && run.Spec.Spec.StartDeadlineMs > 0)
        {
            (run.WasTouched, run.LatenessMs) = (true, state.ClockMs - run.DueMs);
        }

        if (run.DueMs > state.ClockMs)
        {
            run.WasTouched = run.IsWaitingForDependencies;
            state.Schedule(run, run.DueMs);
        }
        else if (!run.IsWaitingForDependencies && state.PassesThroughWheel(run, actual))
        {
            (run.WasTouched, run.DelayEra) = (true, state.Era);
            state.Schedule(run, state.ClockMs);
        }
        else
        {
            state.MakeReady(run, state.ClockMs);
        }
    }
}
