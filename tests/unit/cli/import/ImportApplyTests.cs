using System.Text;
using Sched.Tests.Fakes;
using Sched.Tests.Wording;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>Tests re-importing and re-applying a crontab after it has been edited.</summary>
public sealed class ImportApplyTests
{
    private const string Backup = "0 1 * * * /opt/backup.sh\n";

    private readonly FakeScheduleStore _store = new();

    [Fact]
    public async Task Two_hosts_with_equal_scripts_keep_their_own_schedules()
    {
        await ImportAsync(Backup, "--host web1 --user ops");
        await ImportAsync(Backup, "--host web2 --user ops");
        await ImportAsync(Backup, "--host web2 --user deploy");

        Assert.Equal(
            ["web1-ops", "web2-deploy", "web2-ops"],
            _store.All.Select(static schedule => schedule.Spec.Job.Queue).Order());
        Assert.All(_store.All, static schedule =>
        {
            Assert.Equal(schedule.Spec.Job.Queue, schedule.Spec.Set);
            var host = schedule.Spec.Job.Queue[..4];
            Assert.StartsWith($"{host}-backup.sh-", schedule.Spec.Name, StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task A_crontab_from_cron_without_a_host_belongs_to_this_machine()
    {
        await ImportAsync(Backup, "");
        Assert.StartsWith($"{Environment.MachineName}-", Assert.Single(_store.All).Spec.Name, StringComparison.Ordinal);

        var terminal = new Terminal();
        Assert.Equal(2, await terminal.RunAsync("import crontab web1.cron --timezone UTC"));
        MessageAssert.Mentions(terminal.Error, "--host");
    }

    [Fact]
    public async Task Removing_a_line_deletes_only_its_own_schedule()
    {
        const string Before = "0 1 * * * /opt/job --only a\n0 2 * * * /opt/job --only b\n0 3 * * * /opt/job --only c\n";
        await ImportAsync(Before);
        var before = Commands();
        await RunAsync($"schedule pause {before["/opt/job --only c"]}");

        await ImportAsync(Before.Replace("0 1 * * * /opt/job --only a\n", "", StringComparison.Ordinal));

        Assert.True(before.Remove("/opt/job --only a"));
        Assert.Equal(before, Commands());
        Assert.Equal(before["/opt/job --only c"], Assert.Single(Paused()));
    }

    [Fact]
    public async Task Changing_the_time_keeps_the_schedule_paused()
    {
        await ImportAsync(Backup);
        var name = Assert.Single(_store.All).Spec.Name;
        await RunAsync($"schedule pause {name}");

        await ImportAsync("# moved\n\n30 4 * * *   /opt/backup.sh\n");

        Assert.Equal(name, Assert.Single(Paused()));
        Assert.Equal("30 4 * * *", Assert.Single(_store.All).Spec.Times.Cron.Single());
    }

    [Fact]
    public async Task A_command_at_several_times_is_one_schedule_and_stays_paused_when_a_time_is_removed()
    {
        await ImportAsync("0 7 * * * /opt/a\n0 13 * * * /opt/a\n0 19 * * * /opt/b\n0 19 * * * /opt/a\n");
        Assert.Equal(["0 7 * * *", "0 13 * * *", "0 19 * * *"], Assert.Single(_store.All, IsOfA).Spec.Times.Cron);
        var name = Assert.Single(_store.All, IsOfA).Spec.Name;
        await RunAsync($"schedule pause {name}");

        await ImportAsync("0 13 * * * /opt/a\n0 19 * * * /opt/b\n0 19 * * * /opt/a\n");

        Assert.Equal(name, Assert.Single(Paused()));
        Assert.Equal(["0 13 * * *", "0 19 * * *"], Assert.Single(_store.All, IsOfA).Spec.Times.Cron);
    }

    [Fact]
    public async Task A_command_with_other_variables_stays_paused_when_a_line_before_it_is_removed()
    {
        const string Tokyo = "CRON_TZ=Asia/Tokyo\n0 7 * * * /opt/a\n";
        const string Rome = "CRON_TZ=Europe/Rome\n0 7 * * * /opt/a\n";
        const string Oslo = "CRON_TZ=Europe/Oslo\n0 7 * * * /opt/a\n";
        await ImportAsync(Tokyo + Rome + Oslo);
        Assert.Equal(3, _store.All.Count);
        var name = Assert.Single(_store.All, static schedule => schedule.Spec.Times.TimeZone == "Europe/Oslo")
            .Spec.Name;
        await RunAsync($"schedule pause {name}");

        await ImportAsync(Tokyo + Oslo);

        Assert.Equal(name, Assert.Single(Paused()));
        Assert.Equal(
            "Europe/Oslo", Assert.Single(_store.All, schedule => schedule.Spec.Name == name).Spec.Times.TimeZone);
    }

    [Fact]
    public async Task Changing_MAILTO_keeps_the_schedules_paused()
    {
        await ImportAsync($"MAILTO=ann\n{Backup}");
        await RunAsync($"schedule pause {Assert.Single(_store.All).Spec.Name}");
        await ImportAsync($"MAILTO=bob\n{Backup}");
        Assert.Equal(Assert.Single(_store.All).Spec.Name, Assert.Single(Paused()));
    }

    [Fact]
    public async Task Lines_beyond_the_limit_of_times_per_schedule_are_rejected()
    {
        var lines = string.Concat(Enumerable.Range(0, 101).Select(static i => $"{i % 60} {i / 60} * * * /opt/a\n"));
        var terminal = new Terminal { Input = lines };
        Assert.Equal(1, await terminal.RunAsync("import crontab - --timezone UTC"));
        Golden.Check(terminal.Error.Trim(), "101|1|100");
    }

    [Theory]
    [InlineData("set: other\n", "'other'")]
    [InlineData("", "")]
    public async Task A_schedule_of_another_set_is_not_taken_over_unless_asked_for(string owner, string data)
    {
        const string Schedule = "schedules: [{name: a, every: 5m, job: {type: t}}]";
        await ApplyAsync($"{owner}{Schedule}");

        var rejected = await ApplyAsync($"set: mine\n{Schedule}", exitCode: 1);
        MessageAssert.Mentions(rejected, "OWNED_BY_OTHER_SET: |'a'");
        Golden.Check(rejected, data);
        var foreseen = await ApplyAsync($"set: mine\n{Schedule}", "--dry-run", 1);
        Assert.Contains("OWNED_BY_OTHER_SET", foreseen, StringComparison.Ordinal);
        Assert.NotEqual("mine", Assert.Single(_store.All).Spec.Set);

        await ApplyAsync($"set: mine\n{Schedule}", "--take-over");
        Assert.Equal("mine", Assert.Single(_store.All).Spec.Set);
    }

    [Fact]
    public async Task A_file_without_a_set_changes_its_own_schedules()
    {
        await ApplyAsync("{name: a, every: 5m, job: {type: t}}");
        await ApplyAsync("{name: a, every: 6m, job: {type: t}}");
        Assert.Equal("6m", Assert.Single(_store.All).Spec.Times.Every.Single());
    }

    [Fact]
    public async Task Each_set_in_a_multi_document_file_is_pruned()
    {
        const string Both = "set: x\nschedules: [{0}]\n---\nset: y\nschedules: [{1}]";
        const string Gone = ", {name: gone-$, every: 5m, job: {type: t}}";
        const string Kept = "{name: kept-$, every: 5m, job: {type: t}}";
        string Text(string more) => Both
            .Replace("{0}", (Kept + more).Replace('$', 'x'), StringComparison.Ordinal)
            .Replace("{1}", (Kept + more).Replace('$', 'y'), StringComparison.Ordinal);
        await ApplyAsync(Text(Gone));
        await ApplyAsync(Text(""), "--prune --yes");
        Assert.Equal(["kept-x", "kept-y"], _store.All.Select(static schedule => schedule.Spec.Name));
    }

    [Fact]
    public async Task Omitted_schedules_and_lost_paused_state_are_reported()
    {
        const string Kept = "set: x\nschedules: [{name: kept, every: 5m, job: {type: t}}]";
        await ApplyAsync(Kept[..^1] + ", {name: old, every: 5m, job: {type: t}}]");
        Golden.Check(await ApplyAsync(Kept), "old");

        await RunAsync("schedule pause old");
        var pruned = await ApplyAsync(Kept, "--prune --yes");
        Golden.Check(pruned, "old");
    }

    [Fact]
    public async Task Missing_namespaces_are_reported_together_and_can_be_created()
    {
        const string Text = """
            schedules:
              - {name: a, every: 5m, job: {type: t}}
              - {name: b, namespace: shop, every: 5m, job: {type: t}}
              - {name: c, namespace: billing, every: 5m, job: {type: t}}
            """;
        _store.MissingNamespaces.UnionWith(["shop", "billing"]);

        var terminal = new Terminal { Input = Text };
        terminal.Cluster.Serve = _store.Serve;
        Assert.Equal(1, await terminal.RunAsync("apply --file -"));
        Assert.StartsWith("NAMESPACE_NOT_FOUND: ", terminal.Error, StringComparison.Ordinal);
        MessageAssert.Mentions(terminal.Error, "shop, billing|--create-namespaces");
        Assert.Empty(_store.All);

        var foreseen = await ApplyAsync(Text, "--create-namespaces --dry-run");
        Golden.Check(foreseen, "'shop'");
        Assert.Equal(2, _store.MissingNamespaces.Count);

        await ApplyAsync(Text, "--create-namespaces");
        Assert.Empty(_store.MissingNamespaces);
        Assert.Equal(3, _store.All.Count);
    }

    [Theory]
    [InlineData("apply --file FILE --prune", "n", 1, 6)]
    [InlineData("apply --file FILE --prune", "y", 0, 5)]
    [InlineData("apply --file FILE --prune --yes", "", 0, 5)]
    [InlineData("schedule delete --label team=x", "n", 1, 6)]
    [InlineData("schedule delete --label team=x", "y", 0, 5)]
    [InlineData("schedule delete --label team=x --yes", "", 0, 5)]
    [InlineData("schedule delete old", "", 0, 5)]
    public async Task Deleting_schedules_that_are_not_named_explicitly_needs_confirmation(
        string line, string answer, int exitCode, int left)
    {
        const string Job = "every: 5m, job: {type: t}";
        var kept = $"set: s\nschedules:\n{string.Concat("abcde".Select(static c => $"- {{name: {c}, {Job}}}\n"))}";
        await ApplyAsync(kept + $"- {{name: old, labels: {{team: x}}, {Job}}}\n");
        var file = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(file, kept, TestContext.Current.CancellationToken);
            var terminal = new Terminal { HasPerson = true, Input = answer };
            terminal.Cluster.Serve = _store.Serve;
            Assert.Equal(exitCode, await terminal.RunAsync(line.Replace("FILE", file, StringComparison.Ordinal)));
            Assert.Equal(left, _store.All.Count);
            Assert.Equal(answer.Length > 0, terminal.Error.Contains("[y/N]", StringComparison.Ordinal));
            MessageAssert.Mentions(terminal.Error, answer.Length > 0 ? "old" : "");
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public async Task Without_a_terminal_schedules_are_deleted_by_label_only_with_yes()
    {
        var terminal = new Terminal();
        Assert.Equal(2, await terminal.RunAsync("schedule delete --label team=x"));
        Golden.Check(terminal.Error, "--yes");
        Assert.Empty(terminal.Cluster.Endpoints);
    }

    [Fact]
    public async Task Work_omitted_by_an_import_is_reported()
    {
        var terminal = new Terminal
        {
            Input = """
                kind: CronJob
                metadata: {name: backup}
                spec:
                  schedule: 0 2 * * *
                  jobTemplate:
                    spec:
                      template:
                        spec:
                          initContainers: [{name: wait-for-db, image: i}, {name: fetch, image: i}]
                          containers: [{name: b, command: [backup]}]
                """,
        };
        Assert.Equal(0, await terminal.RunAsync("import kubernetes - --as-commands --timezone Etc/UTC"));
        Golden.Check(terminal.Error, "backup|'wait-for-db', 'fetch'");
        Assert.Matches("# difference: .*'wait-for-db'", terminal.Out);
    }

    [Fact]
    public async Task A_command_stays_paused_when_it_is_added_in_another_zone()
    {
        const string Berlin = "CRON_TZ=Europe/Berlin\n* * * * * /opt/a\n";
        await ImportAsync(Berlin);
        var paused = Assert.Single(_store.All).Spec.Name;
        await RunAsync($"schedule pause {paused}");

        await ImportAsync($"CRON_TZ=America/New_York\n0 9 * * * /opt/a\n{Berlin}");

        Assert.Equal(2, _store.All.Count);
        Assert.Equal([paused], Paused());
        Assert.Equal("* * * * *", _store.All.Single(schedule => schedule.Spec.Name == paused).Spec.Times.Cron.Single());
    }

    private static bool IsOfA(Schedule schedule) =>
        schedule.Spec.Job.Payload.ToStringUtf8().Contains("/opt/a", StringComparison.Ordinal);

    private SortedDictionary<string, string> Commands() => new(
        _store.All.ToDictionary(
            static schedule => Encoding.UTF8.GetString(schedule.Spec.Job.Payload.Span).Split('"')[7],
            static schedule => schedule.Spec.Name),
        StringComparer.Ordinal);

    private IEnumerable<string> Paused() => _store.All
        .Where(static schedule => schedule.State == ScheduleState.Paused)
        .Select(static schedule => schedule.Spec.Name);

    private async Task ImportAsync(string crontab, string options = "--host web1 --user ops") => await ApplyAsync(
        await RunAsync($"import crontab - --timezone Europe/Berlin --daemon cronie {options}", crontab),
        "--prune --yes");

    private Task<string> ApplyAsync(string yaml, string options = "", int exitCode = 0) =>
        RunAsync($"apply --file - {options}", yaml, exitCode);

    private async Task<string> RunAsync(string line, string input = "", int exitCode = 0)
    {
        var terminal = new Terminal { Input = input };
        terminal.Cluster.Serve = _store.Serve;
        Assert.Equal((exitCode, ""), (await terminal.RunAsync(line), terminal.Error));
        return terminal.Out;
    }
}
