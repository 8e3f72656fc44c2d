using Grpc.Core;
using Sched.Wire.Api;

namespace Sched.Sdk;

/// <summary>Connection and timeout options for a <see cref="SchedClient"/>.</summary>
public sealed record SchedClientOptions
{
    private readonly string? _token;

    /// <summary>
    /// The node URLs. Any node accepts any request. List all nodes, so that the client can fail over. Default:
    /// <c>SCHED_ENDPOINTS</c>, or else <c>http://127.0.0.1:7070</c>, a local node.
    /// </summary>
    public IReadOnlyList<string> Endpoints { get; init; } =
        ClientVariables.OfProcess.Endpoints ?? ["http://127.0.0.1:7070"];

    /// <summary>
    /// The API token, such as <c>sched_...</c>. An administrator creates it with <c>schedctl token create</c>. Keep it
    /// out of the source code. Empty sends no token. Default: <c>SCHED_TOKEN</c>, unless there is a token file.
    /// </summary>
    public string? Token
    {
        get => _token ?? (TokenFile is null ? ClientVariables.OfProcess.Token : null);
        init => _token = value;
    }

    /// <summary>
    /// A file containing the API token. It is reread every 5 s, so the token can be rotated without a restart. If the
    /// file becomes unreadable or empty, the previous token is used for a minute. Default: <c>SCHED_TOKEN_FILE</c>,
    /// unless <see cref="Token"/> is set.
    /// </summary>
    public string? TokenFile
    {
        get => field ?? (_token is null ? ClientVariables.OfProcess.TokenFile : null);
        init;
    }

    /// <summary>
    /// A PEM file with the only CAs to trust for <c>https</c> endpoints. Other connections of the process are not
    /// affected. Default: null, which uses <c>SCHED_CA_FILE</c>, or else the CA that <c>schedctl login</c> stored for
    /// the endpoints, or else the system's CAs and <c>/etc/sched/ca.pem</c>.
    /// </summary>
    public string? CaFile { get; init; }

    /// <summary>
    /// The namespace for all calls; see also <see cref="SchedClient.InNamespace"/>. Default: <c>SCHED_NAMESPACE</c>.
    /// Empty selects the API token's namespace, or <c>default</c> if the token can access several.
    /// </summary>
    public string Namespace { get; init; } = ClientVariables.OfProcess.Namespace ?? "";

    /// <summary>
    /// The client's display name, up to 100 ASCII characters, shown with its address in the schedule change history.
    /// Default: the user and the machine, such as <c>anna@laptop</c>.
    /// </summary>
    public string ClientName { get; init; } = $"{Environment.UserName}@{Environment.MachineName}";

    /// <summary>
    /// Whether a node may serve lists and counts from its possibly stale local state while the cluster has no leader.
    /// Payloads and results are omitted. Default: false, such requests fail.
    /// </summary>
    public bool AllowStaleReads { get; init; }

    /// <summary>The total request timeout, including retries. Default: 30 s.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long the client waits for a node to respond before it tries the next node. Default: 5 s.</summary>
    public TimeSpan PerNodeTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long a request is retried while every node refuses the connection. Default: null, which retries for the full
    /// <see cref="Timeout"/> in case a node is still starting.
    /// </summary>
    public TimeSpan? ConnectTimeout { get; init; }

    /// <summary>
    /// How many jobs <see cref="SchedClient.SubmitManyAsync"/> sends in one request, 1 to 1,000. Default: 256.
    /// </summary>
    public int MaxJobsPerRequest { get; init; } = 256;

    /// <summary>
    /// How many calls of <see cref="SchedClient.SubmitAsync"/> may wait to be sent, per namespace. Further calls fail
    /// with <see cref="ErrorReasons.Overloaded"/>. Default: 65,536.
    /// </summary>
    public int MaxQueuedSubmits { get; init; } = 65_536;

    /// <summary>
    /// Queues in <see cref="Namespace"/> that the client creates with an ordering before a change, at most every
    /// 10 s, so that its jobs do not create them unordered. The <c>submit</c> role suffices. Default: null, no queues.
    /// </summary>
    public IReadOnlyDictionary<string, QueueOrdering>? OrderedQueues { get; init; }

    /// <summary>
    /// Encodes the payloads and signals that this client sends, and decodes what it reads, such as an
    /// <see cref="AesGcmCodec"/>. A value that it cannot decode stays encoded. Default: null, no codec.
    /// </summary>
    public IPayloadCodec? Codec { get; init; }

    /// <summary>The time provider for clocks and timers. Default: the system clock.</summary>
    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;

    /// <summary>
    /// Creates the call invoker for an endpoint, for custom or in-process transports. Default: null, a gRPC channel.
    /// </summary>
    public Func<string, CallInvoker>? Connect { get; init; }

    /// <summary>
    /// The source of random 64-bit values for job IDs and backoff jitter. If null, the operating system's generator is
    /// used.
    /// </summary>
    internal Func<ulong>? Random { get; init; }

    /// <summary>
    /// The task scheduler for the client's internal tasks, which must run one at a time. If null, an exclusive
    /// scheduler on the thread pool is used.
    /// </summary>
    internal TaskScheduler? Scheduler { get; init; }
}
