using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Conformance;

/// <content>Dependencies and steps.</content>
public sealed partial class ConformanceTests
{
    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Run a job after other jobs, and read their results")]
    public async Task A_diamond_runs_each_job_after_its_dependencies(string client)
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
        Assert.Equal((JobState.Succeeded, 1, 1), (job.State, job.Attempts, FailuresOf(job)));
        Assert.Equal(["first", "count 1", "count 2", "count 3"], LinesAfter(driver, $"step {_tag} "));
    }

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Resume a job at its saved step and cursor")]
    public async Task Only_failures_without_progress_use_up_attempts_and_lengthen_the_backoff(string client)
    {
        var driver = cluster.DriverOf(client);

        var advancing = await FinishedAsync(await driver.SubmitAsync(Job("backfill", new { pages = 5, stride = 1 })));
        var id = await driver.SubmitAsync(Job("backfill", new { pages = 5, stride = 0 }));

        Assert.Equal((JobState.Succeeded, 5), (advancing.State, FailuresOf(advancing)));
        var stuck = await GetWhenAsync(id, static job => job.DueAt > job.SubmittedAt + TimeSpan.FromMinutes(10));
        Assert.Equal((JobState.Scheduled, 2), (stuck.State, stuck.Attempts));
        await driver.CallAsync("cancel", new { id });
    }

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Keep a step's value across retries and deployments")]
    public async Task The_value_of_a_step_survives_a_retry_and_a_worker_restart(string client)
    {
        var stopped = cluster.DriverOf(client);
        var id = await stopped.SubmitAsync(Job("export", new { gate = _tag }));
        await stopped.Process.WaitForOutputAsync($"step {id} parts\n");

        stopped.Process.Signal(UnixSignal.Terminate);
        await stopped.Process.EndAsync();
        var restarted = cluster.DriverOf(client);
        await restarted.OpenGateAsync(_tag);

        var job = await FinishedAsync(id);
        Assert.Equal([$"create {ValueOf(job)}", "parts"], LinesAfter(stopped, $"step {id} "));
        Assert.DoesNotContain($"step {id} create", restarted.Process.Text, StringComparison.Ordinal);
        Assert.Equal(
            [V1.AttemptOutcome.Failed, V1.AttemptOutcome.Released],
            job.Proto.History.Select(static attempt => attempt.Outcome).Order());
    }

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Keep a step's value across retries and deployments")]
    public async Task Inserted_and_renamed_steps_run_in_the_order_of_the_new_build_with_a_warning(string client)
    {
        var driver = cluster.DriverOf(client);
        await DeployAsync(driver, ["charge", "publish"], snoozing: "publish");

        var job = await DeployAsync(driver, ["charge-card", "scan", "publish"]);

        Assert.Equal((JobState.Succeeded, 0), (job.State, FailuresOf(job)));
        await driver.WaitForRunAsync(_tag);
        Assert.Equal(
            ["charge 0", "publish 0", "charge-card 0", "scan 0", "publish 1"], LinesAfter(driver, $"step {_tag} "));
        await driver.Process.PrintsAsync(_tag, "'charge-card'", "'charge'");
    }

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Keep a step's value across retries and deployments")]
    public async Task A_rollback_uses_no_attempt_and_a_roll_forward_repeats_nothing(string client)
    {
        var driver = cluster.DriverOf(client);
        string[] newSteps = ["parse", "classify", "enrich", "index"];
        await DeployAsync(driver, newSteps, snoozing: "enrich");

        var rolledBack = await DeployAsync(driver, ["parse", "index"], snoozing: "index");
        var job = await DeployAsync(driver, newSteps);

        Assert.Equal(newSteps, rolledBack.Steps.Select(static step => step.Name));
        Assert.Equal((0, JobState.Succeeded, 0), (rolledBack.Attempts, job.State, FailuresOf(job)));
        await driver.WaitForRunAsync(_tag);
        Assert.Equal(
            ["parse 0", "classify 0", "enrich 0", "index 0", "enrich 1", "index 1"],
            LinesAfter(driver, $"step {_tag} "));
    }

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Wait for existing jobs in a step")]
    public async Task A_step_that_submits_a_job_and_waits_for_it_fails_permanently_after_one_repeat(string client)
    {
        var driver = cluster.DriverOf(client);
        var advice = client switch { "dotnet" => "RunChildrenAsync", "python" => "run_children", _ => "runChildren" };

        foreach (var (unique, charges) in new[] { (false, 2), (true, 4) })
        {
            var job = await FinishedAsync(await driver.SubmitAsync(Job("order", new { unique })));

            Assert.Equal((JobState.Dead, true, 1), (job.State, job.HasFailedPermanently, job.Attempts));
            MessageAssert.Has(job.Error, "pay", advice);
            Assert.Equal(charges, (await FindAsync("add", charges)).Count);
        }
    }

    /// <summary>Counts all failures of a job, whereas progress resets its number of attempts.</summary>
    private static int FailuresOf(JobInfo job) =>
        job.Proto.History.Count(static attempt => attempt.Outcome == V1.AttemptOutcome.Failed);

    /// <summary>Returns the rest of each line of the driver's output that starts with the prefix.</summary>
    private static string[] LinesAfter(Driver driver, string prefix) =>
    [
        .. driver.Process.Text.Split('\n', StringSplitOptions.TrimEntries)
            .Where(line => line.StartsWith(prefix, StringComparison.Ordinal))
            .Select(line => line[prefix.Length..]),
    ];

    /// <summary>Deploys a build with these steps, and runs the job until it snoozes or finishes.</summary>
    private async Task<JobInfo> DeployAsync(Driver driver, string[] names, string? snoozing = null)
    {
        await driver.CallAsync("deploy", new { id = _tag, names, name = snoozing });
        if ((await driver.CallAsync("submit", new { job = Job("versioned") with { Id = _tag } })).Duplicate)
        {
            await driver.CallAsync("reschedule", new { id = _tag, delay = "0s" });
        }

        return snoozing is null
            ? await FinishedAsync(_tag)
            : await GetWhenAsync(_tag, job => job.State == JobState.Scheduled && job.Step == snoozing);
    }

    private async Task<JobInfo> GetWhenAsync(string id, Func<JobInfo, bool> condition)
    {
        JobInfo job = null!;
        await Eventually.HoldsAsync(
            async () => condition(job = await GetAsync(id)) || job.IsFinished, $"job '{id}' is in the expected state");
        Assert.True(condition(job), $"{job.Proto}");
        return job;
    }
}
