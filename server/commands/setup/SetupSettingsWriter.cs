using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Sched.Server.Settings;

namespace Sched.Server.Commands;

/// <summary>
/// Generates the configuration file for <c>schedd setup</c>. It lists no certificates, because they are derived from
/// the cluster secret, and no bootstrap flag, so that a node that loses its disk cannot bootstrap a second cluster.
/// </summary>
internal static class SetupSettingsWriter
{
    private static readonly JsonSerializerOptions IndentedJsonOptions = new() { WriteIndented = true };

    public static string CreateConfigJson(SetupOptions options, IPAddress address)
    {
        var ports = options.Ports;
        var settings = new JsonObject
        {
            [SettingKeys.NodeName] = options.NodeName,
            [SettingKeys.DataDir] = options.DataDirectory,
            [SettingKeys.ApiListener] = FormatEndPoint($"{address}", ports.Api),
            [SettingKeys.Member] = $"{options.NodeName}={FormatEndPoint($"{address}", ports.Raft)}:{ports.Peer}",
            [SettingKeys.SecretFile] = options.SecretFilePath,
        };

        // A node starts without this listener if the default port is in use, but not if a configured port is.
        if (ports.Http != SetupPorts.Default.Http)
        {
            settings[SettingKeys.HttpListener] = FormatEndPoint($"{IPAddress.Loopback}", ports.Http);
        }

        if (options.JoinPeerAddress is { } join)
        {
            settings[SettingKeys.Join] = join;
        }

        return settings.ToJsonString(IndentedJsonOptions) + "\n";
    }

    /// <summary>Returns HOST:PORT, with an IPv6 address in brackets.</summary>
    public static string FormatEndPoint(string host, int port) =>
        IPAddress.TryParse(host, out var address) ? $"{new IPEndPoint(address, port)}" : $"{host}:{port}";
}
