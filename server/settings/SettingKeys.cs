using Sched.Wire.Api.Json;

namespace Sched.Server.Settings;

/// <summary>
/// A setting: its name on the command line and in the file, its default, and its description. Its environment variable
/// is the upper-case name prefixed with SCHED_.
/// </summary>
internal sealed record SettingKey(string Name, string ValuePlaceholder, string? Default, string Description)
{
    private const string VariablePrefix = "SCHED_";

    // Short names tolerate no typo, because they are too close to unrelated names: SCHED_PEER and SCHED_SEED.
    private const int CharactersPerTypo = 6;

    /// <summary>True for flags without a value.</summary>
    public bool IsSwitch => ValuePlaceholder.Length == 0;

    public string EnvironmentVariable => VariablePrefix + Name.Replace('-', '_').ToUpperInvariant();

    /// <summary>Whether a name is this setting's variable with a typo, or without a unit such as <c>_MS</c>.</summary>
    public bool ResemblesVariable(string name) => name.StartsWith(VariablePrefix, StringComparison.Ordinal)
        && (NameSuggester.Changes(name, EnvironmentVariable) <= Name.Length / CharactersPerTypo
            || EnvironmentVariable == $"{name}_MS" || EnvironmentVariable == $"{name}_MB");
}

/// <summary>
/// The settings of <c>schedd</c>. docs/reference/configuration.md shows each setting's help text, followed by the doc
/// comment of its constant.
/// </summary>
/// <remarks>
/// <c>schedd</c> exits with 0 after SIGTERM or SIGINT, with 1 if it cannot use a port or its data directory, and with 2
/// if settings are invalid. The message names the cause.
/// </remarks>
internal static class SettingKeys
{
    /// <summary>
    /// Up to 64 letters, digits, <c>-</c>, <c>_</c> and <c>.</c>. The name is stored at the first start, so a node
    /// never opens another node's data directory.
    /// </summary>
    public const string NodeName = "name";

    /// <summary>
    /// Required, except with <c>--dev</c>. It is created if missing. Only one process can use it at a time.
    /// </summary>
    public const string DataDir = "data-dir";

    /// <summary>Serves gRPC and HTTP/1.1, with or without TLS.</summary>
    public const string ApiListener = "api";

    /// <summary>
    /// Other nodes redirect workers to this address. Required in a multi-node cluster if <c>--api</c> has no usable
    /// host, such as <c>0.0.0.0</c>.
    /// </summary>
    public const string AdvertiseAddress = "advertise-address";

    /// <summary>
    /// Serves <c>/health/live</c>, <c>/health/ready</c>, <c>/health/leader</c> and <c>/metrics</c>. If the default port
    /// is in use, the node logs that and starts without this listener. A port that you set must be free.
    /// </summary>
    public const string HttpListener = "http";

    /// <summary>
    /// On loopback, <c>--http</c> always serves everything except gRPC. Metrics require an API token with the read
    /// role, except on loopback with a value other than <c>all</c>.
    /// </summary>
    public const string HttpExpose = "http-expose";

    /// <summary>
    /// The port must match this node's <c>--member</c> entry. A single node does not need this listener.
    /// </summary>
    public const string RaftListener = "raft";

    /// <summary>Carries status reports, checkpoints and requests that are forwarded to the leader.</summary>
    public const string PeerListener = "peer";

    /// <summary>
    /// Use the same names on all nodes. In the file the value is a list; in the environment variable, separate members
    /// with commas. After the first start the addresses are only used for discovery, and one correct address is enough.
    /// Host names are resolved again while a member is unreachable. This node's own host name must resolve at startup.
    /// </summary>
    public const string Member = "member";

    /// <summary>
    /// Set it on all members. The cluster forms when all are running, are empty and have the same member list. It can
    /// stay set: an empty node that finds a cluster waits until it is
    /// <see href="docs/operate/high-availability.md">added</see>, as it does without this setting. But if all members
    /// lose their disks, they form an empty cluster. To rule that out, use <c>schedctl cluster init</c> instead.
    /// </summary>
    public const string Bootstrap = "bootstrap";

    /// <summary>
    /// The node authenticates with the cluster secret. <c>schedd setup --join</c> writes this setting. The name of an
    /// existing member is rejected, so a node that lost its disk must be
    /// <see href="docs/operate/high-availability.md">replaced</see>.
    /// </summary>
    public const string Join = "join";

    /// <summary>
    /// Set it on all nodes. The leader acts only while the other members have a quorum without that member. It also
    /// finishes adding a node if a leader change interrupted that. It never adds a node that is merely waiting.
    /// </summary>
    public const string AutoReplace = "auto-replace";

    /// <summary>
    /// This includes a node that was removed while it was down. It gets a new node ID, and is not added again
    /// automatically, so this setting cannot be combined with <c>--join</c>. A node whose state diverged still exits.
    /// </summary>
    public const string ResetWhenRemoved = "reset-when-removed";

    /// <summary>
    /// You can then <see href="docs/operate/upgrade.md">roll back</see> for as long as you like. One member with this
    /// setting is enough. When no member has it any more, the 24 hours start.
    /// </summary>
    public const string ManualFinalize = "manual-finalize";

    /// <summary>
    /// 1.0.0-rc.1 and 1.0.0-rc.2 both have feature level 2. A node nearly always recognizes which of them wrote its
    /// data. If it cannot, it exits with 72 and <see href="docs/operate/upgrade.md#fix-a-failed-upgrade">asks for this
    /// setting</see>. It records the answer, so one start with it is enough.
    /// </summary>
    public const string WrittenBy = "written-by";

    public const string ClusterName = "cluster-name";

    /// <summary>Set it on all nodes or on none. It cannot be changed after the first start.</summary>
    public const string NoAuth = "no-auth";

    /// <summary>
    /// Use it with <c>schedctl --socket PATH</c>. Only the process's owner and root can open it. The path is limited to
    /// 107 bytes.
    /// </summary>
    public const string AdminSocketPath = "socket";

    /// <summary>
    /// Append any intermediate certificates. The node reloads the certificate and key when they change. Without this
    /// setting, a node that listens beyond loopback <see href="docs/operate/tls.md">issues its own certificate</see>.
    /// </summary>
    public const string TlsCert = "tls-cert";

    /// <summary>The key must be unencrypted. Set both <c>--tls-cert</c> and <c>--tls-key</c>, or neither.</summary>
    public const string TlsKey = "tls-key";

    /// <summary>
    /// Use it for the name or address of a load balancer or a Kubernetes Service. In the file the value is a list; in
    /// the environment variable, separate names with commas. With this setting, a node also uses TLS on loopback.
    /// </summary>
    public const string TlsSan = "tls-san";

    /// <summary>
    /// Create it with <c>schedctl token generate</c>, and use the same file on all nodes. The token is named
    /// <c>bootstrap</c>. It is installed only when the cluster forms, so it stays revoked once you revoke it.
    /// </summary>
    public const string BootstrapTokenFile = "bootstrap-token-file";

    /// <summary>Register each certificate with <c>schedctl token create --certificate</c>.</summary>
    public const string ClientCertificates = "client-certificates";

    /// <summary>
    /// Create it with <c>schedctl cluster secret</c>, and use the same file on all nodes. It has one line of 64
    /// hexadecimal digits, or two during <see href="docs/operate/tls.md">rotation</see>, and must not be readable by
    /// other users. The node reloads it when it changes. A node that starts a cluster alone generates a secret in its
    /// data directory.
    /// </summary>
    public const string SecretFile = "secret-file";

    /// <summary>The node reloads this file, <c>--node-cert</c> and <c>--node-key</c> when they change.</summary>
    public const string NodeCa = "node-ca";

    /// <summary>
    /// The name can be the common name or a DNS name. The certificate must be valid for both server and client
    /// authentication. Append any intermediate certificates.
    /// </summary>
    public const string NodeCert = "node-cert";

    /// <summary>The key of <c>--node-cert</c> must be unencrypted and not readable by other users.</summary>
    public const string NodeKey = "node-key";

    /// <summary>Use it only if you trust the network between this node and its clients.</summary>
    public const string InsecureListen = "insecure-listen-beyond-loopback";

    /// <summary>
    /// A pause of the leader, or of a majority of the disks, causes no election if it is well below LOW. The default
    /// suits network volumes. Lower values replace an unresponsive leader sooner; an exited leader is replaced
    /// immediately. HIGH minus LOW must exceed a round trip plus a disk sync, because a node without a leader first
    /// uses that difference as its timeout, or 300 ms. While no leader can be elected, it raises its timeouts, up to
    /// 5,000 ms. A leadership transfer fails if its election takes longer than four times the difference, or a second
    /// if that is more. LOW is 50 to 10,000, and HIGH is at most 20,000.
    /// </summary>
    public const string ElectionTimeout = "election-timeout-ms";

    /// <summary>
    /// Count finished jobs that are still retained. The index takes 11 to 21 bytes of memory per job, and a value above
    /// the default adds 192 MB of cache. More jobs are possible, but slower. The default is lower below 4 GB of memory.
    /// An existing index, also one from a backup or another node, is resized at startup if this value and the stored
    /// jobs call for four times its size, or for a quarter. Range: 1,000 to 1,000,000,000.
    /// </summary>
    public const string ExpectedJobs = "expected-jobs";

    /// <summary>
    /// One API token name, or one address without authentication, may use a quarter. The leader counts the waiters of
    /// all nodes. Further waiters are rejected with OVERLOADED. Below 4 GiB of memory, the limit is at most 12,500 per
    /// GiB. Range: 4 to 1,000,000.
    /// </summary>
    public const string MaxWaiters = "max-waiters";

    /// <summary>
    /// 64 MB of entries also trigger a checkpoint. Each node adds up to 50% at random, so that nodes do not write
    /// checkpoints simultaneously. Startup replays all entries since the last checkpoint. Range: 1 to 499,999.
    /// </summary>
    public const string CheckpointEntries = "checkpoint-entries";

    /// <summary>Range: 0 to 3,600,000.</summary>
    public const string CheckpointMinInterval = "checkpoint-min-interval-ms";

    /// <summary>Range: 1 to 1,000,000, and less than <c>--log-max-entries</c>.</summary>
    public const string LogLagAlertEntries = "log-lag-alert-entries";

    /// <summary>
    /// The error is <c>LOG_FULL</c>; acks and reads still work. The value must be more than twice
    /// <c>--checkpoint-entries</c>, and at most 1,000,000.
    /// </summary>
    public const string LogMaxEntries = "log-max-entries";

    /// <summary>
    /// A node below the reserve transfers leadership. Submissions fail with <c>DISK_FULL</c> only when no majority has
    /// the reserve. Use at least twice a checkpoint's size, and 250 B per waiting job. Range: 0 to 1,048,576.
    /// </summary>
    public const string DiskReserve = "disk-reserve-mb";

    /// <summary>
    /// A read is at most 32 KiB, so use at most 32 per MB/s of the disk's bandwidth. The default is that of a basic
    /// cloud volume. A node uses up to half to prepare for spikes, and forecasts assume no more. Range: 100 to
    /// 1,000,000.
    /// </summary>
    public const string DiskIops = "disk-iops";

    /// <summary>
    /// The log shares the disk, so an unthrottled transfer could cost the leader its leadership. Range: 1 to 10,000.
    /// </summary>
    public const string CheckpointCopyRate = "copy-rate-mb";

    /// <summary>
    /// Only <c>debug</c> logs individual jobs. A change in the <c>--config</c> file takes effect within seconds,
    /// without a restart, unless the flag or the environment variable overrides it.
    /// </summary>
    public const string LogLevel = "log-level";

    /// <summary>
    /// Timestamps are in UTC. In the systemd journal, <c>text</c> has a priority instead of a timestamp. See
    /// <see href="docs/operate/telemetry.md">Traces, logs and gRPC tools</see>.
    /// </summary>
    public const string LogFormat = "log-format";

    /// <summary>
    /// An <c>http</c> or <c>https</c> URL, such as <c>https://jaeger.example.org/trace/{traceId}</c>. The dashboard
    /// replaces <c>{traceId}</c> with the trace ID in a job's <c>traceparent</c> header. Set it on all nodes.
    /// </summary>
    public const string TraceLink = "trace-link";

    // These exist only on the command line.
    public const string ConfigFile = "config";
    public const string CheckConfig = "check-config";
    public const string Dev = "dev";
    public const string ExitOnStdinClose = "exit-on-stdin-close";

    public static IReadOnlyList<SettingKey> CommonSettings { get; } =
    [
        new(NodeName, "NAME", "n1", "This node's name. Required with --member, and must match one of its entries."),
        new(DataDir, "DIR", null, "This node's data directory."),
        new(ApiListener, "HOST:PORT", "127.0.0.1:7070", "Listener for clients and workers."),
        new(AdvertiseAddress, "HOST:PORT", null, "The address at which clients reach the API, if it is not --api."),
        new(HttpListener, "HOST:PORT", "127.0.0.1:7073", "Plain HTTP/1.1 for health checks and metrics."),
        new(HttpExpose, "WHAT", "health", "What --http serves to remote hosts: health, metrics, or all. Use 'all' only "
            + "behind a TLS proxy, because --http is unencrypted."),
        new(Member, MemberAddress.SyntaxHint, null,
            "A cluster member. Repeat it for each member, including this node."),
        new(Bootstrap, "", null, "Bootstraps a new cluster from the given members, if all of them are empty."),
        new(BootstrapTokenFile, "FILE", null, "File with the first admin token of a new cluster."),
        new(Join, "HOST:PEER-PORT", null, "A member of the cluster to join if the data directory is empty."),
        new(AutoReplace, "", null, "Replaces a member that has come back with an empty data directory."),
        new(ResetWhenRemoved, "", null, "After removal from the cluster, empties the data directory and waits instead "
            + "of exiting."),
        new(ManualFinalize, "", null, "Finalizes an upgrade only on 'schedctl cluster finalize', not after 24 hours."),
        new(WrittenBy, "rc.1|rc.2", null, "The release that wrote the data directory, if the node asks for it."),
        new(ClusterName, "NAME", "sched", "The cluster's name. Nodes of other clusters are rejected."),
        new(NoAuth, "", null, "Bootstraps a cluster without authentication, for demos and tests. Loopback only."),
        new(AdminSocketPath, "PATH", "DATA/admin.sock",
            "A Unix socket for local administrators. It needs no API token."),
        new(TlsCert, "FILE", null, "Certificate (PEM) for the API listener."),
        new(TlsKey, "FILE", null, "Its private key (PEM)."),
        new(TlsSan, "HOST", null, "Another name or IP address for the certificate that the node issues. Repeatable."),
        new(ClientCertificates, "", null, "Accepts client certificates in place of API tokens."),
        new(SecretFile, "FILE", null, "File with the cluster secret, which authenticates nodes to each other."),
        new(NodeCa, "FILE", null, "Instead of a secret: the CAs that sign node certificates (PEM)."),
        new(NodeCert, "FILE", null, "Instead of a secret: this node's certificate (PEM). It must contain the node's "
            + "name."),
        new(NodeKey, "FILE", null, "Its private key (PEM)."),
        new(InsecureListen, "", null, "Allows an unencrypted API listener on a non-loopback address."),
        new(ElectionTimeout, "LOW-HIGH", "1000-1250", "Minimum and maximum election timeout, in milliseconds."),
        new(DiskReserve, "NUMBER", "1024", "Rejects submissions when free disk space is below this, in megabytes."),
        new(LogLevel, "LEVEL", "information", "debug, information, warning or error."),
        new(LogFormat, "FORMAT", "text", "text, or json for one JSON object per line."),
        new(TraceLink, "URL", null, "The URL template for the dashboard's links from jobs to their traces."),
    ];

    /// <summary>Advanced settings. The defaults rarely need changing.</summary>
    public static IReadOnlyList<SettingKey> AdvancedSettings { get; } =
    [
        new(RaftListener, "HOST:PORT", "127.0.0.1:7071", "Listener for the replicated log. With --member it "
            + "defaults to this node's member address; set it to bind elsewhere, such as 0.0.0.0:7071."),
        new(PeerListener, "HOST:PORT", "127.0.0.1:7072", "Listener for peer RPCs. Follows --member like --raft."),
        new(ExpectedJobs, "NUMBER", "5000000", "Expected number of stored jobs. Sets the index size."),
        new(DiskIops, "NUMBER", "3000", "Number of random reads per second that the data disk sustains."),
        new(MaxWaiters, "NUMBER", "50000", "Maximum number of open waits and watches for jobs and batches."),
        new(CheckpointEntries, "NUMBER", "250000", "Number of log entries between checkpoints."),
        new(CheckpointMinInterval, "NUMBER", "30000", "Minimum interval between checkpoints, in milliseconds."),
        new(LogLagAlertEntries, "NUMBER", "300000", "Alerts when a member is this many log entries behind."),
        new(LogMaxEntries, "NUMBER", "800000", "Rejects submissions when failing checkpoints let the log grow to "
            + "this many entries."),
        new(CheckpointCopyRate, "NUMBER", "100", "Rate limit for sending a checkpoint to another node, in "
            + "megabytes per second."),
    ];

    public static IReadOnlyList<SettingKey> All { get; } = [.. CommonSettings, .. AdvancedSettings];

    public static SettingKey Find(string name) => All.First(key => key.Name == name);
}
