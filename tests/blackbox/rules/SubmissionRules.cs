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

    // A dependent has no place in its call's order.
    public static IEnumerable<Finding> FirstAnswer(Observations seen) =>
        from job in seen.Jobs
        where job is { Submissions: [_], Spec: { Key.Length: > 0, After: null }, Final.SubmittedAt: not null }
        where !seen.MayBeBelowLevel(3, job.Submissions[0].Call.Start)
        orderby job.Submissions[0].Index
        group job by (job.Submissions[0].Call, job.Spec.Queue, job.Spec.Key) into line
        from pair in line.Zip(line.Skip(1))
        let times = (First: pair.First.Final!.SubmittedAt, Second: pair.Second.Final!.SubmittedAt)
        where times.First > times.Second && !seen.Clocks.MayReorder(times.First, times.Second)
        select new Finding($"{pair.First.Id} was created after a later job of its call.", pair.First, pair.Second);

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
