namespace Sched.Sdk.Internal;

/// <summary>The time limits of a request, as time provider timestamps.</summary>
/// <param name="Start">No retry starts after this time.</param>
/// <param name="Response">An attempt waits for its response until this time.</param>
/// <param name="ExtraTime">Each attempt waits this much longer, for a response that the node delays.</param>
internal readonly record struct CallDeadline(long Start, long Response, TimeSpan ExtraTime = default)
{
    public static CallDeadline At(long deadline) => new(deadline, deadline);
}
