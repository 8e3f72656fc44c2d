using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>The follow-ups of jobs and batches exist exactly when their condition was met.</summary>
internal static class FollowUpRules
{
    public static IEnumerable<Finding> ExactlyOnce(Observations seen) => FindMissing(seen).Concat(
        from each in Expectations(seen)
        let found = seen.FollowUpsOf(each.Predecessor, each.Role)
        where found.Length > each.Max
        select new Finding($"{each.Predecessor} has {found.Length} {each.Role} jobs.", [.. each.Evidence, .. found]));

    public static IEnumerable<Finding> FindMissing(Observations seen) =>
        from each in Expectations(seen)
        where each.IsRequired && seen.FollowUpsOf(each.Predecessor, each.Role).Length == 0
        select new Finding($"{each.Predecessor} has no {each.Role} job.", each.Evidence);

    public static IEnumerable<Finding> BatchSuccess(Observations seen) =>
        from members in seen.Members
        where !seen.MayBeAccepted(members.Key)
        from followUp in seen.FollowUpsOf(members.Key, Labels.OnBatchSuccess)
        let failed = members.Where(job => !MayHaveSucceededBefore(job, followUp)).ToArray()
        where failed.Length > 0 || !members.Any(static job => job is { Role: "", Final.State: JobState.Succeeded })
        select new Finding(
            $"The batch {members.Key} has its on_success without having succeeded.", [.. failed, followUp]);

    private static bool MayHaveSucceededBefore(JobHistory member, JobHistory followUp) => member.Final!.State switch
    {
        JobState.Succeeded => followUp.Runs is not [var first, ..]
            || member.Runs.Exists(run =>
                run.Outcome == HandlerOutcome.Success && run.End.AddMilliseconds(-1) < first.Start),
        JobState.Cancelled => member.MayHaveDied,
        _ => false,
    };

    private static IEnumerable<Expectation> Expectations(Observations seen)
    {
        foreach (var job in seen.Jobs.Where(static job => job.Final is not null))
        {
            var isKept = !seen.MayBeCancelled(job.Batch);
            var hasSucceeded = job.Final!.State == JobState.Succeeded;
            if (job.Spec.OnSuccess is not null)
            {
                yield return new(job.Id, Labels.OnSuccess, hasSucceeded && isKept, hasSucceeded ? 1 : 0, [job]);
            }

            if (job.Spec.OnDead is not null)
            {
                var maxDeaths = job.MayHaveDied ? 1 + job.Requeues.Count() : 0;
                yield return new(job.Id, Labels.OnDead, job.IsFailed && isKept, maxDeaths, [job]);
            }
        }

        foreach (var name in seen.CallsOf<OpenBatchRequest>().Select(static each => each.Request.Name).Distinct())
        {
            JobHistory[] members = [.. seen.Members[name]];
            var isComplete = !seen.MayBeCancelled(name) && !members.Any(static job => job.IsUnfinished)
                && seen.CallsOn<CloseBatchRequest>(name).Any(static call => call.Response is not null);
            var hasSucceeded = members.All(static job => job.Final!.State == JobState.Succeeded);
            var isAccepted = seen.CallsOn<AcceptBatchRequest>(name)
                .Any(static call => call.Response is Batch { Accepted: true });
            yield return new(name, Labels.OnBatchFinish, isComplete, 1, members);
            yield return new(name, Labels.OnBatchSuccess, isComplete && (hasSucceeded || isAccepted), 1, members);
        }
    }

    private sealed record Expectation(string Predecessor, string Role, bool IsRequired, int Max, JobHistory[] Evidence);
}
