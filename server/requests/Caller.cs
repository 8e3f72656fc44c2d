using Grpc.Core;
using Sched.Engine;
using Sched.V1;
using Sched.Wire.Format;

namespace Sched.Server.Requests;

/// <summary>The caller of a request and its permissions. Every request has one.</summary>
/// <param name="principal">The caller's token.</param>
/// <param name="text">The display name: <c>ci (anna@laptop, 10.0.0.5)</c>.</param>
internal sealed class Caller(Principal principal, string text)
{
    public Principal Principal => principal;

    public string Text => text;

    /// <summary>The client-assigned request number; 0 for none.</summary>
    public long Call { get; init; }

    /// <summary>
    /// If true, the request sees only jobs submitted under the caller's token name, and schedules that the caller owns
    /// directly or through a schedule set.
    /// </summary>
    public bool IsOwnOnly { get; set; }

    /// <summary>Whether the response may include payloads and results.</summary>
    public bool SeesContents { get; set; }

    /// <exception cref="InvalidOperationException">The request was not authenticated.</exception>
    public static Caller Of(ServerCallContext context) => context.GetHttpContext().Features.Get<Caller>()
        ?? throw new InvalidOperationException($"The caller of {context.Method} was not authenticated.");

    /// <summary>Whether the given owner ID was derived from the caller's token name.</summary>
    public bool Owns(long owner) => owner != 0 && owner == principal.Owner;

    /// <summary>
    /// Whether a job is visible to this request. As a side effect, sets <c>SeesContents</c> if the caller owns the job,
    /// so that the response may include payloads and results.
    /// </summary>
    public bool Sees(in JobRecord job)
    {
        if (!IsOwnOnly && SeesContents)
        {
            return true;
        }

        var isOwn = Owns(JobBody.Read(job.Spec.Body).Owner);
        SeesContents |= isOwn;
        return isOwn || !IsOwnOnly;
    }

    /// <summary>Whether the caller may modify other callers' jobs.</summary>
    public bool MayOperate(string space) => principal.May(Role.Operate, space);

    /// <summary>The caller's <see cref="UniqueRule.Owner"/> in a namespace.</summary>
    public long KeyOwnerIn(string space) => MayOperate(space) ? 0 : principal.Owner;

    /// <summary>The restrictions for the caller's commands on jobs and batches.</summary>
    /// <param name="space">The request's namespace.</param>
    /// <param name="checkedSeq">See <see cref="Restrictions.CheckedSeq"/>.</param>
    public Restrictions RestrictionsIn(string space, long? checkedSeq = null) =>
        new() { CheckedSeq = checkedSeq, WithoutCommands = !principal.May(Role.Command, space) };

    /// <summary>Returns an error if the caller lacks permission to run the job; otherwise null.</summary>
    /// <param name="isCommand">Whether this is a command job; see <see cref="ShellJobDetector"/>.</param>
    /// <param name="space">The job's namespace.</param>
    public ApiError? RunError(bool isCommand, string space) =>
        !isCommand || principal.May(Role.Command, space)
            ? null
            : AuthErrors.PermissionDenied(principal, Role.Command, space);
}
