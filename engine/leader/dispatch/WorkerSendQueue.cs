using Microsoft.Extensions.Logging;
using Sched.Engine;

namespace Sched.Leader;

/// <summary>
/// Sends leases and lease notices to a worker over one connection. The payloads of several lease blocks are read
/// concurrently, and each block is sent as soon as it is read. A notice is held back until all earlier leases have been
/// sent, because it may refer to one of them.
/// </summary>
/// <param name="sink">The connection.</param>
/// <param name="payloads">Reads the leased jobs' payloads.</param>
/// <param name="snooze">Ends leases that cannot be delivered because their job records are corrupt.</param>
/// <param name="logger">The logger.</param>
internal sealed partial class WorkerSendQueue(
    IWorkerSink sink, PayloadSource payloads, Func<LeaseView[], Task> snooze, ILogger logger)
{
    private readonly Queue<(LeaseNotice[] Notices, long Blocks)> _notices = new();

    // Sequence numbers of the blocks whose payloads are being read. Only notices queued before the oldest of these
    // blocks may be sent.
    private readonly SortedSet<long> _reading = [];
    private long _blocks;
    private bool _isClosed;

    public void Add(LeaseBlock block)
    {
        var leases = new LeaseView[block.Runs.Length];
        for (var i = 0; i < leases.Length; i++)
        {
            leases[i] = new LeaseView(
                block.Queue, block.Runs[i], block.FirstToken.Plus(i), block.RunTimeoutMs, block.DeadlineMs);
        }

        Add(block.FirstToken, leases);
    }

    /// <summary>Resends leases from one queue.</summary>
    public void Add(LeaseView[] leases) => Add(FencingToken.None, leases);

    /// <summary>Tells the worker to release its unstarted jobs from these queues.</summary>
    public void Recall(IReadOnlyList<string> queues)
    {
        if (!_isClosed)
        {
            sink.Recall(queues);
        }
    }

    public void Drain()
    {
        if (!_isClosed)
        {
            sink.Drain();
        }
    }

    public void Add(LeaseNotice[] notices)
    {
        _notices.Enqueue((notices, _blocks));
        SendNotices();
    }

    /// <summary>Closes the connection and sends the worker the reason.</summary>
    public void End(string reason)
    {
        if (!_isClosed)
        {
            Close();
            sink.OnClosed(reason);
        }
    }

    /// <summary>Stops sending without notifying the worker. Used when the connection is already gone.</summary>
    public void Close()
    {
        _isClosed = true;
        _notices.Clear();
    }

    private void Add(FencingToken firstToken, LeaseView[] leases)
    {
        if (!_isClosed)
        {
            _ = SendAsync(firstToken, leases);
        }
    }

    private async Task SendAsync(FencingToken firstToken, LeaseView[] leases)
    {
        var number = ++_blocks;
        _reading.Add(number);
        try
        {
            var block = await payloads.ReadAsync(firstToken, leases, () => !_isClosed);
            foreach (var part in block.Split().Where(part => !_isClosed && part.Count > 0))
            {
                sink.Deliver(part);
            }

            if (!_isClosed && block.Unreadable.Length > 0)
            {
                await snooze(block.Unreadable);
            }
        }
        catch (Exception error)
        {
            Fail(error);
        }

        _reading.Remove(number);
        SendNotices();
    }

    private void SendNotices()
    {
        var readUpTo = _reading.Count == 0 ? _blocks : _reading.Min - 1;
        while (!_isClosed && _notices.TryPeek(out var next) && next.Blocks <= readUpTo)
        {
            _notices.Dequeue();
            try
            {
                sink.Notify(next.Notices);
            }
            catch (Exception error)
            {
                Fail(error);
            }
        }
    }

    // Closes the connection. The worker will reconnect, and any leases that it missed are then resent.
    private void Fail(Exception error)
    {
        Log.CannotSend(logger, error);
        End(DisconnectReason.NotLeader);
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Error, "Failed to send leases to a worker. Closing its connection.")]
        public static partial void CannotSend(ILogger logger, Exception error);
    }
}
