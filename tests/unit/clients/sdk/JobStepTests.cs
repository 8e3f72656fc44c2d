using System.Text;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Sdk;

/// <summary>The misuses of steps, in a context without a cluster.</summary>
public sealed class JobStepTests
{
    private static readonly JobStep Unreachable = new("a", static (_, _) => throw new IOException("The step ran."));

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("""{"done":[],"step":"removed"}""")]
    [InlineData("""{"done":[7],"step":"a"}""")]
    [InlineData("""{"row":7}""")]
    [InlineData("[]")]
    [InlineData("row 7")]
    public async Task An_unknown_step_or_a_foreign_state_fails_before_any_step_runs(string state)
    {
        var error = await Assert.ThrowsAsync<InvalidOperationException>(
            () => Resume(state).RunStepsAsync([Unreachable], Stop));

        Assert.Contains("schedctl job requeue test --start-over", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public Task A_repeated_step_name_is_rejected() =>
        Assert.ThrowsAsync<ArgumentException>(static () => Resume("").RunStepsAsync([Unreachable, Unreachable], Stop));

    [Fact]
    public async Task A_step_that_returns_after_a_stop_is_not_saved_as_finished()
    {
        var job = JobContext.ForTest(stopReason: StopReason.RunTimeout);
        job.AddSaveCheck(static () => throw new IOException("The step was saved."));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => job.RunStepsAsync([new("a", static (_, _) => Task.CompletedTask)], Stop));
    }

    [Fact]
    public async Task A_finished_step_cannot_save_or_wait()
    {
        StepContext? finished = null;
        await Resume("").RunStepsAsync([new("a", (step, _) => Task.FromResult(finished = step))], Stop);

        await Assert.ThrowsAsync<InvalidOperationException>(() => finished!.SaveAsync("1", Stop));
        await Assert.ThrowsAsync<InvalidOperationException>(
            () => finished!.WaitForAsync(WaitTargets.ForJobs("child"), null, Stop));
    }

    [Theory]
    [InlineData("""{"done":[],"step":"b"}""", "a,b,c")]
    [InlineData("""{"done":[],"step":"b","cursor":"7"}""", "b7,a,c")]
    [InlineData("""{"done":[],"step":"b","waiting":true}""", "b,a,c")]
    public async Task A_step_with_a_cursor_or_a_wait_continues_before_an_inserted_step(string state, string expected)
    {
        var ran = new List<string>();
        Task RecordAsync(StepContext step, CancellationToken _)
        {
            ran.Add(step.Name + step.Cursor);
            return Task.CompletedTask;
        }

        await Resume(state).RunStepsAsync([new("a", RecordAsync), new("b", RecordAsync), new("c", RecordAsync)], Stop);

        Assert.Equal(expected, string.Join(',', ran));
    }

    private static JobContext Resume(string state) => JobContext.ForTest(savedState: Encoding.UTF8.GetBytes(state));
}
