using System.Text.Json;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Conformance;

/// <content>Children and families.</content>
public sealed partial class ConformanceTests
{
    // Several pages of outcomes, and more jobs than one request submits.
    private const int MoreThanOnePage = 257;

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Wait for children without a slot")]
    public async Task Two_parents_on_two_slots_wait_for_their_children_and_use_no_attempt(string client)
    {
        var driver = cluster.DriverOf(client);
        string[] ids = [$"{_tag}-0", $"{_tag}-1"];

        var results = await Task.WhenAll(ids.Select(id => driver.CallAsync("fanOut", new { id, count = 3 })));

        Assert.All(results, static result => Assert.Equal(1 + 2 + 3, result.Value));
        Assert.All(await Task.WhenAll(ids.Select(GetAsync)), static job =>
        {
            Assert.Equal((JobState.Succeeded, 1, 0), (job.State, job.Attempts, FailuresOf(job)));
            Assert.Single(job.Proto.History, static attempt => attempt.Outcome == V1.AttemptOutcome.Suspended);
        });
    }

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Wait for children without a slot")]
    public async Task A_group_of_any_size_returns_its_typed_results_in_order(string client)
    {
        var driver = cluster.DriverOf(client);
        foreach (var count in new[] { 0, 101, MoreThanOnePage })
        {
            var id = $"{_tag}-{count}";

            await driver.CallAsync("fanOut", new { id, count });

            Assert.Equal(string.Join(',', Enumerable.Range(1, count)), await ResultsOfAsync(driver, id));
            var job = await GetAsync(id);
            Assert.Equal((JobState.Succeeded, 0), (job.State, FailuresOf(job)));
            Assert.Equal(count, (await DescendantsOfAsync(id)).Count);
        }
    }

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Wait for children without a slot")]
    public async Task Children_inherit_the_key_priority_and_headers_and_wait_while_the_key_is_paused(string client)
    {
        var driver = cluster.DriverOf(client);
        var other = cluster.DriverOf(client == "dotnet" ? "python" : "dotnet");
        await other.CallAsync("pauseKey", new { name = _tag, delay = OneHour });
        var child = new { type = "add", payload = new { a = 1, b = 2 }, queue = other.Client };
        var parent = new JobRequest
        {
            Id = _tag,
            Type = "group",
            Queue = client,
            Key = _tag,
            Priority = 1,
            Headers = new Dictionary<string, string> { ["tenant"] = "acme" },
            Payload = JsonSerializer.SerializeToUtf8Bytes(new { children = new[] { child, child }, outcomes = false }),
            ContentType = Json,
        };

        await cluster.Observer.SubmitAsync(parent, Stop);
        await GetWhenAsync(_tag, static job => job.IsSuspended);

        // This job would run after the children, whose priority is higher, if their key were not paused.
        await FinishedAsync(await other.SubmitAsync(Add(1, 1) with { Key = $"{_tag}-other" }));
        var children = await Task.WhenAll((await DescendantsOfAsync(_tag)).Select(job => GetAsync(job.Id)));
        await other.CallAsync("resumeKey", new { name = _tag });
        Assert.Equal(2, children.Length);
        Assert.All(children, job =>
        {
            Assert.Equal((_tag, 1, "acme"), (job.Key, job.Priority, job.Headers["tenant"]));
            Assert.Equal((JobState.Ready, 0, _tag), (job.State, job.Attempts, Assert.Single(job.Proto.Pauses).Key));
        });
        Assert.Equal("3,3", await ResultsOfAsync(driver, _tag));
    }

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Wait for children without a slot")]
    public async Task A_parent_waits_for_a_slow_child_without_a_timeout_and_cannot_be_rescheduled(string client)
    {
        var driver = cluster.DriverOf(client);
        var id = await driver.SubmitAsync(Group([Add(1, 1) with { Delay = OneHour }, Add(2, 2)]));
        await GetWhenAsync(id, static job => job.IsSuspended);
        var children = await DescendantsOfAsync(id);
        await FinishedAsync(children[1].Id);

        var response = await driver.TryCallAsync("reschedule", new { id, delay = "0s" });

        var waiting = await GetAsync(id);
        Assert.Equal(ErrorReasons.InvalidState, response.Rejected);
        Assert.Equal((true, null, 0), (waiting.IsSuspended, waiting.DueAt, waiting.Attempts));
        await cluster.Observer.RescheduleAsync(children[0].Id, TimeSpan.Zero, cancellationToken: Stop);
        Assert.Equal("2,4", await ResultsOfAsync(driver, id));
        var job = await FinishedAsync(id);
        Assert.Equal((JobState.Succeeded, 0), (job.State, FailuresOf(job)));
    }

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Handle failed children")]
    public async Task A_failed_child_kills_its_parent_whose_requeue_repeats_only_that_child(string client)
    {
        var driver = cluster.DriverOf(client);
        var dead = await FinishedAsync(await SubmitWithFailingChildAsync(driver, outcomes: false));
        var children = await DescendantsOfAsync(dead.Id);
        Assert.Equal((JobState.Dead, true, 1), (dead.State, dead.HasFailedPermanently, dead.Attempts));
        MessageAssert.Has(dead.Error, children[1].Id, $"closed-{_tag}");

        await driver.OpenGateAsync(_tag);
        await cluster.Observer.RequeueAsync(dead.Id, allowDuplicateRun: false, startOver: false, Stop);

        Assert.Equal("1,2,3", await ResultsOfAsync(driver, dead.Id));
        Assert.Equal(JobState.Succeeded, (await FinishedAsync(dead.Id)).State);
        Assert.Equal([1, 2, 1], children.Select(child => driver.RunsOf(child.Id)));
    }

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Handle failed children")]
    public async Task A_parent_that_asks_for_outcomes_receives_the_error_of_a_failed_child(string client)
    {
        var driver = cluster.DriverOf(client);

        var job = await FinishedAsync(await SubmitWithFailingChildAsync(driver, outcomes: true));

        var failed = await GetAsync((await DescendantsOfAsync(job.Id))[1].Id);
        Assert.Equal((1 + 3, 1, JobState.Dead), (ValueOf(job), job.Attempts, failed.State));
        Assert.StartsWith(
            $"1,{failed.Id} {failed.Error.Split('\n')[0]}",
            await ResultsOfAsync(driver, job.Id),
            StringComparison.Ordinal);
    }

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Cancel a family, or start it over")]
    public async Task Starting_over_runs_new_children_and_a_new_batch_but_a_requeue_does_not(string client)
    {
        var driver = cluster.DriverOf(client);
        var id = await driver.SubmitAsync(Job("document", new { gate = _tag }));
        MessageAssert.Has((await FinishedAsync(id)).Error, $"closed-{_tag}");
        await cluster.Observer.RequeueAsync(id, allowDuplicateRun: false, startOver: false, Stop);
        Assert.Equal(JobState.Dead, (await FinishedAsync(id)).State);
        var old = await FindAsync("add", 6);
        await driver.OpenGateAsync(_tag);

        await cluster.Observer.RequeueAsync(id, allowDuplicateRun: false, startOver: true, Stop);

        Assert.Equal(JobState.Succeeded, (await FinishedAsync(id)).State);
        var all = await Task.WhenAll((await FindAsync("add", 12)).Select(job => GetAsync(job.Id)));
        Assert.Equal((6, 12, 6), (old.Count, all.Length, all.Count(job => job.ChildOf?.ParentId == id)));
        Assert.Equal(
            [3, 3],
            all.Where(static job => job.ChildOf is null).CountBy(static job => job.Batch)
                .Select(static batch => batch.Value));
        await driver.WaitForRunAsync(id);
        Assert.All(all, job => Assert.Equal((JobState.Succeeded, 1), (job.State, driver.RunsOf(job.Id))));
    }

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Cancel a family, or start it over")]
    public async Task Cancelling_the_root_cancels_its_waiting_and_running_descendants(string client)
    {
        var driver = cluster.DriverOf(client);
        var later = Hold with { Delay = OneHour };
        var id = await driver.SubmitAsync(Group([Group([Hold, later]), Group([later, later])]));
        await FindAsync("hold", 4);
        var descendants = await DescendantsOfAsync(id);
        var running = Assert.Single(descendants, static job => job is { Type: "hold", State: not JobState.Scheduled });
        await driver.WaitForRunAsync(running.Id);

        await driver.CallAsync("cancel", new { id });

        await driver.Process.WaitForOutputAsync($"cancelled {running.Id}\n");
        await Task.WhenAll(descendants.Select(job => FinishedAsync(job.Id)));
        Assert.Equal(JobState.Cancelled, (await GetAsync(id)).State);
        Assert.Equal(
            Enumerable.Repeat(JobState.Cancelled, 6), (await DescendantsOfAsync(id)).Select(static job => job.State));
    }

    private static Task<string> ResultsOfAsync(Driver driver, string id) =>
        driver.Process.WaitForOutputAfterAsync($"results {id} ");

    private JobOrder Group(JobOrder[] children, bool outcomes = false) => Job("group", new { children, outcomes });

    /// <summary>Submits a parent of three children. The second child fails until this test's gate is opened.</summary>
    private async Task<string> SubmitWithFailingChildAsync(Driver driver, bool outcomes)
    {
        var open = $"{_tag}-open";
        await driver.OpenGateAsync(open);
        string[] gates = [open, _tag, open];
        return await driver.SubmitAsync(
            Group([.. gates.Select((gate, index) => Job("gated", new { gate, value = index + 1 }))], outcomes));
    }

    /// <summary>Returns a job's descendants, ordered by their index in their group.</summary>
    private async Task<List<JobInfo>> DescendantsOfAsync(string id) =>
        await cluster.Observer.ListAsync(new JobFilter { Parent = id }, 1_000, Stop)
            .DistinctBy(static job => job.Id).OrderBy(static job => job.ChildOf!.Index).ToListAsync(Stop);
}
