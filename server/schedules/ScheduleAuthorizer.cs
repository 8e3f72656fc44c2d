using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;
using Sched.Wire.Format;

namespace Sched.Server.Schedules;

/// <summary>
/// Authorizes access to existing schedules. An application can see and change only schedules that it created or that
/// belong to a schedule set it has claimed. Causing a schedule to run a shell command also requires the command role.
/// </summary>
internal sealed class ScheduleAuthorizer(Replica node)
{
    private readonly ScheduleLookup _scheduleLookup = new(node);
    private readonly ScheduleSetIndex _setIndex = new(node);

    /// <summary>Reads a schedule that the caller may access. The node's state must be up to date.</summary>
    /// <param name="caller">The caller.</param>
    /// <param name="ns">The schedule's namespace.</param>
    /// <param name="name">The schedule's name.</param>
    /// <param name="canRun">Whether the request can cause the schedule to run.</param>
    /// <exception cref="Grpc.Core.RpcException">There is no such schedule, or access is denied.</exception>
    public async Task<(ScheduleView View, JobRecord Revision, string Queue)> GetAuthorizedAsync(
        Caller caller, string ns, string name, bool canRun = false)
    {
        var found = await _scheduleLookup.GetScheduleAsync(ns, name);
        ApiErrors.ThrowIf(GetAccessError(caller, ns, name, in found.Revision, canRun));
        return found;
    }

    /// <summary>
    /// The restrictions for a command that changes schedules. Take them before calling <see cref="AuthorizeAsync"/>.
    /// </summary>
    public Restrictions GetRestrictions(Caller caller, string ns, bool canRun) =>
        IsUnrestricted(caller, ns, canRun) ? default : new() { MaxAuthorizedSeq = node.LastJobSeq };

    /// <summary>
    /// Like <see cref="GetAuthorizedAsync"/>, but returns the error. A nonexistent schedule passes the check.
    /// </summary>
    public async Task<ApiError?> AuthorizeAsync(Caller caller, string ns, string name, bool canRun) =>
        !IsUnrestricted(caller, ns, canRun) && await _scheduleLookup.FindScheduleAsync(ns, name) is var (_, revision, _)
            ? GetAccessError(caller, ns, name, in revision, canRun)
            : null;

    /// <summary>Authorizes the set of a put. Call it after a read barrier.</summary>
    public async ValueTask<ApiError?> AuthorizeSetAsync(Caller caller, string ns, PutSchedule put) =>
        caller.IsLimitedToOwnJobs && GetSetName(put.Schedule) is { } set && !OwnsSet(caller, ns, set)
            ? await AuthorizeAsync(caller, ns, put.Schedule.Name, canRun: false)
                ?? AuthErrors.PermissionDenied(caller.Principal, Role.Operate, ns)
            : null;

    /// <summary>
    /// Authorizes the claim of a schedule set. An application may not make the first claim of a set that contains other
    /// callers' schedules, such as those of a YAML file, because it would own them. The engine checks later claims.
    /// </summary>
    public async Task<ApiError?> AuthorizeSetClaimAsync(Caller caller, string ns, string set, CancellationToken token)
    {
        if (caller.HasOperateRole(ns))
        {
            return null;
        }

        await node.ReadBarrierAsync(caller, token);
        if (node.Host.Read(engine => engine.Schedules.IsSetDeclaredInCode(ns, set)))
        {
            return null;
        }

        var members = await _setIndex.ListMembersAsync(ns, set, token);
        return members.TrueForAll(member => caller.IsOwner(member.OwnerId))
            ? null
            : AuthErrors.ScheduleSetNotOwned(set);
    }

    /// <summary>The names of a set's schedules that the caller may see, without backfills.</summary>
    public async Task<List<string>> ListVisibleNamesAsync(Caller caller, string ns, string set, CancellationToken token)
    {
        var members = await _setIndex.ListMembersAsync(ns, set, token);
        var seesAll = !caller.IsLimitedToOwnJobs || OwnsSet(caller, ns, set);
        return
        [
            .. members.Where(member => !member.IsBackfill && (seesAll || caller.IsOwner(member.OwnerId)))
                .Select(static member => member.Name),
        ];
    }

    /// <summary>
    /// Returns the owner to store with a put; 0 for none. An operator never becomes the owner, or saving an identical
    /// schedule as a different operator would count as a change. An operator's edit, which has an etag and keeps the
    /// set, keeps the owner. Any other put takes the schedule over, so that an application cannot obtain an operator's
    /// payload by creating the name first. The owner of the schedule's set has access either way.
    /// </summary>
    public async ValueTask<long> ResolveOwnerForPutAsync(Caller caller, string ns, PutSchedule put)
    {
        if (caller.IsLimitedToOwnJobs)
        {
            return caller.Principal.OwnerId;
        }

        if (!IsEditWithEtag(put) || _scheduleLookup.FindScheduleView(ns, put.Schedule.Name) is not { } view)
        {
            return 0;
        }

        // If the schedule changes in the meantime, the engine rejects the etag.
        var revision = await node.RecordReader.ReadJobAsync(view.Revision);
        return revision.ScheduleTemplate is not null && GetSetName(in revision) == GetSetName(put.Schedule)
            ? GetOwnerId(in revision)
            : 0;
    }

    /// <summary>
    /// Whether a change is visible to the caller. A name's history may span several owners, so the caller must own each
    /// revision that the change shows.
    /// </summary>
    public bool CanSee(Caller caller, string ns, HistoricalChange change) =>
        CanSee(caller, ns, change.AffectedRevision)
        && (change.PreviousRevision.ScheduleTemplate is null || CanSee(caller, ns, change.PreviousRevision));

    /// <summary>Whether a schedule is visible to the caller.</summary>
    public bool CanSee(Caller caller, string ns, in JobRecord revision) =>
        !caller.IsLimitedToOwnJobs || (revision.ScheduleTemplate is not null && OwnsSchedule(caller, ns, in revision));

    /// <summary>Whether the caller created the schedule or owns its set.</summary>
    public bool OwnsSchedule(Caller caller, string ns, in JobRecord revision) =>
        caller.IsOwner(GetOwnerId(in revision)) || (GetSetName(in revision) is { } set && OwnsSet(caller, ns, set));

    /// <summary>Whether the schedule set is owned by the caller, identified by token name.</summary>
    public bool OwnsSet(Caller caller, string ns, string set) =>
        caller.IsOwner(node.Host.Read(engine => engine.Schedules.GetSetOwnerId(ns, set)));

    /// <summary>The application that a revision belongs to; 0 for none.</summary>
    public static long GetOwnerId(in JobRecord revision) => JobBody.Read(revision.Spec.Body).Owner;

    private static bool IsUnrestricted(Caller caller, string ns, bool canRun) =>
        !caller.IsLimitedToOwnJobs && (!canRun || caller.Principal.HasRole(Role.Command, ns));

    private ApiError? GetAccessError(Caller caller, string ns, string name, in JobRecord revision, bool canRun) =>
        !CanSee(caller, ns, in revision) ? ApiErrors.FromResultCode(ResultCode.ScheduleNotFound, name)
        : caller.CheckCommandRole(canRun && ShellJobDetector.HasCommand(revision.Spec), ns);

    /// <summary>Whether a put replaces a specific revision.</summary>
    public static bool IsEditWithEtag(PutSchedule put) =>
        put.Schedule is not null && ScheduleRequestConverter.TryParseChangeId(put.Etag, out _);

    private static string? GetSetName(in JobRecord revision) =>
        GetSetName(V1.ScheduleSpec.Parser.ParseFrom(revision.ScheduleTemplate!.Definition.Span));

    private static string? GetSetName(V1.ScheduleSpec? schedule) =>
        schedule is { Set.Length: > 0 } ? schedule.Set : null;
}
