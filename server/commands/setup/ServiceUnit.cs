using System.Diagnostics;

namespace Sched.Server.Commands;

/// <summary>The systemd unit and user that run this machine's node.</summary>
internal static class ServiceUnit
{
    private const string Name = "schedd";
    private const string User = "sched";

    /// <summary>Whether systemd is running. False in a container, for example.</summary>
    public static bool IsPossible => Directory.Exists("/run/systemd/system");

    /// <exception cref="InvalidDataException">The machine is not ready for the node.</exception>
    public static async Task CheckAsync()
    {
        if (!Environment.IsPrivilegedProcess)
        {
            throw new InvalidDataException(
                "Only root can set up the system service. For a node that you start yourself, specify its paths: "
                + "--config FILE --data-dir DIR.");
        }

        await RunAsync(
            $"There is no user '{User}'. Install the package first: apt install ./sched_*.deb", "id", User);
    }

    /// <summary>Makes the service user the owner of the node's files, then enables and starts the unit.</summary>
    public static async Task StartAsync(params string[] files)
    {
        await RunAsync("Cannot change the owner of the node's files.", "chown", ["-R", "-h", $"{User}:", .. files]);
        await RunAsync(
            $"The node is set up, but failed to start. Check 'journalctl -u {Name}', and then run: systemctl "
            + $"enable --now {Name}", "systemctl", "enable", "--now", "--quiet", Name);
    }

    /// <summary>Restarts the unit, or starts it if it is stopped.</summary>
    public static Task RestartAsync() => RunAsync(
        $"The settings were changed, but the node failed to start. Check 'journalctl -u {Name}'.",
        "systemctl", "restart", Name);

    private static async Task RunAsync(string failure, string program, params string[] words)
    {
        using var process = Process.Start(new ProcessStartInfo(program, words)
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
