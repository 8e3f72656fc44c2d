using Sched.V1;

namespace Sched.Wire.Api;

/// <summary>Limits on the depth of a request. They are the same for gRPC and HTTP.</summary>
public static class Nesting
{
    /// <summary>
    /// The maximum length of a job's chain of follow-up jobs. It is low enough that a request with the longest chain
    /// stays within the JSON nesting limit.
    /// </summary>
    public const int MaxFollowUps = 50;

    /// <summary>The maximum number of a job's direct and indirect follow-up jobs.</summary>
    /// <remarks>It allows an <c>on_dead</c> for each job of the longest chain.</remarks>
    public const int MaxTotalFollowUps = (2 * MaxFollowUps) + 1;

    /// <summary>The deepest nesting of JSON objects and arrays. The protobuf parser allows 100 levels.</summary>
    public const int MaxLevels = 64;

    /// <summary>The field name reported in the error.</summary>
    public const string Field = "request";

    /// <summary>The error message text that follows the field name.</summary>
    public static string Error { get; } =
        $"is nested too deeply. The limits are a chain of {MaxFollowUps} follow-ups, and {MaxLevels} levels of JSON. "
        + "Let a job submit the rest of a longer chain, and send a deeper payload as a string.";

    /// <summary>Returns whether a job has a chain of more than <paramref name="max"/> follow-ups.</summary>
    public static bool IsTooDeep(JobSpec? job, int max = MaxFollowUps) =>
        job is not null && (max < 0 || IsTooDeep(job.OnSuccess, max - 1) || IsTooDeep(job.OnDead, max - 1));
}
