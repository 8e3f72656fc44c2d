using Google.Protobuf.WellKnownTypes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary><c>job types</c> and the short periods of <c>queue stats</c>.</summary>
public sealed class JobTypesTests
{
    [Fact]
    public async Task Each_type_shows_both_windows_and_marks_estimates()
    {
        var terminal = new Terminal();
        terminal.Cluster.Serve = static call =>
        {
            var request = call.Request<GetJobTypeStatsRequest>();
            Assert.Equal(("mail", 900), (request.Queue, request.Window.Seconds));
            var (slow, fast) = (new Duration { Seconds = 3 }, new Duration { Seconds = 1 });
            var type = new JobTypeStats
            {
                Type = "send",
                Current = new() { Succeeded = 9000, FailedAttempts = 1000, P50 = slow, P95 = slow, IsEstimate = true },
                Previous = new() { Succeeded = 5, P50 = fast, P95 = fast, IsPartial = true },
                Retrying = 7,
            };
            return new GetJobTypeStatsResponse
            {
                JobTypes = { type },
                Current = new() { From = new(), To = new() { Seconds = 900 }, Jobs = 9_000, SampleSize = 2_000 },
                Previous = new(),
            };
        };
        Assert.Equal(0, await terminal.RunAsync("job types --queue mail --window 15m"));
        Assert.Matches(@"send +~9000 \(5\+\) +10% \(0%\) +3s \(1s\) +3s \(1s\) +7\n", terminal.Out);
    }

    [Fact]
    public async Task A_period_without_data_is_not_omitted_like_an_idle_period()
    {
        var terminal = new Terminal();
        terminal.Cluster.Serve = static call =>
        {
            var request = call.Request<GetStatsRequest>();
            Assert.Equal((5, 2), (request.Period.Seconds, request.PeriodCount));
            return new GetStatsResponse
            {
                From = new(),
                Periods = { new JobStats(), new JobStats() },
                IncompletePeriods = { 1 },
            };
        };
        Assert.Equal(0, await terminal.RunAsync("queue stats --by 5s --periods 2 -o json"));
        Assert.Equal("""{"from":"1970-01-01T00:00:05.000Z","incomplete":true}""", terminal.Out.Trim());
    }
}
