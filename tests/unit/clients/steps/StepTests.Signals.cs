using Google.Protobuf;
using Sched.Sdk;
using Xunit;
using static Sched.Tests.Sdk.FakeAttempt;

namespace Sched.Tests.Sdk;

/// <content>Sleeps and waits for signals.</content>
public sealed partial class StepTests
{
    [Fact]
    public void A_sleep_suspends_the_job_once()
    {
        async Task HandleAsync(JobContext job, CancellationToken token)
        {
            await job.SleepAsync("nap", TimeSpan.FromHours(1), token);
            _ran.Add("woke");
        }

        var (first, second) = (new FakeAttempt(State("")), new FakeAttempt(State("['nap','done']")));

        Assert.Equal((AttemptEnding.Silence, AttemptEnding.Success), (first.Run(HandleAsync), second.Run(HandleAsync)));
        Assert.Equal((3_600, "woke"), (Assert.Single(first.Saves).Sleep.Seconds, Assert.Single(_ran)));
        Assert.Equal([State("['nap','done']")], first.States);
        Assert.Empty(second.Saves);
    }

    [Theory]
    [InlineData(null, null)]
    [InlineData(-1, null)]
    [InlineData(5_000, 5L)]
    public void A_wait_for_a_signal_suspends_the_job(int? timeoutMs, long? seconds)
    {
        var attempt = new FakeAttempt(State(""));
        TimeSpan? timeout = timeoutMs is { } ms ? TimeSpan.FromMilliseconds(ms) : null;

        var ending = attempt.Run((job, token) => Swallow(job.WaitForSignalAsync<string>("ok", timeout, token)));

        Assert.Equal((AttemptEnding.Silence, seconds), (ending, Assert.Single(attempt.Saves).Signal.Timeout?.Seconds));
    }

    [Theory]
    [InlineData("\"yes\"", "yes")]
    [InlineData("yes", "yes")]
    [InlineData("", null)]
    public void A_text_signal_needs_no_quotes_and_a_timeout_is_null(string value, string? expected)
    {
        string? answer = "unset";

        Signalled(value).Run(async (job, token) => answer = await job.WaitForSignalAsync<string>("ok", null, token));

        Assert.Equal(expected, answer);
    }

    [Theory]
    [InlineData("false", false)]
    [InlineData("", null)]
    public void A_timeout_differs_from_a_value_types_default(string value, bool? expected)
    {
        bool? answer = true;

        Signalled(value).Run(async (job, token) => answer = await job.WaitForSignalAsync<bool>("ok", null, token));

        Assert.Equal(expected, answer);
    }

    [Fact]
    public void A_signal_of_another_type_is_left_to_another_build() => Assert.Equal(
        AttemptEnding.Unsupported,
        Signalled("[7]").Run(static (job, token) => job.WaitForSignalAsync<Upload>("ok", null, token)));

    private static FakeAttempt Signalled(string value) => new(State("['ok','waiting']"))
    {
        Respond = request => request is not V1.SaveStepRequest ? null : new V1.SaveStepResponse
        {
            Step = new() { Name = "ok", State = V1.StepState.StepFinished, Value = ByteString.CopyFromUtf8(value) },
        },
    };
}
