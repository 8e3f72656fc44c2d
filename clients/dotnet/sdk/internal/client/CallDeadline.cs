namespace Sched.Sdk.Internal;

/// <summary>The time limits of a request, as time provider timestamps.</summary>
/// <param name="Start">No retry starts after this time.</param>
/// <param name="Response">An attempt waits for its response until this time.</param>
/// <param name="ExtraTime">Each attempt waits this much longer, for a response that the node delays.</param>
internal readonly record struct CallDeadline(long Start, long Response, TimeSpan ExtraTime = default)
{
    // A single reset is more likely a node's restart.
    private const int SuspectResets = 2;
    private const int MinSuspectBytes = 32 << 10;

    /// <summary>No retry starts after this many connection resets; null for no limit.</summary>
    public int? MaxResets { get; private init; }

    /// <summary>The number of the call whose request this is; 0 if the request is a call of its own.</summary>
    public long Call { get; init; }

    public static CallDeadline At(long deadline) => new(deadline, deadline);

    /// <summary>
    /// Returns the limits of a request that the caller can split. A proxy may reset the connection instead of reading
    /// a large request.
    /// </summary>
    public CallDeadline ForSplittable(int bytes) =>
        this with { MaxResets = bytes < MinSuspectBytes ? null : SuspectResets };
}
