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
    // The label in which the SDK records a schedule's set.
    private const string SetLabel = "sched/set";

    private readonly ScheduleLookup _lookup = new(node);

    /// <summary>
    /// Returns an error if the caller may not access a schedule. The node's state must be up to date.
    /// </summary>
    /// <param name="caller">The caller.</param>
    /// <param name="space">The schedule's namespace.</param>
    /// <param name="name">The schedule's name. A nonexistent schedule passes the check.</param>
    /// <param name="runs">Whether the request can cause the schedule to run.</param>
    public async Task<ApiError?> ValidateAsync(Caller caller, string space, string name, bool runs)
    {
        var isFree = !caller.IsOwnOnly && (!runs || caller.Principal.May(Role.Command, space));
        if (isFree)
        {
            return null;
        }

        if (_lookup.Look(space, name) is null)
        {
            return null;
        }

        var (_, revision, _) = await _lookup.FindAsync(space, name);
        if (!Sees(caller, space, in revision))
        {
            return ApiErrors.Of(ResultCode.ScheduleNotFound, name);
        }

        return runs ? caller.RunError(ShellJobDetector.Has(revision.Spec), space) : null;
    }

    /// <summary>
    /// Authorizes each schedule in a put request, skipping schedules that already have an error. Also brings the node's
    /// state up to date for <see cref="OwnerAfterAsync"/>.
    /// </summary>
    public async Task CheckAsync(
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
            faults[i] ??= await ValidateAsync(caller, space, puts[i].Schedule?.Name ?? "", runs: false)
                ?? (SetOf(puts[i].Schedule) is { } set && !OwnsSet(caller, space, set)
                    ? AuthErrors.PermissionDenied(caller.Principal, Role.Operate, space)
                    : null);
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

    /// <summary>Authorizes listing the changes of one schedule, or of all schedules if the name is empty.</summary>
    public async Task<ApiError?> ErrorOfListAsync(Caller caller, string space, string name) =>
        caller.IsOwnOnly && name.Length == 0
            ? AuthErrors.PermissionDenied(caller.Principal, Role.Read, space)
            : await ValidateAsync(caller, space, name, runs: false);

    /// <summary>Whether a schedule is visible to the caller.</summary>
    public bool Sees(Caller caller, string space, in JobRecord revision) =>
        !caller.IsOwnOnly || Owns(caller, space, in revision);

    /// <summary>Whether the caller created the schedule or owns its set.</summary>
    public bool Owns(Caller caller, string space, in JobRecord revision) =>
        caller.Owns(OwnerOf(in revision)) || (SetOf(in revision) is { } set && OwnsSet(caller, space, set));

    /// <summary>Whether the schedule set is owned by the caller, identified by token name.</summary>
    public bool OwnsSet(Caller caller, string space, string set) =>
        caller.Owns(node.Host.Read(engine => engine.Schedules.OwnerOfSet(space, set)));

    /// <summary>The application that a revision belongs to; 0 for none.</summary>
    public static long OwnerOf(in JobRecord revision) => JobBody.Read(revision.Spec.Body).Owner;

    private static bool IsEdit(PutSchedule put) =>
        put.Schedule is not null && ScheduleRequests.TryReadChange(put.Etag, out _);

    private static string? SetOf(in JobRecord revision) =>
        SetOf(V1.ScheduleSpec.Parser.ParseFrom(revision.Template!.Definition.Span));

    private static string? SetOf(V1.ScheduleSpec? schedule) => schedule?.Labels.GetValueOrDefault(SetLabel);
}
