namespace Sched.Engine.Applier;

/// <summary>
/// The decoder or the engine failed on a committed entry. Every node may fail on it in the same way. Not thrown for
/// disk or out-of-memory errors.
/// </summary>
public sealed class EntryFailedException : Exception
{
    public EntryFailedException(string message)
        : base(message)
    {
    }

    public EntryFailedException(string message, Exception inner)
        : base(message, inner)
    {
    }

    /// <summary>The type of the command that failed; empty when the entry could not be decoded.</summary>
    public string CommandType { get; init; } = "";

    public string Caller { get; init; } = "";

    /// <summary>
    /// The entry's cluster time in Unix milliseconds, or the previous entry's time if this entry cannot be decoded.
    /// </summary>
    public long EntryUnixMs { get; init; }

    /// <summary>
    /// True if the command came from the leader itself rather than from a client, in which case the next leader would
    /// propose it again.
    /// </summary>
    public bool IsLeaderCommand { get; init; }

    /// <summary>The <see cref="RequestFingerprint"/> of the request that failed.</summary>
    public ulong RequestHash { get; init; }
}
