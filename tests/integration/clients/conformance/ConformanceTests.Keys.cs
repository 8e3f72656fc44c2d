using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Xunit;

namespace Sched.Tests.Integration.Conformance;

/// <content>The overrides and pauses of fairness keys.</content>
public sealed partial class ConformanceTests
{
    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Override a key's limits, and pause a key")]
    public async Task A_paused_key_keeps_its_override_and_runs_its_job_after_a_resume(string client)
    {
        var driver = cluster.DriverOf(client);
        var name = $"tenant/{_tag} é&+";

        await driver.CallAsync("setKeyOverride", new { name, maxConcurrency = 2, ratePerMinute = 600, weight = 5 });
        await driver.CallAsync("pauseKey", new { name, delay = OneHour });
        var id = await driver.SubmitAsync(Add(1, 1) with { Key = name });

        var limits = (await KeyAsync(client, name)).Override;
        Assert.Equal(
            (2, 600, 60L, 5), (limits.MaxConcurrency, limits.Rate.Count, limits.Rate.Period.Seconds, limits.Weight));
        var job = await GetAsync(id);
        var pause = Assert.Single(job.Proto.Pauses);
        Assert.Equal((JobState.Ready, V1.PauseSource.Application, name), (job.State, pause.Source, pause.Key));
        Assert.InRange((pause.Until.ToDateTimeOffset() - job.SubmittedAt!.Value).TotalMinutes, 55, 61);
        var read = await driver.CallAsync("getKey", new { name });
        Assert.Equal((5, "APPLICATION"), (read.Value, Assert.Single(read.Results)));
        Assert.Contains(name, (await driver.CallAsync("listKeys", new { })).Results);

        await driver.CallAsync("resumeKey", new { name });
        Assert.Equal(JobState.Succeeded, (await FinishedAsync(id)).State);

        await driver.CallAsync("removeKeyOverride", new { name });
        Assert.DoesNotContain(name, (await driver.CallAsync("listKeys", new { })).Results);
    }

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Report a rate limit from a handler")]
    public async Task A_rate_limited_job_pauses_only_its_key_and_uses_no_attempt(string client)
    {
        var driver = cluster.DriverOf(client);

        var id = await driver.SubmitAsync(Job("limited"));
        await Eventually.HoldsAsync(async () => (await KeyAsync(client, _tag)).Pauses.Count > 0, "the key is paused");
        var other = await FinishedAsync(await driver.SubmitAsync(Add(1, 1) with { Key = $"{_tag}-other" }));

        var job = await GetAsync(id);
        var pause = Assert.Single(job.Proto.Pauses);
        Assert.Equal((JobState.Ready, 0, JobState.Succeeded), (job.State, job.Attempts, other.State));
        Assert.Equal(V1.AttemptOutcome.RateLimited, Assert.Single(job.Proto.History).Outcome);
        Assert.Equal((V1.PauseSource.Handler, _tag), (pause.Source, pause.Key));
        Assert.InRange((pause.Until.ToDateTimeOffset() - other.SubmittedAt!.Value).TotalMinutes, 25, 31);
        await driver.CallAsync("cancel", new { id });
    }

    private async Task<V1.KeySettings> KeyAsync(string queue, string key) =>
        await new V1.QueueService.QueueServiceClient(cluster.Observer.Invoker).GetKeyAsync(
            new V1.GetKeyRequest { Namespace = Driver.Namespace, Queue = queue, Key = key }, cancellationToken: Stop);
}
