using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>The jobs whose last attempt failed. The dashboard shows each kind apart, and never their sum.</summary>
internal readonly record struct FailureCounts(long Dead, long Unknown, long Retrying)
{
    /// <summary>The counts that are not zero, worst first, each with its label and color.</summary>
    public (long Count, string State, string Color)[] Parts =>
    [
        .. new (long Count, string, string)[]
        {
            (Dead, "dead", "bad"), (Unknown, "unknown", "bad"), (Retrying, "retrying", "late"),
        }.Where(static part => part.Count > 0),
    ];

    /// <summary>For example, <c>13 dead, 3 retrying</c>.</summary>
    public string Text =>
        string.Join(", ", Parts.Select(static part => $"{NumberText.Count(part.Count)} {part.State}"));

    public static FailureCounts Of(QueueInfo queue) => new(queue.Dead, queue.Unknown, queue.Retrying);

    public static FailureCounts Of(V1.Namespace? space) =>
        space is null ? default : new(space.Dead, space.Unknown, space.Failed - space.Dead - space.Unknown);
}
