namespace Sched.Engine;

/// <summary>
/// Limits a command to what its caller was authorized to do. The leader authorizes a request before it proposes the
/// command, and other commands may be applied in between. The engine therefore checks these restrictions when it
/// applies the command. The default value restricts nothing.
/// </summary>
public readonly record struct Restrictions
{
    /// <summary>
    /// The newest sequence number before the leader looked at the objects that the command names; null if it did not
    /// need to look. The command does not apply to a job, batch or schedule revision with a higher number. One with a
    /// lower number is the object that the leader saw, because numbers are never reused.
    /// </summary>
    public long? MaxAuthorizedSeq { get; init; }

    /// <summary>
    /// Whether the caller lacks the role for command jobs. It then cannot change a job that a batch's command follow-up
    /// is waiting for.
    /// </summary>
    public bool LacksCommandRole { get; init; }

    /// <summary>The ID of a token that must not have been revoked; 0 for none.</summary>
    public long ApiTokenId { get; init; }

    /// <summary>Whether the object with this sequence number is newer than the leader's check.</summary>
    internal bool IsNewerThanAuthorized(long seq) => seq > MaxAuthorizedSeq;

    /// <summary>Whether the caller may not change the jobs of this batch.</summary>
    internal bool ForbidsChangingBatch(BatchState? batch) => LacksCommandRole && batch is { CanStartCommandJob: true };
}
