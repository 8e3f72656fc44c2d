using Sched.Tests.Fakes;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>Recovering from mistakes: the undo commands that schedctl prints, and schedule history.</summary>
public sealed class UndoTests
{
    private const string Before = """
        set: nightly
        schedules:
          - {name: backup, cron: 30 2 * * *, job: {type: backup, queue: night, run_timeout: 2h}}
          - {name: report, every: 90m, job: {type: report}}
          - {name: "it's late", every: 2h, job: {type: report}}
        """;

    private const string After = """
        set: nightly
        schedules:
          - {name: backup, cron: 30 4 * * *, job: {type: backup, queue: nights, run_timeout: 2h}}
          - {name: new, every: 90m, job: {type: report}}
        """;

    private readonly FakeScheduleStore _store = new();

    [Fact]
    public async Task The_printed_command_undoes_an_apply_that_overwrote_pruned_and_created()
    {
        await RunAsync("apply --file -", Before);
        var (was, _) = await RunAsync("schedule export");

        var (_, hint) = await RunAsync("apply --file - --prune --yes", After);
        Assert.NotEqual(was, (await RunAsync("schedule export")).Out);
        Assert.EndsWith("schedctl schedule undo 4-7", hint, StringComparison.Ordinal);
        await RunAsync(hint[(hint.IndexOf("schedctl ", StringComparison.Ordinal) + 9)..]);

        Assert.Equal(was, (await RunAsync("schedule export")).Out);
    }

    [Fact]
    public async Task The_printed_command_names_the_cluster_and_the_namespace()
    {
        await RunAsync("schedule put a --every 1h --type t");

        var (_, hint) = await RunAsync("schedule delete a -n shop -e http://b:1 -e http://c:1");

        Assert.EndsWith(
            "schedctl schedule undo 2 --endpoint http://b:1 --endpoint http://c:1 --namespace shop",
            hint,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_dry_run_and_an_unchanged_file_have_nothing_to_undo()
    {
        await RunAsync("apply --file -", Before);

        Assert.Equal("", (await RunAsync("apply --file -", Before)).Hint);
        Assert.Equal("", (await RunAsync("apply --file - --prune --dry-run", After)).Hint);
        Assert.Equal("", (await RunAsync("schedule delete report -o json")).Hint);
    }

    [Fact]
    public async Task The_history_shows_differences_as_they_are_in_a_file()
    {
        await RunAsync("apply --file -", Before);
        await RunAsync("apply --file -", After);

        var (history, hint) = await RunAsync("schedule history backup --limit 1");

        Golden.Check(history, "anna@laptop (10.0.0.5)|-   queue: night|+   queue: nights");
        Assert.Equal("", hint);
        MessageAssert.Mentions(
            (await RunAsync("schedule history backup")).Hint, "schedctl schedule revert backup --to 1");
    }

    [Fact]
    public async Task The_history_of_all_schedules_is_a_table()
    {
        await RunAsync("apply --file -", Before);
        await RunAsync("schedule delete report");

        Golden.Check((await RunAsync("schedule history --limit 2")).Out, "schedctl schedule undo CHANGE");
    }

    [Fact]
    public async Task A_revert_without_a_revision_restores_the_previous_definition()
    {
        await RunAsync("apply --file -", Before);
        await RunAsync("apply --file -", After);

        await RunAsync("schedule revert backup");
        Assert.Contains("30 2 * * *", (await RunAsync("schedule get backup")).Out, StringComparison.Ordinal);
        await RunAsync("schedule revert backup");
        Assert.Contains("30 4 * * *", (await RunAsync("schedule get backup")).Out, StringComparison.Ordinal);

        await RunAsync("schedule delete backup");
        var (_, hint) = await RunAsync("schedule revert backup");
        Assert.Contains("30 4 * * *", (await RunAsync("schedule get backup")).Out, StringComparison.Ordinal);
        Assert.Contains("schedctl schedule trigger backup", hint, StringComparison.Ordinal);
        Assert.Equal(2, await NewTerminal("").RunAsync("schedule revert new"));
    }

    [Fact]
    public async Task A_range_undoes_only_the_changes_in_it()
    {
        await RunAsync("apply --file -", Before);
        await RunAsync("apply --file - --prune --yes", After);

        await RunAsync("schedule undo 6-ff");

        var (now, _) = await RunAsync("schedule export");
        Assert.Contains("name: report", now, StringComparison.Ordinal);
        Assert.Contains("30 4 * * *", now, StringComparison.Ordinal);
        var terminal = NewTerminal("");
        Assert.Equal(2, await terminal.RunAsync("schedule undo 100-200"));
        Golden.Check(terminal.Error, "100-200");
    }

    [Theory]
    [InlineData("x1")]
    [InlineData("5-4")]
    [InlineData("1-2-3")]
    [InlineData("0")]
    public async Task An_invalid_change_number_is_rejected(string change)
    {
        var terminal = NewTerminal("");

        Assert.Equal(2, await terminal.RunAsync("schedule", "undo", change));
        Golden.Check(terminal.Error, $"'{change}'");
    }

    // Runs a command and returns its output and undo hint. The hint is the last line, if that contains "To ".
    private async Task<(string Out, string Hint)> RunAsync(string line, string input = "")
    {
        var terminal = NewTerminal(input);
        Assert.Equal(0, await terminal.RunAsync(line));
        Assert.Matches(@"\A(Namespace: \w+\s+)?\z", terminal.Error);
        var last = terminal.Out.TrimEnd('\n').Split('\n')[^1];
        return (terminal.Out, last.Contains("To ", StringComparison.Ordinal) ? last : "");
    }

    private Terminal NewTerminal(string input)
    {
        var terminal = new Terminal { Input = input };
        terminal.Cluster.Serve = _store.Serve;
        return terminal;
    }
}
