using Grpc.Core;
using Sched.Engine;
using Sched.V1;
using Sched.Wire.Format;

namespace Sched.Server.Requests;

/// <summary>The caller of a request and its permissions. Every request has one.</summary>
/// <param name="Principal">The caller's token.</param>
/// <param name="DisplayName">The display name: <c>ci (anna@laptop, 10.0.0.5)</c>.</param>
internal sealed record Caller(Principal Principal, string DisplayName)
{
    /// <summary>The client-assigned request number; 0 for none.</summary>
    public long RequestNumber { get; init; }

    /// <summary>The key of the client's address, if another node has forwarded the request; otherwise null.</summary>
    public string? ForwardedNetworkKey { get; init; }

    /// <summary>
    /// If true, the request sees only jobs submitted under the caller's token name, and schedules that the caller owns
    /// directly or through a schedule set.
    /// </summary>
    public bool IsLimitedToOwnJobs { get; init; }

    /// <summary>The namespace for which the request was authorized; null for a cluster-scoped request.</summary>
    public string? Namespace { get; init; }

    /// <summary>True for an administrator, unless the cluster requires no tokens and everyone is one.</summary>
    public bool HasAdministratorSeats { get; init; }

    /// <summary>Null unless the call is one of a multicall.</summary>
    public MulticallBarrier? MulticallBarrier { get; init; }

    /// <summary>The request's seat, from its admission on.</summary>
    public Seat Seat { get; set; } = Seat.None;

    /// <exception cref="InvalidOperationException">The request was not authenticated.</exception>
    public static Caller FromContext(ServerCallContext context) => context.GetHttpContext().Features.Get<Caller>()
        ?? throw new InvalidOperationException($"The caller of {context.Method} was not authenticated.");

    /// <summary>Whether the given owner ID was derived from the caller's token name.</summary>
    public bool IsOwner(long owner) => owner != 0 && owner == Principal.OwnerId;

    /// <summary>Whether the job was submitted under the caller's token name.</summary>
    public bool IsOwner(in JobRecord job) => IsOwner(JobBody.Read(job.Spec.Body).Owner);

    /// <summary>Whether a job is visible to this request.</summary>
    public bool CanSeeJob(in JobRecord job) => !IsLimitedToOwnJobs || IsOwner(in job);

    /// <summary>Whether the caller may modify other callers' jobs.</summary>
    public bool HasOperateRole(string ns) => Principal.HasRole(Role.Operate, ns);

    /// <summary>The caller's <see cref="UniqueRule.Owner"/> in a namespace.</summary>
    public long GetUniqueKeyOwner(string ns) => HasOperateRole(ns) ? 0 : Principal.OwnerId;

    /// <summary>The restrictions for the caller's commands on jobs and batches.</summary>
    /// <param name="ns">The request's namespace.</param>
    /// <param name="checkedSeq">See <see cref="Restrictions.MaxAuthorizedSeq"/>.</param>
    public Restrictions GetRestrictions(string ns, long? checkedSeq = null) =>
        new() { MaxAuthorizedSeq = checkedSeq, LacksCommandRole = !Principal.HasRole(Role.Command, ns) };

    /// <summary>Returns an error if the caller lacks permission to run the job; otherwise null.</summary>
    /// <param name="isCommand">Whether this is a command job; see <see cref="ShellJobDetector"/>.</param>
    /// <param name="ns">The job's namespace.</param>
    public ApiError? CheckCommandRole(bool isCommand, string ns) =>
        !isCommand || Principal.HasRole(Role.Command, ns)
            ? null
            : AuthErrors.PermissionDenied(Principal, Role.Command, ns);
}
