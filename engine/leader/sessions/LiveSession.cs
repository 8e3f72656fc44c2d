using Sched.Engine;

namespace Sched.Leader;

/// <summary>
/// Leader-only session state that is not in the log: keep-alives, credit, started handlers and the connection.
/// </summary>
internal sealed class LiveSession(SessionView view, long lastSeenAt)
{
    private const int MinPruneThreshold = 16;

    // How long to remember that the worker rejected a job type. Rejected jobs are redelivered within a minute, so three
    // minutes is enough.
    private const long TypeRejectionTtlMs = 3 * 60_000;

    private readonly RateCounter _ackRate = new();

    // The number of undecided commands that return a lease, by fencing token.
    private readonly Dictionary<long, int> _returnCountsByToken = [];
    private long _typeRejectionExpiresMs;
    private TaskCompletionSource? _grantFinishedSignal;

    public uint Number => view.Number;
    public SessionId Id => view.Id;
    public uint NamespaceId => view.NamespaceNumber;
    public string WorkerName => view.WorkerName;
    public string ClientName => view.CallerName;
    public long TtlMs => view.TtlMs;
    public IReadOnlyList<uint> QueueIds => view.QueueNumbers;

    /// <summary>The name of the namespace, once a command has needed it.</summary>
    public string? NamespaceName { get; set; }

    /// <summary>See <see cref="WorkerHello.IsSinglePoll"/>.</summary>
    public bool IsSinglePoll { get; set; }

    /// <summary>See <see cref="WorkerHello.IsPolling"/>.</summary>
    public bool IsPolling { get; set; }

    /// <summary>See <see cref="WorkerHello.Capabilities"/>.</summary>
    public WorkerCapabilities Capabilities { get; set; }

    /// <summary>See <see cref="WorkerHello.DeclaredSlotCount"/>.</summary>
    public int? DeclaredSlotCount { get; set; }

    /// <summary>When the worker was last seen, as a <see cref="TimeProvider"/> timestamp.</summary>
    public long LastSeenTimestamp { get; set; } = lastSeenAt;

    /// <summary>The worker's remote address; empty if it has not connected to this leader.</summary>
    public string Address { get; set; } = "";

    /// <summary>See <see cref="WorkerHello.JobTypes"/>.</summary>
    public IReadOnlyList<string> JobTypes { get; set; } = [];

    /// <summary>The fencing tokens of runs whose handlers have started.</summary>
    public HashSet<long> StartedLeaseTokens { get; } = [];

    public SessionConnection? Connection
    {
        get;
        set
        {
            field = value;
            HasConnected |= value is not null;
            IsAbandoned &= value is null;
        }
    }

    /// <summary>True once the worker has connected to this leader.</summary>
    public bool HasConnected { get; private set; }

    /// <summary>
    /// Whether <see cref="StartedLeaseTokens"/> has all reports that any leader has received. That is unknown for a
    /// session from an earlier term until the worker has sent credit: its hello may be older than its last report to
    /// another leader.
    /// </summary>
    public bool AreStartedTokensComplete { get; set; }

    /// <summary>
    /// Whether a lease that is not in <see cref="StartedLeaseTokens"/> has certainly never reached the worker. The
    /// leader itself marks the leases that it sends to a polling worker.
    /// </summary>
    public bool AreUnsentLeasesKnown => IsPolling && AreStartedTokensComplete;

    /// <summary>See <see cref="WorkerView.IsAbandoned"/>.</summary>
    public bool IsAbandoned { get; set; }

    /// <summary>True once expiry has been proposed. The session can no longer be renewed.</summary>
    public bool IsExpiring { get; set; }

    /// <summary>Completes when the expiry is applied or the term ends; null until it has been proposed.</summary>
    public Task? Expiry { get; set; }

    /// <summary>True if an operator drained the worker, so it receives no new jobs.</summary>
    public bool IsDrained { get; set; } = view.IsDrained;

    /// <summary>The reason sent to the worker when the session closes.</summary>
    public string CloseReason { get; set; } = DisconnectReason.SessionExpired;

    public int SlotCount { get; set; }
    public int PrefetchCount { get; set; }
    public long MaxLeasedBytes { get; set; }

    /// <summary>The last progress that each handler has reported, by token.</summary>
    public Dictionary<long, RunProgress> ProgressByToken { get; } = [];

    /// <summary>True while a grant for this session is in flight, to prevent a redundant second grant.</summary>
    public bool IsGrantProposed { get; set; }

    /// <summary>True when the last grant found ready jobs but no free slot. An ack or new credit resets it.</summary>
    public bool HasNoFreeSlots { get; set; }

    /// <summary>The last of the dispatcher's rounds that found the session unable to take any job.</summary>
    public long FullInRound { get; set; }

    /// <summary>The session's part of the <see cref="DeliveryBacklog"/>.</summary>
    public long UndeliveredBytes { get; set; }

    /// <summary>
    /// The server-side session timeout: the TTL plus a safety margin. A worker that loses contact stops its handlers
    /// after the TTL minus 1%, so it always stops before the server reassigns its jobs.
    /// </summary>
    public TimeSpan ExpiryTimeout => TimeSpan.FromMilliseconds(TtlMs + (TtlMs / 100) + 1_000);

    /// <summary>
    /// The number of leases the session may currently hold: its slots plus its prefetch count. Prefetch is capped at
    /// about one second of the worker's recent throughput. Extra jobs would wait behind slow handlers while other
    /// workers are idle, and would be delayed if this worker crashed.
    /// </summary>
    public int GetMaxLeaseCount(long nowMs) => SlotCount + Math.Min(PrefetchCount, _ackRate.GetRatePerSecond(nowMs));

    /// <summary>Completes when no grant for this session is in flight.</summary>
    public Task WhenGrantFinishedAsync() =>
        IsGrantProposed ? (_grantFinishedSignal ??= new TaskCompletionSource()).Task : Task.CompletedTask;

    public void FinishGrant()
    {
        IsGrantProposed = false;
        _grantFinishedSignal?.SetResult();
        _grantFinishedSignal = null;
    }

    /// <summary>Whether a lease is being returned to its queue. It is then not resent to the worker.</summary>
    public bool IsReturning(FencingToken token) => _returnCountsByToken.ContainsKey(token.Value);

    public void BeginReturn(long[] tokens)
    {
        foreach (var token in tokens)
        {
            _returnCountsByToken[token] = _returnCountsByToken.GetValueOrDefault(token) + 1;
        }
    }

    public void EndReturn(long[] tokens)
    {
        foreach (var token in tokens)
        {
            if (--_returnCountsByToken[token] == 0)
            {
                _returnCountsByToken.Remove(token);
            }
        }
    }

    /// <summary>True if the worker recently rejected a job as an unsupported type.</summary>
    public bool HasRecentlyRejectedType(long nowMs) => _typeRejectionExpiresMs - nowMs is > 0 and <= TypeRejectionTtlMs;

    /// <summary>
    /// Forgets the leases that acks have ended. A lease whose ack was rejected may continue, so it stays started.
    /// </summary>
    public void RecordAck(AckRuns ack, AckOutcome outcome, long nowMs)
    {
        _ackRate.Add(ack.Count + ack.Items.Length, nowMs);
        var rejected = outcome.RejectedTokens.Count == 0
            ? null
            : outcome.RejectedTokens.Select(static each => each.Token).ToHashSet();
        for (var i = 0; i < ack.Count; i++)
        {
            if ((ack.Bitmap.Span[i >> 3] & (1 << (i & 7))) != 0 && rejected?.Contains(ack.FirstToken.Plus(i)) != true)
            {
                RemoveLease(ack.FirstToken.Plus(i));
            }
        }

        foreach (var item in ack.Items)
        {
            if (rejected?.Contains(item.Token) != true)
            {
                RemoveLease(item.Token);
            }

            if (item.AckType == AckType.UnsupportedType)
            {
                _typeRejectionExpiresMs = nowMs + TypeRejectionTtlMs;
            }
        }
    }

    /// <summary>Forgets the leases that a release has ended.</summary>
    public void RecordRelease(RunRef[] runs, Result result)
    {
        foreach (var (run, _) in runs.Zip(result.Items).Where(static each => each.Second.Code == ResultCode.Done))
        {
            RemoveLease(run.Token);
        }
    }

    /// <summary>The size at which the Started set is pruned of stale fencing tokens.</summary>
    public int TokenPruneThreshold { get; private set; } = MinPruneThreshold;

    /// <summary>
    /// Prunes Started to the fencing tokens of the given leases, so that a worker cannot exhaust memory by reporting
    /// bogus tokens. Called whenever the set has doubled in size.
    /// </summary>
    public void PruneStartedTokens(List<LeaseView> leases)
    {
        StartedLeaseTokens.IntersectWith(leases.Select(static lease => lease.Token.Value));
        StartedLeaseTokens.TrimExcess();
        foreach (var token in ProgressByToken.Keys.Where(token => !StartedLeaseTokens.Contains(token)).ToArray())
        {
            ProgressByToken.Remove(token);
        }

        TokenPruneThreshold = MinPruneThreshold + (2 * StartedLeaseTokens.Count);
    }

    /// <summary>Forgets a lease that has ended.</summary>
    public void RemoveLease(FencingToken token)
    {
        StartedLeaseTokens.Remove(token.Value);
        ProgressByToken.Remove(token.Value);
    }
}
