using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Grpc.Core;

namespace Sched.Sdk.Internal;

/// <summary>
/// State shared by a <see cref="SchedClient"/>, its <see cref="ScheduleClient"/> and its <see cref="SchedAdmin"/>: the
/// task scheduler, the connections, and one queue of pending submissions (SubmitLane) per namespace.
/// </summary>
internal sealed class ClientCore : IDisposable
{
    private readonly Dictionary<string, SubmitLane> _lanes = new(StringComparer.Ordinal);
    private readonly Connections _connections;

    public ClientCore(SchedClientOptions options)
        : this(Checked(options), new SerialExecutor(options.Scheduler))
    {
    }

    /// <summary>Creates an instance that shares the owner's connections but has its own options.</summary>
    public ClientCore(ClientCore owner, SchedClientOptions options)
        : this(options, owner.Executor, owner._connections)
    {
    }

    [SuppressMessage("Reliability", "CA2000", Justification = "This core disposes its connections.")]
    private ClientCore(SchedClientOptions options, SerialExecutor executor)
        : this(options, executor, new Connections(
            options.Endpoints, options.Connect, new TokenSource(options.Token, options.TokenFile, options.TimeProvider),
            options.CaFile, executor, options.TimeProvider))
    {
    }

    private ClientCore(SchedClientOptions options, SerialExecutor executor, Connections connections)
    {
        var random = options.Random ?? new RandomBits().Next;
        (Options, Executor, Random, _connections) = (options, executor, random, connections);
        Ids = new JobIds(options.TimeProvider, random);
        Caller = new UnaryCaller(connections, options, random);
        Stream = new StreamCaller(connections, Caller, random);
        Waits = new WaitCaller(connections, Caller, executor, options.TimeProvider, random);
        Submit = new SubmitCall(Caller, random);
        Block = new BlockCall(Caller);
        Changes = new CallCoalescer(Caller, executor, options.TimeProvider);
        Inbox = new SubmitInbox(executor, options.Scheduler ?? TaskScheduler.Default, Add);
        Invoker = new RetryingInvoker(this);
    }

    public SchedClientOptions Options { get; }

    public SerialExecutor Executor { get; }

    public Func<ulong> Random { get; }

    public JobIds Ids { get; }

    public UnaryCaller Caller { get; }

    public StreamCaller Stream { get; }

    public WaitCaller Waits { get; }

    public SubmitCall Submit { get; }

    public BlockCall Block { get; }

    public CallCoalescer Changes { get; }

    public SubmitInbox Inbox { get; }

    public RetryingInvoker Invoker { get; }

    /// <summary>Sends a request and converts its response.</summary>
    public Task<T> CallAsync<TResponse, T>(
        Func<CallInvoker, CallOptions, AsyncUnaryCall<TResponse>> start,
        Func<TResponse, T> read,
        CancellationToken cancellationToken) =>
        Executor.RunAsync(async () => read(await Caller.CallAsync(start, cancellationToken)));

    /// <summary>Lists the items of all pages.</summary>
    /// <param name="start">Requests the page with a token, which is empty for the first.</param>
    /// <param name="read">Returns a page's items and the next token.</param>
    /// <param name="cancellationToken">Cancels the listing.</param>
    public async IAsyncEnumerable<T> ListAsync<TResponse, T>(
        Func<CallInvoker, CallOptions, string, AsyncUnaryCall<TResponse>> start,
        Func<TResponse, (IEnumerable<T> Items, string Next)> read,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var token = "";
        do
        {
            (var items, token) =
                await CallAsync((invoker, options) => start(invoker, options, token), read, cancellationToken);
            foreach (var item in items)
            {
                yield return item;
            }
        }
        while (token.Length > 0);
    }

    /// <summary>Sends names or IDs in sequential requests of 1,000, and concatenates the results.</summary>
    public Task<IReadOnlyList<T>> ForEachPartAsync<T>(
        IReadOnlyList<string> names, Func<string[], Task<IEnumerable<T>>> send)
    {
        ArgumentNullException.ThrowIfNull(names);
        return Executor.RunAsync(async () =>
        {
            var results = new List<T>(names.Count);
            foreach (var part in names.Chunk(RequestChunker.MaxItems))
            {
                results.AddRange(await RequestChunker.SendOrHalveAsync<string, T>(part, some => send([.. some])));
            }

            return (IReadOnlyList<T>)results;
        });
    }

    /// <summary>
    /// Returns the namespace's queue of pending submissions, creating it if needed. Creating one also removes the idle
    /// queues of other namespaces, so that they do not accumulate.
    /// </summary>
    public SubmitLane LaneOf(string namespaceName)
    {
        if (!_lanes.TryGetValue(namespaceName, out var lane))
        {
            var idleNames = _lanes.Where(static pair => pair.Value.IsIdle).Select(static pair => pair.Key).ToList();
            foreach (var idle in idleNames)
            {
                _lanes.Remove(idle);
            }

            lane = new SubmitLane(namespaceName, Submit, Inbox, Executor, Options);
            _lanes.Add(namespaceName, lane);
        }

        return lane;
    }

    public void Dispose() => _connections.Dispose();

    private void Add(PendingSubmit submit)
    {
        if (submit.HasNewId)
        {
            submit.Spec.Id = Ids.Next();
        }

        LaneOf(submit.Namespace).Add(submit);
    }

    private static SchedClientOptions Checked(SchedClientOptions options)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(options.MaxJobsPerRequest, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.MaxJobsPerRequest, RequestChunker.MaxItems);
        return options;
    }
}
