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
    private static readonly JsonSerializerOptions Readable = new() { WriteIndented = true };

    public static string Of(SetupOptions options, IPAddress address)
    {
        var ports = options.Ports;
        var settings = new JsonObject
        {
            [SettingKeys.Name] = options.Name,
            [SettingKeys.Data] = options.Data,
            [SettingKeys.Api] = At($"{address}", ports.Api),
            [SettingKeys.Member] = $"{options.Name}={At($"{address}", ports.Raft)}:{ports.Peer}",
            [SettingKeys.SecretFile] = options.SecretFile,
        };

        // A node starts without this listener if the default port is in use, but not if a configured port is.
        if (ports.Http != SetupPorts.Usual.Http)
        {
            settings[SettingKeys.Http] = At($"{IPAddress.Loopback}", ports.Http);
        }

        if (options.JoinPeer is { } join)
        {
            settings[SettingKeys.Join] = join;
        }

        return settings.ToJsonString(Readable) + "\n";
    }

    /// <summary>Returns HOST:PORT, with an IPv6 address in brackets.</summary>
    public static string At(string host, int port) =>
        IPAddress.TryParse(host, out var address) ? $"{new IPEndPoint(address, port)}" : $"{host}:{port}";
}
