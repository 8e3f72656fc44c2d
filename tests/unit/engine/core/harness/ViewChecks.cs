using Sched.Engine;
using Sched.Tests.Model;

namespace Sched.Tests.Engine;

/// <summary>Compares the engine's views (runs, leases, counters) with the reference model.</summary>
internal sealed class ViewChecks(JobEngine engine, ModelState state)
{
    public void Check()
    {
        foreach (var run in state.Runs.Values)
        {
            CheckRun(run);
        }

        var forgotten = state.Runs.Values.Where(run => run.KeepsPayload && !engine.History.HasDeadPayload(run.Seq))
            .ToLookup(static run => (run.Queue, run.State));
        foreach (var queue in state.Queues)
        {
            CheckQueue(queue, forgotten);
        }

        foreach (var space in state.Namespaces.Values)
        {
            var count = engine.Keys.CountOverrides(space.Name);
            Require(count == space.KeyOverrideCount, $"{space.Name} counts {count} key overrides.");
        }

        foreach (var schedule in state.Schedules.Values)
        {
            CheckSchedule(schedule);
        }

        foreach (var name in state.Changes.Names.Union(state.Schedules.Keys))
        {
            CheckChanges(name);
        }

        CheckBatches();
        CheckScheduleLists();
        CheckLeases();
        CheckDueCounts();
    }

    private void CheckBatches()
    {
        foreach (var batch in state.Batches)
        {
            var view = engine.Batches.Find(batch.Number);
            var (members, dead) = (new List<long>(), new List<long>());
            engine.Batches.ListJobs(batch.Number, 0, deadOnly: false, int.MaxValue, members);
            engine.Batches.ListJobs(batch.Number, 0, deadOnly: true, int.MaxValue, dead);
            var runs = batch.Members.OrderBy(static run => run.Seq).ToArray();
            var isAsKnown = view is not null
                && (view.HasFailed, view.IsFailureAccepted) == (batch.HasFailed, batch.IsAccepted)
                && view.RejectedFollowUpCount == batch.Rejected
                && view.LiveJobCount == runs.Count(static run => run.IsLive) + batch.AwaitsFollowUpOf.Count
                && (view.Stage is BatchStage.Done or BatchStage.Cancelled) == batch.IsOver
                && members.SequenceEqual(runs.Select(static run => run.Seq))
                && dead.SequenceEqual(runs.Where(static run => run.KeepsPayload).Select(static run => run.Seq));
            Require(isAsKnown, $"The engine shows batch '{batch.Name}' as {view}.");
        }

        var alerting = state.Batches.Where(static batch => batch
            is { HasFailed: true, Run: null or { State: RunState.Succeeded } }
            or { IsClosed: false, IsCancelled: false, Run: null });
        Require(
            alerting.Select(static batch => batch.Number).Order().SequenceEqual(
                engine.Batches.ListOpenOrFailed().Select(static batch => batch.Number).Order()),
            "The engine lists other open or failed batches.");
        var listed = state.Namespaces.Keys.Sum(name => engine.Namespaces.TryGetNumber(name, out var space)
            ? engine.Batches.List(space, long.MaxValue, int.MaxValue).Count
            : 0);
        Require(listed == state.Batches.Count, $"The engine lists {listed} of {state.Batches.Count} batches.");
    }

    // Checks that the engine's lists of late schedules and last successes exclude deleted schedules, which a scan of
    // all slots could pick up.
    private void CheckScheduleLists()
    {
        var (late, successes) = (new List<OverdueSchedule>(), new List<LastSuccess>());
        var blocked = new List<BlockedSchedule>();
        engine.Schedules.ListLate(0, int.MaxValue, late, blocked);
        Require(
            blocked.Count == state.Schedules.Values.Count(schedule => schedule.IsBlocked(state.ClockMs)),
            $"The engine lists {blocked.Count} blocked schedules.");
        engine.Schedules.ListLastSuccesses(0, int.MaxValue, successes);
        var count = state.Schedules.Values.Count(static schedule => !schedule.IsBackfill);
        Require(successes.Count == count, $"The engine lists {successes.Count} schedules, and there are {count}.");
        count = state.Schedules.Values.Count(
            schedule => schedule.LateSinceMs(state.ClockMs, state.SteadyMs) is not null);
        Require(late.Count == count, $"The engine lists {late.Count} late schedules, and there are {count}.");
        var views = new List<ScheduleView>();
        engine.Schedules.List(ns: null, ScheduleFilter.All, 0, int.MaxValue, views);
        foreach (var ns in views.GroupBy(static view => view.NamespaceNumber))
        {
            var summaries = new List<ScheduleSummary>();
            engine.Schedules.ListSummaries(ns.Key, 0, int.MaxValue, summaries);
            Require(
                summaries.Count == engine.Schedules.Count(ns.Key) && summaries.Count == ns.Count()
                    && summaries.Zip(ns).All(pair => Summarizes(pair.First, pair.Second)),
                $"The summaries of namespace {ns.Key} differ from its schedules.");
        }
    }

    // A summary may also cover days that were already written to the store.
    private bool Summarizes(ScheduleSummary summary, ScheduleView view)
    {
        var traits = new ScheduleTraits(
            view.QueueNumber, view.IsBackfill, view.IsPaused, view.HasLastRunFailed, view.LateSinceMs is not null,
            summary.Traits.WorstOutcome);
        return (summary.Seq, summary.Traits) == (view.Seq, traits) && engine.Schedules.GetDailyStats(view.Seq)
            .All(day => day.Outcome <= traits.WorstOutcome && day.LongestRunMs <= summary.LongestRunMs);
    }

    private void CheckRun(ModelRun run)
    {
        // A record may briefly outlive its retention.
        Require(!engine.History.HasDeadPayload(run.Seq) || run.KeepsPayload, $"The payload of {run} is kept.");
        Require(engine.History.HasDeadPayload(run.Seq) || !run.KeepsPayload
            || !state.Exists(run), $"The payload of {run} has gone.");
        var isOwing = state.Owed.Keys.Any(owed => owed.Seq == run.Seq);
        var hasBatch = ModelState.BatchOpenedBy(run) is not null;
        Require(engine.History.MustKeepJobRecord(run.Seq)
            == (run.IsLive || engine.History.HasDeadPayload(run.Seq) || isOwing || hasBatch || run.IsUndoable),
            $"Is {run} needed?");
        Require(engine.Batches.GetBatchNameOfRun(run.Seq) == (run.Batch?.Name ?? ""), $"{run} is in another batch.");
        var view = engine.Runs.Find(run.Seq);
        if (view is not { } live)
        {
            Require(!run.IsLive, $"The engine does not know {run}.");
            return;
        }

        Require(run.IsSeenAs(live.State), $"The engine shows {live}, but it is {run}.");
        var isAsKnown = live.Attempts == run.Attempts
            && live.LeaseToken == run.Token
            && live.LeasedAtMs == run.LeasedMs
            && live.IsCancelling == run.IsCancelling
            && live.FamilyWait == state.FamilyWaitOf(run)
            && live.SessionNumber == run.Holder
            && live.LastAttemptToken == run.History.LastOrDefault().Token
            && live.QueueNumber == (run.Queue.Number ?? live.QueueNumber)
            && (run.State != RunState.Scheduled
                || run is { IsPaused: true, IsWaitingForDependencies: true }
                || (run.IsPaused && live.FamilyWait != FamilyWait.None && live.DueMs == run.FirstDueMs)
                || (live.BlockedByRunSeq > 0
                    ? state.Keys.AwaitedBy(run)?.Seq == live.BlockedByRunSeq
                    : live.DueMs == run.WaitsUntilMs));
        Require(isAsKnown, $"The engine shows {live}, but it is {run}.");
    }

    /// <param name="queue">The queue.</param>
    /// <param name="forgotten">Dead runs whose records have expired, which the engine no longer counts.</param>
    private void CheckQueue(ModelQueue queue, ILookup<(ModelQueue, RunState), ModelRun> forgotten)
    {
        var isFound = engine.Namespaces.TryGetNumber(queue.Namespace, out var space);
        Require(isFound, $"The engine has no namespace {queue.Namespace}.");
        isFound = engine.Queues.TryGetNumber(space, queue.Name, out var number);
        Require(isFound && number == (queue.Number ?? number), $"{queue} is {number}, but was {queue.Number}.");
        var view = engine.Queues.GetView(number);
        var isAsCounted = view.ScheduledCount + view.ReadyCount
            == queue.Count(RunState.Scheduled) + queue.Count(RunState.Ready)
            && view.ReadyCount >= queue.Count(RunState.Ready)
            && view.LeasedCount == queue.Count(RunState.Leased)
            && view.SucceededCount == queue.Count(RunState.Succeeded)
            && view.DeadCount == queue.Count(RunState.Dead) - forgotten[(queue, RunState.Dead)].Count()
            && view.CancelledCount == queue.Count(RunState.Cancelled)
            && view.ExpiredCount == queue.Count(RunState.Expired)
            && view.UnknownOutcomeCount == queue.Count(RunState.Unknown) - forgotten[(queue, RunState.Unknown)].Count()
            && view.ConsecutiveFailures == queue.ConsecutiveFailures
            && (view.LastFailedRunSeq > 0) == (queue.ConsecutiveFailures > 0)
            && view.IsPaused == queue.IsPaused
            && view.MaxHandlerPauseMs == queue.MaxHandlerPauseMs
            && view.PauseNote == queue.Note;
        Require(view.BlockedKeyCount == queue.Order.Blocking.Count(), $"{queue} has other blocked keys than {view}.");
        Require(isAsCounted, $"{queue} is counted as {view}.");
        CheckKeySettings(queue, number);
    }

    private void CheckKeySettings(ModelQueue queue, uint number)
    {
        var pauses = engine.Keys.GetQueuePauses(number);
        Require(
            pauses.SequenceEqual(queue.SettingsOf("").Pauses.Values),
            $"{queue} has the pauses [{string.Join(", ", pauses)}], not {queue.SettingsOf("")}.");
        var views = engine.Keys.List(number, "", int.MaxValue);
        var keys = queue.Settings.Where(static each => each.Key.Length > 0 && !each.Value.IsEmpty);
        Require(
            views.Select(static view => view.Key).SequenceEqual(keys.Select(static each => each.Key)),
            $"{queue} lists other keys than [{string.Join(", ", keys)}].");
        foreach (var view in views)
        {
            var settings = queue.SettingsOf(view.Key);
            var isAsKnown = view.Override == settings.Override && view.Pauses.SequenceEqual(settings.Pauses.Values)
                && view.EffectiveLimit == queue.LimitOf(view.Key);
            Require(isAsKnown, $"The engine shows {view}, but it is {settings}.");
        }
    }

    private void CheckSchedule(ModelSchedule schedule)
    {
        Require(engine.Schedules.Find(schedule.Seq) is not null, $"The engine does not know {schedule}.");
        var view = engine.Schedules.Find(schedule.Seq)!;
        var isAsKnown = view.Revision == schedule.Revision
            && view.PlannedUntilMs == schedule.PlannedUntilMs
            && view.IsPaused == schedule.IsPaused
            && view.IsPausedAsUndeclared == schedule.IsPausedBySet
            && view.PauseNote == schedule.Note
            && view.IsExhausted == schedule.IsExhausted
            && view.WaitingOccurrenceCount == schedule.Waiting.Count
            && view.RunsLeft == schedule.RunsLeft
            && (view.LastSucceededAtMs, view.LastFailedAtMs) == (schedule.SucceededMs, schedule.FailedMs)
            && view.LastFinishedAtMs == schedule.FinishedMs
            && view.TypicalRunMs == schedule.TypicalRunMs
            && view.LateSinceMs == schedule.LateSinceMs(state.ClockMs, state.SteadyMs)
            && view.LiveRunSeqs.SequenceEqual(schedule.Running.Keys)
            && view.UpcomingOccurrences.Select(static armed => (armed.FireTimeMs, armed.DueMs))
                .SequenceEqual(schedule.Armed.Select(static armed => (armed.FireTimeMs, armed.DueMs)));
        Require(isAsKnown, $"The engine shows {view}, but it is {schedule}.");
        var recent = Enumerable.Reverse(schedule.History).Take(20).ToList();
        Require(
            view.RecentRuns.SequenceEqual(recent),
            $"{schedule}: [{string.Join(" ", view.RecentRuns)}] was written down, not [{string.Join(" ", recent)}].");
        var needed = engine.SchedulePlanning.ListUnplanned(int.MaxValue)
            .Where(needed => needed.ScheduleSeq == schedule.Seq).ToList();
        Require(needed.Count == (schedule.NeedsOccurrences ? 1 : 0), $"Is {schedule} on the list?");
        Require(
            needed.All(one => one.MovedOccurrenceCutoffMs == schedule.MovedAfterMs), $"{schedule} has another start.");
        Require(
            needed.All(one =>
                (one.MergeBoundaryMs, one.IsFirstDefinition) == (schedule.SplitMs, schedule.IsFirstDefinition)),
            $"{schedule} would be settled differently.");
        Require(needed.All(one => one.LastCatchUpDueMs == schedule.MissedDueMs), $"{schedule} has lost its pace.");
        Require(
            needed.All(one => one.FiredRanges.Select(static range => (range.FromMs, range.ToMs))
                .SequenceEqual(schedule.Passed.Where(range => range.ToMs > schedule.PlannedUntilMs))),
            $"{schedule} passes over [{string.Join(" ", needed.SelectMany(static one => one.FiredRanges))}].");
        Require(engine.History.MustKeepJobRecord(schedule.Revision), $"{schedule} needs its record.");
    }

    private void CheckChanges((string Namespace, string Name) name)
    {
        engine.Namespaces.TryGetNumber(name.Namespace, out var space);
        var seen = engine.Schedules.ListChangeSeqs(space, System.Text.Encoding.UTF8.GetBytes(name.Name));
        var known = state.Changes.Of(name, state.Schedules.GetValueOrDefault(name)).ToList();
        Require(
            seen.SequenceEqual(known),
            $"The changes of {name.Name} are [{string.Join(" ", seen)}], not [{string.Join(" ", known)}].");
        Require(seen.All(engine.History.MustKeepJobRecord), $"A change of {name.Name} has lost its record.");
    }

    // Every leased run belongs to exactly one session, with its current fencing token.
    private void CheckLeases()
    {
        var held = new List<LeaseView>();
        foreach (var session in engine.Sessions.OpenSessionNumbers)
        {
            engine.Sessions.ListLeases(session, held);
        }

        var seen = held.Select(lease => (lease.Run.Seq, lease.Token)).Order().ToList();
        var known = state.Runs.Values
            .Where(run => run.State == RunState.Leased)
            .Select(run => (run.Seq, run.Token))
            .Order()
            .ToList();
        Require(seen.SequenceEqual(known), $"Held are [{string.Join(", ", seen)}], not [{string.Join(", ", known)}].");
    }

    // Checks the engine's per-minute counts of due jobs, including counts that should have dropped to zero. For a
    // partly processed minute, only a range is checked.
    private void CheckDueCounts()
    {
        const long MinuteMs = 60_000;
        var seen = new long[1];
        var armed = state.Schedules.Values.SelectMany(static schedule => schedule.Armed).ToList();
        foreach (var minute in state.Runs.Values.GroupBy(static run => run.WaitsUntilMs / MinuteMs))
        {
            engine.DueRunQueries.CountByMinute(minute.Key * MinuteMs, seen);
            seen[0] -= armed.Count(occurrence => occurrence.DueMs / MinuteMs == minute.Key);
            var most = minute.Count(static run => run.State == RunState.Scheduled);
            var least = most - minute.Count(static run => run.MayBeReady);
            Require(seen[0] >= least && seen[0] <= most, $"{most} runs wait for minute {minute.Key}, not {seen[0]}.");
        }
    }

    private static void Require(bool condition, string otherwise)
    {
        if (!condition)
        {
            throw new ModelMismatchException(otherwise);
        }
    }
}
