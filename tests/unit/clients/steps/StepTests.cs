using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Grpc.Core;
using Sched.Sdk;
using Sched.Tests.Fakes;
using Sched.Tests.Wording;
using Xunit;
using static Sched.Tests.Sdk.FakeAttempt;

namespace Sched.Tests.Sdk;

/// <summary>The values of steps, their saved state, and deployments.</summary>
public sealed partial class StepTests
{
    private const string StartOver = "schedctl job requeue job-1 --start-over";

    private readonly List<string> _ran = [];

    [Fact]
    public void A_job_asks_before_its_first_step_and_then_saves_each_step_once()
    {
        var attempt = new FakeAttempt();
        Upload? upload = null;

        var ending = attempt.Run(async (job, token) =>
        {
            upload = await job.StepAsync("é", () => new Upload("<😀>", attempt.Saves.Length), token);
            await job.StepAsync("b", static _ => Task.CompletedTask, token);
            await job.StepAsync("c", static () => (string?)null, token);
        });

        const string First = "['é','done',{'id':'<😀>','pages':1}]";
        Assert.Equal((AttemptEnding.Success, new Upload("<😀>", 1)), (ending, upload));
        Assert.Equal(
            [State(""), State(First), State($"{First},['b','done']"), State($"{First},['b','done'],['c','done',null]")],
            attempt.States);
        Assert.Equal([null, "é", "b", "c"], attempt.Saves.Select(static save => save.Step?.Name));
    }

    [Fact]
    public void A_finished_step_returns_its_stored_value_without_running_or_saving()
    {
        var attempt = new FakeAttempt(State("['a','done',{'id':'x','pages':3}],['b','done']"));
        Upload? upload = null;

        var ending = attempt.Run(async (job, token) =>
        {
            upload = await job.StepAsync("a", () => Note("a", new Upload("y", 4)), token);
            await job.StepAsync("b", () => _ran.Add("b"), token);
        });

        Assert.Equal((AttemptEnding.Success, new Upload("x", 3)), (ending, upload));
        Assert.Empty(_ran);
        Assert.Empty(attempt.Requests);
    }

    [Fact]
    public void The_first_value_passes_through_the_configured_serializer_and_is_stored_compactly()
    {
        var json = new JsonSerializerOptions { WriteIndented = true };
        var attempt = new FakeAttempt { Configure = options => options with { Json = json } };
        var (original, returned) = (new Upload("é", 2), default(Upload));

        attempt.Run(async (job, token) => returned = await job.StepAsync("a", () => original, token));

        Assert.Equal(original, returned);
        Assert.NotSame(original, returned);
        Assert.Equal(State("['a','done',{'Id':'é','Pages':2}]"), attempt.States[^1]);
    }

    [Fact]
    public void A_step_whose_type_no_JSON_context_lists_does_not_run()
    {
        var json = new JsonSerializerOptions { TypeInfoResolver = JsonTypeInfoResolver.Combine() };
        var attempt = new FakeAttempt { Configure = options => options with { Json = json } };

        var ending = attempt.Run((job, token) => job.StepAsync("a", () => Note("a", new Upload("x", 1)), token));

        Assert.Equal(AttemptEnding.Retry, ending);
        MessageAssert.Mentions(attempt.Error, nameof(Upload));
        Assert.Empty(_ran);
    }

    [Fact]
    public void Every_kind_of_delegate_is_awaited_and_keeps_its_value()
    {
        var attempt = new FakeAttempt();

        attempt.Run(static async (job, token) =>
        {
            await job.StepAsync("a", static _ => Task.FromResult(1), token);
            await job.StepAsync("b", static () => Task.FromResult(2), token);
            await job.StepAsync("c", static _ => ValueTask.FromResult(3), token);
            await job.StepAsync("d", static () => ValueTask.FromResult(4), token);
            await job.StepAsync("e", static _ => 5, token);
            await job.StepAsync("f", static () => 6, token);
            await job.StepAsync("g", static async _ => await Task.FromResult(7), token);
            await job.StepAsync("h", static async () => await Task.Yield(), token);
            await job.StepAsync("i", static _ => ValueTask.CompletedTask, token);
            await job.StepAsync("j", static () => ValueTask.CompletedTask, token);
            await job.StepAsync("k", static stop => stop.ThrowIfCancellationRequested(), token);
        });

        Assert.Equal(
            State(string.Join(',', "abcdefghijk".Select(
                static (name, i) => i < 7 ? $"['{name}','done',{i + 1}]" : $"['{name}','done']"))),
            attempt.States[^1]);
    }

    [Fact]
    public void A_step_that_throws_is_not_finished_and_can_be_tried_again_under_its_name()
    {
        var attempt = new FakeAttempt(State(""));

        var ending = attempt.Run(async (job, token) =>
        {
            await Swallow(job.StepAsync("a", Throw, token));
            await job.StepAsync("a", static () => 1, token);
            await job.StepAsync("b", Throw, token);
        });

        Assert.Equal(AttemptEnding.Retry, ending);
        Assert.Equal([State("['a','done',1]")], attempt.States);
    }

    [Theory]
    [InlineData("['b','started','7']", "a,b7,c", "['b','done'],['a','done'],['c','done']", 1)]
    [InlineData("['b','waiting']", "a,b,c", "['b','done'],['a','done'],['c','done']", 1)]
    [InlineData("['a','done'],['b','started','7']", "b7,c", "['a','done'],['b','done'],['c','done']", 0)]
    [InlineData(
        "['x','done',[1.50]],['c','done']", "a,b", "['x','done',[1.50]],['c','done'],['a','done'],['b','done']", 1)]
    public void Steps_run_in_the_order_of_the_handler_and_unknown_steps_are_kept(
        string stored, string ran, string saved, int warnings)
    {
        var attempt = new FakeAttempt(State(stored));

        attempt.Run(async (job, token) =>
        {
            foreach (var name in "abc")
            {
                await job.StepAsync($"{name}", () => _ran.Add(name + job.GetCursor<string>()), token);
            }
        });

        Assert.Equal((ran, State(saved)), (string.Join(',', _ran), attempt.States[^1]));
        Assert.Equal(warnings, attempt.Log.Events.Count(static each => each.Name == "StoredStepNotReached"));
    }

    [Theory]
    [InlineData("""{"steps":[["a","done","text"]]}""")]
    [InlineData("""{"steps":[["a","done",{"id":"x","count":3}]]}""")]
    [InlineData("""{"steps":[["a","done"]]}""")]
    [InlineData("row 7")]
    public void An_unreadable_value_or_state_is_left_to_another_build_even_if_the_handler_catches_it(string state)
    {
        var attempt = new FakeAttempt(state);

        var ending = attempt.Run(async (job, token) =>
        {
            await Swallow(job.StepAsync("a", () => Note("a", new Upload("y", 4)), token));
            await Swallow(job.StepAsync("b", () => _ran.Add("b"), token));
        });

        Assert.Equal(AttemptEnding.Unsupported, ending);
        MessageAssert.Mentions(attempt.Error, StartOver);
        Assert.Empty(_ran);
        Assert.Empty(attempt.Requests);
    }

    [Theory]
    [InlineData(262_142, AttemptEnding.Success, 2)]
    [InlineData(262_143, AttemptEnding.Fail, 1)]
    public void A_value_can_have_256_KiB(int length, object expected, int saves)
    {
        var attempt = new FakeAttempt();

        var ending = attempt.Run((job, token) => Swallow(job.StepAsync("a", () => new string('x', length), token)));

        Assert.Equal((expected, saves), (ending, attempt.Saves.Length));
    }

    [Theory]
    [InlineData(false, "'big'|300002|262144")]
    [InlineData(true, "'big'|JSON")]
    public void A_step_whose_value_cannot_be_stored_stays_unfinished(bool isLossy, string data)
    {
        var attempt = new FakeAttempt(State("['a','done']"));

        var ending = attempt.Run((job, token) => isLossy
            ? job.StepAsync("big", static () => new Lossy(7), token)
            : job.StepAsync("big", static () => new string('x', 300_000), token));

        Assert.Equal(AttemptEnding.Fail, ending);
        Assert.Empty(attempt.Saves);
        MessageAssert.Mentions(attempt.Error, $"{data}|requeue");
    }

    [Fact]
    public void A_step_beyond_the_limit_does_not_run()
    {
        var stored = Enumerable.Range(0, 999).Select(static i => $"['{i}','done']");
        var attempt = new FakeAttempt(State(string.Join(',', stored)));

        var ending = attempt.Run(async (job, token) =>
        {
            await job.StepAsync("a", () => _ran.Add("a"), token);
            await job.StepAsync("b", () => _ran.Add("b"), token);
        });

        Assert.Equal((AttemptEnding.Fail, "a"), (ending, Assert.Single(_ran)));
        MessageAssert.Mentions(attempt.Error, "'b'|1000");
    }

    [Fact]
    public void While_space_is_short_a_job_asks_before_each_step_and_after_each_cursor()
    {
        var attempt = new FakeAttempt(State(""));
        attempt.Respond = request =>
            request is V1.SaveStepRequest ? new V1.SaveStepResponse { ShortOfSpace = attempt.Saves.Length < 4 } : null;

        attempt.Run(static async (job, token) =>
        {
            await job.StepAsync("a", static () => 1, token);
            await job.StepAsync("b", stop => job.SaveCursorAsync(1, stop), token);
            await job.StepAsync("c", static () => 1, token);
        });

        Assert.Equal(["a", null, "b", null, "b", "c"], attempt.Saves.Select(static save => save.Step?.Name));
    }

    [Theory]
    [InlineData(ErrorReasons.InvalidState, AttemptEnding.Fail)]
    [InlineData(ErrorReasons.StepsTooLarge, AttemptEnding.Fail)]
    [InlineData(ErrorReasons.FeatureNotEnabled, AttemptEnding.Unsupported)]
    public void A_job_that_cannot_save_ends_before_its_first_step(string reason, object expected)
    {
        var attempt = new FakeAttempt { Respond = _ => throw FakeCluster.Error(StatusCode.FailedPrecondition, reason) };

        var ending = attempt.Run((job, token) => Swallow(job.StepAsync("a", () => _ran.Add("a"), token)));

        Assert.Equal(expected, ending);
        MessageAssert.Mentions(attempt.Error, "'a'");
        Assert.Empty(_ran);
    }

    [Fact]
    public void A_job_that_waits_for_capacity_runs_no_step_and_is_not_acked()
    {
        var attempt = new FakeAttempt { Respond = static _ => new V1.SaveStepResponse { Suspended = true } };

        var ending = attempt.Run(async (job, token) =>
        {
            await Swallow(job.StepAsync("a", () => _ran.Add("a"), token));
            await Swallow(job.StepAsync("a", () => _ran.Add("a"), token));
        });

        Assert.Equal((AttemptEnding.Silence, 1), (ending, attempt.Requests.Count));
        Assert.Empty(_ran);
    }

    [Fact]
    public void A_save_whose_response_was_lost_is_repeated_without_running_the_step_again()
    {
        var attempt = new FakeAttempt(State(""));
        attempt.Respond = _ => attempt.Requests.Count == 1
            ? throw FakeCluster.Error(StatusCode.Unavailable, ErrorReasons.CommitUnknown)
            : null;

        var ending = attempt.Run((job, token) => job.StepAsync("a", () => _ran.Add("a"), token));

        Assert.Equal((AttemptEnding.Success, "a"), (ending, Assert.Single(_ran)));
        Assert.Equal([1, 1], attempt.Saves.Select(static save => save.Number));
    }

    [Theory]
    [InlineData(false, "")]
    [InlineData(true, "a")]
    public void A_stopping_worker_releases_the_job_at_its_next_step_or_save(bool isInsideStep, string ran)
    {
        var attempt = new FakeAttempt(State(""));

        var ending = attempt.Run(async (job, token) =>
        {
            await (isInsideStep ? Task.CompletedTask : attempt.ShutDownAsync());
            await Swallow(job.StepAsync("a", () => Note("a", attempt.ShutDownAsync()), token));
            await Swallow(job.StepAsync("b", () => _ran.Add("b"), token));
        });

        Assert.Equal((AttemptEnding.Release, ran), (ending, string.Concat(_ran)));
        Assert.Equal(isInsideStep ? [State("['a','done']")] : [], attempt.States);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_step_that_returns_after_a_stop_is_not_finished_and_the_job_does_not_succeed(bool isCaught)
    {
        var attempt = new FakeAttempt(State(""));

        var ending = attempt.Run((job, _) => CatchIf(isCaught, job.StepAsync(
            "a",
            async stop =>
            {
                await attempt.ShutDownAsync();
                await Swallow(Task.Delay(Timeout.Infinite, stop));
                _ran.Add("a");
            },
            CancellationToken.None)));

        Assert.Equal((AttemptEnding.Release, "a"), (ending, Assert.Single(_ran)));
        Assert.True(attempt.HasReportedCaughtInterruption);
        Assert.Empty(attempt.Requests);
    }

    [Fact]
    public void A_step_that_returns_after_its_own_token_was_cancelled_is_not_finished()
    {
        var attempt = new FakeAttempt(State(""));
        using var own = new CancellationTokenSource();

        var ending = attempt.Run((job, _) => job.StepAsync(
            "a",
            stop =>
            {
                own.Cancel();
                _ran.Add($"{stop.IsCancellationRequested}");
            },
            own.Token));

        Assert.Equal((AttemptEnding.Retry, "True"), (ending, Assert.Single(_ran)));
        Assert.Empty(attempt.Requests);
    }

    [Fact]
    public async Task A_context_for_a_test_runs_steps_and_suspends_for_a_wait()
    {
        var stop = TestContext.Current.CancellationToken;
        var job = JobContext.ForTest(savedState: """{"steps":[["a","done",1]]}"""u8.ToArray());

        Assert.Equal(1, await job.StepAsync("a", static () => 0, stop));
        Assert.Equal(2, await job.StepAsync("b", static () => 2, stop));
        await Assert.ThrowsAsync<JobSuspendedException>(
            () => job.StepAsync("c", token => job.WaitForAsync(Other, null, token), stop));
    }

    private static Task CatchIf(bool isCaught, Task call) => isCaught ? Swallow(call) : call;

    private static Task Throw() => throw new IOException("Not now.");

    private T Note<T>(string step, T value)
    {
        _ran.Add(step);
        return value;
    }

    private sealed record Upload(string Id, int Pages);

    private sealed class Lossy
    {
        public Lossy()
        {
        }

        public Lossy(int number) => Number = number;

        public int Number { get; }
    }
}
