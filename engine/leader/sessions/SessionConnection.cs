using Sched.Engine;
using Sched.Engine.Applier;

namespace Sched.Leader;

/// <summary>
/// A worker's session over one connection. Call all methods on the scheduler. They have no effect after another
/// connection has taken over the session, or after this node has lost the leadership.
/// </summary>
public sealed class SessionConnection
{
    private readonly SessionTracker _tracker;
    private readonly LiveSession _session;

    internal SessionConnection(SessionTracker tracker, LiveSession session, WorkerSendQueue sendQueue, long sinceIndex)
    {
        (_tracker, _session, SendQueue, OpenedAtLogIndex) = (tracker, session, sendQueue, sinceIndex);
        SessionIdText = SessionIds.Format(session.Id);
    }

    public string SessionIdText { get; }

    /// <summary>See <see cref="SessionIds.FormatDisplayId"/>.</summary>
    public string DisplayId => SessionIds.FormatDisplayId(_session.Id);

    public uint SessionNumber => _session.Number;

    public long TtlMs => _session.TtlMs;

    /// <summary>Whether the expiry was proposed. No job may be delivered after that.</summary>
    public bool IsExpiring => _session.IsExpiring;

    public bool IsResumed { get; init; }

    /// <summary>The fencing tokens of leases that the worker claimed on connecting but no longer holds.</summary>
    public IReadOnlyList<long> LostLeaseTokens { get; set; } = [];

    internal WorkerSendQueue SendQueue { get; }

    /// <summary>
    /// The log index at which the connection opened. Leases granted up to it were handled during the handshake; later
    /// leases are sent as they are granted.
    /// </summary>
    internal long OpenedAtLogIndex { get; }

    /// <summary>The session's leases from this fencing token on were sent over no other connection.</summary>
    internal long FirstOwnToken { get; init; }

    private bool IsCurrentConnection => _session.Connection == this;

    /// <summary>
    /// Sets how many jobs and payload bytes the worker is willing to hold. The values are totals, not increments.
    /// </summary>
    public void SetCredit(int slots, int prefetch, long bytes)
    {
        if (IsCurrentConnection)
        {
            _tracker.SetCredit(_session, slots, prefetch, bytes);
        }
    }

    /// <summary>
    /// Runs an action once the leases of all grants that were proposed so far have been sent. It does not run if the
    /// connection closes first.
    /// </summary>
    public async Task RunAfterGrantedLeasesAsync(Action action)
    {
        await _session.WhenGrantFinishedAsync();
        SendQueue.SendAfterEarlierLeases(action);
    }

    /// <summary>
    /// Reports the handlers that are about to start. If the worker is lost, only these runs use up an attempt.
    /// </summary>
    public void ReportStarted(IReadOnlyList<long> tokens)
    {
        if (IsCurrentConnection)
        {
            _tracker.MarkLeasesStarted(_session, tokens);
        }
    }

    /// <summary>Whether a lease was reported as started, over this connection or an earlier one.</summary>
    public bool HasLeaseStarted(FencingToken token) => _session.StartedLeaseTokens.Contains(token.Value);

    /// <summary>
    /// Submits acks. The bitmap acks runs that succeeded without a result: bit i stands for the fencing token
    /// <paramref name="first"/> + i. All other acks are passed as items.
    /// </summary>
    /// <param name="meanRunUs">See <see cref="AckRuns.MeanRunUs"/>.</param>
    public async Task<AckOutcome> AckAsync(
        FencingToken first, int count, ReadOnlyMemory<byte> bitmap, AckItem[] items, long meanRunUs = 0)
    {
        ThrowIfReplaced();
        var ack = new AckRuns(_session.Number, first, count, bitmap, items) { MeanRunUs = meanRunUs };
        FencingToken[] notEnabled = [];
        var level = _tracker.FeatureLevel;
        if (ack.MinFeatureLevel > level)
        {
            // One ack that needs a higher feature level must not fail the other acks.
            var byEnabled = items.ToLookup(item => (ack with { Items = [item] }).MinFeatureLevel <= level);
            ack = ack with { Items = [.. byEnabled[true]] };
            notEnabled = [.. byEnabled[false].Select(static item => item.Token)];
        }

        var applied = await _tracker.ProposeStreamedAcksAsync(_session, ack);
        var outcome = AckOutcome.FromResult(ack, applied.Result) with { NotEnabledTokens = notEnabled };
        _session.RecordAck(ack, outcome, applied.ClockMs);
        return outcome;
    }

    /// <summary>
    /// Reports a handler's progress. Only the last report is kept, and only for handlers that have started.
    /// </summary>
    public void ReportProgress(FencingToken token, int percent, string note)
    {
        if (IsCurrentConnection && _session.StartedLeaseTokens.Contains(token.Value))
        {
            _session.ProgressByToken[token.Value] = new RunProgress(percent, note, _tracker.NowMs);
            _tracker.ProgressReported?.Invoke(token);
        }
    }

    /// <summary>Returns leases to their queues at the worker's request, without completing the runs.</summary>
    /// <param name="started">The tokens that the worker reports as started, in addition to its earlier reports.</param>
    /// <param name="isPrefetched">See <see cref="ReleaseRuns.IsPrefetched"/>.</param>
    public async Task ReleaseLeasesAsync(RunRef[] runs, IReadOnlyList<long> started, bool isPrefetched)
    {
        ThrowIfReplaced();

        // Record the started runs in the session as well, so that the information is not lost if the release fails to
        // commit.
        _tracker.MarkLeasesStarted(_session, started);
        long[] tokens = [.. runs.Select(static run => run.Token.Value)];
        var allStarted = started.Union(tokens.Where(_session.StartedLeaseTokens.Contains)).Order();
        var result = await _tracker.ReturnLeasesAsync(_session, tokens, new ReleaseRuns(_session.Number, runs)
        {
            Started = [.. allStarted.Select(static token => new FencingToken(token))],
            IsPrefetched = isPrefetched,
        });
        _session.RecordRelease(runs, result);
    }

    /// <summary>Records a keep-alive. The task completes when it may be acknowledged.</summary>
    public Task KeepAliveAsync()
    {
        ThrowIfReplaced();
        return _tracker.KeepAliveAsync(_session);
    }

    /// <summary>
    /// Closes the session immediately because the worker is stopping. The task completes once it is closed.
    /// </summary>
    public Task CloseSessionAsync()
    {
        ThrowIfReplaced();
        return _tracker.CloseSessionAsync(_session, DisconnectReason.WorkerShutdown);
    }

    /// <summary>Reports a lost connection. The session can be resumed until it expires.</summary>
    public void OnDisconnected()
    {
        SendQueue.CloseSilently();
        if (IsCurrentConnection)
        {
            _tracker.DetachConnection(_session);
            _tracker.CloseSinglePollIfDone(_session);
        }
    }

    private void ThrowIfReplaced()
    {
        if (!IsCurrentConnection)
        {
            throw new NotLeaderException("The session is no longer served over this connection.");
        }
    }
}
