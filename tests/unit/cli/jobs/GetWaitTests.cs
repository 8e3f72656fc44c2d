using System.Text.Json;
using Google.Protobuf.WellKnownTypes;
using Sched.Tests.Wording;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary><c>job get --wait</c>: the job is watched, and the exit code reflects its final state.</summary>
public sealed class GetWaitTests
{
    private readonly Terminal _terminal = new();
    private int _asked;

    [Theory]
    [InlineData(JobState.Succeeded, 0)]
    [InlineData(JobState.Dead, 10)]
    [InlineData(JobState.Cancelled, 11)]
    [InlineData(JobState.Expired, 12)]
    [InlineData(JobState.Unknown, 13)]
    public async Task The_exit_code_reflects_the_final_state(JobState state, int exitCode)
    {
        _terminal.Cluster.Serve = _ => NewJob(++_asked < 3 ? JobState.Leased : state);
        Assert.Equal(exitCode, await _terminal.RunAsync("job get a --wait"));
        Assert.Equal(3, _asked);
        var shown = state.ToString().ToUpperInvariant();
        Assert.Contains($"state          {shown}", _terminal.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("job get a -w", "GetJob WatchJob WatchJob")]
    [InlineData("job submit --type t --id a --wait", "SubmitJob GetJob WatchJob WatchJob")]
    public async Task A_wait_watches_the_job_instead_of_polling(string line, string methods)
    {
        var calls = new List<string>();
        _terminal.Cluster.Serve = call =>
        {
            calls.Add(call.Method.TrimEnd('s'));
            var submitted = new SubmitJobResponse { Id = "a", DueAt = new Timestamp() };
            return call.Method switch
            {
                "SubmitJob" => submitted,
                "SubmitJobs" => new SubmitJobsResponse { Results = { new SubmitResult { Submitted = submitted } } },
                _ => NewJob(++_asked < 3 ? JobState.Scheduled : JobState.Dead),
            };
        };
        Assert.Equal(10, await _terminal.RunAsync(line));
        Assert.Equal(methods.Split(' '), calls);
        Assert.Empty(_terminal.Time.Waits);
    }

    [Theory]
    [InlineData(BatchState.Done, false, 0)]
    [InlineData(BatchState.Done, true, 10)]
    [InlineData(BatchState.BatchCancelled, false, 11)]
    public async Task The_exit_code_reflects_how_a_batch_finished(BatchState state, bool hasFailed, int exitCode)
    {
        _terminal.Cluster.Serve = call => call.Request<GetBatchRequest>().Wait is null
            ? new Batch { Name = "b", State = BatchState.Closed }
            : new Batch { Name = "b", State = state, Failed = hasFailed };
        Assert.Equal(exitCode, await _terminal.RunAsync("batch get b --wait"));
    }

    [Fact]
    public async Task A_wait_that_times_out_shows_the_job_and_exits_with_5()
    {
        _terminal.Cluster.Serve = _ => NewJob(JobState.Ready);
        Assert.Equal(5, await _terminal.RunAsync("job get a --wait --timeout 3s -o json"));
        Assert.Equal(3, _terminal.Time.Waits.Sum(static wait => wait.TotalSeconds), tolerance: 0.001);
        using var job = JsonDocument.Parse(_terminal.Out);
        Assert.Equal("READY", job.RootElement.GetProperty("state").GetString());
        using var error = JsonDocument.Parse(_terminal.Error);
        Assert.Equal("STILL_WAITING", error.RootElement.GetProperty("reason").GetString());
        Assert.Equal(5, error.RootElement.GetProperty("exit_code").GetInt32());
    }

    [Fact]
    public async Task Each_failed_attempt_is_printed_when_it_happens()
    {
        _terminal.Cluster.Serve = _ => ++_asked < 4 ? NewFailing(_asked) : NewJob(JobState.Succeeded);
        Assert.Equal(0, await _terminal.RunAsync("job get a --wait"));
        Golden.Check(_terminal.Error, "00:00:01Z|disk 1 full|00:00:02Z|disk 2 full|00:00:03Z|disk 3 full");
    }

    [Theory]
    [InlineData("job get a --wait --attempts 2", 2)]
    [InlineData("job get a --attempts 1 --wait", 1)]
    public async Task A_wait_ends_when_enough_attempts_have_failed(string line, int asked)
    {
        _terminal.Cluster.Serve = _ => NewFailing(++_asked);
        Assert.Equal(5, await _terminal.RunAsync(line));
        Assert.Equal(asked, _asked);
        Golden.Check(_terminal.Error, $"'a'|{asked}");
    }

    [Theory]
    [InlineData("job get a --attempts 2", 2, "--attempts|2|--wait")]
    [InlineData("job get a --wait --attempts many", 2, "--attempts|'many'|0")]
    [InlineData("job get", 2, "")]
    [InlineData("job get --attempts a", 0, "")]
    public async Task Without_a_number_attempts_are_only_listed(string line, int exitCode, string data)
    {
        _terminal.Cluster.Serve = static call => call.Method == "GetJob"
            ? NewFailing(1)
            : new ListAttemptsResponse { Attempts = { NewFailing(9).History } };
        Assert.Equal(exitCode, await _terminal.RunAsync(line));
        Golden.Check(_terminal.Error, data);
        Assert.Equal(exitCode == 0, _terminal.Out.Contains("disk 9 full", StringComparison.Ordinal));
    }

    private static Job NewFailing(int attempts)
    {
        var job = NewJob(JobState.Scheduled);
        job.Attempts = attempts;
        job.History.Add(Enumerable.Range(1, attempts).Reverse().Select(static attempt => new Attempt
        {
            FencingToken = attempt,
            Outcome = AttemptOutcome.Failed,
            FinishedAt = new Timestamp { Seconds = attempt },
            Error = $"disk {attempt} full\nat line 7",
        }));
        return job;
    }

    private static Job NewJob(JobState state) => new() { Spec = new JobSpec { Id = "a" }, State = state };
}
