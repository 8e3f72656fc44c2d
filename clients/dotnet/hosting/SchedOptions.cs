using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using Sched.Sdk;
using Sched.Wire.Api;

namespace Sched.Hosting;

/// <summary>
/// Options for using Sched in an application. Properties with simple types can be set in the <c>Sched</c> configuration
/// section, such as <c>"Sched": { "Endpoints": ["http://10.0.0.1:7070"], "Queue": "shop" }</c>.
/// </summary>
public sealed class SchedOptions
{
    private readonly List<Func<object?, JobRequest, IServiceProvider, JobRequest>> _onSubmit = [];
    private readonly List<Func<JobContext, IServiceProvider, Func<Task>, Task>> _onRun = [];
    private IReadOnlyList<string>? _endpoints = ClientVariables.OfProcess.Endpoints;
    private TimeSpan? _timeout;

    /// <summary>
    /// The URLs of all cluster nodes. In configuration, use a list or a comma-separated string. Default:
    /// <c>SCHED_ENDPOINTS</c>, or else <c>http://127.0.0.1:7070</c>, a local node. In Development, the application
    /// starts this node if needed; see <see cref="DevPort"/>.
    /// </summary>
    public IReadOnlyList<string> Endpoints
    {
        get => _endpoints ?? [$"http://127.0.0.1:{DevPort}"];
        set => _endpoints = value;
    }

    /// <summary>
    /// The port of the development node. Applications on one machine that use the same port share a node. Ignored if
    /// <see cref="Endpoints"/> is set. Default: 7070.
    /// </summary>
    public int DevPort { get; set; } = 7070;

    /// <summary>
    /// The name of the schedule set that groups the schedules declared by this application. If the application is
    /// deployed in several roles with different schedules, give each role its own name. Default: the application name.
    /// </summary>
    public string? Name { get; set; }

    /// <summary>
    /// The API token, such as <c>sched_...</c>. An administrator creates it with <c>schedctl token create</c>. Keep it
    /// out of the source code. Empty sends no token. Default: <c>SCHED_TOKEN</c>, unless there is a token file.
    /// </summary>
    public string? Token { get; set; }

    /// <summary>
    /// A file containing the API token. It is reread every 5 s, so the token can be rotated without a restart. If the
    /// file becomes unreadable or empty, the previous token is used for a minute. Default: <c>SCHED_TOKEN_FILE</c>,
    /// unless <see cref="Token"/> is set.
    /// </summary>
    public string? TokenFile { get; set; }

    /// <summary>
    /// A PEM file with the only CAs to trust for <c>https</c> endpoints. Other connections of the process are not
    /// affected. Default: null, which uses <c>SCHED_CA_FILE</c>, or else the CA that <c>schedctl login</c> stored for
    /// the endpoints, or else the system's CAs and <c>/etc/sched/ca.pem</c>.
    /// </summary>
    public string? CaFile { get; set; }

    /// <summary>
    /// The namespace of the queues. Default: <c>SCHED_NAMESPACE</c>.
    /// Empty selects the API token's namespace, or <c>default</c> if the token can access several.
    /// </summary>
    public string Namespace { get; set; } = ClientVariables.OfProcess.Namespace ?? "";

    /// <summary>
    /// The queue for jobs whose <see cref="JobAttribute"/> does not set one. Applications with different handlers need
    /// different queues. Default: <c>default</c>.
    /// </summary>
    public string Queue { get; set; } = "default";

    /// <summary>The maximum number of concurrent handlers, 1 to 4,096. Default: 16.</summary>
    public int Slots { get; set; } = 16;

    /// <summary>
    /// The declared queues, which the worker also serves: <c>sched.Queues["scans"] = new() { MaxConcurrency = 1 }</c>.
    /// Every process applies the ordering, and a process with a worker applies the limits.
    /// </summary>
    public IDictionary<string, QueueOptions> Queues { get; } = new Dictionary<string, QueueOptions>(
        StringComparer.Ordinal);

    /// <summary>
    /// If false, this process only submits jobs: it runs no handlers and applies no schedules. Default: true.
    /// </summary>
    public bool RunWorker { get; set; } = true;

    /// <summary>
    /// The total timeout of a request to the cluster. The default is short because jobs are often enqueued while
    /// serving a web request. Default: 5 s, or 30 s with a development node, which is slow just after its start.
    /// </summary>
    public TimeSpan Timeout
    {
        get => _timeout ?? TimeSpan.FromSeconds(UsesDevNode ? 30 : 5);
        set => _timeout = value;
    }

    /// <summary>
    /// The JSON options for messages, results, cursors and the values of steps. With Native AOT, add your
    /// <c>JsonSerializerContext</c> to <see cref="JsonSerializerOptions.TypeInfoResolverChain"/>. Default: based on
    /// ASP.NET Core's options.
    /// </summary>
    public JsonSerializerOptions Json { get; } = PayloadSerializer.NewOptions();

    /// <summary>
    /// Encodes payloads, results, step values, cursors and signals, such as an <see cref="AesGcmCodec"/>. Default: the
    /// application's <see cref="IPayloadCodec"/> service, if it has one.
    /// </summary>
    public IPayloadCodec? Codec { get; set; }

    /// <summary>Whether <see cref="Codec"/> also encodes the errors of handlers. Default: false.</summary>
    public bool EncodeErrors { get; set; }

    /// <summary>
    /// Returns a connection to the transactional outbox's database (PostgreSQL, SQL Server, MySQL, MariaDB or SQLite):
    /// <c>_ => new NpgsqlConnection("...")</c>. Add more databases with <c>+=</c>. With EF Core, call
    /// <c>AddSchedOutbox</c> from Sched.EntityFrameworkCore instead.
    /// With an API token, <see cref="Namespace"/> must also be set. Default: null, no outbox.
    /// </summary>
    public Func<IServiceProvider, DbConnection>? Outbox { get; set; }

    /// <summary>
    /// Customizes client options that this class does not expose: <c>options => options with { MaxJobsPerRequest = 1000
    /// }</c>. Default: null.
    /// </summary>
    public Func<SchedClientOptions, SchedClientOptions>? Client { get; set; }

    /// <summary>
    /// Customizes worker options that this class does not expose: <c>options => options with { Prefetch = 0 }</c>.
    /// Default: null.
    /// </summary>
    public Func<JobWorkerOptions, JobWorkerOptions>? Worker { get; set; }

    /// <summary>Whether endpoints were set, in which case no development node is started.</summary>
    internal bool HasEndpoints => _endpoints is not null;

    internal bool IsDevelopment { private get; init; }

    internal bool UsesDevNode => IsDevelopment && !HasEndpoints;

    /// <summary>The declared queues that have an ordering.</summary>
    internal Dictionary<string, QueueOrdering> GetOrderedQueues() => Queues
        .Where(static queue => queue.Value.Ordering != QueueOrdering.None)
        .ToDictionary(static queue => queue.Key, static queue => queue.Value.Ordering, StringComparer.Ordinal);

    /// <summary>The queues of the handlers and the declared queues, except those that opt out.</summary>
    internal string[] GetServedQueues(JobCatalog catalog) =>
    [
        .. catalog.QueuesWith(Queue).Union(Queues.Keys)
            .Where(name => !Queues.TryGetValue(name, out var declared) || declared.RunWorker),
    ];

    /// <summary>The methods that jobs may call.</summary>
    internal MethodCallAllowList Calls { get; } = new();

    /// <summary>
    /// Lets jobs call the public methods of a service: <c>jobs.EnqueueAsync&lt;IMailer>(m => m.SendAsync(7))</c>.
    /// Payloads cannot invoke any other method. Call it both in the applications that submit the jobs and in those that
    /// run them.
    /// </summary>
    /// <remarks>Method-call jobs are a preview, and may change in any minor version.</remarks>
    /// <typeparam name="T">The service: an interface, or a class.</typeparam>
    public void AllowMethodCalls<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)] T>()
        where T : class => Calls.Add(typeof(T));

    /// <summary>
    /// Adds a hook that modifies every job the application submits, including in a transaction, batch or schedule:
    /// <c>sched.OnSubmit((_, job, services) => job.With("tenant", services.GetRequiredService&lt;Tenant>().Id))</c>.
    /// The hook is not called for a job's follow-ups, for children, or for individual runs of a schedule,
    /// which inherit the headers of their predecessor, parent or schedule.
    /// </summary>
    /// <param name="change">
    /// Receives the message, the job, and the service provider that resolved <see cref="IJobClient"/>, and returns the
    /// modified job. For a <c>[Cron]</c> job, the message is null and the service provider belongs to a new scope.
    /// </param>
    public void OnSubmit(Func<object?, JobRequest, IServiceProvider, JobRequest> change) => _onSubmit.Add(change);

    /// <summary>
    /// Adds middleware around each handler, before its services are created: <c>sched.OnRun(async (job, services, next)
    /// => { ...; await next(); })</c>. The first one added is the outermost. Middleware can replace the handler's
    /// exception, but cannot suppress it.
    /// </summary>
    /// <param name="around">Receives the job, the attempt's services, and a delegate that runs the handler.</param>
    public void OnRun(Func<JobContext, IServiceProvider, Func<Task>, Task> around) => _onRun.Add(around);

    internal JobRequest Change(object? message, JobRequest job, IServiceProvider services) =>
        _onSubmit.Aggregate(job, (changed, change) => change(message, changed, services));

    internal Task RunAsync(JobContext job, IServiceProvider services, Func<Task> handler) =>
        _onRun.AsEnumerable().Reverse().Aggregate(handler, (next, around) => () => around(job, services, next))();
}
