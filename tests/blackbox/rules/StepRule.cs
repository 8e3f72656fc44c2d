namespace Sched.Tests.BlackBox;

/// <summary>A step returns its lease's fencing token, so a value names the lease that stored it.</summary>
internal static class StepRule
{
    public static IEnumerable<Finding> NotRepeated(Observations seen) =>
        from job in seen.Jobs
        from stage in job.Stages.Index()
        where stage.Item is { Children: null, Sleeps: false, AwaitsSignal: false }
        from message in Check(job, [.. job.CallsOf(stage.Index)])
        select new Finding($"The step {Stage.NameOf(stage.Index)} of {job.Id} {message}", job);

    private static IEnumerable<string> Check(JobHistory job, (HandlerRun Run, StageRun Step)[] calls)
    {
        long[] stored = [.. calls.SelectMany(static call => call.Step.Values ?? []).Distinct()];
        if (stored.Length > 1 + job.StartOvers.Count())
        {
            yield return $"had the values {string.Join(", ", stored)}.";
        }

        foreach (var (run, step) in calls)
        {
            // Saves are fenced, so a value was stored before any later lease began.
            if (step.HasRun && stored.Any(value => value < run.Token) && !job.MayHaveStartedOverBefore(run))
            {
                yield return $"ran again in the lease {run.Token}.";
            }

            if (step.Values is [var returned] && (step.HasRun
                ? returned != run.Token
                : !calls.Any(call => call.Step.HasRun && call.Run.Token == returned)
                    || job.StartedOverBetween(returned, run.Token)))
            {
                yield return $"returned {returned} in the lease {run.Token}.";
            }
        }
    }
}
