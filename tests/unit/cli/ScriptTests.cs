using System.IO.Pipelines;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Sched.Tests.Fakes;
using Sched.Tests.Wording;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>Exit codes and messages for scripts when something goes wrong.</summary>
public sealed class ScriptTests
{
    private static CancellationToken Never => TestContext.Current.CancellationToken;

    private static readonly byte[] NoText = [.. "good\nnot \u00e9 "u8, 0xE9, .. " this\n"u8];

    [Fact]
    public async Task Output_that_cannot_be_written_is_reported_after_the_work_is_done()
    {
        var terminal = new Terminal { IsOutputFull = true };
        terminal.Cluster.Serve = static _ => Taken("a");
        Assert.Equal(1, await terminal.RunAsync("job submit -t t"));
        Assert.StartsWith("CANNOT_WRITE: ", terminal.Error, StringComparison.Ordinal);
        Golden.Check(terminal.Error);
        Assert.Single(terminal.Cluster.Endpoints);
    }

    [Theory]
    [InlineData("apply -f -")]
    [InlineData("import crontab -")]
    [InlineData("schedule explain -f - --from 2026-01-01T00:00:00Z --to 2026-01-02T00:00:00Z")]
    public async Task Text_that_is_not_UTF8_is_rejected_with_its_position(string line)
    {
        var terminal = new Terminal { RawInput = NoText };
        Assert.Equal(2, await terminal.RunAsync(line));
        Golden.Check(terminal.Error, "2|7");
        Assert.Empty(terminal.Cluster.Endpoints);
    }

    [Fact]
    public async Task A_line_of_jobs_that_is_not_UTF8_is_rejected_with_its_position()
    {
        var terminal = new Terminal { RawInput = [.. "{\"type\":\""u8, 0xE9, .. "\"}"u8] };
        Assert.Equal(2, await terminal.RunAsync("job submit --from -"));
        Golden.Check(terminal.Error, "1|10|UTF-8");
    }

    [Theory]
    [InlineData("""{"type":"t","payload":"\ud800"}""", "\"payload\"")]
    public async Task Half_a_surrogate_pair_is_rejected(string line, string data)
    {
        var terminal = new Terminal { Input = line };
        Assert.Equal(2, await terminal.RunAsync("job submit --from -"));
        Golden.Check(terminal.Error, data);
        Assert.Equal(2, await terminal.RunAsync("job", "submit", "-t", "t", "--payload", "\uFFFD"));
        Assert.Empty(terminal.Cluster.Endpoints);
    }

    [Fact]
    public async Task A_dash_reads_the_payload_from_standard_input()
    {
        var payload = "";
        var terminal = new Terminal { Input = "from a pipe" };
        terminal.Cluster.Serve = call =>
        {
            payload = call.Request<SubmitJobsRequest>().Jobs[0].Payload.ToStringUtf8();
            return Taken("a");
        };
        Assert.Equal(0, await terminal.RunAsync("job submit -t t --payload-file -"));
        Assert.Equal("from a pipe", payload);
    }

    [Fact]
    public async Task An_interrupted_bulk_submit_reports_where_to_resume()
    {
        var terminal = new Terminal
        {
            Timeout = TimeSpan.FromMilliseconds(100),
            Input = string.Join('\n', Enumerable.Range(1, 5_000).Select(static i => $$"""{"type":"t","id":"{{i}}"}""")),
        };
        var taken = 0;
        terminal.Cluster.Serve = call =>
        {
            var jobs = call.Request<SubmitJobsRequest>().Jobs;
            taken += jobs.Count;
            return taken > 4_000
                ? throw FakeCluster.Error(StatusCode.Unavailable, "NO_LEADER")
                : Taken([.. jobs.Select(static job => job.Id)]);
        };

        Assert.Equal(4, await terminal.RunAsync("job submit --from -"));
        MessageAssert.Mentions(terminal.Error, "4,000");
        MessageAssert.Mentions(terminal.Error, "1,000");
        MessageAssert.Mentions(terminal.Error, "4001");
    }

    [Fact]
    public async Task Lines_of_a_pipe_that_stays_open_are_submitted_soon()
    {
        var pipe = new Pipe();
        var terminal = new Terminal { Pipe = pipe.Reader.AsStream() };
        var submitted = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        terminal.Cluster.Serve = call =>
        {
            string[] ids = [.. call.Request<SubmitJobsRequest>().Jobs.Select(static job => job.Id)];
            submitted.TrySetResult(string.Join(' ', ids));
            return Taken(ids);
        };
        var running = terminal.RunAsync("job submit --from -");
        await pipe.Writer.WriteAsync("{\"type\":\"t\",\"id\":\"first\"}\n"u8.ToArray(), Never);
        Assert.Equal("first", await submitted.Task.WaitAsync(Never));

        terminal.CtrlC();
        Assert.Equal(130, await running);
        MessageAssert.Mentions(terminal.Error, "1 job");
    }

    [Fact]
    public async Task Lines_before_an_invalid_line_are_submitted()
    {
        var terminal = new Terminal { Input = "{\"type\":\"t\",\"id\":\"a\"}\n{\"typ\":\"t\"}\n" };
        terminal.Cluster.Serve = static _ => Taken("a");
        Assert.Equal(2, await terminal.RunAsync("job submit --from -"));
        Golden.Check(terminal.Error, "2|1");
        Assert.Single(terminal.Cluster.Endpoints);
    }

    [Theory]
    [InlineData("""{"type":"t","key":"k"}""")]
    [InlineData("""{"type":"t"}""")]
    public async Task An_invalid_line_after_rejected_lines_reports_the_first_rejected_line(string job)
    {
        var terminal = new Terminal { Input = $"\n{job}\n{job}\noops\n" };
        terminal.Cluster.Serve = static _ => throw FakeCluster.Error(StatusCode.ResourceExhausted, "QUOTA_EXCEEDED");
        Assert.NotEqual(0, await terminal.RunAsync("job submit --from -"));
        MessageAssert.Mentions(terminal.Error.TrimEnd().Split('\n')[^1], "line 2");
    }

    [Fact]
    public async Task Schedules_are_paused_by_their_label()
    {
        var asked = new List<string>();
        var terminal = new Terminal();
        terminal.Cluster.Serve = call =>
        {
            if (call.Method == "ListSchedules")
            {
                asked.Add(call.Request<ListSchedulesRequest>().Labels["team"]);
                return asked[^1] == "x"
                    ? new ListSchedulesResponse { Schedules = { NewSchedule("b"), NewSchedule("a") } }
                    : new ListSchedulesResponse();
            }

            var names = call.Request<ChangeSchedulesRequest>().Names;
            asked.AddRange(names);
            return new ChangeSchedulesResponse
            {
                Results =
                {
                    names.Select(static name => new ScheduleResult { Changed = new ChangedSchedule { Name = name } }),
                },
            };
        };
        Assert.Equal(0, await terminal.RunAsync("schedule pause --label team=x"));
        Assert.Equal(["x", "a", "b"], asked);
        Assert.Equal(2, await terminal.RunAsync("schedule pause --label team=mistyped"));
        Golden.Check(terminal.Error);
        Assert.Equal(2, await terminal.RunAsync("schedule pause"));
        Assert.Equal(2, await terminal.RunAsync("schedule pause a --label team=x"));
    }

    private static SubmitJobsResponse Taken(params string[] ids) => new()
    {
        Results =
        {
            ids.Select(static id => new SubmitResult
            {
                Submitted = new SubmitJobResponse { Id = id, DueAt = new Timestamp() },
            }),
        },
    };

    private static Schedule NewSchedule(string name) => new()
    {
        Spec = new ScheduleSpec
        {
            Name = name,
            Times = new ScheduleTimes(),
            Job = new JobSpec(),
            Policy = new SchedulePolicy(),
        },
    };
}
