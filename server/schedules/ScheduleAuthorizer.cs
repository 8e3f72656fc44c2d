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
    private readonly ScheduleLookup _lookup = new(node);

    /// <summary>Reads a schedule that the caller may access. The node's state must be up to date.</summary>
    /// <param name="caller">The caller.</param>
    /// <param name="space">The schedule's namespace.</param>
    /// <param name="name">The schedule's name.</param>
    /// <param name="runs">Whether the request can cause the schedule to run.</param>
    /// <exception cref="Grpc.Core.RpcException">There is no such schedule, or access is denied.</exception>
    public async Task<(ScheduleView View, JobRecord Revision, string Queue)> FindAsync(
        Caller caller, string space, string name, bool runs = false)
    {
        var found = await _lookup.FindAsync(space, name);
        ApiErrors.ThrowIf(ErrorOf(caller, space, name, in found.Revision, runs));
        return found;
    }

    /// <summary>
    /// The restrictions for a command that changes schedules. Take them before calling <see cref="ValidateAsync"/>.
    /// </summary>
    public Restrictions RestrictionsOf(Caller caller, string space, bool runs) =>
        IsUnrestricted(caller, space, runs) ? default : new() { CheckedSeq = node.LastSeq };

    /// <summary>Like <see cref="FindAsync"/>, but returns the error. A nonexistent schedule passes the check.</summary>
    public async Task<ApiError?> ValidateAsync(Caller caller, string space, string name, bool runs) =>
        !IsUnrestricted(caller, space, runs) && await _lookup.TryFindAsync(space, name) is var (_, revision, _)
            ? ErrorOf(caller, space, name, in revision, runs)
            : null;

    /// <summary>
    /// Authorizes the set of each schedule in a put request, skipping schedules that already have an error. Also brings
    /// the node's state up to date for <see cref="OwnerAfterAsync"/> and <see cref="ValidateAsync"/>.
    /// </summary>
    public async Task CheckSetsAsync(
        Caller caller, string space, PutSchedule[] puts, ApiError?[] faults, CancellationToken token)
    {
        if (caller.IsOwnOnly || Array.Exists(puts, IsEdit))
        {
            await node.Runtime.BarrierAsync(token);
        }

        if (!caller.IsOwnOnly)
        {
            return;
        }

        for (var i = 0; i < puts.Length; i++)
        {
            if (SetOf(puts[i].Schedule) is { } set && !OwnsSet(caller, space, set))
            {
                faults[i] ??= await ValidateAsync(caller, space, puts[i].Schedule.Name, runs: false)
                    ?? AuthErrors.PermissionDenied(caller.Principal, Role.Operate, space);
            }
        }
    }

    /// <summary>
    /// Authorizes the claim of a schedule set. An application may not make the first claim of a set that contains other
    /// callers' schedules, such as those of a YAML file, because it would own them. The engine checks later claims.
    /// </summary>
    public async Task<ApiError?> ErrorOfClaimAsync(Caller caller, string space, string set, CancellationToken token)
    {
        if (caller.MayOperate(space))
        {
            return null;
        }

        await node.Runtime.BarrierAsync(token);
        if (node.Host.Read(engine => engine.Schedules.IsSetClaimed(space, set)))
        {
            return null;
        }

        await foreach (var (revision, spec) in _lookup.ReadAllAsync(space))
        {
            if (SetOf(spec) == set && !caller.Owns(OwnerOf(in revision)))
            {
                return AuthErrors.NotYourSet(set);
            }
        }

        return null;
    }

    /// <summary>
    /// Returns the owner to store with a put; 0 for none. An operator never becomes the owner, or saving an identical
    /// schedule as a different operator would count as a change. An operator's edit, which has an etag and keeps the
    /// set, keeps the owner. Any other put takes the schedule over, so that an application cannot obtain an operator's
    /// payload by creating the name first. The owner of the schedule's set has access either way.
    /// </summary>
    public async ValueTask<long> OwnerAfterAsync(Caller caller, string space, PutSchedule put)
    {
        if (caller.IsOwnOnly)
        {
            return caller.Principal.Owner;
        }

        if (!IsEdit(put) || _lookup.Look(space, put.Schedule.Name) is not { } view)
        {
            return 0;
        }

        // If the schedule changes in the meantime, the engine rejects the etag.
        var revision = await node.Readers.ReadJobAsync(view.Revision);
        return revision.Template is not null && SetOf(in revision) == SetOf(put.Schedule) ? OwnerOf(in revision) : 0;
    }

    /// <summary>
    /// Whether a change is visible to the caller. A name's history may span several owners, so the caller must own each
    /// revision that the change shows.
    /// </summary>
    public bool Sees(Caller caller, string space, HistoricalChange past) =>
        Sees(caller, space, past.Revision) && (past.Before.Template is null || Sees(caller, space, past.Before));

    /// <summary>Whether a schedule is visible to the caller.</summary>
    public bool Sees(Caller caller, string space, in JobRecord revision) =>
        !caller.IsOwnOnly || (revision.Template is not null && Owns(caller, space, in revision));

    /// <summary>Whether the caller created the schedule or owns its set.</summary>
    public bool Owns(Caller caller, string space, in JobRecord revision) =>
        caller.Owns(OwnerOf(in revision)) || (SetOf(in revision) is { } set && OwnsSet(caller, space, set));

    /// <summary>Whether the schedule set is owned by the caller, identified by token name.</summary>
    public bool OwnsSet(Caller caller, string space, string set) =>
        caller.Owns(node.Host.Read(engine => engine.Schedules.OwnerOfSet(space, set)));

    /// <summary>The application that a revision belongs to; 0 for none.</summary>
    public static long OwnerOf(in JobRecord revision) => JobBody.Read(revision.Spec.Body).Owner;

    private static bool IsUnrestricted(Caller caller, string space, bool runs) =>
        !caller.IsOwnOnly && (!runs || caller.Principal.May(Role.Command, space));

    private ApiError? ErrorOf(Caller caller, string space, string name, in JobRecord revision, bool runs) =>
        !Sees(caller, space, in revision) ? ApiErrors.Of(ResultCode.ScheduleNotFound, name)
        : caller.RunError(runs && ShellJobDetector.Has(revision.Spec), space);

    private static bool IsEdit(PutSchedule put) =>
        put.Schedule is not null && ScheduleRequests.TryReadChange(put.Etag, out _);

    private static string? SetOf(in JobRecord revision) =>
        SetOf(V1.ScheduleSpec.Parser.ParseFrom(revision.Template!.Definition.Span));

    private static string? SetOf(V1.ScheduleSpec? schedule) => schedule is { Set.Length: > 0 } ? schedule.Set : null;
}
