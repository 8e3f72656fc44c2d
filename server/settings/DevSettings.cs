using System.Net;
using System.Net.Sockets;

namespace Sched.Server.Settings;

/// <summary>Settings for <c>schedd --dev</c>: one node, by default on loopback and in a temporary directory.</summary>
internal static class DevSettings
{
    /// <summary>
    /// The environment variable with the default of --api. The container image sets it, because a published port does
    /// not lead to a container's loopback address. It differs from SCHED_API, so that a variable that is meant for a
    /// production node never exposes a development node.
    /// </summary>
    public const string ApiVariable = "SCHED_DEV_API";

    private const int DefaultPort = 7070;
    private const int HttpPortOffset = 3;

    // A small reserve, because a developer's disk may be almost full and the data is disposable.
    private const long DiskReserveBytes = 64L << 20;

    /// <param name="level">The log level.</param>
    /// <param name="preferred">
    /// Where the API listens. Null: on loopback, on the default port or on any free port if that is in use.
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
    /// The settings for a directory into which a backup has been restored. The node leaves the default ports to a
    /// production node on the same machine. Only an exposed dashboard gets a predictable port, so that a container can
    /// publish it.
    /// </summary>
    public static NodeSettings ForOpenedBackup(NodeSettings settings)
    {
        var api = settings.ApiEndPoint;
        var opened = WithRandomPorts(settings, api) with { IsOpenedBackup = true };
        var httpPort = api.Port + HttpPortOffset;
        return IPAddress.IsLoopback(api.Address) || httpPort > IPEndPoint.MaxPort
            ? opened
            : opened with { HttpEndPoint = new IPEndPoint(api.Address, httpPort) };
    }

    public static string GetAdminSocketPath(string directory) =>
        Path.GetFullPath(Path.Combine(directory, SettingsValidator.DefaultAdminSocketName));

    /// <summary>
    /// Reads the --api flag given with --dev, or else <see cref="ApiVariable"/>. Development nodes ignore the other
    /// settings' variables and the configuration file.
    /// </summary>
    public static IPEndPoint? ReadApiEndPoint(RawSettings raw)
    {
        if (raw.DevApiAddress is not { } text)
        {
            return null;
        }

        if (MemberAddress.TryParseEndPoint(text, out var api))
        {
            return api;
        }

        raw.Errors.Add($"--{SettingKeys.ApiListener} or {ApiVariable}: '{text}' is not a valid HOST:PORT, or the host "
            + "cannot be resolved. Use 127.0.0.1:PORT.");
        return null;
    }

    private static NodeSettings Create(
        LogLevel level, IPEndPoint? preferred, string directory, bool isTemporary, bool prefersDefaultPorts)
    {
        var usedPorts = new List<int> { preferred?.Port ?? 0 };
        var api = preferred ?? PickPort(DefaultPort);
        var raft = PickPort(DefaultPort + 1);
        var peer = PickPort(DefaultPort + 2);
        var http = prefersDefaultPorts
            ? FindFreeEndPointFrom(DefaultPort + HttpPortOffset)
            : PickFreeEndPoint(0, usedPorts);

        // The dashboard follows the API beyond loopback. The Raft and peer listeners never do.
        var isExposed = !IPAddress.IsLoopback(api.Address);

        // An opened backup that requires API tokens has a secret, because the peer listener serves the store's files.
        var secret = GeneratedSecret.GetPath(directory);
        var isProtected = File.Exists(secret);
        return new NodeSettings
        {
            Name = "dev",
            ClusterName = "dev",
            DataDirectory = directory,
            IsDataTemporary = isTemporary,
            ApiEndPoint = api,
            AdvertisedAddress = ListenerAddress.ToConnectable(api).ToString(),
            HttpEndPoint = isExposed ? new IPEndPoint(api.Address, http.Port) : http,
            HttpExposure = isExposed ? HttpExposure.All : HttpExposure.Health,
            RaftEndPoint = raft,
            PeerEndPoint = peer,
            Members = [new MemberAddress("dev", raft, peer)],
            Bootstrap = true,
            RequiresApiTokens = isProtected,
            NodeKeys = isProtected ? new NodeKeyFiles { SecretPath = secret, IsSecretGenerated = true } : new(),
            AdminSocketPath = isProtected ? GetAdminSocketPath(directory) : null,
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
