using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>A submitted job ID stands for exactly one job.</summary>
internal static class SubmissionRules
{
    public static IEnumerable<Finding> Durable(Observations seen) =>
        from job in seen.Jobs
        where job.Accepted < DateTimeOffset.MaxValue && job.Final is null
        select new Finding($"No read found the acknowledged job {job.Id}.", job);

    public static IEnumerable<Finding> Idempotent(Observations seen) =>
        seen.Jobs.Where(static job => job.Spec.Batch.Length == 0).SelectMany(FindSecondJob);

    public static IEnumerable<Finding> BatchIdempotent(Observations seen) =>
        seen.Jobs.Where(static job => job.Spec.Batch.Length > 0).SelectMany(FindSecondJob).Concat(
            from read in seen.CallsOf<GetBatchRequest>()
            where read.Call.Reply.Rejection == Sdk.ErrorReasons.BatchNotFound
            from member in seen.Members[read.Request.Name]
            where member.Accepted < read.Call.Start && member.FinalRead!.Start > read.Call.End
            select new Finding($"The batch {read.Request.Name} expired before its job {member.Id}.", member));

    private static IEnumerable<Finding> FindSecondJob(JobHistory job)
    {
        var created = job.Submissions.Count(static each => each.Result?.Submitted is { Duplicate: false });
        var times = job.Reads.Select(static read => (read.Response as Job)?.SubmittedAt).OfType<object>().Distinct();
        if (created > 1 || times.Count() > 1)
        {
            yield return new Finding($"The job {job.Id} was created twice.", job);
        }

        if (job.Submissions.Exists(static each => each.Result?.Error?.Reason == Sdk.ErrorReasons.JobIdReused))
        {
            yield return new Finding($"An identical resubmission of {job.Id} was rejected.", job);
        }
    }
}
