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
    private const int SchedulesTogether = 16;

    private readonly ScheduleHistory _history = new(node);

    public override Task<ListScheduleChangesResponse> ListScheduleChanges(
        ListScheduleChangesRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var space = RequestDefaults.Namespace(request.Namespace);
            var pageSize = RequestDefaults.PageSize(request.PageSize);
            var place = RequestDefaults.Place(request.PageToken);

            await node.Runtime.BarrierAsync(context.CancellationToken);
            var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
            var caller = Caller.Of(context);
            ThrowIf(caller.IsOwnOnly && request.Name.Length == 0
                ? AuthErrors.PermissionDenied(caller.Principal, Role.Read, space)
                : null);
            if (request.Name.Length > 0)
            {
                var newest = await _history.ReadAsync([.. _history.ChangesOf(space, request.Name).Take(1)]);
                ThrowIf(newest is [var past] && _guard.Sees(caller, space, past.Revision)
                    ? null
                    : ApiErrors.Of(ResultCode.ScheduleNotFound, request.Name));
            }

            return await _history.ListAsync(
                space, request.Name, place, pageSize, epoch, past => _guard.Sees(caller, space, past));
        });

    public override Task<ChangeSchedulesResponse> RevertSchedules(
        RevertSchedulesRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var space = RequestDefaults.Namespace(request.Namespace);
            RequestDefaults.CheckBlock("schedules", request.Schedules.Count);
            await node.Runtime.BarrierAsync(context.CancellationToken);
            var response = new ChangeSchedulesResponse();
            var names = new HashSet<string>();
            foreach (var some in request.Schedules.Chunk(SchedulesTogether))
            {
                context.CancellationToken.ThrowIfCancellationRequested();
                var ways = new List<RevertPlan>();
                foreach (var revert in some)
                {
                    ways.Add(names.Add(revert.Name)
                        ? await RevertAsync(space, revert)
                        : RevertPlan.Rejected(revert.Name, NamedTwice("schedules", revert.Name)));
                }

                response.Results.Add(await GoBackAsync(space, ways, context));
            }

            return response;
        });

    public override Task<ChangeSchedulesResponse> UndoScheduleChanges(
        UndoScheduleChangesRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var space = RequestDefaults.Namespace(request.Namespace);
            RequestDefaults.CheckBlock("changes", request.Changes.Count);
            await node.Runtime.BarrierAsync(context.CancellationToken);
            var results = new ScheduleResult[request.Changes.Count];
            var undone = await FindAsync(space, request.Changes, results);

            // Find changes that were followed by a pause or resume outside this undo request. Undoing them must not
            // override that pause or resume.
            var seqs = undone.Select(static change => change.Seq).ToHashSet();
            var overtaken = undone.Where(change => _history.HasPauseAfter(space, change.Name, change.Seq, seqs))
                .ToHashSet();

            // Multiple changes to one schedule are undone sequentially, newest first.
            var rounds = undone.OrderByDescending(static change => change.Seq)
                .GroupBy(static change => change.Name)
                .SelectMany(static ofName => ofName.Index())
                .GroupBy(static place => place.Index, static place => place.Item);
            foreach (var some in rounds.SelectMany(static round => round.Chunk(SchedulesTogether)))
            {
                context.CancellationToken.ThrowIfCancellationRequested();
                var ways = new List<RevertPlan>();
                foreach (var change in some)
                {
                    ways.Add(await UndoAsync(space, change, overtaken.Contains(change)));
                }

                foreach (var (i, result) in (await GoBackAsync(space, ways, context)).Index())
                {
                    results[some[i].Position] = result;
                }
            }

            return new ChangeSchedulesResponse { Results = { results } };
        });

    /// <summary>Finds the changes that can be undone, and fills in error results for the rest.</summary>
    private async Task<List<ChangeToUndo>> FindAsync(
        string space, IReadOnlyList<string> numbers, ScheduleResult[] results)
    {
        var found = new List<ChangeToUndo>();
        var known = new HashSet<string>();
        foreach (var (i, number) in numbers.Index())
        {
            if (!known.Add(number))
            {
                results[i] = new ScheduleResult { Error = NamedTwice("changes", number).ToItem() };
            }
            else if (await _history.FindAsync(space, number) is { } past)
            {
                found.Add(new ChangeToUndo(i, number, past.Name, past.Record.Seq));
            }
            else
            {
                results[i] = new ScheduleResult { Error = UnknownChange(number).ToItem() };
            }
        }

        return found;
    }

    private async Task<RevertPlan> RevertAsync(string space, RevertSchedule revert)
    {
        var known = _history.ChangesOf(space, revert.Name);
        if (known.Length == 0)
        {
            return RevertPlan.Rejected(revert.Name, ApiErrors.Of(ResultCode.ScheduleNotFound, revert.Name)!);
        }

        var isKnown = ScheduleRequests.TryReadChange(revert.Revision, out var revision) && known.Contains(revision);
        var changes = await _history.ReadAsync(isKnown ? [known[0], revision] : []);
        if (changes is not [var newest, { Record.Template: not null } wanted])
        {
            return RevertPlan.Rejected(revert.Name, InvalidField(
                "revision", $"schedule '{revert.Name}' has no revision '{revert.Revision}', or it has expired. Its "
                + "history lists the revisions that can be restored."));
        }

        var spec = _history.SpecOf(wanted.Record);
        spec.Paused = newest.Change is { Kind: ScheduleChangeKind.Delete, WasPaused: true };
        return RevertPlan.Of(new PutSchedule { Schedule = spec }, ScheduleAuthorizer.OwnerOf(wanted.Record));
    }

    private async Task<RevertPlan> UndoAsync(string space, ChangeToUndo change, bool isOvertaken)
    {
        if (await _history.FindAsync(space, change.Number) is not { } past)
        {
            return RevertPlan.Rejected(change.Name, UnknownChange(change.Number));
        }

        var present = _lookup.Look(space, past.Name);
        if (past.Change.Kind is ScheduleChangeKind.Pause or ScheduleChangeKind.Resume)
        {
            var wasPaused = past.Change.Kind == ScheduleChangeKind.Resume;
            return isOvertaken && present is not null && present.IsPaused != wasPaused
                ? RevertPlan.Rejected(past.Name, ChangedAgain(past.Name))
                : new RevertPlan(past.Name, wasPaused ? ScheduleChange.Pause : ScheduleChange.Resume);
        }

        if (past.Change.Before == 0)
        {
            return present is null || (!isOvertaken && await _history.IsThereAsync(past, present))
                ? new RevertPlan(past.Name, ScheduleChange.Delete) { IsDone = present is null }
                : RevertPlan.Rejected(past.Name, ChangedAgain(past.Name));
        }

        var isDeleted = past.Change.Kind == ScheduleChangeKind.Delete;
        var spec = _history.SpecOf(past.Before);
        spec.Paused = isDeleted && past.Change.WasPaused;
        var isThere = present is not null && !isDeleted && await _history.IsThereAsync(past, present);
        var etag = ScheduleRequests.EtagOf(isThere ? present!.Revision : past.Record.Seq);
        return RevertPlan.Of(
            new PutSchedule { Schedule = spec, Etag = isDeleted ? ScheduleRequests.NoEtag : etag },
            ScheduleAuthorizer.OwnerOf(past.Before));
    }

    private async Task<ScheduleResult[]> GoBackAsync(string space, List<RevertPlan> ways, ServerCallContext context)
    {
        var results = ways.Select(static way => way.Error is { } error
            ? new ScheduleResult { Error = error.ToItem() }
            : new ScheduleResult { Changed = new ChangedSchedule { Name = way.Name, Unchanged = true } }).ToArray();

        void Take(List<int> positions, ChangeSchedulesResponse response)
        {
            foreach (var (place, i) in positions.Index())
            {
                results[i] = response.Results[place];
                if (results[i].Error?.Reason == ApiErrors.NameOf(ErrorReason.EtagMismatch))
                {
                    results[i] = new ScheduleResult { Error = ChangedAgain(ways[i].Name).ToItem() };
                }

                // Name the schedule in the error, because the client sent only a change ID.
                results[i].Error?.Metadata["schedule"] = ways[i].Name;
            }
        }

        List<int> Find(Predicate<RevertPlan> isMeant) =>
            [.. Enumerable.Range(0, ways.Count).Where(i => !ways[i].IsDone && isMeant(ways[i]))];

        if (Find(static way => way.Put is not null) is { Count: > 0 } puts)
        {
            var request = new PutSchedulesRequest { Namespace = space };
            request.Schedules.Add(puts.Select(i => ways[i].Put));
            Take(puts, await PutAsync(request, context, [.. puts.Select(i => ways[i].Owner)]));
        }

        foreach (var change in new[] { ScheduleChange.Delete, ScheduleChange.Pause, ScheduleChange.Resume })
        {
            if (Find(way => way.Change == change) is { Count: > 0 } positions)
            {
                var request = new ChangeSchedulesRequest { Namespace = space };
                request.Names.Add(positions.Select(i => ways[i].Name));
                Take(positions, await ChangeAsync(request, change, context));
            }
        }

        return results;
    }

    private static ApiError NamedTwice(string field, string name) => InvalidField(field, $"'{name}' is listed twice.");

    private static ApiError UnknownChange(string number) => InvalidField(
        "changes",
        $"there is no change '{number}' in this namespace, or it has expired. The schedule history lists the "
        + "changes that can be undone.");

    /// <summary>A change to undo, with its position in the request.</summary>
    private sealed record ChangeToUndo(int Position, string Number, string Name, long Seq);
}
