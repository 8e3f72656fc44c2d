using Google.Protobuf.WellKnownTypes;
using Sched.JepsenStyle.Demo;
using Sched.JepsenStyle.Workers;
using Sched.Tests.BlackBox;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Jepsen;

/// <summary>The demos' check of the job 'a', which is due at 1,000 ms, against a worker's log.</summary>
public sealed class JobsCheckResultTests
{
    private const string First = "start 1 1000 1 q a";
    private const string Success = "end 5 9500 Success|accepted 5 9600";
    private const string Rerun = $"start 5 9000 2 q a|{Success}";

    private readonly History _history = new(static () => default) { ClockTolerance = TimeSpan.Zero };

    [Theory]
    [InlineData($"start 5 1000 1 q a|{Success}", "", "")]
    [InlineData("start 5 1000 1 q a|end 5 1500 Success", "", "")]
    [InlineData($"start 5 1000 1 q a|{Success}|start 6 1000 1 q run|occurrence 6 run nightly 1000", "", "")]
    [InlineData($"start 5 1000 1 q a|{Success}|start 6 1000 1 q other", "", "accounted")]
    [InlineData("start 5 1000 1 q a", "", "accounted")]
    [InlineData($"start 5 999.999 1 q a|{Success}", "", "not-early")]
    [InlineData($"start 5 1000 1 q a|start 5 1001 1 q a|{Success}", "", "exclusive-lease")]
    [InlineData($"start 5 1000 1 q a|{Success}|accepted 5 9700", "", "accepted-once")]
    [InlineData($"{First}|{Rerun}", "lost flagged", "")]
    [InlineData($"{First}|end 1 1500 Success|rejected 1 LEASE_LOST|{Rerun}", "lost flagged", "")]
    [InlineData($"{First}|end 1 1500 Success|accepted 1 1600|{Rerun}", "lost flagged", "single-success")]
    [InlineData($"{First}|{Rerun}", "flagged", "visible-rerun attempts")]
    [InlineData($"{First}|{Rerun}", "lost", "visible-rerun flagged")]
    [InlineData(Rerun, "lost flagged", "")]
    [InlineData(Rerun, "lost", "flagged")]
    [InlineData($"{First}|start 5 9000 1 q a|{Success}", "lost flagged", "attempts")]
    [InlineData($"{First}|start 5 9000 1 q a|{Success}", "lost unreported flagged", "")]
    [InlineData($"{First}|{Rerun}", "lost unreported flagged", "attempts")]
    public void A_log_must_match_the_stored_job(string log, string stored, string rules)
    {
        var result = Check(log, stored);

        Assert.Equal(rules, string.Join(' ', result.Violations.Select(static each => each.Split(' ', ':')[0])));
        Assert.Equal(rules.Length == 0, result.Holds);
    }

    [Theory]
    [InlineData("dead", 1, 0)]
    [InlineData("unanswered", 0, 1)]
    public void Each_job_must_be_accepted_and_succeed(string stored, int accepted, int succeeded)
    {
        var result = Check("start 5 1000 1 q a|end 5 1500 " + (succeeded > 0 ? "Success" : "Fail"), stored);

        Assert.Equal(new JobsCheckResult(1, accepted, succeeded, 0, []), result with { Violations = [] });
        Assert.Empty(result.Violations);
        Assert.False(result.Holds);
    }

    [Fact]
    public void Latencies_count_from_the_due_time_and_from_the_death_of_the_worker()
    {
        Check($"start 1 1250 1 q a|{Rerun}", "lost flagged");
        var seen = new Observations(_history);

        Assert.Equal(new StartLatency(1, 250, 250, 250), StartLatency.SinceDue(seen, static us => us == 1_000_000));
        Assert.Equal(0, StartLatency.SinceDue(seen, static us => us > 1_000_000).Jobs);
        Assert.Equal(7_000, StartLatency.SinceDeath(seen, new Dictionary<string, long> { ["w"] = 2_000_000 }).MaxMs);
        Assert.Equal(0, StartLatency.SinceDeath(seen, new Dictionary<string, long> { ["w"] = 9_000_001 }).Jobs);
    }

    [Fact]
    public void A_line_that_a_kill_has_cut_short_is_not_read()
    {
        var path = Path.GetTempFileName();
        File.WriteAllText(path, $"{First}\nend 1 15");

        var lines = HandlerLog.ReadLines(path);

        File.Delete(path);
        Assert.Equal([First], lines);
    }

    private static DateTimeOffset At(long ms) => DateTimeOffset.FromUnixTimeMilliseconds(ms);

    private JobsCheckResult Check(string log, string stored)
    {
        bool Is(string word) => stored.Split(' ').Contains(word);
        var spec = new JobSpec { Id = "a", Queue = "q", Due = At(1_000).ToTimestamp() };
        var lost = new Attempt
        {
            FencingToken = 1,
            Outcome = AttemptOutcome.WorkerLost,
            Worker = "w",
            NoStartReported = Is("unreported"),
        };
        var job = new Job
        {
            Spec = spec,
            State = Is("dead") ? JobState.Dead : JobState.Succeeded,
            FencingToken = 5,
            SubmittedAt = At(0).ToTimestamp(),
            MayHaveRunTwice = Is("flagged"),
            History = { Is("lost") ? [lost] : [] },
        };
        var response = new SubmitJobsResponse { Results = { new SubmitResult { Submitted = new() } } };
        _history.Calls.Add(new Call("sdk", "SubmitJobs", new SubmitJobsRequest { Jobs = { spec } }, At(0))
        {
            End = At(1),
            Reply = Is("unanswered") ? default : new Reply(response),
        });
        _history.Calls.Add(new Call("sdk", "GetJob", new GetJobRequest { Id = "a" }, At(20_000))
        {
            End = At(20_001),
            Reply = new Reply(job),
        });
        return JobsCheckResult.Of(_history, new Dictionary<string, string[]> { ["w"] = log.Split('|') });
    }
}
