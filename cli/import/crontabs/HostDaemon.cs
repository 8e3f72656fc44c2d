using System.Text;

namespace Sched.Cli.Import;

/// <summary>Identifies this machine's cron.</summary>
internal static class HostDaemon
{
    /// <summary>Debian's crontab has no option for its version, so its package is looked up.</summary>
    public static async Task<CronDaemon> FindAsync(CliEnvironment environment) =>
        await IsCronieAsync(environment) ? CronDaemon.Cronie
        : await ReadAsync(environment, "dpkg-query", "--show", "--showformat=${db:Status-Status}", "cron")
            == "installed" ? CronDaemon.Debian
        : CronDaemon.Unknown;

    public static async Task<bool> IsCronieAsync(CliEnvironment environment) =>
        (await ReadAsync(environment, "crontab", "-V")).StartsWith("cronie", StringComparison.Ordinal);

    private static async Task<string> ReadAsync(CliEnvironment environment, params string[] command)
    {
        try
        {
            return Encoding.UTF8.GetString((await environment.RunProgram(command, default)).Out);
        }
        catch (UsageException)
        {
            // The program is not installed.
            return "";
        }
    }
}
