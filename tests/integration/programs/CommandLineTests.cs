using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Programs;

/// <summary>Runs schedctl against a real node, as a user would.</summary>
public sealed class CommandLineTests(OneNode node) : IClassFixture<OneNode>
{
    [Fact]
    [Trait("Category", "Heavy")]
    public async Task With_wait_the_exit_code_reflects_the_job_outcome()
    {
        using var worker = node.Start(
            "worker", "run", "-q", "wait", "--dead-on", "100", "--", "sh", "-c", "exit $(cat)");
        await SubmitAsync("good", "wait", "0");
        await SubmitAsync("bad", "wait", "100");
        await SubmitAsync("late", "nobody", "0");

        Assert.Equal(0, (await node.RunAsync("job", "get", "good", "--wait", "--timeout", "30s")).ExitCode);
        Assert.Equal(10, (await node.RunAsync("job", "get", "bad", "--wait", "--timeout", "30s")).ExitCode);
        var late = await node.RunAsync("job", "get", "late", "--wait", "--timeout", "100ms");
        Assert.Equal(5, late.ExitCode);
        MessageAssert.Has(late.Error, "STILL_WAITING", "'late'", "READY", "100ms");
    }

    [Fact]
    public async Task The_next_attempt_of_a_command_reads_the_state_that_it_saved()
    {
        const string Script = """
            if [ "$SCHED_ATTEMPT" = 1 ]; then "$0" job save 17 --step load; exit 1; fi
            printf '%s at %s' "$SCHED_STEP" "$(cat "$SCHED_STATE_FILE")" > "$SCHED_RESULT_FILE"
            """;
        using var worker = node.Start("worker", "run", "-q", "resume", "--", "sh", "-c", Script, Checkout.Schedctl);
        var submit = await node.RunAsync(
            "job", "submit", "-t", "t", "-q", "resume", "--id", "resumed", "--retry-delays", "10ms");
        Assert.True(submit.ExitCode == 0, submit.Error);

        var end = await node.RunAsync("job", "get", "resumed", "--wait", "--timeout", "30s", "-o", "json");

        var job = JsonNode.Parse(end.Out)!;
        Assert.Equal(("load at 17", 2), ((string)job["result"]!, (int)job["attempts"]!));
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task An_interrupted_worker_finishes_its_command_and_releases_prefetched_jobs()
    {
        const string Script = "echo at work; until [ -e $0 ]; do sleep 0.05; done; echo finished";
        var gate = Path.Combine(node.Dir, "gate");
        using var worker = node.Start(
            "worker", "run", "-q", "stop", "--prefetch", "4", "--", "sh", "-c", Script, gate);
        await SubmitAsync("running", "stop", "");
        await worker.WaitForOutputAsync("at work");
        await SubmitAsync("waiting", "stop", "");

        worker.Signal(UnixSignal.Interrupt);
        await worker.WaitForOutputAsync("Ctrl-C");
        await File.WriteAllTextAsync(gate, "", TestContext.Current.CancellationToken);
        var end = await worker.EndAsync();

        Assert.Equal(0, end.ExitCode);
        Assert.Contains("finished", end.Out, StringComparison.Ordinal);
        Assert.Equal(("SUCCEEDED", 1), await StateAsync("running"));
        Assert.Equal(("READY", 0), await StateAsync("waiting"));
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_worker_running_as_PID_1_reaps_zombie_processes()
    {
        // The script orphans a child process, then prints the number of zombie processes.
        const string Script = "(true &); cat /proc/[0-9]*/stat | grep -c ') Z '; true";
        Assert.SkipUnless(NetworkHosts.ArePossible, "It takes root to make a container.");
        using var worker = new RunningProgram(
            "unshare",
            [
                "--pid", "--fork", "--mount-proc", "--kill-child", Checkout.Schedctl, "worker", "run",
                "-q", "container", "--keep-output", "always", "--", "sh", "-c", Script,
            ],
            node.Endpoint);
        await SubmitAsync("left-0", "container", "");
        Assert.Equal(0, (await node.RunAsync("job", "get", "left-0", "--wait")).ExitCode);

        var count = 0;
        await Eventually.HoldsAsync(
            async () =>
            {
                var id = $"left-{++count}";
                await SubmitAsync(id, "container", "");
                var job = (await node.RunAsync("job", "get", id, "--wait", "-o", "json")).Out;
                return JsonDocument.Parse(job).RootElement.GetProperty("result").GetString() == "0\n";
            },
            "no process is left over");
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_second_interrupt_stops_the_command_and_its_attempt_does_not_count()
    {
        using var worker = node.Start(
            "worker", "run", "-q", "hurry", "--", "sh", "-c", "echo at work; sleep 600; echo finished");
        await SubmitAsync("hurried", "hurry", "");
        await worker.WaitForOutputAsync("at work");

        worker.Signal(UnixSignal.Interrupt);
        await worker.WaitForOutputAsync("Ctrl-C");
        worker.Signal(UnixSignal.Interrupt);
        var end = await worker.EndAsync();

        Assert.Equal(0, end.ExitCode);
        Assert.DoesNotContain("finished", end.Out, StringComparison.Ordinal);
        Assert.Equal(("READY", 0), await StateAsync("hurried"));
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task Cancelling_a_job_terminates_its_command()
    {
        const string Script = "trap 'echo told; exit 1' TERM; echo at work; sleep 600 & wait";
        using var worker = node.Start("worker", "run", "-q", "cancel", "--", "sh", "-c", Script);
        await SubmitAsync("cancelled", "cancel", "");
        await worker.WaitForOutputAsync("at work");

        Assert.Equal(0, (await node.RunAsync("job", "cancel", "cancelled")).ExitCode);
        await worker.WaitForOutputAsync("told");
        Assert.Equal(11, (await node.RunAsync("job", "get", "cancelled", "--wait", "--timeout", "30s")).ExitCode);
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task The_forecast_counts_a_job_in_its_minute_until_it_is_cancelled()
    {
        // No job of another test is due in seven hours, and no daily schedule of another test at half past.
        var now = DateTimeOffset.UtcNow;
        var due = now.AddHours(7).AddMinutes(30 - now.Minute);
        foreach (var id in (string[])["first", "second"])
        {
            Assert.Equal(0, (await node.RunAsync(
                "job", "submit", "-t", "t", "--id", id, "--due", $"{due:O}")).ExitCode);
        }

        Assert.Equal("2", await CountAsync());
        Assert.Equal(0, (await node.RunAsync("job", "cancel", "first")).ExitCode);
        Assert.Equal("1", await CountAsync());

        async Task<string?> CountAsync()
        {
            using var json = JsonDocument.Parse((await node.RunAsync("forecast", "-o", "json")).Out);
            var minute = (due - json.RootElement.GetProperty("from").GetDateTimeOffset()).TotalMinutes;
            return json.RootElement.GetProperty("due")[(int)minute].GetString();
        }
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_schedule_without_a_timely_success_is_late_until_it_succeeds()
    {
        var put = await node.RunAsync(
            "schedule", "put", "heartbeat", "--every", "1s", "-t", "beat", "-q", "beats", "--late-after", "1s");
        Assert.True(put.ExitCode == 0, put.Error);

        await Eventually.HoldsAsync(IsLateAsync, "the schedule is late");
        using var worker = node.Start("worker", "run", "-q", "beats", "--", "true");
        await Eventually.HoldsAsync(async () => !await IsLateAsync(), "the schedule has succeeded");
        Assert.Equal(0, (await node.RunAsync("schedule", "delete", "heartbeat")).ExitCode);

        async Task<bool> IsLateAsync() => (await node.RunAsync("schedule", "list", "--late")).Out.Contains(
            "heartbeat", StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task An_update_changes_the_given_options_and_keeps_the_rest()
    {
        Assert.Equal(0, (await node.RunAsync(
            "schedule", "put", "report", "--cron", "0 3 * * *", "--timezone", "Europe/Berlin", "-t", "report",
            "--overlap",
            "allow-all", "--payload", "all")).ExitCode);
        Assert.Equal(0, (await node.RunAsync("schedule", "update", "report", "--cron", "0 4 * * *")).ExitCode);

        using var json = JsonDocument.Parse((await node.RunAsync("schedule", "get", "report", "-o", "json")).Out);
        Assert.Equal("0 4 * * *", json.RootElement.GetProperty("cron")[0].GetString());
        Assert.Equal("Europe/Berlin", json.RootElement.GetProperty("time_zone").GetString());
        Assert.Equal("report", json.RootElement.GetProperty("job").GetProperty("type").GetString());
        Assert.Equal("ALLOW_ALL", json.RootElement.GetProperty("overlap").GetString());

        var missing = await node.RunAsync("schedule", "update", "nobody", "--cron", "0 4 * * *");
        Assert.Equal(1, missing.ExitCode);
        Assert.Contains("SCHEDULE_NOT_FOUND", missing.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cluster_status_shows_the_leader_and_its_log_and_disk_usage()
    {
        await SubmitAsync("any", "status", "");
        var status = await node.RunAsync("cluster", "status", "-o", "json");
        Assert.Equal(0, status.ExitCode);
        using var json = JsonDocument.Parse(status.Out);
        Assert.Equal("n1", json.RootElement.GetProperty("leader").GetString());
        var member = json.RootElement.GetProperty("members")[0];
        Assert.Equal("n1", member.GetProperty("name").GetString());
        Assert.Equal(NumberOf("commit_index"), NumberOf("applied_index"));
        Assert.InRange(NumberOf("commit_index"), 1, NumberOf("last_index"));
        Assert.All(
            ["retained_entries", "log_bytes", "disk_free_bytes"], field => Assert.True(NumberOf(field) > 0, field));

        long NumberOf(string field) => long.Parse(member.GetProperty(field).GetString()!, CultureInfo.InvariantCulture);
    }

    private async Task SubmitAsync(string id, string queue, string payload)
    {
        var submit = await node.RunAsync(
            "job", "submit", "-t", "t", "-q", queue, "--id", id, "--payload", payload);
        Assert.True(submit.ExitCode == 0, submit.Error);
    }

    private async Task<(string? State, int Attempts)> StateAsync(string id)
    {
        var job = JsonNode.Parse((await node.RunAsync("job", "get", id, "-o", "json")).Out)!;
        return ((string?)job["state"], (int?)job["attempts"] ?? 0);
    }
}
