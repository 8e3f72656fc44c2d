using System.Globalization;
using System.Text;
using Sched.Cli.Schedules;
using Sched.Tests.Architecture;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>
/// Realistic crontabs and CronJobs, with the expected schedules and the times at which they fire. After an intended
/// change, run again with UPDATE_GOLDEN=1 and read the diff before committing it.
/// </summary>
public sealed class ImportTests
{
    // The output for each schedule is truncated after this many rows.
    private const int MaxRows = 8;

    private const string Own = "crontab --host web1 --user ops";
    private const string OfSystem = "crontab --host web1 --system";
    private const string Commands = "kubernetes --as-commands";

    private static readonly string Directory = Repository.Absolute("tests/unit/cli/import/samples");

    private readonly Terminal _terminal = new();

    /// <summary>File, arguments, exit code, and a time range that contains the interesting clock changes.</summary>
    public static TheoryData<string, string, int, string, string> Files => new()
    {
        { "debian-system.crontab", $"{OfSystem} --timezone Europe/Berlin", 0, "2026-03-29T00:00", "2026-03-30T12:00" },
        { "web-server.crontab", $"{Own} --timezone America/New_York", 0, "2026-03-08T00:00", "2026-03-09T03:00" },
        { "backups.crontab", $"{Own} --daemon cronie", 1, "2026-10-25T00:00", "2026-10-27T00:00" },
        { "office.crontab", $"{Own} --daemon cronie", 1, "2018-11-02T00:00", "2018-11-06T00:00" },
        { "cloud-agent.crontab", $"{OfSystem} --timezone UTC", 1, "2026-01-04T00:00", "2026-01-05T00:00" },
        {
            "legacy.crontab", $"{Own} --sched-defaults --timezone Europe/Paris", 1,
            "2026-03-28T00:00", "2026-03-30T00:00"
        },
        { "reports.yaml", "kubernetes", 0, "2026-03-07T12:00", "2026-03-09T12:00" },
        { "etcd-backup.yaml", $"{Commands} --timezone Europe/Berlin", 1, "2026-10-25T00:00", "2026-10-26T12:00" },
        { "exported-list.yaml", Commands, 1, "2026-03-29T00:00", "2026-03-30T12:00" },
        { "odd-jobs.yaml", $"{Commands} --sched-defaults --timezone UTC", 1, "2026-04-24T00:00", "2026-04-27T00:00" },
    };

    [Theory]
    [MemberData(nameof(Files))]
    public async Task Real_files_are_imported_and_fire_as_expected(
        string file, string options, int exitCode, string from, string to)
    {
        var path = Path.Combine(Directory, file);
        string[] words = options.Split(' ');
        Assert.Equal(exitCode, await _terminal.RunAsync(["import", words[0], path, .. words[1..]]));
        var imported = Path.ChangeExtension(path, ".import");
        Golden.CheckFile(imported, _terminal.Out);
        Assert.Equal(exitCode == 0, _terminal.Error.Length == 0);

        Golden.CheckFile(Path.ChangeExtension(path, ".explain"), await ExplainAllAsync(imported, from, to));
    }

    [Theory]
    [InlineData("crontab", "0 3 * * * /bin/true\n", "1")]
    [InlineData("kubernetes", "kind: [", "")]
    [InlineData(
        "kubernetes",
        "{kind: CronJob, metadata: {name: a}, spec: {schedule: '@daily', jobTemplate: {spec: {template: {spec: "
        + "{containers: [{name: a, command: [b]}]}}}}}}",
        "timeZone")]
    public async Task An_unreadable_file_gives_a_one_line_error(string kind, string text, string data)
    {
        var terminal = new Terminal { Input = text };
        Assert.Equal(2, await terminal.RunAsync("import", kind, "-"));
        Golden.Check(terminal.Error, data);
        Assert.Single(terminal.Error.TrimEnd().Split('\n'));
    }

    [Theory]
    [InlineData(Own, "", 2)]
    [InlineData(Own, "# Nothing yet.\nMAILTO=ops\n", 2)]
    [InlineData(Own, "ssh: Could not resolve hostname\n", 1)]
    [InlineData(Own, "# nightly\r30 2 * * * backup\r0 9 * * * report\r", 1)]
    [InlineData(Own, "30 2 * * * backup\r0 9 * * * report\r", 1)]
    [InlineData("kubernetes", "", 2)]
    [InlineData("kubernetes", "kind: List\nitems: []\n", 2)]
    [InlineData("kubernetes", "kind: Deployment\n", 1)]
    public async Task An_import_of_nothing_fails_and_writes_no_set(string options, string text, int exitCode)
    {
        var terminal = new Terminal { Input = text };

        Assert.Equal((exitCode, ""), (await terminal.RunAsync($"import {options} - --timezone UTC"), terminal.Out));
        Golden.Check(terminal.Error);
    }

    [Theory]
    [InlineData("--timezone Europe/Berlin --daemon cronie", 0, "time_zone: Asia/Tokyo")]
    [InlineData("--timezone Europe/Berlin --daemon debian", 0, "time_zone: Europe/Berlin")]
    [InlineData("--timezone Asia/Tokyo", 0, "time_zone: Asia/Tokyo")]
    [InlineData("--timezone Europe/Berlin", 2, "--daemon")]
    [InlineData("--daemon debian", 2, "--timezone")]
    public async Task CRON_TZ_applies_only_if_the_replaced_cron_obeys_it(string options, int exitCode, string expected)
    {
        var terminal = new Terminal { Input = "CRON_TZ=Asia/Tokyo\n0 7 * * * /opt/a\n" };

        Assert.Equal(exitCode, await terminal.RunAsync($"import {Own} - {options}"));
        Assert.Contains(expected, terminal.Out + terminal.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_invalid_zone_is_rejected()
    {
        Assert.Equal(2, await _terminal.RunAsync("import", "crontab", "-", "--timezone", "Mars/Olympus"));
        MessageAssert.Mentions(_terminal.Error, "--timezone|'Mars/Olympus'");
    }

    private async Task<string> ExplainAllAsync(string imported, string from, string to)
    {
        var explained = new StringBuilder();
        var environment = new Sched.Cli.CliEnvironment { Out = TextWriter.Null, Error = TextWriter.Null };
        foreach (var schedule in ScheduleFile.Read(environment, imported, "default"))
        {
            Assert.Equal(0, await _terminal.RunAsync(
                "schedule", "explain", "--file", imported, "--name", schedule.Name, "--from", from, "--to", to,
                "--all"));
            string[] rows = _terminal.Out.TrimEnd().Split('\n')[1..];
            explained.AppendLine(
                CultureInfo.InvariantCulture, $"{schedule.Name} in {schedule.Zone}: {rows.Length} from {from} to {to}");
            foreach (var row in rows.Take(MaxRows))
            {
                explained.AppendLine(CultureInfo.InvariantCulture, $"  {row}");
            }
        }

        return explained.ToString();
    }
}
