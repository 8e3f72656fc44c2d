using System.Text.Json;
using Google.Protobuf.WellKnownTypes;
using Sched.Tests.Fakes;
using Sched.Tests.Wording;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>Bulk operations: counting, confirming, watching and stopping.</summary>
public sealed class BulkOperationTests
{
    private readonly List<string> _methods = [];
    private readonly List<StartBulkOperationRequest> _started = [];
    private Terminal _terminal = new();
    private int _reads;

    [Fact]
    public async Task After_an_outage_failed_jobs_run_again_spread_over_ten_minutes()
    {
        UseTerminal("y\n");
        Assert.Equal(1, await _terminal.RunAsync("job requeue --failed --queue mail --spread-over 10m"));

        Golden.Check(
            Assert.Single(
                _terminal.Error.Split('\n'), static line => line.Contains("DEAD", StringComparison.Ordinal)),
            "1,204|'mail'|10m|100 SCHEDULED|1,104 DEAD|3 LEASED|2 UNKNOWN");
        MessageAssert.Mentions(_terminal.Error, "[y/N]");
        var request = Assert.Single(_started);
        Assert.Equal(
            ("mail", true, 600), (request.Filter.Queue, request.Filter.Failed, request.Requeue.SpreadOver.Seconds));
        Assert.Equal(36, request.Id.Length);
        Assert.Equal(
            ["CountJobs", "CountJobs", "StartBulkOperation", "GetBulkOperation", "GetBulkOperation"], _methods);
        Golden.Check(_terminal.Out, "1,204|10m|5 INVALID_STATE: a worker has the job");
    }

    [Theory]
    [InlineData("n\n")]
    [InlineData("\n")]
    [InlineData("")]
    public async Task Without_confirmation_nothing_is_changed(string answer)
    {
        UseTerminal(answer);
        Assert.Equal(1, await _terminal.RunAsync("job requeue --failed"));
        Assert.Empty(_started);
        Golden.Check(_terminal.Error.TrimEnd().Split('\n')[^1]);
    }

    [Fact]
    public async Task A_dry_run_shows_the_count_and_some_of_the_jobs()
    {
        UseTerminal("");
        Assert.Equal(0, await _terminal.RunAsync("job requeue --failed --queue mail --dry-run"));
        Golden.Check(_terminal.Out, "1,204|'mail'|100 SCHEDULED|1,104 DEAD");
        Assert.Matches("\nexample +mail +t +DEAD", _terminal.Out);
        Assert.Equal(["CountJobs", "CountJobs", "ListJobs"], _methods);

        Assert.Equal(0, await _terminal.RunAsync("job requeue --failed --dry-run -o json"));
        using var json = JsonDocument.Parse(_terminal.Out);
        Assert.Equal(1_204, json.RootElement.GetProperty("count").GetInt64());
        Assert.Equal("example", json.RootElement.GetProperty("examples")[0].GetString());
    }

    [Fact]
    public async Task The_yes_option_skips_the_prompt_and_the_result_is_json()
    {
        UseTerminal(input: null);
        Assert.Equal(1, await _terminal.RunAsync("job requeue --failed --yes --allow-duplicate-run -o json"));
        Assert.True(Assert.Single(_started).Requeue.AllowDuplicateRun);
        using var json = JsonDocument.Parse(_terminal.Out);
        Assert.Equal("BULK_DONE", json.RootElement.GetProperty("state").GetString());
        Assert.Equal(
            "INVALID_STATE", json.RootElement.GetProperty("rejections")[0].GetProperty("reason").GetString());
        Assert.Empty(_terminal.Error);
    }

    [Theory]
    [InlineData("", "SCHEDULE_RUN")]
    [InlineData(" -o json", "undo_command")]
    public async Task A_cancel_prints_the_command_that_undoes_it(string format, string expected)
    {
        UseTerminal(input: null);
        var serve = _terminal.Cluster.Serve!;
        _terminal.Cluster.Serve = call => call.Method != "GetBulkOperation" ? serve(call) : new BulkOperation
        {
            Id = "oops",
            Namespace = "shop",
            Cancel = new(),
            State = BulkState.BulkDone,
            UndoUntil = new Timestamp { Seconds = 86_400 },
            UndoSkips = { new BulkRejection { Reason = "SCHEDULE_RUN", Count = 2 } },
        };

        Assert.Equal(0, await _terminal.RunAsync($"job cancel -n shop --queue mail --yes{format}"));

        Assert.Matches("schedctl bulk undo oops .*--namespace shop", _terminal.Out);
        MessageAssert.Mentions(_terminal.Out, expected);
    }

    [Fact]
    public async Task An_undo_names_its_cancel_and_reports_the_skipped_jobs()
    {
        UseTerminal(input: null);

        Assert.Equal(1, await _terminal.RunAsync("bulk undo oops"));

        Assert.Equal("oops", Assert.Single(_started).Undo.Operation);
        MessageAssert.Mentions(_terminal.Out, "5 INVALID_STATE");
    }

    [Fact]
    public async Task A_discard_names_its_cancel()
    {
        UseTerminal(input: null);

        await _terminal.RunAsync("bulk discard oops");

        Assert.Equal("oops", Assert.Single(_started).Discard.Operation);
    }

    [Fact]
    public async Task A_cancel_without_an_undo_says_so()
    {
        UseTerminal(input: null);

        await _terminal.RunAsync("job cancel --queue mail --yes");

        MessageAssert.Mentions(_terminal.Out, "cannot be undone");
    }

    [Fact]
    public async Task Ctrl_C_stops_the_operation_and_reports_its_progress()
    {
        UseTerminal(input: null);
        var serve = _terminal.Cluster.Serve!;
        _terminal.Cluster.Serve = call =>
        {
            if (call.Method == "GetBulkOperation")
            {
                _terminal.CtrlC();
            }

            return serve(call);
        };
        Assert.Equal(130, await _terminal.RunAsync("job cancel --queue mail --yes"));
        Assert.Equal("StopBulkOperation", _methods[^1]);
        Golden.Check(_terminal.Out.Trim(), "700|0");
    }

    [Theory]
    [InlineData("job cancel --queue mail --force --yes", "Scheduled Ready Leased")]
    [InlineData("job cancel --failed --yes", "")]
    [InlineData("job delete --finished --yes", "Succeeded Dead Cancelled Expired Unknown")]
    [InlineData("job move --queue mail --to slow --yes", "Scheduled Ready")]
    public async Task Each_command_finds_the_jobs_that_it_can_change(string line, string states)
    {
        UseTerminal(input: null);
        await _terminal.RunAsync(line);
        var request = Assert.Single(_started);
        Assert.Equal(states, string.Join(' ', request.Filter.States));
        Assert.Equal(line.Contains("--force", StringComparison.Ordinal), request.Cancel?.Force ?? false);
        Assert.Equal(line.Contains("--to", StringComparison.Ordinal) ? "slow" : null, request.Move?.Queue);
    }

    [Fact]
    public async Task A_delete_of_failed_jobs_does_not_count_expired_jobs()
    {
        _terminal.Cluster.Serve = static call => call.Method switch
        {
            "CountJobs" => new CountJobsResponse { States = { Count(JobState.Dead, 2), Count(JobState.Expired, 5) } },
            _ => new ListJobsResponse(),
        };

        Assert.Equal(0, await _terminal.RunAsync("job delete --failed --finished --dry-run -o json"));

        using var json = JsonDocument.Parse(_terminal.Out);
        Assert.Equal(2, json.RootElement.GetProperty("count").GetInt64());
    }

    [Fact]
    public async Task The_runs_of_a_schedule_are_counted_in_the_states_that_the_operation_searches()
    {
        _terminal.Cluster.Serve = static call => call.Method switch
        {
            "CountJobs" when call.Request<CountJobsRequest>().Filter.States.Contains(JobState.Succeeded) =>
                new CountJobsResponse { States = { Count(JobState.Dead, 1), Count(JobState.Succeeded, 5) } },
            "CountJobs" => new CountJobsResponse { States = { Count(JobState.Dead, 3) } },
            _ => new ListJobsResponse(),
        };

        Assert.Equal(0, await _terminal.RunAsync("job cancel --schedule report --finished --dry-run -o json"));

        using var json = JsonDocument.Parse(_terminal.Out);
        Assert.Equal(3, json.RootElement.GetProperty("count").GetInt64());
    }

    [Fact]
    public async Task A_filter_with_no_matches_changes_nothing_and_succeeds()
    {
        _terminal.Cluster.Serve = static _ => new CountJobsResponse();
        Assert.Equal(0, await _terminal.RunAsync("job requeue --failed --queue mail --yes"));
        Golden.Check(_terminal.Error.Trim(), "'mail'");
    }

    [Fact]
    public async Task Operations_are_listed_and_can_be_stopped_later()
    {
        UseTerminal(input: null);
        Assert.Equal(0, await _terminal.RunAsync("bulk list"));
        Golden.Check(_terminal.Out, "c1|RUNNING|700|0|00:00Z|'mail'|'slow'");
        Assert.Equal(0, await _terminal.RunAsync("bulk stop c1"));
        Golden.Check(_terminal.Out, "700");
    }

    private void UseTerminal(string? input)
    {
        _terminal = new Terminal { Input = input ?? "", HasPerson = input is not null };
        _terminal.Cluster.Serve = Serve;
    }

    private object Serve(FakeCall call)
    {
        _methods.Add(call.Method);
        switch (call.Method)
        {
            case "CountJobs":
                return call.Request<CountJobsRequest>().PageToken.Length == 0
                    ? new CountJobsResponse { States = { Count(JobState.Dead, 1_000) }, NextPageToken = "2" }
                    : new CountJobsResponse
                    {
                        States =
                        {
                            Count(JobState.Dead, 104), Count(JobState.Scheduled, 100), Count(JobState.Leased, 3),
                            Count(JobState.Unknown, 2),
                        },
                    };
            case "ListJobs":
                var job = new JobSpec { Id = "example", Queue = "mail", Type = "t" };
                return new ListJobsResponse { Jobs = { new Job { Spec = job, State = JobState.Dead } } };
            case "StartBulkOperation":
                _started.Add(call.Request<StartBulkOperationRequest>());
                return NewChange(BulkState.BulkRunning);
            case "GetBulkOperation" when ++_reads > 1:
                return NewChange(BulkState.BulkDone);
            case "StopBulkOperation":
                return NewChange(BulkState.BulkStopped);
            case "ListBulkOperations":
                var change = NewChange(BulkState.BulkRunning);
                change.Move = new BulkMove { Queue = "slow" };
                change.Filter = new JobFilter { Queue = "mail", States = { JobState.Scheduled, JobState.Ready } };
                return new ListBulkOperationsResponse { Operations = { change } };
            default:
                return NewChange(BulkState.BulkRunning);
        }
    }

    private BulkOperation NewChange(BulkState state)
    {
        var change = new BulkOperation
        {
            Id = "c1",
            State = state,
            Changed = state == BulkState.BulkDone ? 1_204 : 700,
            StartedAt = new Timestamp(),
        };
        if (_started.Count > 0 && _started[0].Cancel is { } cancel)
        {
            change.Cancel = cancel;
        }
        else
        {
            change.Requeue = _started.Count > 0 ? _started[0].Requeue : null;
        }

        if (state == BulkState.BulkDone)
        {
            change.Rejected = 5;
            change.Rejections.Add(
                new BulkRejection { Reason = "INVALID_STATE", Count = 5, Message = "a worker has the job" });
        }

        return change;
    }

    private static StateCount Count(JobState state, long count) => new() { State = state, Count = count };
}
