using Grpc.Core;
using Sched.Engine;
using Sched.Server.Jobs;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;
using ScheduleChange = Sched.Engine.ScheduleChange;
using ScheduleChangeKind = Sched.Engine.ScheduleChangeKind;

namespace Sched.Server.Schedules;

/// <summary>Schedule history, revert and undo. A revert or undo is recorded as a normal change.</summary>
internal sealed partial class ScheduleEndpoint
{
    // The number of schedules reverted per internal put request. A schedule can be nearly 100 KB, and a request is
    // limited to 4 MB.
    private const int RevertsPerRequest = 16;

    private readonly ScheduleHistory _changeHistory = new(node);

    public override Task<ListScheduleChangesResponse> ListScheduleChanges(
        ListScheduleChangesRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            var pageSize = RequestDefaults.PageSizeOrDefault(request.PageSize);
            var cursor = RequestDefaults.ParsePageToken(request.PageToken);

            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
            var caller = Caller.FromContext(context);
            ThrowIf(caller.IsLimitedToOwnJobs && request.Name.Length == 0
                ? AuthErrors.PermissionDenied(caller.Principal, Role.Read, ns)
                : null);
            if (request.Name.Length > 0)
            {
                var newest = await _changeHistory.ReadChangesAsync(
                    [.. _changeHistory.GetChangeSeqs(ns, request.Name).Take(1)]);
                ThrowIf(newest is [var past] && _authorizer.CanSee(caller, ns, past.AffectedRevision)
                    ? null
                    : ApiErrors.FromResultCode(ResultCode.ScheduleNotFound, request.Name));
            }

            return await _changeHistory.ListChangesAsync(
                ns, request.Name, cursor, pageSize, epoch, past => _authorizer.CanSee(caller, ns, past));
        });

    public override Task<ChangeSchedulesResponse> RevertSchedules(
        RevertSchedulesRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            RequestDefaults.ValidateItemCount("schedules", request.Schedules.Count);
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var response = new ChangeSchedulesResponse();
            var names = new HashSet<string>();
            foreach (var chunk in request.Schedules.Chunk(RevertsPerRequest))
            {
                context.CancellationToken.ThrowIfCancellationRequested();
                var plans = new List<RevertPlan>();
                foreach (var revert in chunk)
                {
                    plans.Add(names.Add(revert.Name)
                        ? await PlanRevertAsync(ns, revert)
                        : RevertPlan.ForError(revert.Name, DuplicateNameError("schedules", revert.Name)));
                }

                response.Results.Add(await ApplyRevertPlansAsync(ns, plans, context));
            }

            return response;
        });

    public override Task<ChangeSchedulesResponse> UndoScheduleChanges(
        UndoScheduleChangesRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            RequestDefaults.ValidateItemCount("changes", request.Changes.Count);
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var results = new ScheduleResult[request.Changes.Count];
            var undone = await FindUndoableChangesAsync(ns, request.Changes, results);

            // Find changes that were followed by a pause or resume outside this undo request. Undoing them must not
            // override that pause or resume.
            var seqs = undone.Select(static change => change.Seq).ToHashSet();
            var superseded = undone
                .Where(change => _changeHistory.WasPausedOrResumedAfter(ns, change.ScheduleName, change.Seq, seqs))
                .ToHashSet();

            // Multiple changes to one schedule are undone sequentially, newest first.
            var rounds = undone.OrderByDescending(static change => change.Seq)
                .GroupBy(static change => change.ScheduleName)
                .SelectMany(static ofName => ofName.Index())
                .GroupBy(static place => place.Index, static place => place.Item);
            foreach (var chunk in rounds.SelectMany(static round => round.Chunk(RevertsPerRequest)))
            {
                context.CancellationToken.ThrowIfCancellationRequested();
                var plans = new List<RevertPlan>();
                foreach (var change in chunk)
                {
                    plans.Add(await PlanUndoAsync(ns, change, superseded.Contains(change)));
                }

                foreach (var (i, result) in (await ApplyRevertPlansAsync(ns, plans, context)).Index())
                {
                    results[chunk[i].RequestIndex] = result;
                }
            }

            return new ChangeSchedulesResponse { Results = { results } };
        });

    /// <summary>Finds the changes that can be undone, and fills in error results for the rest.</summary>
    private async Task<List<ChangeToUndo>> FindUndoableChangesAsync(
        string ns, IReadOnlyList<string> numbers, ScheduleResult[] results)
    {
        var found = new List<ChangeToUndo>();
        var known = new HashSet<string>();
        foreach (var (i, number) in numbers.Index())
        {
            if (!known.Add(number))
            {
                results[i] = new ScheduleResult { Error = DuplicateNameError("changes", number).ToItemError() };
            }
            else if (await _changeHistory.FindChangesAsync(ns, number) is { } past)
            {
                found.Add(new ChangeToUndo(i, number, past.ScheduleName, past.Record.Seq));
            }
            else
            {
                results[i] = new ScheduleResult { Error = UnknownChangeError(number).ToItemError() };
            }
        }

        return found;
    }

    private async Task<RevertPlan> PlanRevertAsync(string ns, RevertSchedule revert)
    {
        var known = _changeHistory.GetChangeSeqs(ns, revert.Name);
        if (known.Length == 0)
        {
            return RevertPlan.ForError(
                revert.Name, ApiErrors.FromResultCode(ResultCode.ScheduleNotFound, revert.Name)!);
        }

        var isKnown = ScheduleRequestConverter.TryParseChangeId(revert.Revision, out var revision)
            && known.Contains(revision);
        var changes = await _changeHistory.ReadChangesAsync(isKnown ? [known[0], revision] : []);
        if (changes is not [var newest, { Record.ScheduleTemplate: not null } wanted])
        {
            return RevertPlan.ForError(revert.Name, InvalidField(
                "revision", $"schedule '{revert.Name}' has no revision '{revert.Revision}', or it has expired. Its "
                + "history lists the revisions that can be restored."));
        }

        var spec = _changeHistory.GetRevisionSpec(wanted.Record);
        spec.Paused = newest.Change is { Kind: ScheduleChangeKind.Delete, WasPaused: true };
        var owner = ScheduleAuthorizer.GetOwnerId(wanted.Record);
        return RevertPlan.ForPut(new PutSchedule { Schedule = spec }, owner, newest.Change.PauseNote);
    }

    private async Task<RevertPlan> PlanUndoAsync(string ns, ChangeToUndo change, bool isSuperseded)
    {
        if (await _changeHistory.FindChangesAsync(ns, change.ChangeId) is not { } past)
        {
            return RevertPlan.ForError(change.ScheduleName, UnknownChangeError(change.ChangeId));
        }

        var current = _scheduleLookup.FindScheduleView(ns, past.ScheduleName);
        if (past.Change.Kind is ScheduleChangeKind.Pause or ScheduleChangeKind.Resume)
        {
            var wasPaused = past.Change.Kind == ScheduleChangeKind.Resume;
            return isSuperseded && current is not null && current.IsPaused != wasPaused
                ? RevertPlan.ForError(past.ScheduleName, ScheduleChangedSince(past.ScheduleName))
                : new RevertPlan(past.ScheduleName, wasPaused ? ScheduleChange.Pause : ScheduleChange.Resume)
                {
                    // A newer pause keeps its own note.
                    PauseNote = wasPaused && current is { IsPaused: false } ? past.Change.PauseNote : "",
                };
        }

        if (past.Change.PreviousRevision == 0)
        {
            return current is null
                || (!isSuperseded && await _changeHistory.MatchesCurrentDefinitionAsync(past, current))
                ? new RevertPlan(past.ScheduleName, ScheduleChange.Delete) { IsAlreadyReverted = current is null }
                : RevertPlan.ForError(past.ScheduleName, ScheduleChangedSince(past.ScheduleName));
        }

        var isDeleted = past.Change.Kind == ScheduleChangeKind.Delete;
        var spec = _changeHistory.GetRevisionSpec(past.PreviousRevision);
        spec.Paused = isDeleted && past.Change.WasPaused;
        var isCurrent =
            current is not null && !isDeleted && await _changeHistory.MatchesCurrentDefinitionAsync(past, current);
        var etag = ScheduleRequestConverter.FormatEtag(isCurrent ? current!.Revision : past.Record.Seq);
        return RevertPlan.ForPut(
            new PutSchedule { Schedule = spec, Etag = isDeleted ? ScheduleRequestConverter.CreateOnlyEtag : etag },
            ScheduleAuthorizer.GetOwnerId(past.PreviousRevision), past.Change.PauseNote);
    }

    private async Task<ScheduleResult[]> ApplyRevertPlansAsync(
        string ns, List<RevertPlan> plans, ServerCallContext context)
    {
        var results = plans.Select(static plan => plan.Error is { } error
            ? new ScheduleResult { Error = error.ToItemError() }
            : new ScheduleResult { Changed = new ChangedSchedule { Name = plan.ScheduleName, Unchanged = true } })
            .ToArray();

        void StoreResults(List<int> positions, ChangeSchedulesResponse response)
        {
            foreach (var (index, i) in positions.Index())
            {
                results[i] = response.Results[index];
                if (results[i].Error?.Reason == ApiErrors.GetReasonName(ErrorReason.EtagMismatch))
                {
                    results[i] =
                        new ScheduleResult { Error = ScheduleChangedSince(plans[i].ScheduleName).ToItemError() };
                }

                // Name the schedule in the error, because the client sent only a change ID.
                results[i].Error?.Metadata["schedule"] = plans[i].ScheduleName;
            }
        }

        List<int> FindPending(Predicate<RevertPlan> predicate) =>
            [.. Enumerable.Range(0, plans.Count).Where(i => !plans[i].IsAlreadyReverted && predicate(plans[i]))];

        if (FindPending(static plan => plan.RestoreScheduleCommand is not null) is { Count: > 0 } puts)
        {
            var request = new PutSchedulesRequest { Namespace = ns };
            request.Schedules.Add(puts.Select(i => plans[i].RestoreScheduleCommand));
            StoreResults(
                puts, await SaveSchedulesAsync(request, context, [.. puts.Select(i => plans[i].RestoredOwnerId)]));
        }

        // A put cannot carry a note, so a schedule that was recreated paused gets its note from another pause.
        foreach (var group in FindPending(static plan => plan.StateChange is not null || plan.PauseNote.Length > 0)
            .Where(i => results[i].Error is null)
            .ToLookup(i => (Change: plans[i].StateChange, Note: plans[i].PauseNote)))
        {
            var request = new ChangeSchedulesRequest { Namespace = ns, Note = group.Key.Note };
            request.Names.Add(group.Select(i => plans[i].ScheduleName));
            var response = await ChangeSchedulesAsync(request, group.Key.Change ?? ScheduleChange.Pause, context);
            StoreResults(group.Key.Change is null ? [] : [.. group], response);
        }

        return results;
    }

    private static ApiError DuplicateNameError(string field, string name) =>
        InvalidField(field, $"'{name}' is listed twice.");

    private static ApiError UnknownChangeError(string number) => InvalidField(
        "changes",
        $"there is no change '{number}' in this namespace, or it has expired. The schedule history lists the "
        + "changes that can be undone.");

    /// <summary>A change to undo, with its position in the request.</summary>
    private sealed record ChangeToUndo(int RequestIndex, string ChangeId, string ScheduleName, long Seq);
}
