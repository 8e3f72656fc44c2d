using System.Net;

namespace Sched.Server.Commands;

/// <summary>The final output of <c>schedd setup</c>, with the next steps.</summary>
internal static class SetupText
{
    public static string FormatNextSteps(
        SetupOptions options, IPAddress address, bool isRunning) => options.JoinAddress is null
        ? $"""
            {options.NodeName} is the first node, at {address}. For three nodes, run on two other machines:

                apt install ./sched_*.deb
                schedd setup --join {address}{FormatPortOptions(options.Ports)}

            They prompt for the cluster secret, which is in {options.SecretFilePath}.
            On this machine root needs no token:  {FormatStatusCommand(options)}{FormatStartHint(options, isRunning)}
            """
        : FormatJoinMessage(options, isRunning);

    public static string FormatJoinMessage(SetupOptions options, bool isRunning) =>
        $"{options.NodeName} is joining the cluster at {options.JoinAddress}. "
        + $"It is a member once '{FormatStatusCommand(options)}' lists it.{FormatStartHint(options, isRunning)}";

    // The other machines get the same ports, so that --join needs none.
    private static string FormatPortOptions(SetupPorts ports) => ports == SetupPorts.Default
        ? ""
        : $" --api-port {ports.Api} --raft-port {ports.Raft} --peer-port {ports.Peer} --http-port {ports.Http}";

    private static string FormatStartHint(SetupOptions options, bool isRunning) =>
        isRunning ? "" : $"\n\nStart it:  schedd --config {options.ConfigPath}";

    private static string FormatStatusCommand(SetupOptions options) => options.IsSystemService
        ? "schedctl cluster status"
        : $"schedctl --socket {Path.Combine(options.DataDirectory, "admin.sock")} cluster status";
}
