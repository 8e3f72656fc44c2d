using System.Net;
using System.Net.Sockets;

namespace Sched.Server.Settings;

/// <summary>Settings for <c>schedd --dev</c>: one node on loopback, by default in a temporary directory.</summary>
internal static class DevSettings
{
    private const int DefaultPort = 7070;

    // A small reserve, because a developer's disk may be almost full and the data is disposable.
    private const long DiskReserveBytes = 64L << 20;

    /// <param name="level">The log level.</param>
    /// <param name="preferred">
    /// Where the API listens. Null: on the default port, or on any free port if that is in use.
    /// </param>
    /// <param name="data">The data directory. Null: a temporary directory, deleted on exit.</param>
    public static NodeSettings CreateWithDefaultPorts(LogLevel level, IPEndPoint? preferred, string? data) => Create(
        level, preferred, data ?? Directory.CreateTempSubdirectory("schedd-dev-").FullName, isTemporary: data is null,
        prefersDefaultPorts: true);

    /// <summary>
    /// Moves a node that lost one of its ports to ports that the system picks. Nodes that start together would
    /// otherwise compete for the same preferred ports at every attempt.
    /// </summary>
    /// <param name="settings">The settings of the failed start.</param>
    /// <param name="preferred">Where the API must listen, or null.</param>
    public static NodeSettings WithRandomPorts(NodeSettings settings, IPEndPoint? preferred) =>
        Create(
            settings.LogLevel, preferred, settings.DataDirectory, settings.IsDataTemporary, prefersDefaultPorts: false);

    /// <summary>
    /// Reads the --api flag given with --dev. Development nodes ignore the environment and the configuration file.
    /// </summary>
    public static IPEndPoint? ReadApiEndPoint(RawSettings raw)
    {
        if (raw.DevApiAddress is not { } text)
        {
            return null;
        }

        if (MemberAddress.TryParseEndPoint(text, out var api) && IPAddress.IsLoopback(api.Address))
        {
            return api;
        }

        raw.Errors.Add($"--{SettingKeys.ApiListener}: '{text}' is not a loopback HOST:PORT, which --dev requires. "
            + "Use 127.0.0.1:PORT.");
        return null;
    }

    private static NodeSettings Create(
        LogLevel level, IPEndPoint? preferred, string directory, bool isTemporary, bool prefersDefaultPorts)
    {
        var usedPorts = new List<int> { preferred?.Port ?? 0 };
        var api = preferred ?? PickPort(DefaultPort);
        var raft = PickPort(DefaultPort + 1);
        var peer = PickPort(DefaultPort + 2);
        return new NodeSettings
        {
            Name = "dev",
            ClusterName = "dev",
            DataDirectory = directory,
            IsDataTemporary = isTemporary,
            ApiEndPoint = api,
            AdvertisedAddress = api.ToString(),
            HttpEndPoint = prefersDefaultPorts ? FindFreeEndPointFrom(DefaultPort + 3) : PickFreeEndPoint(0, usedPorts),
            RaftEndPoint = raft,
            PeerEndPoint = peer,
            Members = [new MemberAddress("dev", raft, peer)],
            Bootstrap = true,
            RequiresApiTokens = false,
            ExpectedJobs = 100_000,
            DiskReserveBytes = DiskReserveBytes,
            LogLevel = level,
            IsDev = true,
        };

        IPEndPoint PickPort(int defaultPort) => PickFreeEndPoint(prefersDefaultPorts ? defaultPort : 0, usedPorts);
    }

    // Returns the preferred port if it is free, otherwise any free port. Another process can still take it before
    // startup, which then fails with an error.
    private static IPEndPoint PickFreeEndPoint(int preferred, List<int> usedPorts)
    {
        var port = TryBindPort(preferred) ?? TryBindPort(0)!.Value;
        while (usedPorts.Contains(port))
        {
            port = TryBindPort(0)!.Value;
        }

        usedPorts.Add(port);
        return new IPEndPoint(IPAddress.Loopback, port);
    }

    // Returns the first free port at or shortly after the preferred one, so that the dashboard URL stays easy to type.
    private static IPEndPoint FindFreeEndPointFrom(int preferred) =>
        new(
            IPAddress.Loopback,
            Enumerable.Range(preferred, 20).Select(TryBindPort).FirstOrDefault(static port => port > 0)
                ?? TryBindPort(0)!.Value);

    private static int? TryBindPort(int port)
    {
        using var listener = new TcpListener(IPAddress.Loopback, port);
        try
        {
            listener.Start();
            return ((IPEndPoint)listener.LocalEndpoint).Port;
        }
        catch (SocketException)
        {
            return null;
        }
    }
}
