using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>
/// Semantic differences between cron, Kubernetes and Sched, and the comments that the import generates about them.
/// </summary>
public sealed class ImportMeaningTests
{
    private const string Job = "jobTemplate: {spec: {template: {spec: {containers: [{name: a, command: [c]}]}}}}";

    [Theory]
    [InlineData("*/5 * * * *", "5m")]
    [InlineData("* * * * *", "1m")]
    [InlineData("0,10 3 * * *", "10m")]
    [InlineData("0 4 1 1 *", "365d")]
    [InlineData("0 4 29 2 *", "365d")]
    [InlineData("30 4 * * *", "23h")]
    public async Task The_start_deadline_of_imported_schedules_is_their_interval(string pattern, string deadline) =>
        Assert.Contains(
            $"start_deadline: \"{deadline}\"", await ImportAsync($"{pattern} /opt/a"), StringComparison.Ordinal);

    [Fact]
    public async Task Imported_schedules_have_no_run_timeout()
    {
        Assert.Contains("run_timeout: none", await ImportAsync("0 1 * * * /opt/backup"), StringComparison.Ordinal);
        Assert.Contains("run_timeout: none", await CronJobsAsync(CronJob("a", "0 1 * * *")), StringComparison.Ordinal);
        var bounded = Job.Replace("{spec: {t", "{spec: {activeDeadlineSeconds: 90, t", StringComparison.Ordinal);
        Assert.Contains(
            "run_timeout: \"1m30s\"", await CronJobsAsync(CronJob("a", "0 1 * * *", bounded)),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "17 * * * * root cd / && run-parts /etc/cron.hourly", "--system")]
    [InlineData("--system", "0 1 * * * /opt/a.sh >> log", "--system")]
    [InlineData("--system", "0 1 * * * backup.sh >> log", "--system")]
    [InlineData("--system", "0 1 * * * cd /srv && ./a.sh", "--system")]
    public async Task A_mixup_of_user_and_system_crontabs_is_detected(string option, string line, string data)
    {
        var terminal = new Terminal { Input = line };
        Assert.Equal(2, await terminal.RunAsync($"import crontab - --timezone UTC {option}"));
        Golden.Check(terminal.Error, data);
    }

    [Theory]
    [InlineData("/etc/crontab", "--system")]
    [InlineData("/etc/cron.d/php", "--system")]
    [InlineData("/var/spool/cron/crontabs/ann --system", "--system")]
    public async Task Crons_own_files_are_recognized_by_their_path(string file, string data)
    {
        var terminal = new Terminal();
        Assert.Equal(2, await terminal.RunAsync($"import crontab {file} --timezone UTC"));
        Golden.Check(terminal.Error, data);
    }

    [Theory]
    [InlineData("mysql -e 'x'")]
    [InlineData("root -b macro.C")]
    [InlineData("backup /home")]
    public async Task A_command_is_not_read_as_a_user_name(string command) =>
        Assert.Contains(command, await ImportAsync($"0 1 * * * {command}"), StringComparison.Ordinal);

    [Fact]
    public async Task An_imported_CronJob_lists_the_clock_changes_that_differ_and_the_fix()
    {
        const string Twice = "dst_repeat: first";
        const string Never = "dst_gap: next-valid";
        var yaml = await CronJobsAsync(CronJob("a", "30 1 * * *"));
        Assert.Contains(Twice, yaml, StringComparison.Ordinal);
        Assert.DoesNotContain(Never, yaml, StringComparison.Ordinal);
        Assert.Contains(Never, await CronJobsAsync(CronJob("a", "30 2 * * *")), StringComparison.Ordinal);
        foreach (var pattern in new[] { "*/5 1 * * *", "30 1 * * 3", "30 4 * * *" })
        {
            yaml = await CronJobsAsync(CronJob("a", pattern));
            Assert.DoesNotContain(Twice, yaml, StringComparison.Ordinal);
            Assert.DoesNotContain(Never, yaml, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("command: [c], args: [d]", null)]
    [InlineData("args: [d]", "8|odd")]
    [InlineData("image: b", "8|odd")]
    [InlineData("command: [], args: [d]", "8|odd")]
    [InlineData("command: [c], image: b, image: d", "8|odd|'image'")]
    [InlineData("command: [c", "")]
    public async Task An_unsupported_CronJob_is_reported_and_the_rest_are_imported(string container, string? data)
    {
        var job = Job.Replace("command: [c]", container, StringComparison.Ordinal);
        var terminal = new Terminal
        {
            Input = $"{CronJob("first", "@daily")}---\n{CronJob("odd", "@daily", job)}---\n{CronJob("last", "@daily")}",
        };
        Assert.Equal(data is null ? 0 : 1, await terminal.RunAsync("import kubernetes - --as-commands"));
        Assert.Contains("- name: first", terminal.Out, StringComparison.Ordinal);
        Assert.Contains("- name: last", terminal.Out, StringComparison.Ordinal);
        Assert.Equal(data is null, terminal.Out.Contains("- name: odd", StringComparison.Ordinal));
        Golden.Check(terminal.Error, data ?? "");
    }

    [Fact]
    public async Task An_invalid_list_item_is_reported_and_the_rest_are_imported()
    {
        var terminal = new Terminal
        {
            Input = $$$"""
                kind: List
                items:
                - {kind: CronJob, metadata: {name: a}, spec: {schedule: '@daily', timeZone: UTC, {{{Job}}}}}
                - {kind: CronJob, metadata: {name: b}, spec: {schedule: '@daily', schedule: '@weekly', {{{Job}}}}}
                - {kind: CronJob, metadata: {name: a}, spec: {schedule: '@daily', timeZone: UTC, {{{Job}}}}}
                """,
        };
        Assert.Equal(1, await terminal.RunAsync("import kubernetes - --cluster prod"));
        Golden.Check(terminal.Error, "4|5|'schedule'");
        Assert.Contains("- name: prod-a", terminal.Out, StringComparison.Ordinal);
        Assert.Contains("queue: prod", terminal.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0 0 12 ? * 2-6", "0 12 * * MON-FRI")]
    [InlineData("30 0 12 ? * 1,7 2027", "30 0 12 * * SUN,SAT 2027")]
    [InlineData("0 15 10 ? * 6L", "15 10 * * FRIL")]
    [InlineData("0 15 10 ? * 6#3", "15 10 * * FRI#3")]
    [InlineData("0 9 ? * 2-6", "0 9 * * MON-FRI")]
    [InlineData("15 12 * * ? *", "15 12 * * *")]
    [InlineData("0 18 ? * 2-6 2027", "0 0 18 * * MON-FRI 2027")]
    [InlineData("cron(0 18 ? * MON *)", "0 18 * * MON")]
    public async Task A_pattern_of_Quartz_or_EventBridge_gets_a_hint(string pattern, string ours)
    {
        MessageAssert.Mentions(Sched.Calendar.CronSpec.DescribeOtherDialect(pattern), $"'{ours}'");
        var terminal = new Terminal();
        Assert.Equal(0, await terminal.RunAsync(
            "schedule", "explain", "--cron", ours, "--from", "2027-01-01", "--to", "2027-02-01"));
        Assert.Null(Sched.Calendar.CronSpec.DescribeOtherDialect(ours));
        Assert.DoesNotContain($"'{ours}'", terminal.Error, StringComparison.Ordinal);
        Assert.Equal(2, await terminal.RunAsync(
            "schedule", "explain", "--cron", pattern, "--from", "2027-01-01", "--to", "2027-02-01"));
        MessageAssert.Mentions(terminal.Error, $"'{ours}'");
    }

    [Theory]
    [InlineData("0 0 12 * * ?")]
    [InlineData("0 0 12 ? * MON-FRI")]
    [InlineData("0 0 12 ? * 1-7")]
    [InlineData("0 0 12 ? * 0-4")]
    [InlineData("0 12 * * 1-5")]
    [InlineData("0 0 12 * * 1-5")]
    [InlineData("@daily")]
    public void A_pattern_that_means_the_same_here_gets_no_hint(string pattern) =>
        Assert.Null(Sched.Calendar.CronSpec.DescribeOtherDialect(pattern));

    [Theory]
    [InlineData("0 0 12 ? * 2-6 /opt/a", "'0 12 * * MON-FRI'")]
    [InlineData("0 0 12 * * 2-6 /opt/a", "")]
    [InlineData("* * * * * * /opt/a", "")]
    public async Task A_crontabs_line_with_too_many_fields_is_rejected(string line, string data)
    {
        var terminal = new Terminal { Input = line };
        Assert.Equal(1, await terminal.RunAsync("import crontab - --timezone UTC"));
        Golden.Check(terminal.Error, data);
    }

    private static string CronJob(string name, string schedule, string job = Job) =>
        $"kind: CronJob\nmetadata: {{name: {name}}}\nspec:\n  schedule: '{schedule}'\n"
        + $"  timeZone: America/New_York\n  {job}\n";

    private static Task<string> ImportAsync(string crontab) =>
        RunAsync("import crontab - --timezone Europe/Berlin", crontab);

    private static Task<string> CronJobsAsync(string yaml) => RunAsync("import kubernetes - --as-commands", yaml);

    private static async Task<string> RunAsync(string line, string input)
    {
        var terminal = new Terminal { Input = input };
        Assert.Equal((0, ""), (await terminal.RunAsync(line), terminal.Error));
        return terminal.Out;
    }
}
