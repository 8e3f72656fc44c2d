using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>How a batch's state is displayed: an icon and a label.</summary>
/// <param name="Shape">The icon shape.</param>
/// <param name="Color">The icon color; empty for idle states.</param>
/// <param name="Word">The label.</param>
internal sealed record BatchStatus(string Shape, string Color, string Word)
{
    public static BatchStatus Of(BatchInfo batch) => batch switch
    {
        { State: BatchState.Cancelled } => new("gone", "", batch.Unfinished > 0 ? "Cancelling" : "Cancelled"),
        { Unfinished: > 0 } => new("run", "run", "In progress"),
        { State: BatchState.Open } => new("wait", "", "Open"),
        { HasFailed: true } => new("dead", "bad", "Failed"),
        { IsAccepted: true } => new("ok", "ok", "Accepted"),
        _ => new("ok", "ok", "Succeeded"),
    };

    /// <summary>Whether the batch has jobs to cancel, or can still get some.</summary>
    public static bool CanCancel(BatchInfo batch) =>
        batch.State != BatchState.Cancelled && (batch.Unfinished > 0 || !batch.IsFinished);

    /// <summary>The number of finished jobs and of all jobs: <c>120 of 2,000</c>.</summary>
    public static string ProgressOf(BatchInfo batch) =>
        $"{NumberText.Count(batch.Jobs - batch.Unfinished)} of {NumberText.Count(batch.Jobs)}";
}
