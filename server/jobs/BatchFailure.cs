using Sched.Engine;

namespace Sched.Server.Jobs;

/// <summary>Describes why a batch failed and how to fix it.</summary>
internal static class BatchFailure
{
    /// <summary>For example "2 dead, 1 expired".</summary>
    public static string DescribeCauses(BatchView batch)
    {
        var expired = batch.FinishedCountsByState[(int)RunState.Expired];
        (long Count, string What)[] causes =
        [
            (batch.DeadJobCount, "dead or unknown"),
            (expired, "expired"),
            (batch.UnsuccessfulJobCount - batch.DeadJobCount - expired - batch.RejectedFollowUpCount, "cancelled"),
            (batch.RejectedFollowUpCount, "rejected"),
        ];
        return batch.UnsuccessfulJobCount == 0
            ? "no job has succeeded"
            : string.Join(", ", causes.Where(static cause => cause.Count > 0).Select(
                static cause => $"{cause.Count:N0} {cause.What}"));
    }

    public static string DescribeRemedy(BatchView batch) => batch switch
    {
        { HasScheduleRunFailed: true } => "The schedule run that owns it has not succeeded. If it is dead, requeue it.",
        { DeadJobCount: > 0 } when batch.UnsuccessfulJobCount == batch.DeadJobCount =>
            "Requeue or cancel the failed jobs while they are retained, or accept the batch.",
        _ => "It succeeds only if you accept it.",
    };
}
