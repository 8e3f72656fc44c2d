using System.Text;
using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>Rules for changing schedules.</summary>
internal sealed partial class ScheduleCommandRules(ModelState state)
{
    private const int MaxUnitsPerEntryMade = 24;

    private readonly ScheduleTransitions _moves = new(state);

    // The total size in bytes of the schedule runs that the current log entry has stored.
    private long _storedBytes;

    public void BeginEntry() => _storedBytes = 0;

    public void Check(
        Command command, Result result, EffectsReader effects, RecordRules records,
        Func<long, ScheduleView?> findSchedule)
    {
        _moves.Notices.Clear();
        switch (command)
        {
            case PutSchedules put:
                Check(put, result, records);
                break;
            case ChangeSchedules change:
                Check(change, result, findSchedule);
                break;
            case PlanOccurrences next:
                Check(next, result, records);
                break;
            case InstallTimeZoneData install:
                Check(install, result);
                break;
        }

        effects.ExpectNotices(_moves.Notices);
    }

    /// <summary>
    /// Fires the schedules that became due when time advanced. If the engine hit the entry's work limit, the model
    /// fires only the schedules that the engine fired.
    /// </summary>
    public void Advance(
        long nowMs, bool isDone, EffectsReader effects, RecordRules records, Func<long, ScheduleView?> findSchedule)
    {
        _moves.Notices.Clear();
        var quotas = new QuotaSkipRules(state, findSchedule);
        _moves.IsSkippedForQuota = quotas.IsSkipped;
        foreach (var schedule in state.Schedules.Values.ToList())
        {
            if ((isDone || HasGoneOn(schedule, findSchedule(schedule.Seq)))
                && _moves.TryStartWaiting(schedule, nowMs, first => TryUpdateJob(schedule, first, records)))
            {
                _moves.FireArmed(schedule, nowMs, long.MinValue);
                RemoveOldBackfill(schedule, nowMs);
            }
        }

        _moves.IsSkippedForQuota = null;
        quotas.Check();
        effects.ExpectNotices(_moves.Notices);
    }

    // Removes a backfill 14 days after it has completed, which is the same retention period as for a dead run.
    private void RemoveOldBackfill(ModelSchedule schedule, long nowMs)
    {
        var wasDone = schedule.IsDone;
        schedule.IsDone = schedule is { IsBackfill: true, IsExhausted: true, Running.Count: 0, Waiting.Count: 0 };
        if (schedule.SeenUntilMs.RemoveAll(untilMs => untilMs <= nowMs) > 0 && schedule.IsDone)
        {
            Remove(schedule);
        }
        else if (schedule.IsDone && !wasDone)
        {
            schedule.SeenUntilMs.Add(nowMs + (long)TimeSpan.FromDays(14).TotalMilliseconds);
        }
    }

    private static bool HasGoneOn(ModelSchedule schedule, ScheduleView? view) =>
        view is null
        || view.WaitingOccurrenceCount != schedule.Waiting.Count
        || view.UpcomingOccurrences.Count != schedule.Armed.Count
        || (view.UpcomingOccurrences.Count > 0
            && view.UpcomingOccurrences[0].FireTimeMs != schedule.Armed[0].FireTimeMs);

    private void Check(PutSchedules put, Result result, RecordRules records)
    {
        if (!state.Namespaces.TryGetValue(put.Namespace, out var space))
        {
            Expect.Code(result, ResultCode.NamespaceNotFound);
            return;
        }

        Expect.Code(result, ResultCode.Done);
        Expect.Number(result.Items.Length, put.Schedules.Length, "The number of answers");
        for (var i = 0; i < put.Schedules.Length; i++)
        {
            var name = Text(put.Schedules[i].Name);
            if (i > 0 && result.Items[i - 1].Code == ResultCode.Partial)
            {
                ExpectAnswer(result.Items[i], ResultCode.Partial, null, $"put of '{name}'");
                continue;
            }

            var known = state.Schedules.GetValueOrDefault((put.Namespace, name));
            var queue = put.Queues[put.Schedules[i].Job.QueueIndex];
            var code = PutInOrder(space, known, in put.Schedules[i], queue, records, result.Items[i].Code);
            var now = state.Schedules.GetValueOrDefault((put.Namespace, name));
            var hasRevision = code != space.WhyNoQueue && code != ResultCode.Partial;
            ExpectAnswer(result.Items[i], code, hasRevision ? now : null, $"put of '{name}'");
        }
    }

    private ResultCode PutInOrder(
        ModelNamespace space, ModelSchedule? known, in ScheduleSpec spec, string queueName, RecordRules records,
        ResultCode actual)
    {
        var version = ModelVersion.OfSchedule(Text(spec.Name), spec.Version, spec.VersionOwner);
        var code = space.Versions.IsSuperseded(version)
            ? ResultCode.Superseded
            : space.CapacityFor(version, state, actual, needsBytes: known is null || GrowthOf(known, in spec) > 0);
        code = code == ResultCode.Done ? Put(space, known, in spec, queueName, records) : code;
        if (version.Number > 0 && code is ResultCode.Done or ResultCode.Duplicate)
        {
            space.Record(version, isRemoval: false, state.SteadyMs);
            if (known is { IsPausedByDelete: true })
            {
                Change(known, new ChangeSchedules(space.Name, [], ScheduleChange.Resume));
            }
        }

        return code;
    }

    private ResultCode Admit(ModelNamespace space, ModelSchedule? known, in ScheduleSpec spec)
    {
        if (known is not null && known.Spec.Job.ContentHash == spec.Job.ContentHash)
        {
            return ResultCode.Duplicate;
        }

        if (spec.Revision != 0 && spec.Revision != (known?.Revision ?? -1))
        {
            return ResultCode.RevisionConflict;
        }

        if (known is null && !space.HasCapacityForSchedule(state))
        {
            return ResultCode.ScheduleQuota;
        }

        var version = ModelVersion.OfSchedule(Text(spec.Name), spec.Version, spec.VersionOwner);
        var bytes = GrowthOf(known, in spec);
        if ((known is null || bytes > 0)
            && space.CapacityFor(jobs: null, bytes + space.Versions.BytesFor(version), state) != ResultCode.Done)
        {
            return ResultCode.PayloadQuota;
        }

        if (spec.Rules.CalendarName is { } calendar && !space.Calendars.ContainsKey(calendar))
        {
            return ResultCode.CalendarNotFound;
        }

        var isDeferred = known is { Waiting.Count: > 0 } && _storedBytes >= Limits.MaxSubmitBytes;
        return isDeferred ? ResultCode.Partial : ResultCode.Done;
    }

    private static long GrowthOf(ModelSchedule? known, in ScheduleSpec spec) =>
        known?.Spec.Job.ContentHash == spec.Job.ContentHash
            ? 0
            : ModelNamespace.BytesOf(spec) - (known is null ? 0 : ModelNamespace.BytesOf(known.Spec));

    private ResultCode Put(
        ModelNamespace space, ModelSchedule? known, in ScheduleSpec spec, string queueName, RecordRules records)
    {
        if (Admit(space, known, in spec) is not ResultCode.Done and var rejection)
        {
            return rejection;
        }

        if (space.FindOrCreate(queueName, state) is not { } queue)
        {
            return space.WhyNoQueue;
        }

        var keepsTimes = known is { Moves: true } && spec.Rules.MovesOccurrences
            && known.Spec.Rules.FireTimesHash == spec.Rules.FireTimesHash;
        if (known is not null && !(TrySettle(known) && (keepsTimes || TrySettlePostponed(known))))
        {
            return ResultCode.NotSettled;
        }

        var (revision, hasMoved) = (++state.LastSeq, known is { Moves: true });
        var (isNew, wasPaused) = (known is null, known is { IsPaused: true });
        if (known is null)
        {
            known = new ModelSchedule(space.Name, Text(spec.Name), revision)
            {
                Spec = spec,
                Queue = queue,
                PlannedUntilMs = spec.BackfillAfterMs ?? state.ClockMs,
                IsPaused = spec.IsPaused,
            };
            state.Schedules.Add((space.Name, known.Name), known);
        }
        else
        {
            ScheduleTransitions.Disarm(known, state.ClockMs);
            known.PlannedUntilMs = keepsTimes || known.IsBackfill
                ? known.PlannedUntilMs
                : StartOfNewTimes(known, spec.Rules);
        }

        if (!known.IsBackfill)
        {
            state.Changes.Add(space, known, revision, ended: known.Revision, state.ClockMs - state.SteppedMs);
        }

        // A schedule cannot become a backfill later, or stop being one.
        known.Spec = spec with { BackfillAfterMs = known.Spec.BackfillAfterMs };
        Point(known, queue);
        known.Revision = revision;
        if (!keepsTimes)
        {
            known.MovedAfterMs = known is { Moves: true, IsBackfill: false } && !wasPaused ? state.ClockMs : null;
            (known.IsFirstDefinition, known.SplitMs) = (known.Moves && isNew, null);
        }

        Restart(known, hasMoved, records);
        Adopt(known);
        return ResultCode.Done;
    }

    private long StartOfNewTimes(ModelSchedule schedule, SchedulePolicy rules) => (schedule, rules) switch
    {
        ({ IsPaused: false }, { HasFixedDelay: true }) => state.ClockMs,
        ({ IsPaused: true }, { HasFixedDelay: true }) => Math.Min(schedule.PlannedUntilMs, state.ClockMs),
        ({ IsPaused: false }, _) => Math.Max(state.ClockMs, schedule.ProcessedMs),
        _ => Math.Max(schedule.PlannedUntilMs, schedule.ProcessedMs),
    };

    // Resets what belonged to the old definition.
    private void Restart(ModelSchedule known, bool hasMoved, RecordRules records)
    {
        known.RunsLeft = known.Spec.Rules.MaxRuns;
        known.Failures = 0;
        known.IsExhausted = known.HasReachedRunLimit = known.IsSettling = false;
        if (!hasMoved)
        {
            known.Came = default;
            known.Passed.Clear();
            known.ForgetWaitingThatComeAgain(state.ClockMs);
        }

        if (known.HasFixedDelay)
        {
            ScheduleTransitions.DropWaiting(known, long.MaxValue, ScheduleOutcome.DroppedBuffer);
        }

        known.DefinedAfterMs = known.PlannedUntilMs;
        known.NewDefinitions.Add((known.DefinedAfterMs, known.Spec));
        records.Revised(known);
        for (var i = 0; i < known.Waiting.Count; i++)
        {
            known.Waiting[i] = TryUpdateJob(known, known.Waiting[i], records) ?? known.Waiting[i];
        }
    }

    private void Adopt(ModelSchedule schedule)
    {
        foreach (var run in state.Orphans.Where(run => IsNamesake(run.Schedule!)).ToList())
        {
            state.Orphans.Remove(run);
            run.IsUnlistedOrphan |= run is { IsLive: false, Owner: { IsGone: true, IsBackfill: true } };
            (run.Owner, run.HasLeftSchedule, run.HasEndedForSchedule, run.Day) = (schedule, false, false, 0);
            run.HasOutcomeFromBeforeAdoption = !run.IsLive;
            schedule.Running[run.Seq] = run;
        }

        bool IsNamesake(ModelSchedule other) => (other.Namespace, other.Name) == (schedule.Namespace, schedule.Name);
    }

    // Every occurrence whose fire time has passed must have fired or have an outcome before the fire times change.
    private bool TrySettlePostponed(ModelSchedule schedule)
    {
        if (!schedule.Moves || schedule.IsBackfill)
        {
            return true;
        }

        if (schedule.IsPaused)
        {
            schedule.IsSettling = schedule.PlannedUntilMs < schedule.SplitMs && !schedule.IsExhausted;
            return !schedule.IsSettling;
        }

        var times = schedule.Armed.FirstOrDefault()?.FireTimes ?? [];
        var passed = times.Count(ms => ms <= state.ClockMs);
        if (passed == times.Length)
        {
            _moves.FireArmed(schedule, long.MinValue, state.ClockMs);
        }
        else if (passed > 0)
        {
            schedule.SplitMs = state.ClockMs;
            ScheduleTransitions.Disarm(schedule, state.ClockMs);
        }

        return passed == 0 || schedule.IsExhausted;
    }

    // Recreates the run of a waiting occurrence, so that it uses the schedule's new job definition.
    // Returns the occurrence with the schedule's current job; null if the entry has stored too much to replace its job.
    private ModelOccurrence? TryUpdateJob(ModelSchedule schedule, ModelOccurrence old, RecordRules records) =>
        old.Run.Seq > schedule.Revision ? old
        : _storedBytes >= Limits.MaxSubmitBytes && state.FeatureLevel >= FeatureLevels.Version1 ? null
        : WithNewJob(schedule, old, records);

    private ModelOccurrence WithNewJob(ModelSchedule schedule, ModelOccurrence old, RecordRules records)
    {
        var planned =
            new PlannedOccurrence(old.FireTimeMs, old.DueMs, OccurrenceKind.OnTime) { LocalEpochDay = old.Day };
        var run = Prepare(schedule, in planned, Math.Min(old.DueMs, state.ClockMs));
        run.DelayEra = old.Run.DelayEra;
        records.Submitted(run);
        return old with { Run = run };
    }

    private void Check(ChangeSchedules change, Result result, Func<long, ScheduleView?> findSchedule)
    {
        if (!state.Namespaces.TryGetValue(change.Namespace, out var space))
        {
            Expect.Code(result, ResultCode.NamespaceNotFound);
            return;
        }

        Expect.Code(result, ResultCode.Done);
        for (var i = 0; i < change.Names.Length; i++)
        {
            var name = Text(change.Names[i]);
            var known = state.Schedules.GetValueOrDefault((change.Namespace, name));
            var version = ModelVersion.OfSchedule(name, change.Versions.ElementAtOrDefault(i), change.VersionOwner);
            var outcome = space.Versions.IsSuperseded(version) ? ResultCode.Superseded
                : known is null && version.Number == 0 ? ResultCode.ScheduleNotFound
                : known is null ? space.CapacityFor(version, state, result.Items[i].Code)
                : space.CapacityForRemoval(version) is not ResultCode.Done and var full ? full
                : result.Items[i].Code == ResultCode.Partial ? DeleteInPart(known, change.Change, findSchedule)
                : Change(known, change);
            if (result.Items[i].Code != outcome)
            {
                throw new ModelMismatchException(
                    $"{change.Change} of {known}: {result.Items[i]} instead of {outcome}.");
            }

            space.Record(outcome == ResultCode.Done ? version : default, isRemoval: known is not null, state.SteadyMs);
        }
    }

    /// <summary>Deletes a schedule for an erasure.</summary>
    public void Delete(ModelSchedule schedule) =>
        Change(schedule, new ChangeSchedules(schedule.Namespace, [], ScheduleChange.Delete));

    private ResultCode Change(ModelSchedule schedule, ChangeSchedules command)
    {
        var change = command.Change;
        if ((change == ScheduleChange.PauseUndeclared && schedule.IsPaused)
            || (change == ScheduleChange.ResumeDeclared && !schedule.IsPausedBySet))
        {
            return ResultCode.Done;
        }

        if (change is ScheduleChange.Resume or ScheduleChange.ResumeAndCatchUp or ScheduleChange.ResumeDeclared)
        {
            if (schedule.IsPaused)
            {
                var catchesUp = change == ScheduleChange.ResumeAndCatchUp
                    || schedule.Spec.Rules.CatchesUpOnResume || schedule.IsBackfill;
                if (!catchesUp)
                {
                    schedule.PausedUntilMs = state.ClockMs;
                    ScheduleTransitions.DropWaiting(schedule, state.ClockMs, ScheduleOutcome.SkippedPaused);
                }

                schedule.IsPaused = schedule.IsPausedBySet = schedule.IsPausedByDelete = schedule.IsSettling = false;
                schedule.SplitMs = null;
                schedule.PlannedUntilMs =
                    schedule.HasFixedDelay
                        ? Math.Max(schedule.PlannedUntilMs + 1, state.ClockMs)
                        : schedule.PlannedUntilMs;
                schedule.Note = "";
                schedule.Failures = 0;
                state.WriteDown(schedule, ended: 0);
            }

            return ResultCode.Done;
        }

        if (change is ScheduleChange.Pause or ScheduleChange.PauseUndeclared)
        {
            if (!schedule.IsBackfill && !TrySettle(schedule))
            {
                return ResultCode.NotSettled;
            }

            if (!schedule.IsPaused)
            {
                state.WriteDown(schedule, ended: 0);
            }

            schedule.Note = schedule.IsPaused && command.Note.Length == 0 ? schedule.Note : command.Note;
            schedule.IsPausedBySet = change == ScheduleChange.PauseUndeclared;
            ScheduleTransitions.Pause(schedule, state.ClockMs);
            return ResultCode.Done;
        }

        state.WriteDown(schedule, schedule.Revision);
        LetGo([.. schedule.Running.Values], change);
        Remove(schedule);
        return ResultCode.Done;
    }

    // Mirrors the engine's partial deletion of a large schedule, which takes several commands. The engine removes
    // waiting runs first, then the remaining runs, oldest first.
    private ResultCode DeleteInPart(
        ModelSchedule schedule, ScheduleChange change, Func<long, ScheduleView?> findSchedule)
    {
        if (change is not (ScheduleChange.Delete or ScheduleChange.DeleteAndCancel)
            || state.EntriesMade * MaxUnitsPerEntryMade < Limits.MaxWorkUnitsPerEntry)
        {
            throw new ModelMismatchException($"{change} of {schedule} cannot end in part.");
        }

        schedule.IsPausedByDelete |= !schedule.IsPaused;
        ScheduleTransitions.Pause(schedule, state.ClockMs);
        var view = findSchedule(schedule.Seq);
        schedule.Waiting.RemoveRange(0, schedule.Waiting.Count - (view?.WaitingOccurrenceCount ?? 0));
        LetGo([.. schedule.Running.Values.SkipLast(view?.LiveRunSeqs.Count ?? 0)], change);
        return ResultCode.Partial;
    }

    private void LetGo(List<ModelRun> runs, ScheduleChange change)
    {
        foreach (var run in runs)
        {
            var isAtWork = run.HasBegun || ModelState.BatchOpenedBy(run) is not null;
            if (change == ScheduleChange.DeleteAndCancel || !isAtWork)
            {
                _moves.Stop(run, isForced: false);
            }

            if (run.Owner!.Running.Remove(run.Seq))
            {
                state.Orphans.Add(run);
                run.HasLeftSchedule = true;
            }
        }
    }

    private void Point(ModelSchedule schedule, ModelQueue queue)
    {
        Keep(schedule.Queue);
        Keep(queue);
        schedule.Queue = queue;
    }

    // Retains the queue for 30 days, because a schedule can be reverted to a revision that uses it during that time.
    private void Keep(ModelQueue queue) =>
        queue.KeepUntil(state.SteadyMs + (long)TimeSpan.FromDays(30).TotalMilliseconds);

    private void Remove(ModelSchedule schedule)
    {
        ScheduleTransitions.Disarm(schedule, state.ClockMs);
        Keep(schedule.Queue);
        schedule.IsGone = true;
        state.GoneSchedules.Add(schedule);
        state.Schedules.Remove((schedule.Namespace, schedule.Name));
    }

    private bool TrySettle(ModelSchedule schedule)
    {
        if (schedule.IsPaused)
        {
            return true;
        }

        _moves.FireArmed(schedule, state.ClockMs, schedule.Moves ? long.MinValue : state.ClockMs);
        return schedule.Armed.Count > 0 || schedule.IsExhausted || schedule.HasFixedDelay;
    }

    private void Check(InstallTimeZoneData install, Result result)
    {
        var outcome = ResultCode.Done;
        var data = Convert.ToHexString(install.Data.Span);
        if (install.Part is null)
        {
            Install(install.Version, data);
        }
        else if (!TryAddPart(install.Part, ref data))
        {
            outcome = ResultCode.Partial;
        }
        else if (data.Length / 2 >= install.Part.Length)
        {
            state.ZoneParts = (0, 0, "");
            Install(install.Version, data);
        }

        if (result.Code != outcome || result.ReturnValue != state.Zones.Count)
        {
            throw new ModelMismatchException(
                $"The zones {install.Version}: {result} instead of number {state.Zones.Count}.");
        }
    }

    private bool TryAddPart(ZonePart part, ref string data)
    {
        var (hash, _, before) = part.Start == 0 ? (part.Hash, 0, "") : state.ZoneParts;
        if (hash != part.Hash || before.Length / 2 != part.Start)
        {
            return false;
        }

        data = before + data;
        state.ZoneParts = (part.Hash, state.ClockMs, data);
        return true;
    }

    private void Install(string version, string data)
    {
        if (state.Zones.LastOrDefault() != (version, data))
        {
            state.Zones.Add((version, data));
        }
    }

    private static void ExpectAnswer(ItemResult result, ResultCode expected, ModelSchedule? schedule, string about)
    {
        if (result.Code != expected || (schedule is not null && result.RunSeq != schedule.Revision))
        {
            throw new ModelMismatchException($"{about}: {result} instead of {expected}; {schedule}.");
        }
    }

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);
}
