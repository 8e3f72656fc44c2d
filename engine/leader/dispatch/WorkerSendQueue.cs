using Microsoft.Extensions.Logging;
using Sched.Engine;

namespace Sched.Leader;

/// <summary>
/// Sends leases and lease notices to a worker over one connection. The payloads of several lease blocks are read
/// concurrently, and each block is sent as soon as it is read. A notice or a recall is held back until all earlier
/// leases have been sent, because it may refer to one of them.
/// </summary>
/// <param name="sink">The connection.</param>
/// <param name="payloads">Reads the leased jobs' payloads.</param>
/// <param name="snooze">Ends leases that cannot be delivered, without using an attempt.</param>
/// <param name="adjustBacklog">Adds to the <see cref="DeliveryBacklog"/>, or subtracts from it.</param>
/// <param name="logger">The logger.</param>
internal sealed partial class WorkerSendQueue(
    IWorkerSink sink, PayloadSource payloads, Func<AckItem[], Task> snooze, Action<long> adjustBacklog,
    ILogger logger)
{
    /// <summary>
    /// The most notices and recalls that may wait for earlier leases. A resend can hold them back for minutes. Beyond
    /// this, the connection is closed, and the worker gets those that still apply when it resumes its session.
    /// </summary>
    public const int MaxPendingNotices = 2 * Limits.MaxLeasesPerSession;

    private static readonly byte[] RecordCorrupt =
        [.. "RECORD_CORRUPT: the leader could not read this job from its store."u8];

    private static readonly byte[] CodecMissing =
        [.. "CODEC_MISSING: the job is encoded, but the worker has no payload codec. Configure its codec."u8];

    private readonly Queue<(Action Send, long Blocks)> _pendingNotices = new();

    // Sequence numbers of the blocks whose payloads are being read. Only notices queued before the oldest of these
    // blocks may be sent.
    private readonly SortedSet<long> _loadingBlockNumbers = [];
    private long _lastBlockNumber;
    private bool _isClosed;

    public void Enqueue(LeaseBlock block)
    {
        var leases = new LeaseView[block.Runs.Length];
        for (var i = 0; i < leases.Length; i++)
        {
            leases[i] = new LeaseView(
                block.Queue, block.Runs[i], block.FirstToken.Plus(i), block.RunTimeoutMs, block.DeadlineMs);
        }

        _ = LoadAndSendLeasesAsync(BeginBlock(), block.FirstToken, leases);
    }

    /// <summary>
    /// Returns a function that resends leases from one queue, unless the connection is closed by then. Later notices
    /// wait for it.
    /// </summary>
    public Func<Task> PrepareResend(LeaseView[] leases)
    {
        var number = BeginBlock();
        return () => LoadAndSendLeasesAsync(number, FencingToken.None, leases);
    }

    /// <inheritdoc cref="IWorkerSink.WhenLeasesWrittenAsync"/>
    public Task WhenLeasesWrittenAsync() => sink.WhenLeasesWrittenAsync();

    /// <inheritdoc cref="IWorkerSink.SendRecall"/>
    public void SendRecall(IReadOnlyList<string> queues, IReadOnlyList<long> tokens) =>
        SendAfterEarlierLeases(() => sink.SendRecall(queues, tokens));

    public void SendDrain()
    {
        if (!_isClosed)
        {
            sink.SendDrain();
        }
    }

    public void Enqueue(LeaseNotice[] notices) => SendAfterEarlierLeases(() => sink.SendLeaseNotices(notices));

    public void SendAfterEarlierLeases(Action send)
    {
        _pendingNotices.Enqueue((send, _lastBlockNumber));
        SendReadyNotices();
        if (_pendingNotices.Count > MaxPendingNotices)
        {
            CloseWithReason(DisconnectReason.NotLeader);
        }
    }

    /// <summary>Closes the connection and sends the worker the reason.</summary>
    public void CloseWithReason(string reason)
    {
        if (!_isClosed)
        {
            CloseSilently();
            sink.OnClosed(reason);
        }
    }

    /// <summary>Stops sending without notifying the worker. Used when the connection is already gone.</summary>
    public void CloseSilently()
    {
        _isClosed = true;
        _pendingNotices.Clear();
    }

    private long BeginBlock()
    {
        _loadingBlockNumbers.Add(++_lastBlockNumber);
        return _lastBlockNumber;
    }

    private async Task LoadAndSendLeasesAsync(long number, FencingToken firstToken, LeaseView[] leases)
    {
        if (_isClosed)
        {
            return;
        }

        var bytes = 0L;
        foreach (var lease in leases)
        {
            bytes += 1L << lease.Run.PayloadSizeLog2;
        }

        adjustBacklog(bytes);
        try
        {
            var block = await payloads.LoadLeasedJobsAsync(firstToken, leases, () => !_isClosed);
            var (readable, encoded) = sink.HasCodec ? (block, []) : block.SplitOffEncodedJobs();
            foreach (var part in readable.SplitForRedelivery().Where(part => !_isClosed && part.RunCount > 0))
            {
                sink.SendLeases(part);
            }

            if (!_isClosed && block.UnreadableLeases.Length + encoded.Length > 0)
            {
                var withheld = ToAcks(encoded, CodecMissing);
                sink.OnLeasesWithheld(withheld);
                _ = SnoozeAsync([.. ToAcks(block.UnreadableLeases, RecordCorrupt), .. withheld]);
            }
        }
        catch (Exception error)
        {
            CloseOnError(error);
        }

        _loadingBlockNumbers.Remove(number);
        SendReadyNotices();
        _ = RemoveFromBacklogAsync(bytes);
    }

    private static AckItem[] ToAcks(LeaseView[] leases, byte[] error) =>
        [.. leases.Select(lease => new AckItem(lease.Run.Seq, lease.Token, AckType.UnsupportedType, error))];

    // Notices do not wait for this, because it takes a commit, and is repeated after an unknown outcome.
    private async Task SnoozeAsync(AckItem[] acks)
    {
        try
        {
            await snooze(acks);
        }
        catch (Exception error)
        {
            CloseOnError(error);
        }
    }

    private async Task RemoveFromBacklogAsync(long bytes)
    {
        await WhenLeasesWrittenAsync();
        adjustBacklog(-bytes);
    }

    private void SendReadyNotices()
    {
        var readUpTo = _loadingBlockNumbers.Count == 0 ? _lastBlockNumber : _loadingBlockNumbers.Min - 1;
        while (!_isClosed && _pendingNotices.TryPeek(out var next) && next.Blocks <= readUpTo)
        {
            _pendingNotices.Dequeue();
            try
            {
                next.Send();
            }
            catch (Exception error)
            {
                CloseOnError(error);
            }
        }
    }

    // Closes the connection. The worker will reconnect, and any leases that it missed are then resent.
    private void CloseOnError(Exception error)
    {
        Log.CannotSend(logger, error);
        CloseWithReason(DisconnectReason.NotLeader);
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Error, "Failed to send leases to a worker. Closing its connection.")]
        public static partial void CannotSend(ILogger logger, Exception error);
    }
}
