using System.CommandLine;
using Sched.Sdk;

namespace Sched.Cli.Jobs;

/// <summary>Command-line options for the jobs and batches that a job runs after.</summary>
internal sealed class DependencyOptions
{
    private readonly Option<string[]> _jobs = new("--after")
    {
        Description = "A parent job that must succeed before this job starts. Can be repeated.",
        HelpName = "ID",
    };

    private readonly Option<string[]> _batches = new("--after-batch")
    {
        Description = "A closed parent batch that must succeed before this job starts. Can be repeated.",
        HelpName = "NAME",
    };

    private readonly Option<ParentFailure?> _onFailure = CheckedOption.Choice<ParentFailure?>(
        "--on-parent-failure",
        "wait|cancel|run",
        "If a parent fails: wait for its requeue, cancel this job, or run it anyway. Default: wait.",
        ("wait", ParentFailure.Wait),
        ("cancel", ParentFailure.Cancel),
        ("run", ParentFailure.Run));

    public Option[] All => [_jobs, _batches, _onFailure];

    public JobRequest AddTo(JobRequest job, ParseResult parsed)
    {
        var parents = new WaitTargets
        {
            Jobs = parsed.GetValue(_jobs) ?? [],
            Batches = parsed.GetValue(_batches) ?? [],
        };
        var onFailure = parsed.GetValue(_onFailure);
        var hasParents = parents.Jobs.Count + parents.Batches.Count > 0;
        return hasParents ? job with { After = parents, OnParentFailure = onFailure }
            : onFailure is null ? job
            : throw new UsageException("--on-parent-failure requires a parent. Add --after or --after-batch.");
    }
}
