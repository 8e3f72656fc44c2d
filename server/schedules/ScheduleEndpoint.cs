using System.Text;
using Grpc.Core;
using Sched.Engine;
using Sched.Leader;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;
using Schedule = Sched.V1.Schedule;
using ScheduleChange = Sched.Engine.ScheduleChange;

namespace Sched.Server.Schedules;

/// <summary>Implements the schedule RPCs.</summary>
internal sealed partial class ScheduleEndpoint(Replica node) : ScheduleService.ScheduleServiceBase
{
    // A validate-only request includes upcoming fire times only if it has at most this many schedules, because each
    // preview can take a second.
    private const int ForeseenMax = 10;

    // The number of a schedule's recent changes to search for an earlier attempt of a retried request. Retries happen
    // within seconds, so a few are enough.
    private const int RetriedChangesMax = 8;

    // How often a change is proposed while its schedule is busy or is changed by other requests.
    private const int TriesMax = 100;

    private readonly ScheduleLookup _lookup = new(node);
    private readonly ScheduleAuthorizer _guard = new(node);

    // Runs calendar queries one at a time, fairly across clients. Used only on the calendar's scheduler.
    private readonly FairLimiter _fairLimiter = new(callsMax: 1);

    public override Task<ChangeSchedulesResponse> PutSchedules(
        PutSchedulesRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() => PutAsync(request, context));

    public override Task<Schedule> GetSchedule(GetScheduleRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var space = RequestDefaults.Namespace(request.Namespace);
            ThrowIf(FieldValidator.Name("name", request.Name));
            var index = await node.Runtime.BarrierAsync(context.CancellationToken);
            var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
            var caller = Caller.Of(context);
            var (view, revision, queue) = await _guard.FindAsync(caller, space, request.Name);

            // An owner may put the schedule back, and would erase a payload that it had not received.
            ResponseRedaction.Of(context).IsEnabled &= StaleRead.IsAllowed || !_guard.Owns(caller, space, in revision);
            var messages = new ScheduleMapper(epoch, space, node.Zones, node.Runtime.NowMs);
            var schedule = messages.Of(view, in revision, queue);
            schedule.Running.Add(await _lookup.ListRunsAsync(view));
            await _lookup.AddErrorsAsync(schedule, view, ScheduleView.RecentRunsMax);
            schedule.Days.Add((await _lookup.ListDaysAsync(view)).Select(ScheduleMapper.Of));
            schedule.Next.Add(await AskCalendarAsync(context, () => messages.NextOf(view, revision)));
            schedule.Revision = index;
            return schedule;
        });

    public override Task<ScheduleHealthReport> GetScheduleHealth(
        GetScheduleHealthRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var space = RequestDefaults.Namespace(request.Namespace);
            await node.Runtime.BarrierAsync(context.CancellationToken);
            var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
            return await new ScheduleHealthQuery(node, _lookup, _history).FindAsync(space, epoch);
        });

    public override Task<ListSchedulesResponse> ListSchedules(
        ListSchedulesRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var space = RequestDefaults.Namespace(request.Namespace);
            var pageSize = RequestDefaults.PageSize(request.PageSize);
            var from = RequestDefaults.Place(request.PageToken);
            var caller = Caller.Of(context);
            var query = new ScheduleQuery(request)
            {
                Sees = revision => _guard.Sees(caller, space, in revision),
                SeesContents = revision => caller.MayOperate(space) || _guard.Owns(caller, space, in revision),
            };

            // A page can mix the caller's own schedules with others, so the query redacts them one by one.
            ResponseRedaction.Of(context).IsEnabled = StaleRead.IsAllowed;

            var index = await node.Runtime.BarrierAsync(context.CancellationToken);
            var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
            var messages = new ScheduleMapper(epoch, space, node.Zones, node.Runtime.NowMs);
            var page = await _lookup.ListAsync(
                space, query, (int)Math.Min(from.First, int.MaxValue), pageSize, messages);
            page.Revision = index;
            return page;
        });

    public override Task<ChangeSchedulesResponse> PauseSchedules(
        ChangeSchedulesRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() => ChangeAsync(request, ScheduleChange.Pause, context));

    public override Task<ChangeSchedulesResponse> ResumeSchedules(
        ChangeSchedulesRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() => ChangeAsync(
            request, request.CatchUp ? ScheduleChange.ResumeAndCatchUp : ScheduleChange.Resume, context));

    public override Task<ChangeSchedulesResponse> DeleteSchedules(
        ChangeSchedulesRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var response = await ChangeAsync(
                request, request.CancelRunning ? ScheduleChange.DeleteAndCancel : ScheduleChange.Delete, context);
            foreach (var (i, result) in response.Results.Index())
            {
                if (result.Error?.Reason == ApiErrors.NameOf(ErrorReason.ScheduleNotFound))
                {
                    result.Changed = new ChangedSchedule { Name = request.Names[i] };
                }
                else if (result.Changed is { Superseded: false } deleted)
                {
                    // The engine accepts a versioned delete of a missing schedule, but records no change for it.
                    deleted.Existed = deleted.Change.Length > 0 || request.Versions.ElementAtOrDefault(i) == 0;
                }
            }

            return response;
        });

    public override Task<SubmitJobResponse> TriggerSchedule(
        TriggerScheduleRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() => TriggerAsync(request, context));

    public override Task<BackfillScheduleResponse> BackfillSchedule(
        BackfillScheduleRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() => BackfillAsync(request, context));

    /// <param name="owners">If the request restores earlier revisions, their owners.</param>
    /// <param name="rejections">If the request applies a schedule set, the error of each schedule to skip.</param>
    /// <param name="build">If the request applies a schedule set, the application's build.</param>
    private async Task<ChangeSchedulesResponse> PutAsync(
        PutSchedulesRequest request, ServerCallContext context, long[]? owners = null, ApiError?[]? rejections = null,
        string build = "")
    {
        var (space, caller) = (RequestDefaults.Namespace(request.Namespace), Caller.Of(context));
        RequestDefaults.CheckBlock("schedules", request.Schedules.Count);
        RequestDefaults.CheckBytes(request.CalculateSize());
        var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
        var (puts, faults) = await MergeAsync(request, space, epoch, context);
        rejections?.CopyTo(faults, 0);
        await _guard.CheckSetsAsync(caller, space, puts, faults, context.CancellationToken);
        var intervalMsMin = node.Host.Read(engine => engine.Namespaces.ScheduleIntervalMs(space));
        var calendarOf = CalendarsOf(space);
        var requests = new ScheduleRequests(epoch, space, node.Zones, caller, intervalMsMin, calendarOf)
        {
            Build = build,
        };
        var specs = await ReadAsync(requests, space, puts, owners, faults, context);
        var results = faults.Select(static error => new ScheduleResult { Error = error?.ToItem() }).ToArray();

        string NameOf(int i) => request.Schedules[i].Schedule.Name;
        var rejection = node.Rejection;
        if (request.ValidateOnly || rejection is not null)
        {
            await node.Runtime.BarrierAsync(context.CancellationToken);
            var (created, addedBytes) = (0, 0L);
            foreach (var (i, spec) in specs.OrderBy(static each => each.Key))
            {
                // An unchanged existing schedule is accepted even while the cluster rejects new work, unless its
                // version must be recorded.
                var queue = requests.Queues[spec.Job.Queue];
                var foreseen = await _guard.ValidateAsync(caller, space, NameOf(i), runs: false) is { } denied
                    ? new ScheduleResult { Error = denied.ToItem() }
                    : Foresee(space, NameOf(i), queue, spec, created, ref addedBytes);
                created += foreseen.Changed is { Created: true } ? 1 : 0;
                var needsWrite = foreseen.Changed is { Superseded: false } put && (!put.Unchanged || spec.Version > 0);
                results[i] = rejection is null || !needsWrite
                    ? foreseen
                    : new ScheduleResult { Error = rejection.ToItem() };
            }

            if (request.ValidateOnly && specs.Count <= ForeseenMax)
            {
                var messages = new ScheduleMapper(epoch, space, node.Zones, node.Runtime.NowMs);
                foreach (var (i, spec) in specs.Where(each => results[each.Key].Changed is not null))
                {
                    var (next, description) = await AskCalendarAsync(
                        context, () => messages.Foresee(spec.Definition, calendarOf(spec.Rules.Calendar ?? "")));
                    results[i].Changed.Next.Add(next);
                    results[i].Changed.Description = description;
                }
            }
        }
        else
        {
            var pending = await SkipAppliedAsync(results, specs, space, NameOf, caller.Call);
            await SettledAsync(
                results, pending, space, NameOf, context, runs: false,
                positions => new PutSchedules(space, requests.Queues, [.. positions.Select(i => specs[i])])
                {
                    Call = caller.Call,
                });
        }

        return new ChangeSchedulesResponse { Results = { results } };
    }

    /// <summary>
    /// For a retried request, skips the schedules that an earlier attempt saved and fills in their original results.
    /// Saving them again could recreate a schedule that was deleted between the attempts.
    /// </summary>
    /// <returns>The indexes of the schedules that still need to be created or updated.</returns>
    private async Task<List<int>> SkipAppliedAsync(
        ScheduleResult[] results, Dictionary<int, Engine.ScheduleSpec> specs, string space, Func<int, string> nameOf,
        long call)
    {
        var pending = new List<int>();
        foreach (var (i, spec) in specs)
        {
            // Read the history only if the put could create the schedule, because store reads are expensive.
            var canCreate = spec.Revision < 0 || _lookup.Look(space, nameOf(i)) is null;
            long[] changes =
                call != 0 && canCreate ? [.. _history.ChangesOf(space, nameOf(i)).Take(RetriedChangesMax)] : [];
            var own = changes.Length == 0 ? null : (await _history.ReadAsync(changes)).FirstOrDefault(
                past => past.Change.Kind == Engine.ScheduleChangeKind.Put && past.Change.By.Call == call);
            if (own is null)
            {
                pending.Add(i);
                continue;
            }

            var etag = ScheduleRequests.EtagOf(own.Record.Seq);
            results[i] = new ScheduleResult
            {
                Changed = new() { Name = nameOf(i), Etag = etag, Created = own.Change.Before == 0, Change = etag },
            };
        }

        return pending;
    }

    private async Task<(PutSchedule[] Puts, ApiError?[] Faults)> MergeAsync(
        PutSchedulesRequest request, string space, long epoch, ServerCallContext context)
    {
        var puts = request.Schedules.ToArray();
        var faults = new ApiError?[puts.Length];
        for (var i = 0; i < puts.Length; i++)
        {
            if (puts[i].UpdateMask is null)
            {
                continue;
            }

            faults[i] = ScheduleMask.ErrorOf(puts[i], $"schedules[{i}]");
            if (faults[i] is null)
            {
                (puts[i], faults[i]) = await MergeAsync(puts[i], space, epoch, context);
            }
        }

        return (puts, faults);
    }

    private async Task<Dictionary<int, Engine.ScheduleSpec>> ReadAsync(
        ScheduleRequests requests, string space, PutSchedule[] puts, long[]? owners, ApiError?[] faults,
        ServerCallContext context)
    {
        var specs = new Dictionary<int, Engine.ScheduleSpec>();
        for (var i = 0; i < puts.Length; i++)
        {
            var (place, spec) = (i, default(Engine.ScheduleSpec));
            var owner = owners?[i] ?? await _guard.OwnerAfterAsync(Caller.Of(context), space, puts[i]);
            faults[i] ??= await AskCalendarAsync(
                context, () => requests.Read(puts[place], $"schedules[{place}]", out spec, owner));
            if (faults[i] is null)
            {
                specs.Add(i, spec);
            }
        }

        return specs;
    }

    /// <summary>
    /// Runs one calendar query. A complex rule can be slow, so waiting clients are served round-robin.
    /// </summary>
    private Task<T> AskCalendarAsync<T>(ServerCallContext context, Func<T> question) => node.Calendar.RunAsync(
        () => _fairLimiter.TakeAsync(
            context,
            async () =>
            {
                // Yield so that other clients' queries can join the limiter's queue. Otherwise each query would finish
                // synchronously and they would run in arrival order.
                await Task.Yield();
                return question();
            }));

    /// <summary>
    /// Merges the masked fields of the request into the current schedule. The request is rejected if the schedule is
    /// modified concurrently.
    /// </summary>
    private async Task<(PutSchedule Put, ApiError? Error)> MergeAsync(
        PutSchedule put, string space, long epoch, ServerCallContext context)
    {
        await node.Runtime.BarrierAsync(context.CancellationToken);
        if (await _lookup.TryFindAsync(space, put.Schedule.Name) is not var (view, revision, queue)
            || !_guard.Sees(Caller.Of(context), space, in revision))
        {
            return (put, ApiErrors.Of(ResultCode.ScheduleNotFound, put.Schedule.Name));
        }

        var there = new ScheduleMapper(epoch, space, node.Zones, node.Runtime.NowMs)
            .Of(view, in revision, queue);
        ScheduleMask.Merge(put.UpdateMask, put.Schedule, there.Spec);
        return (new PutSchedule
        {
            Schedule = there.Spec,
            Etag = put.Etag.Length == 0 ? there.Etag : put.Etag,
            Version = put.Version,
        }, null);
    }

    private ScheduleResult Foresee(
        string space, string name, string queue, Engine.ScheduleSpec spec, int created, ref long addedBytes)
    {
        var (known, before) = (_lookup.Look(space, name), addedBytes);
        var (code, growth) = node.Host.Read(engine => engine.Schedules.Admit(space, in spec, created, before));
        code = code == ResultCode.Done && !_lookup.AdmitsQueue(space, queue) ? ResultCode.QueueNotFound : code;
        if (node.ErrorsOf(space).Of(code, name, queue) is { } error)
        {
            return new ScheduleResult { Error = error.ToItem() };
        }

        addedBytes += code == ResultCode.Done ? growth : 0;
        return new ScheduleResult
        {
            Changed = new ChangedSchedule
            {
                Name = name,
                Etag = known is null ? "" : ScheduleRequests.EtagOf(known.Revision),
                Unchanged = code == ResultCode.Duplicate,
                Superseded = code == ResultCode.Superseded,
                Created = known is null && code != ResultCode.Superseded,
            },
        };
    }

    private async Task<ChangeSchedulesResponse> ChangeAsync(
        ChangeSchedulesRequest request, ScheduleChange change, ServerCallContext context)
    {
        var space = RequestDefaults.Namespace(request.Namespace);
        RequestDefaults.CheckBlock("names", request.Names.Count);
        ThrowIf(FieldValidator.Note("note", request.Note) | VersionsError(request, change));
        var owner = Caller.Of(context).KeyOwnerIn(space);
        var results = new ScheduleResult[request.Names.Count];
        var sound = new List<int>();
        var runs = change is ScheduleChange.Resume or ScheduleChange.ResumeAndCatchUp or ScheduleChange.ResumeDeclared;
        await node.Runtime.BarrierAsync(context.CancellationToken);
        for (var i = 0; i < results.Length; i++)
        {
            if ((FieldValidator.Name($"names[{i}]", request.Names[i])
                ?? RejectionOfDelete(space, request.Names[i], request.Versions.ElementAtOrDefault(i), owner))
                is { } error)
            {
                results[i] = new ScheduleResult { Error = error.ToItem() };
            }
            else
            {
                sound.Add(i);
            }
        }

        await SettledAsync(results, sound, space, i => request.Names[i], context, runs, positions =>
            new ChangeSchedules(space, [.. positions.Select(i => Encoding.UTF8.GetBytes(request.Names[i]))], change)
            {
                Call = Caller.Of(context).Call,
                Note = change is ScheduleChange.Pause or ScheduleChange.PauseUndeclared ? request.Note : "",
                Versions = request.Versions.Count == 0 ? [] : [.. positions.Select(i => request.Versions[i])],
                VersionOwner = owner,
            });
        return new ChangeSchedulesResponse { Results = { results } };
    }

    private static ApiError? VersionsError(ChangeSchedulesRequest request, ScheduleChange change) =>
        request.Versions.Count == 0 ? null
        : change is not (ScheduleChange.Delete or ScheduleChange.DeleteAndCancel)
            ? InvalidField("versions", "only a delete can have versions. Omit them.")
        : request.Versions.Count != request.Names.Count
            ? InvalidField("versions", $"it has {request.Versions.Count} values for {request.Names.Count} names.")
        : PolicyValidator.Version("versions", request.Versions.Min());

    // While the cluster rejects new work, it also rejects a delete that would only add a version.
    private ApiError? RejectionOfDelete(string space, string name, long version, long owner) =>
        version == 0 || _lookup.Look(space, name) is not null
        || node.Host.Read(engine => engine.Namespaces.HasScheduleVersion(space, Encoding.UTF8.GetBytes(name), owner))
            ? null
            : node.Rejection;

    /// <summary>
    /// Authorizes and proposes schedule changes. Retries schedules that are still processing due occurrences, have too
    /// many affected runs for one log entry, or were changed after the authorization.
    /// </summary>
    /// <param name="runs">Whether the change can cause a schedule's current definition to run.</param>
    private async Task SettledAsync(
        ScheduleResult[] results, List<int> positions, string space, Func<int, string> nameOf,
        ServerCallContext context, bool runs, Func<List<int>, Command> command)
    {
        for (var tries = 1; positions.Count > 0;)
        {
            var restrictions = _guard.RestrictionsOf(Caller.Of(context), space, runs);
            foreach (var i in positions.ToArray())
            {
                if (await _guard.ValidateAsync(Caller.Of(context), space, nameOf(i), runs) is { } denied)
                {
                    results[i] = new ScheduleResult { Error = denied.ToItem() };
                    positions.Remove(i);
                }
            }

            if (positions.Count == 0)
            {
                break;
            }

            var isSettled = true;
            var proposed = command(positions) with { Restrictions = restrictions };
            var applied = await node.Runtime.ProposeAsync(Caller.Of(context).Text, proposed);
            ThrowIf(ApiErrors.Of(applied.Result.Code, space));
            var unsettled = new List<int>();
            for (var i = 0; i < positions.Count; i++)
            {
                var result = applied.Result.Items[i];
                var queue = proposed is PutSchedules put ? put.Queues[put.Schedules[i].Job.Queue] : null;
                results[positions[i]] = ResultOf(nameOf(positions[i]), space, queue, in result);
                var needsDisk = result.Code == ResultCode.NotSettled
                    || (result.Code == ResultCode.Partial && proposed is PutSchedules);
                if (needsDisk && node.Rejection is { } rejection)
                {
                    // Do not retry while the cluster is rejecting new work, for example because the disk is full.
                    results[positions[i]] = new ScheduleResult { Error = rejection.ToItem() };
                }
                else if (result.Code == ResultCode.Partial
                    || (result.Code is ResultCode.NotSettled or ResultCode.ChangedConcurrently && tries < TriesMax))
                {
                    unsettled.Add(positions[i]);
                    isSettled &= result.Code == ResultCode.Partial;
                }
            }

            positions = unsettled;
            if (!isSettled)
            {
                tries++;
                await node.Runtime.WhenPlannedAsync();
            }
        }

        await ClaimAsync(results, space, nameOf, Caller.Of(context).Call);
    }

    /// <summary>
    /// Makes retries idempotent. If an earlier attempt of this request already changed or deleted a schedule, returns
    /// that attempt's result instead of "unchanged" or "not found".
    /// </summary>
    private async Task ClaimAsync(ScheduleResult[] results, string space, Func<int, string> nameOf, long call)
    {
        var notFound = ApiErrors.NameOf(ErrorReason.ScheduleNotFound);
        foreach (var i in Enumerable.Range(0, call == 0 ? 0 : results.Length).Where(
            i => results[i] is { Changed.Change: "" } || results[i].Error?.Reason == notFound))
        {
            var newest = _history.ChangesOf(space, nameOf(i)).Take(1).ToArray();
            if (await _history.ReadAsync(newest) is [var past] && past.Change.By.Call == call)
            {
                results[i] = new ScheduleResult
                {
                    Changed = new ChangedSchedule
                    {
                        Name = nameOf(i),
                        Etag = results[i].Changed?.Etag ?? "",
                        Created = past.Change is { Kind: Engine.ScheduleChangeKind.Put, Before: 0 },
                        Change = ScheduleRequests.EtagOf(newest[0]),
                    },
                };
            }
        }
    }

    /// <param name="queue">The schedule's queue; null unless the change is a put.</param>
    private ScheduleResult ResultOf(string name, string space, string? queue, in ItemResult result)
    {
        var isPut = queue is not null;
        if (node.ErrorsOf(space).Of(result.Code, name, queue ?? "") is { } error)
        {
            return new ScheduleResult { Error = error.ToItem() };
        }

        // The engine returns the revision only for a put. For other changes, look up the current revision, which is 0
        // if the schedule was deleted.
        var revision = isPut ? result.Seq : _lookup.Look(space, name)?.Revision ?? 0;
        return new ScheduleResult
        {
            Changed = new ChangedSchedule
            {
                Name = name,
                Etag = revision == 0 ? "" : ScheduleRequests.EtagOf(revision),
                Unchanged = result.Code == ResultCode.Duplicate,
                Superseded = result.Code == ResultCode.Superseded,
                Created = isPut && result.Code == ResultCode.Done
                    && node.Host.Read(engine => engine.Schedules.Find(revision)?.Revision == revision),
                Change = result.Code == ResultCode.Done && result.Seq != 0 ? ScheduleRequests.EtagOf(result.Seq) : "",
            },
        };
    }
}
