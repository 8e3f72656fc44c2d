using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Simulation.World;

/// <summary>Requests that need feature level 2, from the SDK to a cluster at level 1.</summary>
public sealed class InitialLevelTests
{
    private static readonly JobRequest Plain = new() { Type = "t", Key = "k" };

    [Fact]
    public void A_dependent_is_rejected_without_the_jobs_that_share_its_request() => Play(async script =>
    {
        var results = await script.Client.TrySubmitManyAsync(
            [Plain with { Id = "a" }, Plain with { After = WaitTargets.ForJobs("a") }, Plain]);

        Assert.Equal([null, ErrorReasons.FeatureNotEnabled, null], results.Select(static each => each.Error?.Reason));
    });

    [Fact]
    public void A_rate_limited_job_fails_its_attempt_and_runs_again() => Play(async script =>
    {
        _ = new JobWorker(script.WorkerOptions, static (job, _) => ValueTask.FromResult(
                job.Attempt == 1 ? JobResult.RateLimited(TimeSpan.FromHours(1)) : JobResult.Success()))
            .RunAsync(CancellationToken.None);

        var job = await script.Client.WaitAsync((await script.Client.SubmitAsync(Plain)).Id);

        Assert.Equal((JobState.Succeeded, 2), (job.State, job.Attempts));
        Assert.Single(job.History, static attempt => attempt.Outcome == AttemptOutcome.Failed);
    });

    private static void Play(Func<Simulator.ScriptContext, Task> script) =>
        Simulator.World.Play(script, startsAtInitialLevel: true);
}
