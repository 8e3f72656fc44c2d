using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Conformance;

/// <content>Dependencies, saved state and suspension.</content>
public sealed partial class ConformanceTests
{
    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Run a job after other jobs, and read their results")]
    public async Task A_diamond_runs_each_job_after_its_parents(string client)
    {
        var driver = cluster.DriverOf(client);

        var result = await driver.CallAsync("diamond", new { id = _tag });

        Assert.Equal(9, result.Value);
        Assert.Matches("^a 1,(b 1,c 1|c 1,b 1),d 1$", string.Join(',', LinesAfter(driver, $"run {_tag}-")));
        Assert.Equal($"{_tag}-b,{_tag}-c", string.Join(',', (await GetAsync($"{_tag}-d")).Proto.Spec.After.Jobs));
    }

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Resume a job at its saved step and cursor")]
    public async Task A_retry_skips_the_finished_step_and_continues_at_the_cursor(string client)
    {
        var driver = cluster.DriverOf(client);

        await driver.CallAsync("steps", new { id = _tag });

        var job = await GetAsync(_tag);
        Assert.Equal((JobState.Succeeded, 2), (job.State, job.Attempts));
        Assert.Equal(["first", "count 1", "count 2", "count 3"], LinesAfter(driver, $"step {_tag} "));
    }

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Wait for children without a slot")]
    public async Task Two_parents_on_two_slots_wait_for_their_children_and_use_no_attempt(string client)
    {
        var driver = cluster.DriverOf(client);
        string[] ids = [$"{_tag}-0", $"{_tag}-1"];

        var results = await Task.WhenAll(ids.Select(id => driver.CallAsync("fanOut", new { id, count = 3 })));

        Assert.All(results, static result => Assert.Equal(1 + 2 + 3, result.Value));
        Assert.All(await Task.WhenAll(ids.Select(GetAsync)), static job =>
        {
            Assert.Equal((JobState.Succeeded, 1), (job.State, job.Attempts));
            Assert.Single(job.Proto.History, static attempt => attempt.Outcome == V1.AttemptOutcome.Suspended);
        });
    }

    /// <summary>Returns the rest of each line of the driver's output that starts with the prefix.</summary>
    private static string[] LinesAfter(Driver driver, string prefix) =>
    [
        .. driver.Process.Text.Split('\n', StringSplitOptions.TrimEntries)
            .Where(line => line.StartsWith(prefix, StringComparison.Ordinal))
            .Select(line => line[prefix.Length..]),
    ];
}
