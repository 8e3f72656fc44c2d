using System.Text;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Sched.Cli;
using Sched.Cli.Schedules;
using Sched.Cli.Workers;
using Sched.Platform;
using Sched.Sdk;
using Sched.Tests.Fakes;
using Sched.Tests.Wording;
using Sched.V1;
using Xunit;

using Kind = Sched.V1.WorkerMessage.KindOneofCase;

namespace Sched.Tests.Cli;

/// <summary><c>worker run</c>: the environment of commands, and the meaning of their exit codes.</summary>
public sealed class WorkerRunTests : IDisposable
{
    private readonly CancellationTokenSource _worker = new();
    private readonly CancellationTokenSource _forceStop = new();
    private readonly Dictionary<string, string> _headers = [];
    private CommandOptions _rules = new();

    private static CancellationToken Never => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _worker.Dispose();
        _forceStop.Dispose();
    }

    [Theory]
    [InlineData("exit 0", JobResultKind.Success, "")]
    [InlineData("exit 22", JobResultKind.Fail, "22")]
    [InlineData("exit 23", JobResultKind.Snooze, "23")]
    [InlineData("exit 75", JobResultKind.Retry, "75")]
    [InlineData("exit 1", JobResultKind.Retry, "1")]
    [InlineData("kill -9 $$", JobResultKind.Retry, "9")]
    public async Task The_exit_code_determines_the_result(string script, JobResultKind ack, string data)
    {
        _rules = new CommandOptions { DeadOn = [22], SnoozeOn = [23] };
        var result = await RunAsync(script);
        Assert.Equal(ack, result.Kind);
        Golden.Check(result.Error, data);
        Assert.Equal(ack == JobResultKind.Snooze ? 60 : 0, result.Delay.TotalSeconds);
    }

    [Theory]
    [InlineData(65, "a build of Xcode has failed")]
    [InlineData(99, "k6: thresholds have been crossed")]
    [InlineData(100, "apt-get: Could not get lock /var/lib/apt/lists/lock")]
    public async Task No_exit_code_is_special_by_default(int code, string words)
    {
        var result = await RunAsync($"echo '{words}' >&2; exit {code}");
        Assert.Equal(JobResultKind.Retry, result.Kind);
        Assert.Matches($@"^{Regex.Escape(words)} \D*{code}\D*$", result.Error);
    }

    [Fact]
    public void A_command_that_the_worker_stopped_is_released()
    {
        using var handler = NewHandler("true");
        var tail = new OutputTail();
        Assert.Equal(JobResultKind.Retry, handler.ToFailure(130, StopReason.None, tail).Kind);
        Assert.Equal(JobResultKind.Release, handler.ToFailure(1, StopReason.WorkerStopping, tail).Kind);
        Assert.Equal(JobResultKind.Retry, handler.ToFailure(1, StopReason.None, tail).Kind);
    }

    [Fact]
    public async Task Command_output_is_forwarded_and_its_tail_becomes_the_error()
    {
        using var output = new MemoryStream();
        using var error = new MemoryStream();
        _rules = new CommandOptions { Out = output, Error = error };
        var result = await RunAsync("echo at work; echo no such table >&2; exit 1");
        Assert.Equal("at work\n", Encoding.UTF8.GetString(output.ToArray()));
        Assert.Equal("no such table\n", Encoding.UTF8.GetString(error.ToArray()));

        // Sort the remaining lines, because the worker may read stdout and stderr in either order.
        var lines = result.Error.Split('\n');
        MessageAssert.Mentions(lines[0], "no such table|1");
        Assert.Equal(["at work", "no such table"], lines[1..].Order());

        result = await RunAsync("echo no such table; exit 1");
        Golden.Check(result.Error, "no such table|1");

        result = await RunAsync("echo no such table >&2; sleep 0.1; echo bye; exit 1");
        Golden.Check(result.Error, "1|no such table\nbye");

        result = await RunAsync("seq 100000; exit 1");
        Assert.EndsWith("\n99999\n100000", result.Error, StringComparison.Ordinal);
        Assert.InRange(Encoding.UTF8.GetByteCount(result.Error), 900, JobResult.MaxErrorBytes);
    }

    [Fact]
    public async Task Output_lines_are_prefixed_with_the_job_name_when_jobs_run_concurrently()
    {
        using var output = new MemoryStream();
        _rules = new CommandOptions { NamesJobs = true, Out = output };
        await RunAsync("printf 'one\\n\\ntw'; sleep 0.05; printf 'o\\nthree'");
        Assert.Equal("job: one\njob: \njob: two\njob: three\n", Encoding.UTF8.GetString(output.ToArray()));
    }

    [Theory]
    [InlineData(false, "printf 42 > $SCHED_RESULT_FILE; echo chatter", "42")]
    [InlineData(true, "printf 42 > $SCHED_RESULT_FILE; echo chatter", "42")]
    [InlineData(false, "echo chatter", "")]
    [InlineData(true, "echo chatter", "chatter\n")]
    public async Task The_result_is_read_from_the_result_file(bool keepsOutput, string script, string expected)
    {
        _rules = new CommandOptions { KeepsOutput = keepsOutput };
        Assert.Equal(expected, (await RunAsync(script)).Output.ToStringUtf8());
    }

    [Fact]
    public async Task Output_truncated_inside_a_character_stays_valid_text()
    {
        _rules = new CommandOptions { KeepsOutput = true };
        var result = await RunAsync("seq 3000 | sed 's/.*/\u5B8C/' | tr -d '\\n'");
        Assert.Equal(new string('\u5B8C', 4_096 / 3), result.Output.ToStringUtf8());
    }

    [Fact]
    public async Task An_oversized_result_is_read_only_as_far_as_the_cluster_needs_to_notice()
    {
        var result = await RunAsync("seq 100000 > $SCHED_RESULT_FILE");
        Assert.Equal((JobResultKind.Success, "1\n2\n3\n"), (result.Kind, result.Output.ToStringUtf8()[..6]));
        Assert.Equal(JobResult.MaxResultBytes + 1, result.Output.Length);
    }

    [Theory]
    [InlineData("rm -r $(dirname $SCHED_RESULT_FILE)", 0)]
    [InlineData("rm $SCHED_STATE_FILE; mkdir $SCHED_STATE_FILE $SCHED_RESULT_FILE", 0)]
    [InlineData("ln -s missing $SCHED_RESULT_FILE", 1)]
    [InlineData("mkfifo $SCHED_RESULT_FILE", 0)]
    [InlineData("mkfifo $SCHED_RESULT_FILE.pipe; ln -s $SCHED_RESULT_FILE.pipe $SCHED_RESULT_FILE", 0)]
    public async Task A_command_that_removes_or_replaces_its_files_still_succeeds(string script, int warnings)
    {
        List<string> said = [];
        _rules = new CommandOptions { Report = said.Add };

        var result = await RunAsync(script);

        Assert.Equal((JobResultKind.Success, 0, warnings), (result.Kind, result.Output.Length, said.Count));
    }

    [Fact]
    public async Task A_child_process_left_behind_does_not_delay_the_result()
    {
        using var output = new MemoryStream();
        _rules = new CommandOptions { Out = output };
        var result = await RunAsync("echo done; sleep 600 & echo $! > $SCHED_RESULT_FILE");
        Assert.Equal("done\n", Encoding.UTF8.GetString(output.ToArray()));
        using var child = System.Diagnostics.Process.GetProcessById(int.Parse(
            result.Output.ToStringUtf8(), System.Globalization.CultureInfo.InvariantCulture));
        child.Kill();
    }

    [Fact]
    public async Task Output_that_is_kept_while_a_child_process_can_still_write_is_reported()
    {
        List<string> said = [];
        _rules = new CommandOptions { KeepsOutput = true, Report = said.Add };
        await RunAsync("echo done");
        Assert.Empty(said);

        var result = await RunAsync("sleep 600 & echo $!");

        using var child = System.Diagnostics.Process.GetProcessById(int.Parse(
            result.Output.ToStringUtf8(), System.Globalization.CultureInfo.InvariantCulture));
        child.Kill();
        MessageAssert.Mentions(Assert.Single(said), "'job'|SCHED_RESULT_FILE");
    }

    [Fact]
    public async Task A_command_gets_the_job_headers_as_single_line_variables()
    {
        _headers["sched-parent"] = "bill-17";
        _headers["sched-parent-error"] = "no route\nSCHED_JOB_ID=other";
        var result = await RunAsync(
            "printf '%s|' \"$SCHED_HEADER_SCHED_PARENT\" \"$SCHED_HEADER_SCHED_PARENT_ERROR\" $SCHED_JOB_ID "
            + "> $SCHED_RESULT_FILE");
        Assert.Equal("bill-17|no route SCHED_JOB_ID=other|job|", result.Output.ToStringUtf8());
    }

    [Theory]
    [InlineData("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01", true)]
    [InlineData("00-invalid", false)]
    public async Task A_command_gets_only_a_valid_trace_context(string traceParent, bool isValid)
    {
        (_headers["traceparent"], _headers["tracestate"]) = (traceParent, "vendor=1");
        var result = await RunAsync("printf '%s' \"$TRACEPARENT $TRACESTATE\" > $SCHED_RESULT_FILE");
        Assert.Equal(isValid, result.Output.ToStringUtf8() == $"{traceParent} vendor=1");
    }

    [Fact]
    public async Task A_command_reads_the_payload_and_finds_the_job_in_its_environment()
    {
        var file = Path.GetTempFileName();
        try
        {
            var script = $"{{ cat; env | grep ^SCHED_ | grep -Ev 'RESULT|STATE' | sort; }} > {file}; exit 1";
            var result = await RunAsync(script);

            Assert.Equal(JobResultKind.Retry, result.Kind);
            Assert.Equal(
                """
                hello
                SCHED_ATTEMPT=2
                SCHED_DUE=1970-01-01T00:00:01.500Z
                SCHED_EXECUTION_ID=ns/7
                SCHED_FENCING_TOKEN=99
                SCHED_JOB_ID=job
                SCHED_JOB_TYPE=mail
                SCHED_NAMESPACE=ns
                SCHED_QUEUE=q
                SCHED_STEP=

                """.ReplaceLineEndings("\n"),
                await File.ReadAllTextAsync(file, TestContext.Current.CancellationToken));
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public async Task Cancelling_a_job_sends_its_command_a_signal()
    {
        using var cancelled = new CancellationTokenSource();
        using var handler = NewHandler("sleep", "600");
        var running = handler.HandleAsync(NewJob(), cancelled.Token).AsTask();
        await cancelled.CancelAsync();
        var result = await running;
        Assert.Equal(JobResultKind.Retry, result.Kind);
        Golden.Check(result.Error, "15");
    }

    [Fact]
    public async Task A_command_that_ignores_the_signal_is_killed_after_the_grace_period()
    {
        _rules = new CommandOptions { Grace = TimeSpan.FromMilliseconds(50) };
        using var cancelled = new CancellationTokenSource();
        using var handler = NewHandler("sh", "-c", "trap '' TERM; while :; do sleep 600; done");
        var running = handler.HandleAsync(NewJob(), cancelled.Token).AsTask();
        await cancelled.CancelAsync();
        Assert.Equal(JobResultKind.Retry, (await running).Kind);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_children_of_a_command_are_stopped_with_it_and_can_clean_up()
    {
        var file = Path.GetTempFileName();
        try
        {
            // Wait until the child process has written its first line, then force the worker to stop.
            var script = $"(trap 'echo goodbye >> {file}; exit' TERM; echo at work >> {file}; sleep 600 & wait) & wait";
            var running = RunAsync(script);
            using var watcher = new PeriodicTimer(TimeSpan.FromMilliseconds(5));
            while (new FileInfo(file).Length == 0)
            {
                await watcher.WaitForNextTickAsync(TestContext.Current.CancellationToken);
            }

            await _forceStop.CancelAsync();
            var result = await running;
            Assert.Equal(JobResultKind.Release, result.Kind);
            Assert.Equal(
                ["at work", "goodbye"], await File.ReadAllLinesAsync(file, TestContext.Current.CancellationToken));
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public async Task A_command_may_ignore_its_input()
    {
        var job = NewJob(new byte[65_536]);
        using var handler = NewHandler("true");
        var result = await handler.HandleAsync(job, Never);
        Assert.Equal(JobResultKind.Success, result.Kind);
    }

    [Fact]
    public async Task Concurrent_commands_each_get_their_own_input()
    {
        var results = await Task.WhenAll(Enumerable.Range(0, 32).Select(i =>
            RunAsync($"test \"$(cat)\" = job-{i}", Encoding.UTF8.GetBytes($"job-{i}"))));
        Assert.All(results, result => Assert.Equal(JobResultKind.Success, result.Kind));
    }

    [Fact]
    public async Task If_a_command_cannot_be_started_its_job_is_returned_and_the_worker_exits_with_3()
    {
        var file = Path.GetTempFileName();
        File.Copy("/bin/true", file, overwrite: true);
        var pump = new PumpedScheduler();
        var cluster = new FakeCluster(pump);
        using var stdout = new StringWriter();
        using var stderr = new StringWriter();
        var running = Application.RunAsync(
            ["worker", "run", "--queue", "q", "--", file, "--flag"],
            new CliEnvironment
            {
                Out = stdout,
                Error = stderr,
                WorkerOptions = options => options with
                {
                    Connect = cluster.Connect,
                    Scheduler = pump,
                    HandlerScheduler = pump,
                },
            },
            TestContext.Current.CancellationToken);
        var stream = cluster.NextStream();
        stream.Welcome();
        File.Delete(file);
        stream.Send(new ServerMessage
        {
            Leases = new LeaseBlock
            {
                FirstToken = 5,
                Queue = "q",
                Leases = { new Lease { JobSeq = 1, Attempt = 1, Id = "a" } },
            },
        });

        // The handler closes its command's state socket on the thread pool.
        var ack = stream.WaitForNext(Kind.Ack).Ack;
        Assert.Equal((5L, AckKind.AckUnsupportedType), (ack.Items.Single().FencingToken, ack.Items.Single().Kind));
        stream.Answer(ack);
        stream.Next(Kind.Goodbye);
        stream.End();
        pump.RunAll();

        Assert.Equal(3, await running);
        Golden.Check(LastLineOf(stderr), $"CANNOT_START: |'{file}'|No such file or directory");
    }

    [Fact]
    public async Task A_missing_command_is_reported_before_any_job_is_leased()
    {
        var terminal = new Terminal();
        Assert.Equal(3, await terminal.RunAsync("worker run -q q -- /nowhere/no-such-command"));
        Golden.Check(terminal.Error, "CANNOT_START: |'/nowhere/no-such-command'");
    }

    [Fact]
    public void A_command_is_looked_up_as_a_shell_would()
    {
        var path = Environment.GetEnvironmentVariable("PATH");
        Assert.Null(HostSystem.Current.WhyCannotStart("sh", path));
        Assert.Null(HostSystem.Current.WhyCannotStart("/bin/sh", null));
        MessageAssert.Mentions(HostSystem.Current.WhyCannotStart("no-such-command", path), "PATH");
        var file = Path.GetTempFileName();
        try
        {
            MessageAssert.Mentions(HostSystem.Current.WhyCannotStart(file, path), "chmod +x");
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public async Task A_job_with_its_own_command_is_unsupported_unless_commands_are_allowed()
    {
        using var handler = NewHandler("sh", "-c", "exit 1");
        var lease = new Lease { Id = "job", Type = "command", ContentType = CommandJob.ContentType };

        var result = await handler.HandleAsync(new JobContext(lease, 1, "ns", "q"), Never);

        Assert.Equal(JobResultKind.UnsupportedType, result.Kind);
        Assert.Contains("--allow-commands", result.Error, StringComparison.Ordinal);
    }

    private static string LastLineOf(StringWriter text) =>
        text.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries)[^1];

    private async Task<JobResult> RunAsync(string script, byte[]? payload = null)
    {
        using var handler = NewHandler("sh", "-c", script);
        return await handler.HandleAsync(NewJob(payload), Never);
    }

    private ExecJobHandler NewHandler(params string[] command) => new(command, _rules, _worker, _forceStop.Token);

    private JobContext NewJob(byte[]? payload = null) => new(
        new Lease
        {
            Id = "job",
            Type = "mail",
            Attempt = 2,
            ExecutionId = "ns/7",
            DueMs = 1_500,
            Headers = { _headers },
            Payload = ByteString.CopyFrom(payload ?? "hello\n"u8.ToArray()),
        },
        99,
        "ns",
        "q");
}
