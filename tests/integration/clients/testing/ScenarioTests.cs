using Microsoft.Extensions.DependencyInjection;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Testing;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Integration.Server;
using Xunit;

namespace Sched.Tests.Integration.Testing;

/// <summary>
/// Runs one scenario on an in-process test node and on three real nodes, with jobs that fail, wait, chain, are
/// cancelled or repeat. The outcomes must match.
/// </summary>
public sealed class ScenarioTests
{
    private static readonly JobFilter Live = new() { States = [JobState.Scheduled, JobState.Ready, JobState.Leased] };

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_scenario_has_the_same_outcome_as_on_real_nodes()
    {
        var onTest = await PlayOnTestAsync();
        Assert.Equal(
            [
                "countdown: succeeded after 1", "countdown: succeeded after 1", "countdown: succeeded after 1",
                "later: cancelled after 0", "night: succeeded after 1", "try: dead after 2", "try: succeeded after 1",
                "try: succeeded after 3",
            ],
            onTest);
        Assert.Equal(onTest, await PlayOnRealNodesAsync());
    }

    private static async Task<string[]> PlayOnTestAsync()
    {
        await using var sched = await SchedTest.StartAsync(new Notes().NewApplication());
        return await PlayAsync(sched.Services, () => sched.AdvanceAsync(TimeSpan.FromMinutes(1)));
    }

    private static async Task<string[]> PlayOnRealNodesAsync()
    {
        using var cluster = await ScheddCluster.StartAsync(3);
        var endpoints = string.Join(',', cluster.Nodes.Select(static node => $"http://{node.Address}"));
        using var application = new Notes().NewApplication(("Endpoints", endpoints), ("Timeout", "00:01:00"))
            .Build();
        await application.StartAsync(Cancelled);
        var client = application.Services.GetRequiredService<SchedClient>();
        await Eventually.HoldsAsync(
            async () => await client.Schedules.ListAsync(cancellationToken: Cancelled).AnyAsync(Cancelled),
            "the application has put its schedule");
        var ends = await PlayAsync(application.Services, () => Eventually.HoldsAsync(
            async () => !await client.ListAsync(Live, cancellationToken: Cancelled).AnyAsync(IsOfScenario, Cancelled),
            "all jobs have ended"));
        await application.StopAsync(Cancelled);
        return ends;
    }

    /// <param name="services">The application's services.</param>
    /// <param name="passTime">Advances time until the system is idle.</param>
    /// <returns>The outcome of each job.</returns>
    private static async Task<string[]> PlayAsync(IServiceProvider services, Func<Task> passTime)
    {
        var jobs = services.GetRequiredService<IJobClient>();
        var client = services.GetRequiredService<SchedClient>();
        var soon = new JobOptions { RetryDelays = [TimeSpan.FromMilliseconds(200)], MaxAttempts = 2 };

        await jobs.EnqueueAsync(new Countdown(1), cancellationToken: Cancelled);
        await jobs.EnqueueAsync(new Try("third time", 2), soon with { MaxAttempts = 3 });
        await jobs.EnqueueAsync(new Try("never", 2), soon with
        {
            OnDead = new JobRequest { Type = "countdown", Payload = """{"from":0}"""u8.ToArray() },
        });
        for (var i = 0; i < 2; i++)
        {
            await jobs.EnqueueAsync(new Try("repeated", 0), new() { Id = "same" }, Cancelled);
        }

        var later = new JobRequest { Type = "later", Delay = TimeSpan.FromDays(1) };
        await client.CancelAsync((await client.SubmitAsync(later, Cancelled)).Id, cancellationToken: Cancelled);
        var night = await client.Schedules.TriggerAsync("night", cancellationToken: Cancelled);
        await passTime();
        return await client.ListAsync(cancellationToken: Cancelled)
            .Where(IsOfScenario)
            .Append(await client.GetAsync(night.Id, Cancelled))
            .Select(static job => $"{job.Type}: {job.State.ToString().ToLowerInvariant()} after {job.Attempts}")
            .Order(StringComparer.Ordinal)
            .ToArrayAsync(Cancelled);
    }

    // Excludes schedule runs, which may also fire during the scenario.
    private static bool IsOfScenario(JobInfo job) => job.Schedule.Length == 0;

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;
}
