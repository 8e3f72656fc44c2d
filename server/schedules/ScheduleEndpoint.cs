using System.Text;
using Grpc.Core;
using Sched.Calendar;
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
    private const int MaxPreviewedSchedules = 10;

    // The number of a schedule's recent changes to search for an earlier attempt of a retried request. Retries happen
    // within seconds, so a few are enough.
    private const int MaxChangesSearchedOnRetry = 8;

    // How often a change is proposed while its schedule is busy or is changed by other requests.
    private const int MaxProposalAttempts = 100;

    private readonly ScheduleLookup _scheduleLookup = new(node);
    private readonly ScheduleAuthorizer _authorizer = new(node);

    // A short mask brings in a whole schedule, so a request can hold nearly 100 MB. One such request runs at a time.
    private ServerCallContext? _largeUpdate;

    public override Task<ChangeSchedulesResponse> PutSchedules(
        PutSchedulesRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() => SaveSchedulesAsync(request, context));

    public override Task<Schedule> GetSchedule(GetScheduleRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            ThrowIf(FieldValidator.ValidateName("name", request.Name));
            var index = await node.ReadBarrierAsync(Caller.FromContext(context), context.CancellationToken);
            var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
            var caller = Caller.FromContext(context);
            var (view, revision, queue) = await _authorizer.GetAuthorizedAsync(caller, ns, request.Name);

            // An owner may put the schedule back, and would erase a payload that it had not received.
            ResponseRedaction.FromContext(context).IsEnabled &=
                StaleRead.IsAllowed || !_authorizer.OwnsSchedule(caller, ns, in revision);
            var mapper = new ScheduleMapper(epoch, ns, node.TimeZones, node.Runtime.NowMs);
            var schedule = mapper.ToMessage(view, in revision, queue);
            schedule.Running.Add(await _scheduleLookup.ListUnfinishedRunIdsAsync(view));
            await _scheduleLookup.AddRecentRunErrorsAsync(schedule, view, ScheduleView.MaxRecentRuns);
            schedule.Days.Add((await _scheduleLookup.ListDailySummariesAsync(view)).Select(ScheduleMapper.ToMessage));
            schedule.Next.Add(await RunCalendarQueryAsync(() => mapper.ListUpcomingOccurrences(view, revision)));
            schedule.SkippedDays.Add(
                await RunCalendarQueryAsync(() => mapper.ListSkippedDays(view, revision, schedule)));
            schedule.Revision = index;
            return schedule;
        });

    public override Task<ListSchedulesResponse> ListSchedules(
        ListSchedulesRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            var pageSize = RequestDefaults.PageSizeOrDefault(request.PageSize);
            var from = RequestDefaults.ParsePageToken(request.PageToken);
            var caller = Caller.FromContext(context);
            var query = new ScheduleQuery(request)
            {
                CanSeeSchedule = revision => _authorizer.CanSee(caller, ns, in revision),
                CanSeePayload = revision =>
                    caller.HasOperateRole(ns) || _authorizer.OwnsSchedule(caller, ns, in revision),
            };

            // A page can mix the caller's own schedules with others, so the query redacts them one by one.
            ResponseRedaction.FromContext(context).IsEnabled = StaleRead.IsAllowed;

            var index = await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
            var mapper = new ScheduleMapper(epoch, ns, node.TimeZones, node.Runtime.NowMs);
            if (query.UsesIndex)
            {
                await _scheduleLookup.UpdateIndexAsync(ns, caller);
            }

            var page = await _scheduleLookup.ListPageAsync(
                ns, query, (int)Math.Min(from.PrimaryPosition, int.MaxValue), pageSize, mapper);
            page.Revision = index;
            return page;
        });

    public override Task<ChangeSchedulesResponse> PauseSchedules(
        ChangeSchedulesRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() => ChangeSchedulesAsync(request, ScheduleChange.Pause, context));

    public override Task<ChangeSchedulesResponse> ResumeSchedules(
        ChangeSchedulesRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() => ChangeSchedulesAsync(
            request, request.CatchUp ? ScheduleChange.ResumeAndCatchUp : ScheduleChange.Resume, context));

    public override Task<ChangeSchedulesResponse> DeleteSchedules(
        ChangeSchedulesRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var response = await ChangeSchedulesAsync(
                request, request.CancelRunning ? ScheduleChange.DeleteAndCancel : ScheduleChange.Delete, context);
            foreach (var (i, result) in response.Results.Index())
            {
                if (result.Error?.Reason == ApiErrors.GetReasonName(ErrorReason.ScheduleNotFound))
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
    private async Task<ChangeSchedulesResponse> SaveSchedulesAsync(
        PutSchedulesRequest request, ServerCallContext context, long[]? owners = null, ApiError?[]? rejections = null,
        string build = "")
    {
        try
        {
            return await ValidateAndSaveAsync(request, context, owners, rejections, build);
        }
        finally
        {
            _largeUpdate = _largeUpdate == context ? null : _largeUpdate;
        }
    }

    private async Task<ChangeSchedulesResponse> ValidateAndSaveAsync(
        PutSchedulesRequest request, ServerCallContext context, long[]? owners, ApiError?[]? rejections, string build)
    {
        var (ns, caller) = (RequestDefaults.NamespaceOrDefault(request.Namespace), Caller.FromContext(context));
        RequestDefaults.ValidateItemCount("schedules", request.Schedules.Count);
        RequestDefaults.ValidateSubmitSize(request.CalculateSize());
        var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
        var errors = new ApiError?[request.Schedules.Count];
        rejections?.CopyTo(errors, 0);
        if (caller.IsLimitedToOwnJobs || request.Schedules.Any(DependsOnStoredSchedule))
        {
            await node.ReadBarrierAsync(caller, context.CancellationToken);
        }

        var calendarOf = CreateCalendarLookup(ns);
        var requests = CreatePutConverter(epoch, ns, caller, calendarOf, build);
        var specs = await ValidatePutsAsync(requests, request, owners, errors, context);
        var results = errors.Select(static error => new ScheduleResult { Error = error?.ToItemError() }).ToArray();

        string NameOf(int i) => request.Schedules[i].Schedule.Name;
        var rejection = node.GetNewWorkRejection(ns);
        if (request.ValidateOnly || rejection is not null)
        {
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var (created, addedBytes) = (0, 0L);
            foreach (var (i, spec) in specs.OrderBy(static each => each.Key))
            {
                // An unchanged existing schedule is accepted even while the cluster rejects new work, unless its
                // version must be recorded.
                var queue = requests.QueueNames[spec.Job.QueueIndex];
                var predicted = await _authorizer.AuthorizeAsync(caller, ns, NameOf(i), canRun: false) is { } denied
                    ? new ScheduleResult { Error = denied.ToItemError() }
                    : PredictPutResult(ns, NameOf(i), queue, spec, created, ref addedBytes);
                created += predicted.Changed is { Created: true } ? 1 : 0;
                var needsWrite = predicted.Changed is { Superseded: false } put && (!put.Unchanged || spec.Version > 0);
                results[i] = rejection is null || !needsWrite
                    ? predicted
                    : new ScheduleResult { Error = rejection.ToItemError() };
            }

            if (request.ValidateOnly && specs.Count <= MaxPreviewedSchedules)
            {
                var mapper = new ScheduleMapper(epoch, ns, node.TimeZones, node.Runtime.NowMs);
                foreach (var (i, spec) in specs.Where(each => results[each.Key].Changed is not null))
                {
                    var (next, description) = await RunCalendarQueryAsync(
                        () => mapper.PreviewOccurrences(spec.Definition, calendarOf(spec.Rules.CalendarName ?? "")));
                    results[i].Changed.Next.Add(next);
                    results[i].Changed.Description = description;
                }
            }
        }
        else
        {
            var pending = await SkipAlreadyAppliedPutsAsync(results, specs, ns, NameOf, caller.RequestNumber);
            await ProposeWithRetriesAsync(
                results, pending, ns, NameOf, context, canRun: false,
                positions => new PutSchedules(ns, requests.QueueNames, [.. positions.Select(i => specs[i])])
                {
                    Call = caller.RequestNumber,
                });
        }

        await SetPausedAsync(request, specs, results, isSet: rejections is not null, context);
        return new ChangeSchedulesResponse { Results = { results } };
    }

    private ScheduleRequestConverter CreatePutConverter(
        long epoch, string ns, Caller caller, Func<string, BusinessCalendar?> calendarOf, string build)
    {
        var minIntervalMs = node.Host.Read(engine => engine.Namespaces.GetMinScheduleIntervalMs(ns));
        return new ScheduleRequestConverter(
            epoch, ns, node.TimeZones, caller, minIntervalMs, calendarOf, node.FeatureLevel)
        {
            AppBuildId = build,
            FindStoredHash = name => _scheduleLookup.FindScheduleView(ns, name)?.ContentHash,
        };
    }

    /// <summary>
    /// For a retried request, skips the schedules that an earlier attempt saved and fills in their original results.
    /// Saving them again could recreate a schedule that was deleted between the attempts.
    /// </summary>
    /// <returns>The indexes of the schedules that still need to be created or updated.</returns>
    private async Task<List<int>> SkipAlreadyAppliedPutsAsync(
        ScheduleResult[] results, Dictionary<int, Engine.ScheduleSpec> specs, string ns, Func<int, string> nameOf,
        long call)
    {
        var pending = new List<int>();
        foreach (var (i, spec) in specs)
        {
            // Read the history only if the put could create the schedule, because store reads are expensive.
            var canCreate = spec.Revision < 0 || _scheduleLookup.FindScheduleView(ns, nameOf(i)) is null;
            long[] changes =
                call != 0 && canCreate
                    ? [.. _changeHistory.GetChangeSeqs(ns, nameOf(i)).Take(MaxChangesSearchedOnRetry)]
                    : [];
            var own = changes.Length == 0 ? null : (await _changeHistory.ReadChangesAsync(changes)).FirstOrDefault(
                past => past.Change.Kind == Engine.ScheduleChangeKind.Put && past.Change.Author.RequestId == call);
            if (own is null)
            {
                pending.Add(i);
                continue;
            }

            var etag = ScheduleRequestConverter.FormatEtag(own.Record.Seq);
            results[i] = new ScheduleResult
            {
                Changed =
                    new() { Name = nameOf(i), Etag = etag, Created = own.Change.PreviousRevision == 0, Change = etag },
            };
        }

        return pending;
    }

    private static bool DependsOnStoredSchedule(PutSchedule put) =>
        put.UpdateMask is not null || ScheduleAuthorizer.IsEditWithEtag(put);

    // Merges and converts one schedule at a time, because as a message it can need 50 times its stored size.
    private async Task<Dictionary<int, Engine.ScheduleSpec>> ValidatePutsAsync(
        ScheduleRequestConverter converter, PutSchedulesRequest request, long[]? owners, ApiError?[] errors,
        ServerCallContext context)
    {
        var (ns, caller) = (RequestDefaults.NamespaceOrDefault(request.Namespace), Caller.FromContext(context));
        var (specs, mergedBytes) = (new Dictionary<int, Engine.ScheduleSpec>(), 0L);
        for (var i = 0; i < errors.Length; i++)
        {
            var (put, field, spec) = (request.Schedules[i], $"schedules[{i}]", default(Engine.ScheduleSpec));
            await caller.Seat.ResumeAsync();
            context.CancellationToken.ThrowIfCancellationRequested();
            if (put.UpdateMask is not null && (errors[i] ??= ScheduleMask.ValidateUpdateMask(put, field)) is null)
            {
                (put, errors[i]) = await ApplyUpdateMaskAsync(put, ns, caller);
                if ((mergedBytes += put.Schedule.CalculateSize()) > FieldValidator.MaxMessageBytes
                    && (_largeUpdate ??= context) != context)
                {
                    throw new Leader.OverloadedException();
                }
            }

            errors[i] ??= await _authorizer.AuthorizeSetAsync(caller, ns, put);
            var owner = owners?[i] ?? await _authorizer.ResolveOwnerForPutAsync(caller, ns, put);
            errors[i] ??= await RunCalendarQueryAsync(() => converter.ValidateAndConvert(put, field, out spec, owner));

            // A revert restores rules that were accepted before.
            errors[i] ??= owners is null ? await ValidateNewRulesAsync(converter, put, field, ns, context) : null;
            if (errors[i] is null)
            {
                specs.Add(i, spec);
            }
            else
            {
                // An error can be found without leaving the scheduler.
                await node.Scheduler.YieldAsync();
            }
        }

        return specs;
    }

    // A complex rule can be slow, so it must not run on the leader's scheduler. The request keeps its seat meanwhile.
    private Task<T> RunCalendarQueryAsync<T>(Func<T> query) => node.CalendarScheduler.Factory.StartNew(query);

    /// <summary>
    /// Merges the masked fields of the request into the current schedule. The request is rejected if the schedule is
    /// modified concurrently.
    /// </summary>
    private async Task<(PutSchedule Put, ApiError? Error)> ApplyUpdateMaskAsync(
        PutSchedule put, string ns, Caller caller)
    {
        if (await _scheduleLookup.FindScheduleAsync(ns, put.Schedule.Name) is not var (view, revision, queue)
            || !_authorizer.CanSee(caller, ns, in revision))
        {
            return (put, ApiErrors.FromResultCode(ResultCode.ScheduleNotFound, put.Schedule.Name));
        }

        var merged = ScheduleMapper.ReadStoredSpec(in revision, queue);
        ScheduleMask.MergeMaskedFields(put.UpdateMask, put.Schedule, merged);
        return (new PutSchedule
        {
            Schedule = merged,
            Etag = put.Etag.Length == 0 ? ScheduleRequestConverter.FormatEtag(view.Revision) : put.Etag,
            Version = put.Version,
        }, null);
    }

    private ScheduleResult PredictPutResult(
        string ns, string name, string queue, Engine.ScheduleSpec spec, int created, ref long addedBytes)
    {
        var (known, before) = (_scheduleLookup.FindScheduleView(ns, name), addedBytes);
        var (code, growth) = node.Host.Read(engine => engine.Schedules.ValidatePut(ns, in spec, created, before));
        code = code == ResultCode.Done && !_scheduleLookup.CanSubmitToQueue(ns, queue)
            ? ResultCode.QueueNotFound
            : code;
        if (node.CreateNamespaceErrors(ns).FromResultCode(code, name, queue) is { } error)
        {
            return new ScheduleResult { Error = error.ToItemError() };
        }

        addedBytes += code == ResultCode.Done ? growth : 0;
        return new ScheduleResult
        {
            Changed = new ChangedSchedule
            {
                Name = name,
                Etag = known is null ? "" : ScheduleRequestConverter.FormatEtag(known.Revision),
                Unchanged = code == ResultCode.Duplicate,
                Superseded = code == ResultCode.Superseded,
                Created = known is null && code != ResultCode.Superseded,
            },
        };
    }

    /// <param name="set">If not null, a schedule is changed only while it is in this set.</param>
    private async Task<ChangeSchedulesResponse> ChangeSchedulesAsync(
        ChangeSchedulesRequest request, ScheduleChange change, ServerCallContext context, string? set = null)
    {
        var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
        RequestDefaults.ValidateItemCount("names", request.Names.Count);
        ThrowIf(FieldValidator.ValidateText("note", request.Note, FieldRanges.ChangeSchedulesRequest.NoteLength)
            | ValidateVersions(request, change));
        var owner = Caller.FromContext(context).GetUniqueKeyOwner(ns);
        var results = new ScheduleResult[request.Names.Count];
        var validIndexes = new List<int>();
        var canRun =
            change is ScheduleChange.Resume or ScheduleChange.ResumeAndCatchUp or ScheduleChange.ResumeDeclared;
        await node.ReadBarrierAsync(Caller.FromContext(context), context.CancellationToken);
        for (var i = 0; i < results.Length; i++)
        {
            if ((FieldValidator.ValidateName($"names[{i}]", request.Names[i])
                ?? GetDeleteRejection(ns, request.Names[i], request.Versions.ElementAtOrDefault(i), owner))
                is { } error)
            {
                results[i] = new ScheduleResult { Error = error.ToItemError() };
            }
            else
            {
                validIndexes.Add(i);
            }
        }

        await ProposeWithRetriesAsync(results, validIndexes, ns, i => request.Names[i], context, canRun, positions =>
            new ChangeSchedules(ns, [.. positions.Select(i => Encoding.UTF8.GetBytes(request.Names[i]))], change)
            {
                Call = Caller.FromContext(context).RequestNumber,
                Note = change is ScheduleChange.Pause or ScheduleChange.PauseUndeclared ? request.Note : "",
                Versions = request.Versions.Count == 0 ? [] : [.. positions.Select(i => request.Versions[i])],
                VersionOwner = owner,
            },
            set);
        if (change is ScheduleChange.Delete or ScheduleChange.DeleteAndCancel)
        {
            await DeleteBackfillsAsync(ns, [.. request.Names], results, change, context);
        }

        return new ChangeSchedulesResponse { Results = { results } };
    }

    private static ApiError? ValidateVersions(ChangeSchedulesRequest request, ScheduleChange change) =>
        request.Versions.Count == 0 ? null
        : change is not (ScheduleChange.Delete or ScheduleChange.DeleteAndCancel)
            ? InvalidField("versions", "only a delete can have versions. Omit them.")
        : request.Versions.Count != request.Names.Count
            ? InvalidField("versions", $"it has {request.Versions.Count} values for {request.Names.Count} names.")
        : PolicyValidator.ValidateVersion("versions", request.Versions.Min());

    // While the cluster rejects new work, it also rejects a delete that would only add a version.
    private ApiError? GetDeleteRejection(string ns, string name, long version, long owner) =>
        version == 0 || _scheduleLookup.FindScheduleView(ns, name) is not null
        || node.Host.Read(engine => engine.Namespaces.HasScheduleVersion(ns, Encoding.UTF8.GetBytes(name), owner))
            ? null
            : node.GetNewWorkRejection(ns);

    /// <summary>
    /// Authorizes and proposes schedule changes. Retries schedules that are still processing due occurrences, have too
    /// many affected runs for one log entry, or were changed after the authorization.
    /// </summary>
    /// <param name="canRun">Whether the change can cause a schedule's current definition to run.</param>
    /// <param name="set">If not null, a schedule is changed only while it is in this set.</param>
    /// <param name="isObsolete">Omits a schedule just before a proposal.</param>
    private async Task ProposeWithRetriesAsync(
        ScheduleResult[] results, List<int> positions, string ns, Func<int, string> nameOf,
        ServerCallContext context, bool canRun, Func<List<int>, Command> command, string? set = null,
        Predicate<int>? isObsolete = null)
    {
        var caller = Caller.FromContext(context);
        for (var attempt = 1; positions.Count > 0;)
        {
            var restrictions = set is null
                ? _authorizer.GetRestrictions(caller, ns, canRun)
                : new Restrictions { MaxAuthorizedSeq = node.LastJobSeq };
            foreach (var i in positions.ToArray())
            {
                var denied = await _authorizer.AuthorizeAsync(caller, ns, nameOf(i), canRun)
                    ?? (set is null ? null : await CheckScheduleInSetAsync(caller, ns, nameOf(i), set));
                if (denied is not null)
                {
                    results[i] = new ScheduleResult { Error = denied.ToItemError() };
                    positions.Remove(i);
                }
            }

            positions.RemoveAll(isObsolete ?? (static _ => false));
            if (positions.Count == 0)
            {
                break;
            }

            var isSettled = true;
            var proposed = command(positions) with { Restrictions = restrictions };
            var applied = await node.ProposeAsync(caller, proposed);
            ThrowIf(ApiErrors.FromResultCode(applied.Result.Code, ns));
            var toRetry = new List<int>();
            for (var i = 0; i < positions.Count; i++)
            {
                var result = applied.Result.Items[i];
                var queue = proposed is PutSchedules put ? put.Queues[put.Schedules[i].Job.QueueIndex] : null;
                results[positions[i]] = ToScheduleResult(nameOf(positions[i]), ns, queue, in result);
                var needsDisk = (result.Code == ResultCode.Partial && proposed is PutSchedules)
                    || (result.Code == ResultCode.NotSettled && !TryPlanForPause(proposed, nameOf(positions[i])));
                if (needsDisk && node.GetNewWorkRejection(ns) is { } rejection)
                {
                    // Do not retry while the cluster is rejecting new work, for example because the disk is full.
                    results[positions[i]] = new ScheduleResult { Error = rejection.ToItemError() };
                }
                else if (result.Code == ResultCode.NotSettled
                    && await HandlePlanningFailureAsync(ns, nameOf(positions[i]), isPut: queue is not null)
                        is { } error)
                {
                    results[positions[i]] = new ScheduleResult { Error = error.ToItemError() };
                }
                else if (result.Code == ResultCode.Partial
                    || (result.Code is ResultCode.NotSettled or ResultCode.ChangedConcurrently
                        && attempt < MaxProposalAttempts))
                {
                    toRetry.Add(positions[i]);
                    isSettled &= result.Code == ResultCode.Partial;
                }
            }

            positions = toRetry;
            if (!isSettled)
            {
                attempt++;
                await caller.Seat.WaitWithoutSeatAsync(node.Runtime.WhenNextBlockPlannedAsync());
            }
        }

        await RestoreEarlierAttemptResultsAsync(results, ns, nameOf, caller.RequestNumber);
    }

    // A pause must pass even while the disk is full, because it may be what stops the disk from filling.
    private bool TryPlanForPause(Command proposed, string name)
    {
        if (proposed is not ChangeSchedules { Change: Engine.ScheduleChange.Pause } pause
            || _scheduleLookup.FindScheduleView(pause.Namespace, name) is not { } schedule)
        {
            return false;
        }

        node.Runtime.PlanForPause(schedule.Seq);
        return true;
    }

    /// <summary>
    /// Makes retries idempotent. If an earlier attempt of this request already changed or deleted a schedule, returns
    /// that attempt's result instead of "unchanged" or "not found".
    /// </summary>
    private async Task RestoreEarlierAttemptResultsAsync(
        ScheduleResult[] results, string ns, Func<int, string> nameOf, long call)
    {
        var notFound = ApiErrors.GetReasonName(ErrorReason.ScheduleNotFound);
        foreach (var i in Enumerable.Range(0, call == 0 ? 0 : results.Length).Where(
            i => results[i] is { Changed.Change: "" } || results[i].Error?.Reason == notFound))
        {
            var newest = _changeHistory.GetChangeSeqs(ns, nameOf(i)).Take(1).ToArray();
            if (await _changeHistory.ReadChangesAsync(newest) is [var past] && past.Change.Author.RequestId == call)
            {
                results[i] = new ScheduleResult
                {
                    Changed = new ChangedSchedule
                    {
                        Name = nameOf(i),
                        Etag = results[i].Changed?.Etag ?? "",
                        Created = past.Change is { Kind: Engine.ScheduleChangeKind.Put, PreviousRevision: 0 },
                        Change = ScheduleRequestConverter.FormatEtag(newest[0]),
                    },
                };
            }
        }
    }

    /// <param name="queue">The schedule's queue; null unless the change is a put.</param>
    private ScheduleResult ToScheduleResult(string name, string ns, string? queue, in ItemResult result)
    {
        var isPut = queue is not null;
        if (node.CreateNamespaceErrors(ns).FromResultCode(result.Code, name, queue ?? "") is { } error)
        {
            return new ScheduleResult { Error = error.ToItemError() };
        }

        // The engine returns the revision only for a put. For other changes, look up the current revision, which is 0
        // if the schedule was deleted.
        var revision = isPut ? result.RunSeq : _scheduleLookup.FindScheduleView(ns, name)?.Revision ?? 0;
        return new ScheduleResult
        {
            Changed = new ChangedSchedule
            {
                Name = name,
                Etag = revision == 0 ? "" : ScheduleRequestConverter.FormatEtag(revision),
                Unchanged = result.Code == ResultCode.Duplicate,
                Superseded = result.Code == ResultCode.Superseded,
                Created = isPut && result.Code == ResultCode.Done
                    && node.Host.Read(engine => engine.Schedules.Find(revision)?.Revision == revision),
                Change = result.Code == ResultCode.Done && result.RunSeq != 0
                    ? ScheduleRequestConverter.FormatEtag(result.RunSeq)
                    : "",
            },
        };
    }
}
