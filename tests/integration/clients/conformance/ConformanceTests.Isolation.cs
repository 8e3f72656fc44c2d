using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Conformance;

/// <content>What one job must not do to its worker and the other jobs.</content>
public sealed partial class ConformanceTests
{
    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Start each attempt with a clean context")]
    public async Task An_ambient_value_does_not_reach_later_jobs(string client)
    {
        var driver = cluster.DriverOf(client);

        for (var value = 1; value <= 4; value++)
        {
            Assert.Equal(0, (await driver.ResultAsync(await driver.SubmitAsync(Job("remember", new { value })))).Value);
        }
    }

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Keep working after a handler's task fails")]
    public async Task A_failing_task_affects_only_the_job_that_awaits_it(string client)
    {
        var driver = cluster.DriverOf(client);
        var neighbor = await driver.SubmitAsync(Hold);
        await driver.WaitForRunAsync(neighbor);

        var awaiting = await FinishedAsync(await driver.SubmitAsync(Job("stray", new { awaits = true })));
        var ignoring = await FinishedAsync(await driver.SubmitAsync(Job("stray", new { awaits = false })));
        await driver.OpenGateAsync(_tag);

        Assert.Equal((JobState.Dead, JobState.Succeeded), (awaiting.State, ignoring.State));
        Assert.Contains("stray-task", awaiting.Error, StringComparison.Ordinal);
        var held = await FinishedAsync(neighbor);
        Assert.Equal((JobState.Succeeded, 1), (held.State, held.Attempts));
    }
}
