using System.Globalization;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Programs;

/// <summary>Migrates a once-a-minute crontab line to a real cluster and back.</summary>
public sealed class CronCutoverTests(OneNode node) : IClassFixture<OneNode>
{
    // A fake cron daemon that reads its crontab at the start of each minute. It redirects its output so that a leftover
    // 'sleep' process cannot hold the output pipe open and block the test.
    private const string Cron = """
        exec > /dev/null 2>&1
        while true; do
          sleep $((60 - $(date +%s) % 60))
          sed -n 's/^\* \* \* \* \* //p' lines | sh
          date -u -Iminutes > looked
        done
        """;

    private const string Crontab = """
        #!/bin/sh
        cd "$(dirname "$0")"
        [ "$1" = -u ] && shift 2
        case $1 in -l) cat lines;; -) cat > new && mv new lines;; esac
        """;

    private string Lines => Path.Combine(node.Dir, "lines");

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Each_minute_runs_once_during_a_migration_and_its_rollback()
    {
        var (before, added) = ($"MAILTO=ops\n{LineOf("a")}@reboot x\n", LineOf("b"));
        await WriteAsync(before);
        using var cron = new RunningProgram("sh", ["-c", Cron], directory: node.Dir);
        using var worker = StartWorker();

        await RunAsync("migrate");
        await File.AppendAllTextAsync(Lines, added, TestContext.Current.CancellationToken);
        await Eventually.Holds(() => RunsOf("a").Any(IsBySched), "the cluster runs the line");
        await RunAsync("restore");
        Assert.Equal(before + added, await File.ReadAllTextAsync(Lines, TestContext.Current.CancellationToken));
        await Eventually.Holds(() => !IsBySched(RunsOf("a")[^1]) && RunsOf("b").Length == 2, "cron runs the lines");

        AssertEachMinuteOnce("a");
        AssertEachMinuteOnce("b");
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Each_minute_runs_once_after_Ansible_rewrites_a_line()
    {
        var lines = $"#Ansible: feed the cat\n{LineOf("c")}";
        await WriteAsync(lines);
        using var cron = new RunningProgram("sh", ["-c", Cron], directory: node.Dir);
        using var worker = StartWorker();

        await RunAsync("migrate");
        await Eventually.Holds(
            () => RunsOf("c") is [.., var last] && IsBySched(last) && RunsOf("looked") is [var minute]
                && last.StartsWith(minute, StringComparison.Ordinal),
            "the cluster runs the line, and cron has passed over it in the same minute");
        await WriteAsync(lines);
        await Eventually.Holds(() => !IsBySched(RunsOf("c")[^1]), "cron runs the line");
        await Eventually.HoldsAsync(
            async () => MessageData.HasLine(
                (await node.RunAsync("job", "list", "--failed", "-o", "json")).Out, "line 2", "schedctl cron migrate"),
            "the cluster leaves a run to cron, and says so");
        await RunAsync("migrate");
        await Eventually.Holds(() => IsBySched(RunsOf("c")[^1]), "the cluster runs the line again");

        AssertEachMinuteOnce("c");
    }

    private void AssertEachMinuteOnce(string name)
    {
        DateTime[] minutes = [.. RunsOf(name).Select(static run => DateTime.Parse(
            run.Split(' ')[0], CultureInfo.InvariantCulture)).Order()];
        Assert.Equal(minutes.Select((_, i) => minutes[0].AddMinutes(i)), minutes);
    }

    private async Task WriteAsync(string lines)
    {
        await File.WriteAllTextAsync(Lines, lines, TestContext.Current.CancellationToken);
        var crontab = Path.Combine(node.Dir, "crontab");
        await File.WriteAllTextAsync(crontab, Crontab, TestContext.Current.CancellationToken);
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(crontab, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
    }

    private RunningProgram StartWorker()
    {
        var queue = $"{Environment.MachineName}-{Environment.UserName}";
        string[] users = Environment.IsPrivilegedProcess ? ["--users", Environment.UserName] : [];
        return StartHere(["worker", "run", "--queue", queue, "--allow-commands", .. users]);
    }

    private static bool IsBySched(string run) => run.EndsWith(" Sched", StringComparison.Ordinal);

    private string LineOf(string name) =>
        "* * * * * echo $(date -u -Iminutes -d \"${SCHED_SCHEDULED_FIRE_TIME:-now}\") "
        + "${SCHED_SCHEDULED_FIRE_TIME:+Sched} >> "
        + $"{node.Dir}/{name}\n";

    private string[] RunsOf(string name) =>
        File.Exists(Path.Combine(node.Dir, name)) ? File.ReadAllLines(Path.Combine(node.Dir, name)) : [];

    private async Task RunAsync(string command)
    {
        using var program = StartHere("cron", command, "--yes");
        var end = await program.EndAsync();
        Assert.True(end.ExitCode == 0, end.Out + end.Error);
    }

    /// <summary>Starts schedctl with the test directory first in PATH, so that it uses the test's crontab.</summary>
    private RunningProgram StartHere(params string[] arguments) => new(
        Checkout.Schedctl, arguments, node.Endpoint, directory: null,
        ("PATH", $"{node.Dir}:{Environment.GetEnvironmentVariable("PATH")}"));
}
