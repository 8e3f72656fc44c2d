using Sched.Sdk;
using Sched.Tests.Wording;
using Xunit;
using static Sched.Tests.Sdk.FakeAttempt;

namespace Sched.Tests.Sdk;

/// <content>The mistakes that fail a job permanently.</content>
public sealed partial class StepTests
{
    // The key lists what the error must mention.
    private static readonly Dictionary<string, Func<JobContext, CancellationToken, Task>> Mistakes = new()
    {
        ["'a'|twice"] = static async (job, token) =>
        {
            await job.StepAsync("a", static () => 1, token);
            await job.StepAsync("a", static () => 1, token);
        },
        ["'stored'|twice"] = static async (job, token) =>
        {
            await job.StepAsync("stored", static () => 1, token);
            await job.StepAsync("stored", static () => 1, token);
        },
        ["'shared'|twice"] = static async (job, token) =>
        {
            await job.StepAsync("shared", static () => 1, token);
            await job.RunChildrenAsync("shared", [], token);
        },
        ["'a'|'b'|RunChildrenAsync"] = static (job, token) =>
            Task.WhenAll(job.StepAsync("a", static () => 1, token), job.StepAsync("b", static () => 1, token)),
        ["'outer'|'inner'"] = static (job, token) =>
            job.StepAsync("outer", stop => Swallow(job.StepAsync("inner", static () => 1, stop)), token),
        ["'outer'|'group'"] = static (job, token) =>
            job.StepAsync("outer", stop => job.RunChildrenAsync("group", [], stop), token),
        ["'a'|'b'|IOException"] = static async (job, token) =>
        {
            await Swallow(job.StepAsync("a", Throw, token));
            await job.StepAsync("b", static () => 1, token);
        },
        ["'outer'|'nap'"] = static (job, token) =>
            job.StepAsync("outer", stop => job.SleepAsync("nap", TimeSpan.Zero, stop), token),
        ["'asked'|twice"] = static async (job, token) =>
        {
            await job.StepAsync("asked", static () => 1, token);
            await job.WaitForSignalAsync<string>("asked", null, token);
        },
        ["0|128"] = static (job, token) => job.StepAsync("", static () => 1, token),
        ["129|128"] = static (job, token) => job.StepAsync(new string('x', 129), static () => 1, token),
        ["GetCursor|StepAsync"] = static async (job, _) => await Task.FromResult(job.GetCursor<int>()),
        ["SaveCursorAsync|StepAsync"] = static (job, token) => job.SaveCursorAsync(1, token),
        ["WaitForAsync|StepAsync"] = static (job, token) => job.WaitForAsync(Other, null, token),
        ["'a'|cursor|262144"] = static (job, token) =>
            job.StepAsync("a", stop => job.SaveCursorAsync(new string('x', 300_000), stop), token),
        ["'a'|cursor|JSON"] = static (job, token) =>
            job.StepAsync("a", stop => job.SaveCursorAsync(new Lossy(7), stop), token),
    };

    public static TheoryData<string> MistakeNames => [.. Mistakes.Keys];

    [Theory]
    [MemberData(nameof(MistakeNames))]
    public void A_mistake_fails_the_job_permanently_even_if_the_handler_catches_it(string mistake)
    {
        var attempt = new FakeAttempt(State("['stored','done',1]"));

        var ending = attempt.Run(async (job, token) =>
        {
            await Swallow(Mistakes[mistake](job, token));
            await Swallow(job.StepAsync("later", () => _ran.Add("later"), token));
        });

        Assert.Equal(AttemptEnding.Fail, ending);
        MessageAssert.Mentions(attempt.Error, mistake);
        Assert.Empty(_ran);
        Assert.DoesNotContain(attempt.States, static state => state.Contains("outer", StringComparison.Ordinal));
    }

    [Fact]
    public void A_handler_that_returns_without_awaiting_its_step_fails_permanently()
    {
        var attempt = new FakeAttempt();

        var ending = attempt.Run(static (job, token) =>
        {
            _ = job.StepAsync("a", static () => 1, token);
            return Task.CompletedTask;
        });

        Assert.Equal(AttemptEnding.Fail, ending);
        MessageAssert.Mentions(attempt.Error, "'a'");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_task_that_outlives_its_step_cannot_save_or_wait_for_the_next_step(bool waits)
    {
        var attempt = new FakeAttempt(State(""));
        var (nextStep, leaked) = (new TaskCompletionSource(), Task.CompletedTask);

        var ending = attempt.Run(async (job, token) =>
        {
            await job.StepAsync("a", () => { leaked = LeakAsync(job, token); }, token);
            await job.StepAsync("b", () => nextStep.TrySetResult() ? Swallow(leaked) : Throw(), token);
        });

        Assert.Equal(AttemptEnding.Fail, ending);
        Assert.Equal([State("['a','done']")], attempt.States);

        async Task LeakAsync(JobContext job, CancellationToken token)
        {
            await nextStep.Task;
            await (waits ? job.WaitForAsync(Other, null, token) : job.SaveCursorAsync(1, token));
        }
    }
}
