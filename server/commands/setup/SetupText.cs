using System.Net;

namespace Sched.Server.Commands;

/// <summary>The final output of <c>schedd setup</c>, with the next steps.</summary>
internal static class SetupText
{
    public static string Of(SetupOptions options, IPAddress address, bool isRunning) => options.Join is null
        ? $"""
            {options.Name} is the first node, at {address}. For three nodes, run on two other machines:

                apt install ./sched_*.deb
                schedd setup --join {address}{PortOptions(options.Ports)}

            They prompt for the cluster secret, which is in {options.SecretFile}.
            On this machine root needs no token:  {StatusCommand(options)}{StartHint(options, isRunning)}
            """
        : Joining(options, isRunning);

    public static string Joining(SetupOptions options, bool isRunning) =>
        $"{options.Name} is joining the cluster at {options.Join}. It is a member once '{StatusCommand(options)}' "
        + $"lists it.{StartHint(options, isRunning)}";

    // The other machines get the same ports, so that --join needs none.
    private static string PortOptions(SetupPorts ports) => ports == SetupPorts.Usual
        ? ""
        : $" --api-port {ports.Api} --raft-port {ports.Raft} --peer-port {ports.Peer} --http-port {ports.Http}";

    private static string StartHint(SetupOptions options, bool isRunning) =>
        isRunning ? "" : $"\n\nStart it:  schedd --config {options.Config}";

    private static string StatusCommand(SetupOptions options) => options.IsForMachine
        ? "schedctl cluster status"
        : $"schedctl --socket {Path.Combine(options.Data, "admin.sock")} cluster status";
}
