using Sched.Sdk;
using Sched.Tests.Wording;
using Xunit;
using static Sched.Tests.Sdk.FakeAttempt;

namespace Sched.Tests.Sdk;

/// <content>Cursors and waits inside a step.</content>
public sealed partial class StepTests
{
    private static WaitTargets Other => WaitTargets.ForJobs("other");

    [Fact]
    public void A_step_continues_at_its_cursor_and_the_next_step_starts_without_one()
    {
        var attempt = new FakeAttempt(State("['a','started',1]"));

        attempt.Run(async (job, token) =>
        {
            await job.StepAsync("a", stop => SaveTwiceAsync(job, stop), token);
            await job.StepAsync("b", stop => job.SaveCursorAsync($"{job.GetCursor<string>()}é", stop), token);
        });

        string[] expected =
        [
            "['a','started',2]", "['a','started',3]", "['a','done']", "['a','done'],['b','started','é']",
            "['a','done'],['b','done']",
        ];
        Assert.Equal(expected.Select(State), attempt.States);

        static async Task SaveTwiceAsync(JobContext job, CancellationToken stop)
        {
            await job.SaveCursorAsync(job.GetCursor<int>() + 1, stop);
            await job.SaveCursorAsync(job.GetCursor<int>() + 1, stop);
        }
    }

    [Fact]
    public void An_unreadable_cursor_is_left_to_another_build() => Assert.Equal(
        AttemptEnding.Unsupported,
        new FakeAttempt(State("['a','started',{'row':7}]")).Run(
            static (job, token) => job.StepAsync("a", job.GetCursor<int>, token)));

    [Fact]
    public void A_cursor_is_saved_even_after_the_handler_was_asked_to_stop()
    {
        var attempt = new FakeAttempt(State(""));

        var ending = attempt.Run((job, token) => job.StepAsync(
            "a",
            async stop =>
            {
                await attempt.ShutDownAsync();
                await Swallow(Task.Delay(Timeout.Infinite, stop));
                await job.SaveCursorAsync(7, stop);
            },
            token));

        Assert.Equal((AttemptEnding.Release, State("['a','started',7]")), (ending, Assert.Single(attempt.States)));
    }

    [Fact]
    public void A_suspension_keeps_the_cursor_and_cannot_be_caught()
    {
        var attempt = new FakeAttempt(State("['a','started',{'row':7}]"));

        var ending = attempt.Run(async (job, token) =>
        {
            await Swallow(
                job.StepAsync("a", stop => Swallow(job.WaitForAsync(Other, TimeSpan.FromHours(1), stop)), token));
            await Swallow(job.StepAsync("b", () => _ran.Add("b"), token));
        });

        var wait = Assert.Single(attempt.Saves).Wait;
        Assert.Equal((AttemptEnding.Silence, "other", 3_600), (ending, wait.Jobs.Single(), wait.Timeout.Seconds));
        Assert.Equal([State("['a','waiting',{'row':7}]")], attempt.States);
        Assert.Empty(_ran);
    }

    [Fact]
    public void A_resumed_wait_returns_its_outcome()
    {
        var attempt = Resume(TargetStatus.Pending, "other");
        WaitOutcome? outcome = null;

        attempt.Run((job, token) =>
            job.StepAsync("a", async stop => { outcome = await job.WaitForAsync(Other, null, stop); }, token));

        var target = Assert.Single(outcome!.Targets);
        Assert.Equal(("other", TargetStatus.Pending, true), (target.JobId, target.Status, outcome.HasTimedOut));
        Assert.Equal([State("['a','done']")], attempt.States);
    }

    [Fact]
    public void A_save_before_a_resumed_wait_keeps_its_outcome_which_has_the_requested_order()
    {
        var attempt = Resume(TargetStatus.Succeeded, "x", "y");

        attempt.Run(static (job, token) => job.StepAsync(
            "a",
            async stop =>
            {
                await job.SaveCursorAsync(1, stop);
                var outcome = await job.WaitForAsync(WaitTargets.ForJobs("y", "x"), null, stop);
                return string.Concat(outcome.Targets.Select(static target => target.JobId));
            },
            token));

        Assert.Equal([State("['a','waiting',1]"), State("['a','done','yx']")], attempt.States);
        Assert.All(attempt.Saves, static save => Assert.Null(save.Wait));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_second_wait_in_a_step_suspends_only_after_a_save(bool saves)
    {
        var attempt = Resume(TargetStatus.Succeeded, "other");

        var ending = attempt.Run((job, token) => job.StepAsync(
            "a",
            async stop =>
            {
                await job.WaitForAsync(Other, null, stop);
                await (saves ? job.SaveCursorAsync(1, stop) : Task.CompletedTask);
                await job.WaitForAsync(Other, null, stop);
            },
            token));

        Assert.Equal(saves ? AttemptEnding.Silence : AttemptEnding.Fail, ending);
        Assert.Equal(saves ? [State("['a','started',1]"), State("['a','waiting',1]")] : [], attempt.States);
    }

    [Fact]
    public void A_concurrent_wait_fails_the_job() => Assert.Equal(
        AttemptEnding.Fail,
        Resume(TargetStatus.Succeeded, "other").Run(static (job, token) => job.StepAsync(
            "a",
            stop => Task.WhenAll(job.WaitForAsync(Other, null, stop), job.WaitForAsync(Other, null, stop)),
            token)));

    [Theory]
    [InlineData("first")]
    [InlineData("other", "first")]
    public void A_resumed_wait_for_other_targets_fails_the_job_and_names_the_call_to_use(params string[] awaited)
    {
        var attempt = Resume(TargetStatus.Succeeded, awaited);

        var ending = attempt.Run(static (job, token) =>
            job.StepAsync("a", stop => Swallow(job.WaitForAsync(Other, null, stop)), token));

        Assert.Equal(AttemptEnding.Fail, ending);
        MessageAssert.Mentions(attempt.Error, "'a'|RunChildrenAsync");
        Assert.Empty(attempt.Saves);
    }

    [Theory]
    [InlineData(TargetStatus.Succeeded, 0)]
    [InlineData(TargetStatus.Failed, 1)]
    [InlineData(TargetStatus.Pending, 1)]
    public void A_failed_step_discards_an_unsuccessful_wait(TargetStatus status, int saves)
    {
        var attempt = Resume(status, "other");

        var ending = attempt.Run(static (job, token) => job.StepAsync(
            "a",
            async stop =>
            {
                await job.WaitForAsync(Other, null, stop);
                await Throw();
            },
            token));

        Assert.Equal(AttemptEnding.Retry, ending);
        Assert.Equal(Enumerable.Repeat(State("['a','started']"), saves), attempt.States);
        Assert.Contains(attempt.Log.Events, static each => each.Name == "HandlerThrew");
    }

    private static FakeAttempt Resume(TargetStatus status, params string[] ids) => new(State("['a','waiting']"))
    {
        Respond = request => request is not V1.ListAwaitedRequest ? null : new V1.ListAwaitedResponse
        {
            Targets = { ids.Select(id => new V1.AwaitedTarget { Job = id, Status = (V1.TargetStatus)status }) },
            TimedOut = status == TargetStatus.Pending,
        },
    };
}
