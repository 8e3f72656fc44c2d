using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Simulation.World;

/// <summary>Tests weights with the SDK's worker, on a simulated cluster.</summary>
public sealed class KeyWeightTests
{
    [Fact]
    public void Keys_share_a_busy_worker_in_proportion_to_their_weights() => Simulator.World.Play(async script =>
    {
        const int JobsPerKey = 400;
        await script.Client.TrySubmitManyAsync([.. Enumerable.Range(0, 2 * JobsPerKey).Select(
            static i => new JobRequest { Type = "t", Queue = "default", Key = i % 2 == 0 ? "free" : "paid" })]);
        await script.Client.Keys.SetOverrideAsync("default", "paid", new KeyLimits { Weight = 4 });
        var starts = new List<string>();
        _ = new JobWorker(script.WorkerOptions with { Slots = 1 }, HandleAsync).RunAsync(CancellationToken.None);
        await script.WaitAsync(TimeSpan.FromSeconds(30));

        // Four fifths of the first 400 starts, within 10 %.
        Assert.InRange(starts.Take(JobsPerKey).Count(static key => key == "paid"), 288, 352);

        ValueTask<JobResult> HandleAsync(JobContext job, CancellationToken stop)
        {
            starts.Add(job.Key);
            return ValueTask.FromResult(JobResult.Success());
        }
    });
}
