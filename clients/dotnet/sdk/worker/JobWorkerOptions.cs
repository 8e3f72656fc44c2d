using System.Reflection;
using System.Text.Json;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Sched.Wire.Api;

namespace Sched.Sdk;

/// <summary>Queue, concurrency and shutdown options for a <see cref="JobWorker"/>.</summary>
public sealed record JobWorkerOptions
{
    private readonly string? _token;

    /// <summary>
    /// The node URLs. List all nodes, so that the worker can find the leader. Default:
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
    /// The namespace of the queues. Default: <c>SCHED_NAMESPACE</c>.
    /// Empty selects the API token's namespace, or <c>default</c> if the token can access several.
    /// </summary>
    public string Namespace { get; init; } = ClientVariables.OfProcess.Namespace ?? "";

    /// <summary>The queues to take jobs from, 1 to 16, served round-robin. Default: <c>default</c>.</summary>
    public IReadOnlyList<string> Queues { get; init; } = ["default"];

    /// <summary>
    /// True: a queue is served only when no earlier queue has due jobs. False: queues are served round-robin. Default:
    /// false.
    /// </summary>
    public bool StrictQueueOrder { get; init; }

    /// <summary>The maximum number of concurrent handlers, 1 to 4,096. Default: 16.</summary>
    public int Slots { get; init; } = 16;

    /// <summary>
    /// How many jobs the worker prefetches, so that a free slot does not have to wait for the network. From 0 to 4,096
    /// minus <see cref="Slots"/>. Default: null, which prefetches about 50 ms of work (at most 2,048 jobs, and none if
    /// handlers take longer than that) and releases jobs that have not started within 250 ms. Releasing a prefetched
    /// job does not use up an attempt.
    /// </summary>
    public int? Prefetch { get; init; }

    /// <summary>The maximum total payload size of prefetched jobs, in bytes. Default: 16 MiB.</summary>
    public long PrefetchBytes { get; init; } = 16 << 20;

    /// <summary>
    /// The session TTL, 3 s to 60 s. If the worker is unresponsive for this long, its started attempts fail and are
    /// retried according to their <see cref="RetryPolicy"/>. The worker sends three keep-alives per TTL. Below 6 s,
    /// it may lose its leases while a hung leader is replaced. Default: 15 s.
    /// </summary>
    public TimeSpan SessionTtl { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// How long a handler may continue after being cancelled for exceeding <see cref="JobContext.RunTimeout"/>. After
    /// that, the attempt fails, and the handler's slot is lost; see <see cref="MaxLostSlots"/>. Default: 10 s.
    /// </summary>
    public TimeSpan StopGrace { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How many lost slots the worker replaces, 0 or more. A slot is lost while its handler keeps running for longer
    /// than <see cref="StopGrace"/> after a run timeout or the loss of its lease. Further hung handlers keep their
    /// slots until they return. Use 0 if <see cref="Slots"/> must also limit hung handlers. Default: 10.
    /// </summary>
    public int MaxLostSlots { get; init; } = 10;

    /// <summary>
    /// How long handlers have to finish at shutdown before they are cancelled. The process needs this time plus
    /// <see cref="ShutdownGrace"/> to exit; a .NET host waits 30 s (<c>HostOptions.ShutdownTimeout</c>). Default: 20 s.
    /// </summary>
    public TimeSpan ShutdownTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>How long the worker waits for handlers at shutdown after cancelling them. Default: 5 s.</summary>
    public TimeSpan ShutdownGrace { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Whether a job that was running on two lost workers may run beside other jobs. Set it if handlers only follow
    /// work in another system, so that no job can crash this process. Default: false, and such a job runs alone.
    /// </summary>
    public bool IgnoreIsolation { get; init; }

    /// <summary>
    /// Whether the handlers can resume jobs. If false, the worker gets no job that has saved state, so its handlers
    /// should not use steps. Default: true.
    /// </summary>
    public bool ReadsSavedState { get; init; } = true;

    /// <summary>
    /// Decodes what handlers read, and encodes their results, step values, cursors and children, such as an
    /// <see cref="AesGcmCodec"/>. Default: null, so the worker gets no encoded jobs.
    /// </summary>
    public IPayloadCodec? Codec { get; init; }

    /// <summary>Whether <see cref="Codec"/> also encodes the errors of handlers. Default: false.</summary>
    public bool EncodeErrors { get; init; }

    /// <summary>False for handlers that read only raw state.</summary>
    internal bool ReadsSteps { get; init; } = true;

    /// <summary>
    /// The JSON options for the values of steps and signals, cursors, and results of children. They become read-only.
    /// With Native AOT, pass the <c>Options</c> of a <c>JsonSerializerContext</c> that lists these types. Default:
    /// based on ASP.NET Core's options.
    /// </summary>
    public JsonSerializerOptions Json { get; init => field = Freeze(value); } = DefaultJson;

    /// <summary>The worker's display name. Default: machine name and process ID.</summary>
    public string Name { get; init; } = $"{Environment.MachineName}/{Environment.ProcessId}";

    /// <summary>
    /// Your application's version, shown in worker lists and with each job. Default: the SCHED_WORKER_VERSION
    /// environment variable, or the entry assembly's version.
    /// </summary>
    public string Version { get; init; } = Environment.GetEnvironmentVariable("SCHED_WORKER_VERSION")
        ?? Assembly.GetEntryAssembly()?.GetName().Version?.ToString() ?? "";

    /// <summary>Observes the worker's jobs. Default: null.</summary>
    public IJobObserver? Observer { get; init; }

    /// <summary>
    /// The worker's logger. Default: warnings, such as handler exceptions or an unreachable cluster, go to standard
    /// error. To disable logging, use <c>NullLogger.Instance</c>.
    /// </summary>
    public ILogger Logger { get; init; } = ErrorOutput.Logger;

    /// <summary>The time provider for clocks and timers. Default: the system clock.</summary>
    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;

    internal static JsonSerializerOptions DefaultJson { get; } = Freeze(CheckedJson.NewOptions());

    /// <summary>
    /// Lets a test release a job after a save or an empty group. It receives a text that identifies that point.
    /// </summary>
    internal Func<JobContext, string, bool>? ResumesAt { get; init; }

    /// <summary>Creates the call invoker for an endpoint. If null, a gRPC channel is used.</summary>
    internal Func<string, CallInvoker>? Connect { get; init; }

    /// <summary>
    /// The source of random 64-bit values for reconnect jitter. If null, the operating system's generator is used.
    /// </summary>
    internal Func<ulong>? Random { get; init; }

    /// <summary>
    /// The task scheduler for the worker's internal tasks, which must run one at a time. If null, an exclusive
    /// scheduler on the thread pool is used.
    /// </summary>
    internal TaskScheduler? Scheduler { get; init; }

    /// <summary>Runs the handlers.</summary>
    internal TaskScheduler HandlerScheduler { get; init; } = TaskScheduler.Default;

    // Mutable options rebuild the type metadata on every call.
    private static JsonSerializerOptions Freeze(JsonSerializerOptions json)
    {
        ArgumentNullException.ThrowIfNull(json);
        json.TypeInfoResolver ??= DefaultJson.TypeInfoResolver;
        json.MakeReadOnly();
        return json;
    }
}
