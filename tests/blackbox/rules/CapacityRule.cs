using Sched.V1;
using ErrorReasons = Sched.Sdk.ErrorReasons;

namespace Sched.Tests.BlackBox;

/// <summary>A family finishes, however full its namespace is, and its waits use no attempt.</summary>
internal static class CapacityRule
{
    public static IEnumerable<Finding> Drains(Observations seen)
    {
        var rejected =
            from job in seen.Jobs
            from run in job.Runs
            let reason = run.Stages.LastOrDefault()?.Rejection
            where reason switch
            {
                null => false,
                ErrorReasons.FamilyTooLarge => !MayBeTooLarge(job, seen.Quotas),
                ErrorReasons.JobNotFound or ErrorReasons.DependencyCycle => job.LastStageOf(run)!.Targets is null,
                _ => true,
            }
            select new Finding($"A step or group of {job.Id} was rejected with {reason}.", job);
        var charged =
            from job in seen.Jobs
            where job.Runs.Exists(run => job.LastStageOf(run)?.Targets is null && job.WasChargedForSuspension(run))
            select new Finding($"A wait of {job.Id} for its children or for capacity used an attempt.", job);
        var stuck =
            from job in seen.Jobs
            where job.WaitsWithoutTimeout && !job.Children.Exists(static child => child.IsUnfinished)
                && !(seen.Quotas is { Jobs: > 0 } or { Bytes: > 0 } && seen.Jobs.Any(MayDelayPrecedence))
            select new Finding($"{job.Id} waits, although none of its children is live.", [job, .. job.Children]);
        return rejected.Concat(charged).Concat(stuck);
    }

    // A member of a started family that waits for another reason, which LifecycleRules.Liveness checks.
    private static bool MayDelayPrecedence(JobHistory job) => job is { IsUnfinished: true, WaitsWithoutTimeout: false }
        && (job.Parent is not null || job.Runs.Exists(static run => run.Stages.Count > 0));

    private static bool MayBeTooLarge(JobHistory job, NamespaceLimits? quotas)
    {
        JobHistory[] line = [job, .. job.Ancestors];
        return (quotas is { Jobs: > 0 } && 1 + line.Sum(QuotaRule.MaxGroupSizeOf) > quotas.Jobs)
            || (quotas is { Bytes: > 0 } && line.Sum(QuotaRule.MaxBytesOf) > quotas.Bytes);
    }
}
