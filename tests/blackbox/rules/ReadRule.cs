using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>A read reflects everything that anyone had learned before it started.</summary>
internal static class ReadRule
{
    // A finished job is retained for at least this long.
    private static readonly TimeSpan MinRetention = TimeSpan.FromHours(1);

    public static IEnumerable<Finding> Fresh(Observations seen) => FindOldRevisions(seen).Concat(
        from job in seen.Jobs
        from read in job.Reads
        where JobHistory.FoundBy(read) is { } found
            ? IsOutdated(found, read.Start, job)
            : job.Final is not null && job.Accepted < read.Start && read.End - job.Accepted < MinRetention
        select new Finding(
            $"A read of {job.Id} missed an earlier change.", job.Describe().Append((read.Start, read.Describe()))));

    private static bool IsOutdated(Job found, DateTimeOffset start, JobHistory job) =>
        (found.State != JobState.Succeeded && job.Runs.Exists(run => run.SuccessAccepted < start))
        || (job.ShowsLastToken(found)
            && job.Runs.Exists(run => run.Start < start && run.Token > JobHistory.LastTokenOf(found)))
        || (found.State != JobState.Cancelled
            && job.Cancels.Any(change => change.Confirmed < start && change.State == JobState.Cancelled));

    private static IEnumerable<Finding> FindOldRevisions(Observations seen)
    {
        var ended = new Queue<Call>(seen.History.Calls.OrderBy(static call => call.End));
        var newest = 0L;
        foreach (var (request, read) in seen.CallsOf<GetJobRequest>())
        {
            while (ended.TryPeek(out var call) && call.End < read.Start)
            {
                newest = Math.Max(newest, RevisionOf(ended.Dequeue()));
            }

            if (read.Response is Job job && job.Revision < newest)
            {
                yield return new Finding(
                    $"A read at {read.Start:HH:mm:ss.fff} has revision {job.Revision}, after a response with {newest}.",
                    seen.Find(request.Id)?.Describe() ?? []);
            }
        }
    }

    /// <summary>The revision that a response reflects; 0 if it has none.</summary>
    public static long RevisionOf(Call call) => call.Response switch
    {
        Job job => job.Revision,
        SubmitJobsResponse response => response.Results.Max(static result => result.Submitted?.Revision ?? 0),
        _ => 0,
    };
}
