using System.Text.RegularExpressions;
using Sched.Tests.Fakes;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>Migrates and restores crontab lines that are due every minute.</summary>
public sealed class CronMigrationTests
{
    // The prefix with which 'cron migrate' comments out a crontab line. It must not change, because 'cron restore'
    // parses it.
    private const string Mark = "# moved to Sched as ";
    private const string Before = "MAILTO=ops\n\n# Feeds the cat\n  * * * * *  x\n* * * * * a\n@reboot start\n";

    // An upper bound on the number of calls that one command makes.
    private const int MaxCalls = 30;

    private readonly CronHost _host = new() { Crontab = Before };

    [Theory]
    [InlineData(59, 0)]
    [InlineData(0, 59)]
    [InlineData(30, 30)]
    [InlineData(44, 46)]
    public async Task An_every_minute_line_is_migrated_and_restored_without_a_missed_or_duplicate_run(
        int there, int back)
    {
        _host.WaitUntil(there);
        await _host.RunAsync("migrate --yes");
        Assert.Contains($"\n{Mark}", _host.Crontab, StringComparison.Ordinal);
        _host.Crontab += "* * * * * b\n";
        var added = _host.Runs.Count;
        _host.Wait(TimeSpan.FromMinutes(2));
        Assert.Equal(["Sched", "cron"], _host.Runs[added..].Select(static run => run.By).Distinct().Order());

        _host.WaitUntil(back);
        await _host.RunAsync("restore --yes");
        Assert.Equal(Before + "* * * * * b\n", _host.Crontab);
        _host.Wait(TimeSpan.FromMinutes(2));

        Assert.Equal("cron", _host.Runs[^1].By);
        AssertEachMinuteOnce("a");
        AssertEachMinuteOnce("b");
    }

    [Theory]
    [InlineData("cronie", "", "Asia/Tokyo")]
    [InlineData("cron", "", "Europe/Berlin")]
    [InlineData("busybox", "--daemon debian", "Europe/Berlin")]
    [InlineData("busybox", "", null)]
    public async Task A_line_with_CRON_TZ_keeps_the_zone_in_which_this_machine_runs_it(
        string package, string options, string? zone)
    {
        (_host.Package, _host.Crontab) = (package, "CRON_TZ=Asia/Tokyo\n0 7 * * * a\n");

        await _host.RunAsync($"migrate --yes --timezone Europe/Berlin {options}", exitCode: zone is null ? 2 : 0);

        Assert.Equal(zone, _host.Schedules.SingleOrDefault()?.Spec.Times.TimeZone);
    }

    [Theory]
    [InlineData("migrate", "migrate", false)]
    [InlineData("migrate", "migrate", true)]
    [InlineData("migrate", "restore", false)]
    [InlineData("migrate", "restore", true)]
    [InlineData("restore", "restore", false)]
    [InlineData("restore", "restore", true)]
    [InlineData("restore", "migrate", false)]
    [InlineData("restore", "migrate", true)]
    public async Task A_command_killed_at_any_point_runs_no_line_twice_and_the_next_command_recovers(
        string killed, string next, bool isAfterCall)
    {
        for (var (call, isKilled) = (1, true); isKilled; call++)
        {
            Assert.InRange(call, 1, MaxCalls);
            var host = new CronHost { Crontab = Before };
            host.WaitUntil(50);
            if (killed == "restore")
            {
                await host.RunAsync("migrate --yes");
            }

            host.KillAt(host.Calls + call, isAfterCall);
            isKilled = await Record.ExceptionAsync(() => host.RunAsync($"{killed} --yes")) is not null;
            host.KillAt(int.MaxValue, isAfterCall);
            host.Wait(TimeSpan.FromMinutes(3));
            await host.RunAsync($"{next} --yes");
            var last = host.Runs.Count;
            host.Wait(TimeSpan.FromMinutes(3));

            Assert.Equal(host.Runs.Select(static run => run with { By = "" }).Distinct().Count(), host.Runs.Count);
            var by = next == "migrate" ? "Sched" : "cron";
            Assert.Equal(
                ["a", "a", "a", "x", "x", "x"],
                host.Runs[last..].Where(run => run.By == by).Select(static run => run.Command).Order());
        }
    }

    [Theory]
    [InlineData("migrate")]
    [InlineData("restore")]
    public async Task A_slow_call_causes_no_missed_run(string command)
    {
        var isSlow = true;
        for (var call = 1; isSlow; call++)
        {
            Assert.InRange(call, 1, MaxCalls);
            var host = new CronHost { Crontab = Before };
            host.WaitUntil(20);
            if (command == "restore")
            {
                await host.RunAsync("migrate --yes");
            }

            var slow = host.Calls + call;
            host.SlowCall = slow;
            await host.RunAsync($"{command} --yes");
            isSlow = host.Calls >= slow;
            host.Wait(TimeSpan.FromMinutes(2));
            AssertEachMinuteOnce(host, "a");
        }
    }

    [Theory]
    [InlineData("migrate")]
    [InlineData("restore")]
    public async Task A_read_only_crontab_causes_no_missed_run(string command)
    {
        _host.WaitUntil(30);
        if (command == "restore")
        {
            await _host.RunAsync("migrate --yes");
        }

        _host.IsReadOnly = true;
        var terminal = await _host.RunAsync($"{command} --yes", exitCode: 1);
        Assert.Equal("CRONTAB_UNCHANGED: You are not allowed to use this program.", terminal.Error.Trim());
        _host.Wait(TimeSpan.FromMinutes(3));
        AssertEachMinuteOnce("a");
        Assert.Equal(command == "restore" ? "Sched" : "cron", _host.Runs[^1].By);
    }

    [Fact]
    public async Task A_crontab_that_changes_after_the_prompt_is_left_alone()
    {
        _host.WaitUntil(50);
        _host.AtMinute = () => _host.Crontab += "0 5 * * * c\n";
        var terminal = await _host.RunAsync("migrate --yes", exitCode: 1);
        Assert.StartsWith("CRONTAB_UNCHANGED: ", terminal.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(Mark, _host.Crontab, StringComparison.Ordinal);
        _host.AtMinute = static () => { };
        _host.Wait(TimeSpan.FromMinutes(2));
        AssertEachMinuteOnce("a");
    }

    [Fact]
    public async Task A_schedule_is_not_resumed_while_cron_runs_its_line()
    {
        await _host.RunAsync("migrate --yes");
        await _host.RunAsync("restore --yes");

        var name = _host.Schedules.First().Spec.Name;
        var terminal = await _host.RunAsync($"resume {name}", exitCode: 2, command: "schedule");

        MessageAssert.Mentions(terminal.Error, "schedctl cron migrate|--force");
        _host.Wait(TimeSpan.FromMinutes(2));
        AssertEachMinuteOnce("a");
    }

    [Fact]
    public async Task A_new_line_with_an_already_migrated_command_gets_its_own_schedule()
    {
        await _host.RunAsync("migrate --yes");
        _host.Crontab += "0 5 * * * a\n";
        await _host.RunAsync("migrate --yes");
        var names = _host.Schedules.Select(static schedule => schedule.Spec.Name).ToArray();
        Assert.Equal(3, names.Length);
        Assert.Single(names, static name => name.EndsWith("-2", StringComparison.Ordinal));

        await _host.RunAsync("restore --yes");
        Assert.Equal($"{Before}0 5 * * * a\n", _host.Crontab);
    }

    [Theory]
    [InlineData("#Ansible: feed the cat\n* * * * * a\n", false)]
    [InlineData("# Puppet Name: feed the cat\n* * * * * a\n", true)]
    [InlineData("# Chef Name: feed the cat\n* * * * * a\n", true)]
    public async Task A_line_rewritten_by_a_tool_is_migrated_to_the_same_schedule(string written, bool isBelow)
    {
        _host.Crontab = written;
        var plan = await _host.RunAsync("migrate --yes");
        MessageAssert.Mentions(plan.Out, $"1: {written.Split('\n')[0]}\n");

        // Simulate a configuration tool rewriting the migrated line. Ansible overwrites the commented-out line, while
        // Puppet and Chef do not recognize it and append a new one.
        _host.Crontab = isBelow ? $"{_host.Crontab}{written.Split('\n')[1]}\n" : written;
        await _host.RunAsync("migrate --yes");
        Assert.Single(_host.Schedules);
        _host.Wait(TimeSpan.FromMinutes(2));
        Assert.Equal("Sched", _host.Runs[^1].By);

        await _host.RunAsync("restore --yes");
        Assert.Equal(written, _host.Crontab);
    }

    [Fact]
    public async Task A_crontab_import_does_not_delete_migrated_schedules()
    {
        await _host.RunAsync("migrate --yes");
        Assert.All(_host.Schedules, static schedule =>
            Assert.StartsWith("cron-", schedule.Spec.Set, StringComparison.Ordinal));
        var import = new Terminal { Input = $"{_host.Crontab}0 5 * * * b\n" };
        await import.RunAsync("import crontab - --timezone UTC --user anna");
        Assert.Contains("shell_command: b\n", import.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_plan_lists_migrated_lines_remaining_lines_and_differences()
    {
        var plan = (await _host.RunAsync("migrate --dry-run --timezone Asia/Tokyo")).Out;
        Assert.Matches(@"\n +5  1970-01-01 09:01  \* \* \* \* \* a +\S+-a-[0-9a-f]{6}\n", plan);

        // Exclude the heading and the schedule names from the comparison, because they depend on the user and the host.
        var notes = plan.Split('\n').Skip(1).Where(static line => !Regex.IsMatch(line, "-[0-9a-f]{6}$"));
        Golden.Check(string.Join('\n', notes), "MAILTO|'@reboot'");
        Assert.Equal(Before, _host.Crontab);
        Assert.Empty(_host.Schedules);
    }

    [Fact]
    public async Task Json_output_has_one_object_per_line()
    {
        var lines = (await _host.RunAsync("migrate --yes -o json"))
            .Out.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(4, lines.Length);
        Assert.Matches(
            """^{"line":5,"entry":"\* \* \* \* \* a","schedule":"\S+","from":"1970-01-01T00:01:00.000Z"}$""", lines[1]);
        Assert.StartsWith("{\"stays\":\"line 1: MAILTO", lines[2], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("migrate /etc/passwd", "")]
    [InlineData("migrate /var/spool/cron/crontabs/anna", "--user anna")]
    [InlineData("migrate /etc/cron.d/a", "/etc/cron.d/a")]
    [InlineData("restore --user anna", "anna")]
    [InlineData("restore --user anna /etc/crontab", "--user")]
    public async Task A_crontab_that_the_caller_cannot_change_is_rejected(string line, string data) =>
        Golden.Check((await _host.RunAsync(line + " --yes", exitCode: 2)).Error, data);

    private void AssertEachMinuteOnce(string command) => AssertEachMinuteOnce(_host, command);

    private static void AssertEachMinuteOnce(CronHost host, string command)
    {
        int[] minutes = [.. host.Runs.Where(run => run.Command == command).Select(static run => run.Minute).Order()];
        Assert.NotEmpty(minutes);
        Assert.Equal(Enumerable.Range(minutes[0], minutes.Length), minutes);
    }
}
