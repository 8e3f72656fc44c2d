using Google.Protobuf;

namespace Sched.Tests.BlackBox;

/// <summary>
/// What the parts of a workload share: the clients, the clock and the random choices. Use it on one scheduler.
/// </summary>
internal sealed class Application
{
    private const long Unlimited = 1L << 62;
    private const int TriesUnderQuota = 10;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan MaxUnavailable = TimeSpan.FromMinutes(5);

    private readonly HashSet<Feature> _features;
    private int _lastNumber;

    // When the actors stop making changes.
    private DateTimeOffset _busyUntil;

    // Completes when a round without an end time is stopped; null in other rounds.
    private TaskCompletionSource? _stopped;

    /// <param name="features">Default: a random subset.</param>
    public Application(int seed, IEnumerable<Feature>? features = null)
    {
        Random = new Random(seed);
        features ??= Enum.GetValues<Feature>().Where(feature => feature switch
        {
            Feature.KeySettings => seed % 2 == 0,

            // Half of the seeds have all four of these, or all but one.
            Feature.SavedState or Feature.Dependencies or Feature.Suspensions or Feature.Families =>
                seed % 4 >= 2 && seed / 4 % 5 != feature - Feature.KeySettings,
            Feature.Signals or Feature.LargeValues or Feature.Erasures => false,
            Feature.Quotas => OneIn(seed % 4 >= 2 ? 2 : 5),
            _ => OneIn(2),
        });
        _features = [.. features];
    }

    /// <summary>Features that not every environment's handlers support.</summary>
    public IEnumerable<Feature> ExtraFeatures
    {
        init => _features.UnionWith(value);
    }

    public required History History { get; init; }

    public required TimeProvider Time { get; init; }

    public required string Namespace { get; init; }

    /// <summary>The clients. The first supports every method, and reaches every node.</summary>
    public required IReadOnlyList<IClient> Clients { get; init; }

    public IReadOnlyList<IOutboxClient> Outboxes { get; init; } = [];

    /// <summary>The URL that runs the handlers of the shell and HTTP workers; null if there are none.</summary>
    public Uri? HandlerUrl { get; init; }

    /// <summary>Sends a start ping (true) or a final ping; null if the environment has no pings.</summary>
    public Func<bool, Task<Reply>>? Ping { get; init; }

    /// <summary>The calendar whose days last <see cref="History.CalendarDay"/>; null if there is none.</summary>
    public string? Calendar { get; init; }

    /// <summary>
    /// How long nothing may happen before the final reads. The default gives a worker in another process the time to
    /// deliver its last ack.
    /// </summary>
    public TimeSpan QuietTime { get; init; } = LeaseRules.AckTimeMax;

    public Random Random { get; }

    /// <summary>The quotas with which the namespace was created; null if it has none.</summary>
    public V1.NamespaceLimits? Quotas { get; set; }

    public IEnumerable<Feature> Features => _features.Order();

    public bool IsBusy => History.Now() < _busyUntil;

    /// <summary>Begins a round. With the maximum value, it lasts until <see cref="Stop"/>.</summary>
    public void Start(DateTimeOffset until) =>
        (_busyUntil, _stopped) = (until, until == DateTimeOffset.MaxValue ? new TaskCompletionSource() : null);

    /// <summary>Ends the round now, and interrupts the actors' pauses.</summary>
    public void Stop()
    {
        _busyUntil = DateTimeOffset.MinValue;
        _stopped?.TrySetResult();
    }

    public bool Has(Feature feature) => _features.Contains(feature);

    public bool OneIn(int count) => Random.Next(count) == 0;

    /// <summary>Whether to use a feature this time.</summary>
    public bool Uses(Feature feature, int oneIn) => Has(feature) && OneIn(oneIn);

    /// <summary>How many bytes to add to a value: often none, and otherwise about 4 KiB or far more.</summary>
    public int PickPadding() => Quotas is { Bytes: > 0 } || !Uses(Feature.LargeValues, 3) ? 0
        : OneIn(2) ? Random.Next(4_070, 4_110)
        : Random.Next(250_000);

    public T Pick<T>(params IReadOnlyList<T> values) => values[Random.Next(values.Count)];

    /// <summary>Returns a name that no other object has.</summary>
    public string NewName(string prefix) => $"{prefix}{++_lastNumber}";

    public Task WaitAsync(TimeSpan delay)
    {
        var time = Time;
        return Task.Delay(delay, time, CancellationToken.None);
    }

    public Task PauseAsync(int minMs, int maxMs)
    {
        var pause = WaitAsync(TimeSpan.FromMilliseconds(Random.Next(minMs, maxMs)));
        return _stopped is null ? pause : Task.WhenAny(pause, _stopped.Task);
    }

    public IClient ClientFor(string method) => Pick([.. Clients.Where(client => client.Supports(method))]);

    /// <summary>Makes and records one call, by default through a random client.</summary>
    /// <param name="method">Default: the method that the request is named after.</param>
    public Task<Call> CallAsync(IMessage request, IClient? client = null, string? method = null)
    {
        method ??= request.Descriptor.Name[..^"Request".Length];
        client ??= ClientFor(method);
        if (request.Descriptor.FindFieldByName("namespace")?.Accessor is { } field && field.GetValue(request) is "")
        {
            field.SetValue(request, Namespace);
        }

        return History.CallAsync(client.Name, method, request, () => client.CallAsync(method, request));
    }

    /// <summary>Repeats an idempotent call until it has a definite reply.</summary>
    /// <exception cref="TimeoutException">The cluster stays unavailable.</exception>
    public async Task<Call> RetryAsync(IMessage request, string? method = null)
    {
        for (var start = History.Now(); History.Now() - start < MaxUnavailable; await WaitAsync(RetryPause))
        {
            if (await CallAsync(request, Clients[0], method) is { Reply.IsDefinite: true } call)
            {
                return call;
            }
        }

        throw new TimeoutException($"The cluster did not respond for {MaxUnavailable} to {request}.");
    }

    /// <summary>Like <see cref="RetryAsync"/>, for a request that has no reason to be rejected.</summary>
    public async Task<T> RequireAsync<T>(IMessage request, string? method = null)
        where T : class, IMessage => await RetryAsync(request, method) is var call && call.Response is T response
            ? response
            : throw new InvalidOperationException($"Unexpected rejection: {call.Describe()}");

    /// <summary>
    /// Like <see cref="RetryAsync"/>, but also waits while a quota rejects the request. Blocked keys can keep the
    /// namespace full forever, so an operator removes the quotas if the request still waits after the round.
    /// </summary>
    public async Task<Call> RequireQuotaAsync(IMessage request, string? method = null)
    {
        Call call;
        for (var tries = 1; ExceedsQuota(call = await RetryAsync(request, method)); tries++)
        {
            await (IsBusy || tries < TriesUnderQuota ? Task.CompletedTask : RemoveQuotasAsync());
            await WaitAsync(2 * RetryPause);
        }

        return call;
    }

    public Task RemoveQuotasAsync() => RequireAsync<V1.PutNamespaceResponse>(new V1.PutNamespaceRequest
    {
        Name = Namespace,
        Limits = new() { Jobs = Unlimited, Bytes = Unlimited, Submits = Unlimited },
    });

    private static bool ExceedsQuota(Call call) => call.Response switch
    {
        V1.ChangeSchedulesResponse changed => changed.Results.Select(static each => each.Error?.Reason),
        V1.ApplyScheduleSetResponse applied => applied.Schedules.Select(static each => each.Error?.Reason),
        _ => [call.Reply.Rejection],
    } is var reasons && reasons.Contains(Sdk.ErrorReasons.QuotaExceeded);
}
