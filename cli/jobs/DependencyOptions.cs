using System.CommandLine;
using Sched.Sdk;

namespace Sched.Cli.Jobs;

/// <summary>Command-line options for the jobs and batches that a job runs after.</summary>
internal sealed class DependencyOptions
{
    private readonly Option<string[]> _jobs = new("--after")
    {
        Description = "A job that must succeed before this job starts. Can be repeated.",
        HelpName = "ID",
    };

    private readonly Option<string[]> _batches = new("--after-batch")
    {
        Description = "A closed batch that must succeed before this job starts. Can be repeated.",
        HelpName = "NAME",
    };

    private readonly Option<DependencyFailure?> _onFailure = CheckedOption.Choice<DependencyFailure?>(
        "--on-dependency-failure",
        "wait|cancel|run",
        "If a dependency fails: wait for its requeue, cancel this job, or run it anyway. Default: wait.",
        ("wait", DependencyFailure.Wait),
        ("cancel", DependencyFailure.Cancel),
        ("run", DependencyFailure.Run));

    public Option[] All => [_jobs, _batches, _onFailure];

    public JobRequest AddTo(JobRequest job, ParseResult parsed)
    {
        var dependencies = new WaitTargets
        {
            Jobs = parsed.GetValue(_jobs) ?? [],
            Batches = parsed.GetValue(_batches) ?? [],
        };
        var onFailure = parsed.GetValue(_onFailure);
        var hasDependencies = dependencies.Jobs.Count + dependencies.Batches.Count > 0;
        return hasDependencies ? job with { After = dependencies, OnDependencyFailure = onFailure }
            : onFailure is null ? job
            : throw new UsageException("--on-dependency-failure requires a dependency. Add --after or --after-batch.");
    }
}
