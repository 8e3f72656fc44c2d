using System.Diagnostics;

namespace Sched.Server.Commands;

/// <summary>The systemd unit and user that run this machine's node.</summary>
internal static class ServiceUnit
{
    private const string UnitName = "schedd";
    private const string ServiceUser = "sched";

    /// <summary>Whether systemd is running. False in a container, for example.</summary>
    public static bool IsSystemdRunning => Directory.Exists("/run/systemd/system");

    /// <exception cref="InvalidDataException">The machine is not ready for the node.</exception>
    public static async Task CheckPrerequisitesAsync()
    {
        if (!Environment.IsPrivilegedProcess)
        {
            throw new InvalidDataException(
                "Only root can set up the system service. For a node that you start yourself, specify its paths: "
                + "--config FILE --data-dir DIR.");
        }

        await RunProgramAsync(
            $"There is no user '{ServiceUser}'. Install the package first: apt install ./sched_*.deb",
            "id", ServiceUser);
    }

    /// <summary>Makes the service user the owner of the node's files, then enables and starts the unit.</summary>
    public static async Task StartAsync(params string[] files)
    {
        await RunProgramAsync(
            "Cannot change the owner of the node's files.", "chown", ["-R", "-h", $"{ServiceUser}:", .. files]);
        await RunProgramAsync(
            $"The node is set up, but failed to start. Check 'journalctl -u {UnitName}', and then run: systemctl "
            + $"enable --now {UnitName}", "systemctl", "enable", "--now", "--quiet", UnitName);
    }

    /// <summary>Restarts the unit, or starts it if it is stopped.</summary>
    public static Task RestartAsync() => RunProgramAsync(
        $"The settings were changed, but the node failed to start. Check 'journalctl -u {UnitName}'.",
        "systemctl", "restart", UnitName);

    private static async Task RunProgramAsync(string failure, string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var output = process.StandardOutput.ReadToEndAsync();
        var error = await process.StandardError.ReadToEndAsync();
        await output;
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
        {
            throw new InvalidDataException($"{failure}\n{error}".TrimEnd());
        }
    }
}
