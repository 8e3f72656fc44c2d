using System.Net;
using Sched.Engine;

namespace Sched.Server.Settings;

/// <summary>A node's validated settings, with defaults applied.</summary>
internal sealed record NodeSettings
{
    public required string Name { get; init; }
    public required string ClusterName { get; init; }
    public required string DataDirectory { get; init; }
    public required IPEndPoint ApiEndPoint { get; init; }

    /// <summary>
    /// The address at which clients reach the API. It is shown in the cluster's status and sent to clients as a hint.
    /// </summary>
    public required string AdvertisedAddress { get; init; }

    /// <summary>Where health and metrics are served over unencrypted HTTP/1.1.</summary>
    public IPEndPoint HttpEndPoint { get; init; } = new(IPAddress.Loopback, 7073);

    /// <summary>The URL at which this machine reaches <see cref="HttpEndPoint"/>.</summary>
    public string HttpUrl => $"http://{ListenerAddress.ToConnectable(HttpEndPoint)}";

    /// <summary>
    /// If true, startup fails when the <see cref="HttpEndPoint"/> port is in use. If false, the node starts without
    /// that listener.
    /// </summary>
    public bool IsHttpRequired { get; init; }

    /// <summary>What <see cref="HttpEndPoint"/> exposes when it listens on a non-loopback address.</summary>
    public HttpExposure HttpExposure { get; init; }

    public required IPEndPoint RaftEndPoint { get; init; }

    /// <summary>The Raft listen address, if different from <see cref="RaftEndPoint"/>.</summary>
    public IPEndPoint? RaftListenEndPoint { get; init; }
    public required IPEndPoint PeerEndPoint { get; init; }
    public required IReadOnlyList<MemberAddress> Members { get; init; }

    /// <summary>Reads <see cref="Members"/> again, re-resolving their host names.</summary>
    public Func<IReadOnlyList<MemberAddress>>? MemberResolver { get; init; }

    /// <summary>Where the other members reach this node.</summary>
    public MemberAddress LocalAddress => Members.First(member => member.Name == Name);

    /// <summary>The members, with freshly resolved addresses.</summary>
    public Task<IReadOnlyList<MemberAddress>> ResolveMembersAsync() =>
        MemberResolver is null ? Task.FromResult(Members) : Task.Run(MemberResolver);
    public bool Bootstrap { get; init; }

    /// <summary>The peer HOST:PORT of a member of the cluster to join. If null, this node waits to be added.</summary>
    public string? JoinAddress { get; init; }

    /// <summary>Whether this node, as leader, replaces members that have lost their data directory.</summary>
    public bool AutoReplaceMembers { get; init; }

    /// <summary>Whether this node empties its data directory and waits after it is removed.</summary>
    public bool ResetWhenRemoved { get; init; }

    /// <summary>Whether this node keeps the cluster from finalizing an upgrade automatically.</summary>
    public bool ManualFinalize { get; init; }

    /// <summary>The rules of the release that wrote the directory at feature level 2; null if not given.</summary>
    public Rules? WrittenBy { get; init; }

    /// <summary>True for a single node that has no peer address configured.</summary>
    public bool IsSingleNode { get; init; }

    /// <summary>The TLS certificate for the API; null if the API is unencrypted.</summary>
    public CertificateFiles? ApiCertificate { get; init; }

    /// <summary>Whether the node issues its own API certificate.</summary>
    public bool IssuesOwnCertificate { get; init; }

    /// <summary>Further host names and IP addresses for the certificate that the node issues.</summary>
    public IReadOnlyList<string> ExtraCertificateNames { get; init; } = [];

    /// <summary>The SHA-256 of the first admin token of a cluster that this node bootstraps; null for none.</summary>
    public byte[]? BootstrapTokenHash { get; init; }

    /// <summary>
    /// Whether a cluster bootstrapped by this node requires API tokens. After bootstrap, the cluster state is
    /// authoritative.
    /// </summary>
    public required bool RequiresApiTokens { get; init; }

    /// <summary>The admin socket path; null if there is no admin socket.</summary>
    public string? AdminSocketPath { get; init; }

    /// <summary>Whether to request client certificates, which can be used in place of API tokens.</summary>
    public bool RequestsClientCertificates { get; init; }

    /// <summary>Links jobs to their traces in the dashboard; null for no links.</summary>
    public Dashboard.TraceLinkTemplate? TraceLink { get; init; }

    public NodeKeyFiles NodeKeys { get; init; } = new();
    public int ElectionTimeoutLowerMs { get; init; } = 1_000;
    public int ElectionTimeoutUpperMs { get; init; } = 1_250;
    public long? ExpectedJobs { get; init; }
    public long MaxWaiters { get; init; } = 50_000;
    public CheckpointBounds CheckpointBounds { get; init; } = new();
    public LogBounds LogBounds { get; init; } = new();
    /// <summary>How many bytes to keep free on the disk. Default: 1 GiB.</summary>
    public long DiskReserveBytes { get; init; } = 1L << 30;

    /// <summary>How many random reads per second the disk sustains.</summary>
    public long DiskIops { get; init; } = 3_000;

    /// <summary>
    /// The rate limit for sending a checkpoint to another node, in bytes per second. Default: 100 MiB.
    /// </summary>
    public long CheckpointCopyBytesPerSecond { get; init; } = 100L << 20;

    public LogLevel LogLevel { get; init; } = LogLevel.Information;
    public LogFormat LogFormat { get; init; }

    /// <summary>True for a single node on a developer's machine.</summary>
    public bool IsDev { get; init; }

    /// <summary>True for a development node that serves clients beyond loopback, without authentication.</summary>
    public bool IsExposedDev => IsDev && !RequiresApiTokens && !IPAddress.IsLoopback(ApiEndPoint.Address);

    /// <summary>If true, the data directory is deleted on exit.</summary>
    public bool IsDataTemporary { get; init; }

    /// <summary>True for a development node that serves a backup for inspection.</summary>
    public bool IsOpenedBackup { get; init; }
}
