using Sched.Sdk;
using Sched.Tests.Fakes;
using Xunit;
using Kind = Sched.V1.WorkerMessage.KindOneofCase;

namespace Sched.Tests.Sdk;

/// <content>Steps that wait, and saves by handlers that were asked to stop.</content>
public sealed partial class WorkerTests
{
    private const string WaitingStep = """{"done":[],"step":"a","waiting":true}""";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_second_wait_in_a_step_suspends_only_after_a_save(bool saves)
    {
        Exception? error = null;
        var worker = ResumeStep(async (step, token) =>
        {
            await step.WaitForAsync(Child, null, token);
            await (saves ? step.SaveAsync("1", token) : Task.CompletedTask);
            error = await Record.ExceptionAsync(() => step.WaitForAsync(Child, null, token));
        });

        AnswerAwaited(TargetStatus.Succeeded, "child");
        if (saves)
        {
            Assert.Equal("""{"done":[],"step":"a","cursor":"1"}""", TextOf(AnswerSave()));
            Assert.NotNull(AnswerSave().Wait);
        }

        _pump.RunAll();
        Assert.IsType(saves ? typeof(JobSuspendedException) : typeof(InvalidOperationException), error);
        Kill(worker);
    }

    [Fact]
    public void A_concurrent_wait_is_rejected()
    {
        Task? second = null;
        var worker = ResumeStep((step, token) =>
            Task.WhenAll(step.WaitForAsync(Child, null, token), second = step.WaitForAsync(Child, null, token)));

        AnswerAwaited(TargetStatus.Succeeded, "child");

        Assert.IsType<InvalidOperationException>(second?.Exception?.InnerException);
        Kill(worker);
    }

    [Fact]
    public void A_resumed_wait_for_other_targets_suspends_again()
    {
        var worker = ResumeStep(static (step, token) => step.WaitForAsync(Child, null, token));

        AnswerAwaited(TargetStatus.Succeeded, "child", "other");

        Assert.Equal("child", Assert.Single(AnswerSave().Wait.Jobs));
        Kill(worker);
    }

    [Fact]
    public void A_save_before_a_resumed_wait_keeps_its_outcome_which_has_the_requested_order()
    {
        WaitOutcome? outcome = null;
        var worker = ResumeStep(async (step, token) =>
        {
            await step.SaveAsync("1", token);
            outcome = await step.WaitForAsync(WaitTargets.ForJobs("y", "x"), null, token);
        });

        Assert.Equal("""{"done":[],"step":"a","cursor":"1","waiting":true}""", TextOf(AnswerSave()));
        AnswerAwaited(TargetStatus.Succeeded, "x", "y");

        Assert.Null(AnswerSave().Wait);
        Assert.Equal(["y", "x"], outcome!.Targets.Select(static target => target.JobId));
        Kill(worker);
    }

    [Theory]
    [InlineData(TargetStatus.Succeeded)]
    [InlineData(TargetStatus.Failed)]
    public void A_failed_step_discards_its_wait_only_if_a_target_did_not_succeed(TargetStatus status)
    {
        var worker = ResumeStep(static async (step, token) =>
        {
            await step.WaitForAsync(Child, null, token);
            throw new IOException("Not now.");
        });

        AnswerAwaited(status, "child");
        if (status == TargetStatus.Failed)
        {
            Assert.Equal("""{"done":[],"step":"a"}""", TextOf(AnswerSave()));
        }

        _pump.RunAll();
        Assert.False(_cluster.HasCall);
        Assert.Contains(_log.Events, static each => each.Name == "HandlerThrew");
        Kill(worker);
    }

    [Fact]
    public void A_handler_that_swallows_its_suspension_is_asked_to_stop()
    {
        var observed = default((StopReason, bool));
        var (worker, _) = StartHandler(async (job, token) =>
        {
            await job.SuspendAsync(default, Child, null, "", token).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            observed = (job.StopReason, token.IsCancellationRequested);
        });

        AnswerSave();
        _pump.RunAll();

        Assert.Equal((StopReason.Suspended, true), observed);
        Kill(worker);
    }

    [Fact]
    public void A_save_with_the_cancelled_token_of_the_handler_is_sent_once()
    {
        var (worker, stream) = StartHandler(static async (job, token) =>
        {
            await Task.Delay(Timeout.Infinite, token).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            await job.SaveStateAsync("a"u8.ToArray(), "", token);
        });
        _pump.RunAll();
        _stop.Cancel();
        _time.AdvanceUntil(_pump, () => _cluster.HasCall);

        Assert.Equal("a", TextOf(AnswerSave()));
        Assert.Equal(Kind.Release, stream.Next(Kind.Ack, Kind.Release).KindCase);
        Kill(worker);
    }

    private Task ResumeStep(Func<StepContext, CancellationToken, Task> step) =>
        StartHandler((job, token) => job.RunStepsAsync([new("a", step)], token), WaitingStep).Worker;

    private void AnswerAwaited(TargetStatus status, params string[] ids) =>
        _cluster.NextCall().Answer.SetResult(new V1.ListAwaitedResponse
        {
            Targets = { ids.Select(id => new V1.AwaitedTarget { Job = id, Status = (V1.TargetStatus)status }) },
        });
}
