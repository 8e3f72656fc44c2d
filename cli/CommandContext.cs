using System.CommandLine;
using Google.Protobuf;
using Grpc.Core;
using Sched.Cli.Access;
using Sched.Sdk;
using Sched.V1;
using Sched.Wire.Api;

namespace Sched.Cli;

/// <summary>The context of a running command: parsed options, client and output.</summary>
internal sealed class CommandContext : IDisposable
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(2);

    // A short connect timeout: if no endpoint accepts connections, the address is wrong or the node is not running, so
    // waiting would not help.
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(1);

    private readonly Login? _login;

    // The endpoints to use if the user specifies none: those of the stored login, or the local admin socket. If null,
    // the default endpoint is used.
    private readonly string[]? _usual;
    private SchedClient? _client;
    private string? _tokenNamespace;

    /// <param name="parsed">The command line.</param>
    /// <param name="globals">The global options.</param>
    /// <param name="environment">The console, clock and other external dependencies.</param>
    /// <param name="login">The login to use; null for the cluster's stored login, if any.</param>
    public CommandContext(ParseResult parsed, GlobalOptions globals, CliEnvironment environment, Login? login = null)
    {
        (Parsed, Environment) = (parsed, environment);

        // A new login's API token must not go to the cluster in SCHED_ENDPOINTS.
        var endpoints = login?.Endpoints ?? globals.EndpointsOf(parsed, environment);
        _login = login ?? Login.Find(environment, endpoints);
        HasNamespace = parsed.GetResult(globals.Namespace) is { Implicit: false };
        RequestedNamespace = globals.NamespaceOf(parsed, environment) ?? _login?.Namespace ?? "";
        _usual = _login?.Endpoints ?? OwnNode;
        Endpoints = endpoints ?? _usual ?? [GlobalOptions.DefaultEndpoint];
        Printer = new Printer(environment, parsed.GetValue(globals.Output));
    }

    public ParseResult Parsed { get; }

    public CliEnvironment Environment { get; }

    /// <summary>The namespace's name. It considers the API token after <see cref="ResolveNamespaceAsync"/>.</summary>
    public string Namespace => RequestedNamespace.Length > 0 ? RequestedNamespace : _tokenNamespace ?? "default";

    /// <summary>The namespace to send in requests. If empty, the cluster uses the API token's only namespace.</summary>
    public string RequestedNamespace { get; }

    /// <summary>Whether the namespace was specified on the command line.</summary>
    public bool HasNamespace { get; }

    public string[] Endpoints { get; }

    public Printer Printer { get; }

    /// <summary>
    /// The caller's API token. A token stored by a login is only sent to that login's endpoints, so it cannot leak to
    /// another cluster.
    /// </summary>
    public string? Token => Variables.Token ?? (TokenFile is null ? _login?.Token : null);

    public string? TokenFile => Variables.TokenFile;

    public SchedClient Client => _client ??= NewClient();

    public ClusterService.ClusterServiceClient Cluster => new(Client.Invoker);

    public JobService.JobServiceClient Jobs => new(Client.Invoker);

    public QueueService.QueueServiceClient Queues => new(Client.Invoker);

    public ScheduleService.ScheduleServiceClient Schedules => new(Client.Invoker);

    public AlertService.AlertServiceClient Alerts => new(Client.Invoker);

    public WorkerService.WorkerServiceClient Workers => new(Client.Invoker);

    /// <summary>The RPCs for API tokens and logins.</summary>
    public AccessService.AccessServiceClient Tokens => new(Client.Invoker);

    /// <summary>Whether stale reads are acceptable while there is no leader.</summary>
    public bool AllowStaleReads { get; init; }

    /// <summary>The exception's message without the name of the C# parameter.</summary>
    public static string SentenceOf(ArgumentException error)
    {
        var tail = error.Message.IndexOf(" (Parameter", StringComparison.Ordinal);
        return tail < 0 ? error.Message : error.Message[..tail];
    }

    /// <summary>Sends a request. On a terminal, prints a notice if there is no response within 2 s.</summary>
    public async Task<T> CallAsync<T>(Func<SchedClient, Task<T>> call)
    {
        var answer = call(Client);
        if (Environment.IsErrorTerminal && await Task.WhenAny(answer, Task.Delay(Silence)) != answer)
        {
            await Environment.Error.WriteLineAsync(
                $"No response from {SecretText.Redact(string.Join(", ", Endpoints))} yet; "
                + $"giving up after {TimeText.Show(CallTimeout)}.");
        }

        return await answer;
    }

    /// <summary>Awaits a gRPC call. On a terminal, prints a notice if the response is slow.</summary>
    public Task<T> CallAsync<T>(AsyncUnaryCall<T> call) => CallAsync(_ => call.ResponseAsync);

    /// <summary>Reads all pages of a list RPC. On a terminal, prints a notice if the response is slow.</summary>
    public Task<List<T>> ListAsync<TRequest, TPage, T>(
        TRequest request,
        Func<TRequest, AsyncUnaryCall<TPage>> call,
        Func<TPage, IEnumerable<T>> items,
        CancellationToken stop)
        where TRequest : IMessage
        where TPage : IMessage =>
        CallAsync(_ => PagedList.ReadAsync(request, call, items).ToListAsync(stop).AsTask());

    public Task<List<Namespace>> ListNamespacesAsync(CancellationToken stop) => ListAsync(
        new ListNamespacesRequest(),
        request => Queues.ListNamespacesAsync(request, cancellationToken: stop),
        static page => page.Namespaces,
        stop);

    /// <summary>
    /// Builds a schedctl command line that the user can copy into a shell. It includes the endpoints even if they came
    /// from an environment variable, so that it reaches the same cluster when run elsewhere.
    /// </summary>
    public string CommandLine(string space, params string[] words)
    {
        var isUsual = space == (_login?.Namespace ?? "default") && space == (Variables.Namespace ?? space);
        string[] options = [.. EndpointOptions(), .. isUsual ? (string[])[] : ["--namespace", space]];
        return string.Join(' ', words.Concat(options).Prepend("schedctl").Select(ShellCommand.Quote));
    }

    /// <summary>
    /// Names the namespace on standard error, before a destructive command prompts or acts. Scripts that request JSON
    /// get only JSON.
    /// </summary>
    public async Task PrintNamespaceAsync(CancellationToken stop)
    {
        if (Printer.IsJson && !Environment.IsInputTerminal)
        {
            return;
        }

        await ResolveNamespaceAsync(stop);
        await Environment.Error.WriteLineAsync($"Namespace: {Namespace}");
    }

    /// <summary>If no namespace is set, makes <see cref="Namespace"/> the API token's only namespace.</summary>
    public async Task ResolveNamespaceAsync(CancellationToken stop)
    {
        if (RequestedNamespace.Length == 0 && _tokenNamespace is null && (Token ?? TokenFile) is not null)
        {
            var token = await CallAsync(Tokens.GetCurrentTokenAsync(new(), cancellationToken: stop));
            _tokenNamespace = TokenText.OnlyNamespaceOf(token) ?? "default";
        }
    }

    /// <summary>Appends the current endpoint options to a cluster-level command.</summary>
    public string AtSameCluster(string command) => string.Join(' ', EndpointOptions().Prepend(command));

    public void Dispose() => _client?.Dispose();

    /// <summary>Adds this command's endpoints, token and namespace to a worker's options.</summary>
    public JobWorkerOptions WorkerOptions(JobWorkerOptions options) => Environment.WorkerOptions(
        options with { Endpoints = Endpoints, Token = Token, TokenFile = TokenFile, Namespace = RequestedNamespace });

    private ClientVariables Variables => new(Environment.Variable);

    // The local admin socket. Not used if an API token is set, because it would bypass the token's restrictions.
    private string[]? OwnNode => Environment.OwnNode is { } socket && Token is null && TokenFile is null
        ? [NodeSocket.Of(socket)]
        : null;

    private IEnumerable<string> EndpointOptions() => Endpoints is [GlobalOptions.DefaultEndpoint]
        || Endpoints == _usual
            ? []
            : Endpoints.SelectMany(static endpoint => new[] { "--endpoint", endpoint });

    /// <summary>Creates a client with its own connections. The caller disposes it.</summary>
    public SchedClient NewClient()
    {
        try
        {
            return new SchedClient(Environment.ClientOptions(new SchedClientOptions
            {
                Endpoints = Endpoints,
                Token = Token,
                TokenFile = TokenFile,
                Namespace = RequestedNamespace,
                MaxJobsPerRequest = FieldRanges.SubmitJobsRequest.JobsLength.Max,
                Timeout = CallTimeout,
                ConnectTimeout = ConnectTimeout,
                AllowStaleReads = AllowStaleReads,
            }));
        }
        catch (ArgumentException error)
        {
            throw new UsageException(SentenceOf(error), error);
        }
    }
}
