using System.Text;
using Sched.Cli;
using Sched.Cli.Import;
using Sched.Cli.Workers;
using Sched.Sdk;
using Sched.Tests.Wording;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>Tests detecting which lines cron runs, before and after a migration.</summary>
public sealed class CronCheckTests
{
    private const string Line = "0 3 * * * /usr/local/bin/backup\n";
    private static readonly DateTimeOffset Three = new(2026, 3, 1, 3, 0, 0, TimeSpan.Zero);

    private string _crontab = Line;

    [Theory]
    [InlineData("backup", Line, "", true, false)]
    [InlineData("backup.cron", Line, "", true, true)]
    [InlineData("backup.cron", Line, "cronie 1.7.2\n", true, false)]
    [InlineData("backup.rpmsave", Line, "cronie 1.7.2\n", true, true)]
    [InlineData("backup", "0 3 * * * root backup", "", true, true)]
    [InlineData("backup", Line, "", false, true)]
    public async Task A_file_that_cron_ignores_is_reported_with_the_reason(
        string name, string text, string version, bool isSafe, bool isIgnored)
    {
        var environment = Machine(
            command => command[0] == "crontab" ? version : isSafe ? $"{command[2]}\n" : "");

        var reason = await SystemCrontabs.WhyIgnoredAsync(environment, $"/etc/cron.d/{name}", text);

        Assert.Equal(isIgnored, reason is not null);
        Golden.Check(reason ?? "");
    }

    [Fact]
    public async Task A_file_that_others_may_write_is_found_on_a_real_disk()
    {
        var file = Path.Combine(Path.GetTempPath(), $"cron-{Guid.NewGuid():N}");
        await File.WriteAllTextAsync(file, Line, TestContext.Current.CancellationToken);
        try
        {
            var environment = new CliEnvironment { Out = TextWriter.Null, Error = TextWriter.Null };
            var isRoot = Environment.IsPrivilegedProcess;
            Assert.Equal(isRoot, await SystemCrontabs.WhyIgnoredAsync(environment, file, Line) is null);
            if (!OperatingSystem.IsWindows())
            {
                File.SetUnixFileMode(file, File.GetUnixFileMode(file) | UnixFileMode.GroupWrite);
            }

            Assert.NotNull(await SystemCrontabs.WhyIgnoredAsync(environment, file, Line));
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public async Task A_line_that_Ansible_has_rewritten_is_left_to_cron()
    {
        var name = NameOf(Line);

        var why = await WhyNotAsync(name, Three);

        Golden.Check(why, "1|anna");
        Assert.Contains("Ansible", why, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_run_starts_if_cron_does_not_run_its_line_at_that_time()
    {
        var name = NameOf(Line);

        Assert.Null(await WhyNotAsync(name, Three.AddHours(1)));
        Assert.Null(await WhyNotAsync("nightly", Three));
        _crontab = CrontabMarks.Add(Line, new Dictionary<int, string> { [1] = name });
        Assert.Null(await WhyNotAsync(name, Three));
    }

    [Fact]
    public async Task A_line_with_CRON_TZ_is_left_to_cron()
    {
        _crontab = $"CRON_TZ=Asia/Tokyo\n{Line}";

        Assert.NotNull(await WhyNotAsync(NameOf(_crontab), Three.AddHours(-9)));
    }

    private static string NameOf(string crontab) => CrontabReader.Read(
        crontab, ImportCommands.NewCrontabOptions("-", isSystem: false, host: null, "anna", isRoot: false) with
        {
            Zone = "UTC",
            Daemon = CronDaemon.Cronie,
        }).Schedules[0].Name;

    private static CliEnvironment Machine(Func<IReadOnlyList<string>, string> run) => new()
    {
        Out = TextWriter.Null,
        Error = TextWriter.Null,
        RunProgram = (command, _) => Task.FromResult(new ProcessResult(0, Encoding.UTF8.GetBytes(run(command)), [])),
    };

    private Task<string?> WhyNotAsync(string schedule, DateTimeOffset fireTime) =>
        new CronCheck(Machine(_ => _crontab)).WhyNotAsync(
            new JobContext(
                new Lease { Id = "a", Schedule = schedule, ScheduledFireTimeMs = fireTime.ToUnixTimeMilliseconds() },
                1, "default", "web1-anna"),
            "anna");
}
