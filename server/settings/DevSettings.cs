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
    /// <param name="wanted">
    /// Where the API listens. Null: on the default port, or on any free port if that is in use.
    /// </param>
    /// <param name="data">The data directory. Null: a temporary directory, deleted on exit.</param>
    public static NodeSettings Make(LogLevel level, IPEndPoint? wanted, string? data) => Create(
        level, wanted, data ?? Directory.CreateTempSubdirectory("schedd-dev-").FullName, isTemporary: data is null,
        prefersDefaultPorts: true);

    /// <summary>
    /// Moves a node that lost one of its ports to ports that the system picks. Nodes that start together would
    /// otherwise compete for the same preferred ports at every attempt.
    /// </summary>
    /// <param name="settings">The settings of the failed start.</param>
    /// <param name="wanted">Where the API must listen, or null.</param>
    public static NodeSettings OnOtherPorts(NodeSettings settings, IPEndPoint? wanted) =>
        Create(settings.LogLevel, wanted, settings.DataDirectory, settings.IsTemporary, prefersDefaultPorts: false);

    /// <summary>
    /// Reads the --api flag given with --dev. Development nodes ignore the environment and the configuration file.
    /// </summary>
    public static IPEndPoint? ReadApi(RawSettings raw)
    {
        if (raw.DevApi is not { } text)
        {
            return null;
        }

        if (MemberAddress.TryParseEndPoint(text, out var api) && IPAddress.IsLoopback(api.Address))
        {
            return api;
        }

        raw.Errors.Add($"--{SettingKeys.Api}: '{text}' is not a loopback HOST:PORT, which --dev requires. "
            + "Use 127.0.0.1:PORT.");
        return null;
    }

    private static NodeSettings Create(
        LogLevel level, IPEndPoint? wanted, string directory, bool isTemporary, bool prefersDefaultPorts)
    {
        var taken = new List<int> { wanted?.Port ?? 0 };
        var api = wanted ?? PickPort(DefaultPort);
        var raft = PickPort(DefaultPort + 1);
        var peer = PickPort(DefaultPort + 2);
        return new NodeSettings
        {
            Name = "dev",
            Cluster = "dev",
            DataDirectory = directory,
            IsTemporary = isTemporary,
            Api = api,
            ApiAddress = api.ToString(),
            Http = prefersDefaultPorts ? NextPort(DefaultPort + 3) : FreePort(0, taken),
            Raft = raft,
            Peer = peer,
            Members = [new MemberAddress("dev", raft, peer)],
            Bootstrap = true,
            NeedsTokens = false,
            ExpectedJobs = 100_000,
            DiskReserveBytes = DiskReserveBytes,
            LogLevel = level,
            IsDev = true,
        };

        IPEndPoint PickPort(int defaultPort) => FreePort(prefersDefaultPorts ? defaultPort : 0, taken);
    }

    // Returns the preferred port if it is free, otherwise any free port. Another process can still take it before
    // startup, which then fails with an error.
    private static IPEndPoint FreePort(int wanted, List<int> taken)
    {
        var port = TryPort(wanted) ?? TryPort(0)!.Value;
        while (taken.Contains(port))
        {
            port = TryPort(0)!.Value;
        }

        taken.Add(port);
        return new IPEndPoint(IPAddress.Loopback, port);
    }

    // Returns the first free port at or shortly after the preferred one, so that the dashboard URL stays easy to type.
    private static IPEndPoint NextPort(int wanted) =>
        new(IPAddress.Loopback, Enumerable.Range(wanted, 20).Select(TryPort).FirstOrDefault(static port => port > 0)
            ?? TryPort(0)!.Value);

    private static int? TryPort(int port)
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
