using System.CommandLine;
using System.Net;
using Sched.Raft;
using Sched.Server.Settings;

namespace Sched.Server.Commands;

/// <summary>The options of <c>schedd setup</c>.</summary>
internal sealed record SetupOptions
{
    /// <summary>The configuration file that the systemd unit reads.</summary>
    public const string DefaultConfigPath = "/etc/sched/schedd.json";

    public const string DefaultDataDirectory = "/var/lib/sched";

    /// <summary>The address of a node whose cluster this one joins, as given; null for a new cluster.</summary>
    public string? JoinAddress { get; private init; }

    /// <summary>The peer address of that node. Unless it was given, its port is this node's peer port.</summary>
    public string? JoinPeerAddress => JoinAddress is null || !IsHostWithoutPort(JoinAddress)
        ? JoinAddress
        : SetupSettingsWriter.FormatEndPoint(JoinAddress, Ports.Peer);

    public required SetupPorts Ports { get; init; }

    public required string NodeName { get; init; }

    /// <summary>The address at which other machines reach this one; null to detect it.</summary>
    public string? AdvertisedAddress { get; private init; }

    public required string ConfigPath { get; init; }

    public required string DataDirectory { get; init; }

    /// <summary>The cluster secret is stored next to the configuration file.</summary>
    public string SecretFilePath => Path.Combine(Path.GetDirectoryName(ConfigPath)!, "secret");

    /// <summary>Whether the node is this machine's system service.</summary>
    public bool IsSystemService => ConfigPath == DefaultConfigPath;

    /// <exception cref="InvalidDataException">The options are invalid.</exception>
    public static SetupOptions FromArguments(ParseResult parsed)
    {
        var options = new SetupOptions
        {
            JoinAddress = Arguments.GetLastValue(parsed, "join"),
            Ports = SetupPorts.FromArguments(parsed),
            NodeName = Arguments.GetLastValue(parsed, "name") ?? Environment.MachineName,
            AdvertisedAddress = Arguments.GetLastValue(parsed, "address"),
            ConfigPath = Path.GetFullPath(Arguments.GetLastValue(parsed, "config") ?? DefaultConfigPath),
            DataDirectory = Path.GetFullPath(Arguments.GetLastValue(parsed, "data-dir") ?? DefaultDataDirectory),
        };
        options.Validate();
        return options;
    }

    // CheckHostName also accepts an IPv6 address in brackets with a port.
    private static bool IsHostWithoutPort(string text) =>
        Uri.CheckHostName(text) != UriHostNameType.Unknown && !text.Contains("]:", StringComparison.Ordinal);

    private void Validate()
    {
        if (!ClusterMember.IsValidName(NodeName))
        {
            throw new InvalidDataException(
                $"'{NodeName}' is not a valid node name: it may contain only letters, digits, '-', '_' and '.', "
                + $"at most {ClusterMember.MaxNameLength} characters. Choose another one: --name NAME.");
        }

        if (JoinAddress is not null && !IsHostWithoutPort(JoinAddress) && !MemberAddress.IsHostAndPort(JoinAddress))
        {
            throw new InvalidDataException(
                $"--join: '{JoinAddress}' is not HOST or HOST:PEER-PORT, such as 10.0.0.1 or 10.0.0.1:7072.");
        }

        if (AdvertisedAddress is not null && !IPAddress.TryParse(AdvertisedAddress, out _))
        {
            throw new InvalidDataException($"--address: '{AdvertisedAddress}' is not an IP address, such as 10.0.0.1.");
        }
    }
}
