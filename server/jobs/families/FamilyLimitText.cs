using Sched.Engine;

namespace Sched.Server.Jobs;

/// <summary>Describes a limit that rejects a group of children, or for which a job waits.</summary>
/// <param name="Name">The value of the error's metadata "limit".</param>
/// <param name="Description">A noun phrase with the limit's value.</param>
/// <param name="Fix">A sentence that says how to get below the limit.</param>
internal sealed record FamilyLimitText(string Name, string Description, string Fix)
{
    private const string UseBatch = "Submit the work as a batch instead.";

    public static FamilyLimitText Describe(FamilyLimit limit, string ns, JobEngine engine, ResumeLimits shared) =>
        limit switch
        {
            FamilyLimit.Depth => new("depth", $"the limit of {Limits.MaxFamilyDepth} levels of descendants", UseBatch),
            FamilyLimit.Groups => new(
                "groups", $"the limit of {Limits.MaxGroupsPerJob:N0} groups per job",
                "Use fewer and larger groups, or continue in a new job."),
            FamilyLimit.Children =>
                new("children", $"the limit of {Limits.MaxChildrenPerJob:N0} children per job", UseBatch),
            FamilyLimit.Jobs => DescribeQuota("jobs", ns, engine.Namespaces.GetLimits(ns).Jobs),
            FamilyLimit.Bytes => DescribeQuota("bytes", ns, engine.Namespaces.GetLimits(ns).PayloadBytes),
            FamilyLimit.SavedStates => DescribeShare("saved_states", shared.SavedStates),
            FamilyLimit.WaitReferences => DescribeShare("wait_references", shared.WaitReferences),
            _ => new(
                "jobs", $"the namespace's share of the cluster's {Limits.MaxLiveJobs:N0} jobs",
                "Cancel jobs that are no longer needed."),
        };

    private static FamilyLimitText DescribeQuota(string unit, string ns, long quota) => new(
        unit, $"the namespace's quota of {quota:N0} {unit}",
        $"To raise it, run: schedctl namespace put {ns} --max-{unit} NUMBER");

    private static FamilyLimitText DescribeShare(string name, long limit) => new(
        name, $"the namespace's share of the cluster's {limit:N0} {name.Replace('_', ' ')}",
        "Dead jobs use them too, so delete or requeue those. Nodes with less than 4 GiB of memory have a lower limit.");
}
