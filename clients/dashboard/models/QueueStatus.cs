using Sched.Sdk;
using Sched.Wire.Api;

namespace Sched.Dashboard;

/// <summary>A queue's status: a message, and an icon if it needs attention.</summary>
/// <param name="Shape">The icon shape; empty if there is none.</param>
/// <param name="Color">The icon color.</param>
/// <param name="Text">The message; may be empty.</param>
public sealed record QueueStatus(string Shape, string Color, string Text)
{
    /// <summary>The sort order, worst first.</summary>
    public int Rank => Color switch { "bad" => 0, "late" => 1, _ => Shape.Length > 0 ? 2 : 3 };

    public static QueueStatus Of(QueueInfo queue, IEnumerable<V1.Alert> alerts, Clock clock)
    {
        if (alerts.FirstOrDefault(alert => IsOf(queue, alert)) is { } found)
        {
            return new QueueStatus("dead", "bad", found.Message);
        }

        if (queue.IsPaused)
        {
            return new QueueStatus("pause", "", Pauses.Summary(queue.Proto.Pauses, clock));
        }

        var failures = FailureCounts.Of(queue) with { Retrying = 0 };
        var quiet = failures.Parts.Length > 0
            ? new QueueStatus("dead", "bad", string.Join(' ', failures.Parts.Select(
                static part => $"{NumberText.Count(part.Count, $"{part.State} job")}.")))
            : new QueueStatus("", "", "");
        return queue.Ready == 0 ? quiet
            : queue.BlockedKeys > 0 ? new QueueStatus("dead", "bad", UserText.WithoutCommand(queue.WaitReason))
            : queue.Workers == 0 ? new QueueStatus("late", "late", WaitReasons.NoWorker(queue.Name))
            : queue.Limits?.MaxConcurrency is { } limit && queue.Leased >= limit
                ? new QueueStatus("", "", $"At its concurrency limit of {NumberText.Count(limit, "job")}.")
            : queue.Throttled == queue.Ready
                ? quiet with { Text = $"{quiet.Text} {UserText.WithoutCommand(queue.WaitReason)}".Trim() }
            : queue.WaitReason.Length > 0 ? new QueueStatus("late", "late", UserText.WithoutCommand(queue.WaitReason))
            : quiet;
    }

    private static bool IsOf(QueueInfo queue, V1.Alert alert) =>
        alert.Object == queue.Name && alert.Subject == V1.AlertSubject.Queue;
}
