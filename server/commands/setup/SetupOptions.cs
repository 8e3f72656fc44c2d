using System.CommandLine;
using System.Net;
using Sched.Raft;
using Sched.Server.Settings;

namespace Sched.Server.Commands;

/// <summary>The options of <c>schedd setup</c>.</summary>
internal sealed record SetupOptions
{
    /// <summary>The configuration file that the systemd unit reads.</summary>
    public const string UsualConfig = "/etc/sched/schedd.json";

    public const string UsualData = "/var/lib/sched";

    /// <summary>The address of a node whose cluster this one joins, as given; null for a new cluster.</summary>
    public string? Join { get; private init; }

    /// <summary>The peer address of that node. Unless it was given, its port is this node's peer port.</summary>
    public string? JoinPeer => Join is null || !IsHost(Join) ? Join : SetupSettingsWriter.At(Join, Ports.Peer);

    public required SetupPorts Ports { get; init; }

    public required string Name { get; init; }

    /// <summary>The address at which other machines reach this one; null to detect it.</summary>
    public string? Address { get; private init; }

    public required string Config { get; init; }

    public required string Data { get; init; }

    /// <summary>The cluster secret is stored next to the configuration file.</summary>
    public string SecretFile => Path.Combine(Path.GetDirectoryName(Config)!, "secret");

    /// <summary>Whether the node is this machine's system service.</summary>
    public bool IsForMachine => Config == UsualConfig;

    /// <exception cref="InvalidDataException">The options are invalid.</exception>
    public static SetupOptions Read(ParseResult parsed)
    {
        var options = new SetupOptions
        {
            Join = Arguments.ValueOf(parsed, "join"),
            Ports = SetupPorts.Read(parsed),
            Name = Arguments.ValueOf(parsed, "name") ?? Environment.MachineName,
            Address = Arguments.ValueOf(parsed, "address"),
            Config = Path.GetFullPath(Arguments.ValueOf(parsed, "config") ?? UsualConfig),
            Data = Path.GetFullPath(Arguments.ValueOf(parsed, "data-dir") ?? UsualData),
        };
        options.Check();
        return options;
    }

    // CheckHostName also accepts an IPv6 address in brackets with a port.
    private static bool IsHost(string text) =>
        Uri.CheckHostName(text) != UriHostNameType.Unknown && !text.Contains("]:", StringComparison.Ordinal);

    private void Check()
    {
        if (!ClusterMember.IsName(Name))
        {
            throw new InvalidDataException(
                $"'{Name}' is not a valid node name: it may contain only letters, digits, '-', '_' and '.', at most "
                + $"{ClusterMember.NameCharsMax} characters. Choose another one: --name NAME.");
        }

        if (Join is not null && !IsHost(Join) && !MemberAddress.IsHostAndPort(Join))
        {
            throw new InvalidDataException(
                $"--join: '{Join}' is not HOST or HOST:PEER-PORT, such as 10.0.0.1 or 10.0.0.1:7072.");
        }

        if (Address is not null && !IPAddress.TryParse(Address, out _))
        {
            throw new InvalidDataException($"--address: '{Address}' is not an IP address, such as 10.0.0.1.");
        }
    }
}
