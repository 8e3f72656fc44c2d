using System.Text.Json;
using Google.Protobuf.WellKnownTypes;
using Sched.Tests.Wording;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary><c>job errors</c>: summarizes failures, for example after an outage.</summary>
public sealed class JobErrorsTests
{
    private readonly List<CountJobsRequest> _requests = [];

    [Fact]
    public async Task Errors_of_all_pages_are_added_and_sorted()
    {
        var terminal = NewTerminal();
        Assert.Equal(0, await terminal.RunAsync("job errors --since 1d"));
        Assert.All(_requests, static request => Assert.True(request.WithErrors && request.Filter.Failed));
        Assert.Equal(["", "2"], _requests.Select(static request => request.PageToken));
        var lines = terminal.Out.Split('\n');
        Golden.Check(lines[1], "1,204|23:10Z|shop|bill|f1|connection refused");
        Golden.Check(lines[2], "900|23:20Z|2027-01-16 10:00Z|300|shop|bill|f2|no such file");
    }

    [Fact]
    public async Task An_error_lists_the_affected_schedules()
    {
        var terminal = new Terminal();
        var (older, newer) = (NewCluster("f", "disk full", 2, -90), NewCluster("f", "disk full", 3, -90, "new"));
        (older.Schedule, newer.Schedule) = ("report", "backup");
        newer.ScheduledFireTime = new Timestamp { Seconds = -3_600 };
        newer.OtherSchedules.Add("sync");
        terminal.Cluster.Serve = call => call.Request<CountJobsRequest>().PageToken.Length == 0
            ? new CountJobsResponse { Errors = { older }, NextPageToken = "2" }
            : new CountJobsResponse { Errors = { newer } };
        Assert.Equal(0, await terminal.RunAsync("job errors"));
        Assert.Matches("\n +5 .* backup 23:00Z, sync, report +f +disk full\n", terminal.Out);
    }

    [Fact]
    public async Task An_error_names_the_keys_of_all_pages()
    {
        var terminal = new Terminal();
        var (older, newer) = (NewCluster("f", "full", 2, -90), NewCluster("f", "full", 3, -90, "new"));
        older.Keys.Add("a");
        newer.Keys.Add("b");
        terminal.Cluster.Serve = call => call.Request<CountJobsRequest>().PageToken.Length == 0
            ? new CountJobsResponse { Errors = { older }, NextPageToken = "2" }
            : new CountJobsResponse { Errors = { newer } };
        Assert.Equal(0, await terminal.RunAsync("job errors"));
        Assert.Matches("'a', 'b'", terminal.Out);
    }

    [Fact]
    public async Task Suggested_commands_keep_the_filter()
    {
        var terminal = NewTerminal();
        await terminal.RunAsync("job errors --since 1d -n eu");
        Assert.Contains(
            "schedctl job list --namespace eu --since 1d --queue shop --error f1\n",
            terminal.Error,
            StringComparison.Ordinal);
        Assert.Contains(
            "schedctl job requeue --namespace eu --since 1d --queue shop --error f1 --spread-over 10m\n",
            terminal.Error,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Json_has_one_object_for_each_error()
    {
        var terminal = NewTerminal();
        Assert.Equal(0, await terminal.RunAsync("job errors --limit 1 -o json"));
        using var json = JsonDocument.Parse(terminal.Out);
        Assert.Equal("1204", json.RootElement.GetProperty("count").GetString());
        Assert.Equal("new", json.RootElement.GetProperty("job").GetString());
        Assert.Empty(terminal.Error);
    }

    [Fact]
    public async Task Ctrl_C_shows_the_partial_counts()
    {
        var terminal = NewTerminal();
        var serve = terminal.Cluster.Serve!;
        terminal.Cluster.Serve = call =>
        {
            terminal.CtrlC();
            return serve(call);
        };
        Assert.Equal(130, await terminal.RunAsync("job errors"));
        Assert.Single(_requests);
        Assert.Matches("\n1,000 .* connection refused\n", terminal.Out);
        MessageAssert.Mentions(terminal.Error, "1969-12-31 12:00Z");
    }

    [Fact]
    public async Task An_empty_result_is_reported()
    {
        var terminal = new Terminal();
        terminal.Cluster.Serve = static _ => new CountJobsResponse();
        Assert.Equal(0, await terminal.RunAsync("job errors --queue mail"));
        Golden.Check(terminal.Out, "'mail'");
    }

    private Terminal NewTerminal()
    {
        var terminal = new Terminal();
        terminal.Cluster.Serve = call =>
        {
            _requests.Add(call.Request<CountJobsRequest>().Clone());
            return _requests[^1].PageToken.Length == 0
                ? new CountJobsResponse
                {
                    Errors =
                        { NewCluster("f1", "connection refused", 1_000, -2_000), NewCluster("f2", "", 400, -2_000) },
                    NextPageToken = "2",
                    CompleteSince = new Timestamp { Seconds = -43_200 },
                }
                : new CountJobsResponse
                {
                    Errors =
                    {
                        NewCluster("f2", "no such file", 500, -2_400, "new", tried: 200),
                        NewCluster("f1", "connection refused", 204, -3_000, "new"),
                    },
                };
        };
        return terminal;
    }

    private static ErrorGroup NewCluster(
        string fingerprint, string error, long count, long firstAt, string job = "old", long tried = 0) => new()
        {
            States =
            {
                new StateCount { State = JobState.Dead, Count = tried == 0 ? 100 : 200 },
                new StateCount { State = JobState.Scheduled, Count = tried },
            },
            LastAttemptAt = tried == 0 ? null : new Timestamp { Seconds = 1_800_093_600 },
            Fingerprint = fingerprint,
            Type = "bill",
            Queue = "shop",
            Error = error,
            Count = count,
            FirstAt = new Timestamp { Seconds = firstAt },
            LastAt = new Timestamp { Seconds = job == "new" ? -1 : -1_000 },
            Job = job,
        };
}
