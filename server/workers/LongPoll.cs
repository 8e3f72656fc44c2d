using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.V1;
using Sched.Wire.Format;
using LeaseNotice = Sched.Engine.LeaseNotice;

namespace Sched.Server.Workers;

/// <summary>
/// One poll request from a worker without a stream: waits for jobs, then detaches from the session until the next poll.
/// Runs on the scheduler.
/// </summary>
internal sealed class LongPoll(Replica node, int max) : IWorkerSink
{
    // Limits the response size, because another node may have to forward it in a single message.
    private const long BytesMax = 2 << 20;

    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1);

    private readonly TaskCompletionSource _hasNews = new();
    private readonly List<DeliveredBlock> _blocks = [];
    private SessionConnection? _session;
    private bool _isDrained;
    private string _end = "";

    // True once the poll has ended. Jobs delivered after that are released back to their queue.
    private bool _isOver;

    /// <exception cref="NotLeaderException">This node is no longer the leader.</exception>
    public async Task<PollJobsResponse> RunAsync(
        string client, WorkerHello hello, TimeSpan wait, CancellationToken cancelled)
    {
        var epochUnixMs = await node.EpochUnixMsAsync(cancelled);
        ThrowIfOtherQueue(hello);
        _session = await node.Runtime.OpenWorkerAsync(client, hello, this);
        PollJobsResponse? answer = null;
        try
        {
            // A concurrent poll may have opened the session in the meantime.
            ThrowIfOtherQueue(hello);
            _session.Credit(hello.HeldTokens.Length - _session.LostTokens.Count + max, prefetch: 0, BytesMax);
            await WaitAsync(wait, TimeSpan.FromMilliseconds(_session.TtlMs / 3), cancelled);
            cancelled.ThrowIfCancellationRequested();
            if (_session.IsExpiring)
            {
                _blocks.Clear();
            }

            answer = _end == DisconnectReason.NotLeader ? throw new NotLeaderException() : new PollJobsResponse
            {
                Jobs = { _blocks.SelectMany(block => block.Runs.Select(run => Of(run, block, epochUnixMs))) },
                Stop = _isDrained,
            };

            // Polling workers do not report when a handler starts, so mark every job in the response as started.
            _session.Started([.. _blocks.SelectMany(static block => block.Runs)
                .Select(static run => run.Lease.Token.Value)]);
            return answer;
        }
        finally
        {
            _isOver = true;
            _session.Credit(0, 0, 0);
            if (answer is null)
            {
                _blocks.ForEach(GiveBack);
            }

            _ = LeaveAsync(_session);
        }
    }

    // Adds leased jobs to the response. May be called while the session is still being opened, before _session is set.
    public void Deliver(DeliveredBlock block)
    {
        if (_isOver)
        {
            GiveBack(block);
            return;
        }

        _blocks.Add(block);
        _hasNews.TrySetResult();
    }

    // Does nothing, because a polling worker learns of a cancellation from its next heartbeat, and of a lost lease from
    // its ack.
    public void Notify(IReadOnlyList<LeaseNotice> notices)
    {
    }

    // Does nothing, because a polling worker has no prefetched jobs to give back.
    public void Recall(IReadOnlyList<string> queues)
    {
    }

    // Tells the worker to stop. The poll stays open briefly, so that jobs from a lost response can still be
    // redelivered.
    public void Drain()
    {
        _isDrained = true;
        _ = Task.Delay(DrainTimeout, node.Time).ContinueWith(
            _ => _hasNews.TrySetResult(), TaskScheduler.Current);
    }

    public void OnClosed(string reason)
    {
        _end = reason;
        _hasNews.TrySetResult();
    }

    // A session is bound to its queue. Without this check, a worker would get jobs from a queue that it did not
    // request.
    private void ThrowIfOtherQueue(WorkerHello hello) => ApiErrors.ThrowIf(
        hello.NewId is { } id && node.QueuesOf(id) is [var (space, queue), ..]
        && (space, queue) != (hello.Namespace, hello.Queues[0])
            ? ApiErrors.InvalidField("session", $"it polls queue '{queue}'. Use a different UUID for each queue.")
            : null);

    // Waits for jobs, sending keepalives so that the session does not expire.
    private async Task WaitAsync(TimeSpan wait, TimeSpan aliveEvery, CancellationToken cancelled)
    {
        for (var left = wait; left > TimeSpan.Zero && !_hasNews.Task.IsCompleted; left -= aliveEvery)
        {
            await _hasNews.Task.WaitAsync(left < aliveEvery ? left : aliveEvery, node.Time, cancelled).ConfigureAwait(
                ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
            cancelled.ThrowIfCancellationRequested();
            if (!_hasNews.Task.IsCompleted)
            {
                _ = _session!.KeepAlive();
            }
        }
    }

    // A job that was in another poll's response stays leased, because the worker may be running it.
    private void GiveBack(DeliveredBlock block)
    {
        RunRef[] unsent = [.. block.Runs.Where(run => !_session!.HasStarted(run.Lease.Token))
            .Select(static run => new RunRef(run.Lease.Run.Seq, run.Lease.Token))];
        if (unsent.Length > 0)
        {
            _ = _session!.ReleaseAsync(unsent, [], isPrefetched: true);
        }
    }

    /// <summary>Detaches from the session, after waiting for jobs that were in transit when the poll ended.</summary>
    private async Task LeaveAsync(SessionConnection session)
    {
        try
        {
            if (_blocks.Sum(static block => block.Runs.Length) < max)
            {
                await node.Runtime.BarrierAsync(CancellationToken.None);
            }
        }
        catch (Exception error) when (error is NotLeaderException or CommitUnknownException or OverloadedException)
        {
            // Jobs that are still in transit return to their queue when the session expires.
        }
        finally
        {
            session.Disconnected();
        }
    }

    private LeasedJob Of(DeliveredRun delivered, DeliveredBlock block, long epochUnixMs)
    {
        var (job, run, lease) = (delivered.Job, delivered.Lease.Run, delivered.Lease);
        var body = JobBody.Read(job.Spec.Body);
        var taken = new LeasedJob
        {
            Lease = new LeaseName(_session!.Id, lease.Token, run.Seq).ToString(),
            Id = job.FormatId(),
            Type = body.Type,
            Attempt = run.Attempt,
            Payload = Google.Protobuf.ByteString.CopyFrom(body.Payload.Span),
            ContentType = body.ContentType,
            Due = Times.ToTimestamp(epochUnixMs, job.DueMs),
            ExecutionId = JobMapper.ExecutionIdOf(block.NamespaceName, in job, epochUnixMs),
            FencingToken = lease.Token.Value,
            Key = System.Text.Encoding.UTF8.GetString(job.Spec.Key.Span),
            Cancelling = run.IsCancelling,
            Batch = job.Occurrence is null ? delivered.Batch : job.FormatId(),
        };
        (taken.ParentResult, taken.ParentResultTruncated) = StoredResult.Read(body.ParentResult);
        foreach (var (name, value) in body.Headers)
        {
            taken.Headers.Add(name, value);
        }

        foreach (var (name, value) in body.Labels)
        {
            taken.Labels.Add(name, value);
        }

        if (lease.RunTimeoutMs != RunPolicy.NoLimitMs)
        {
            taken.RunTimeout = Times.ToDuration(Math.Min(lease.RunTimeoutMs, delivered.RemainingMs));
        }

        if (job.Occurrence is { } occurrence)
        {
            taken.Schedule = System.Text.Encoding.UTF8.GetString(occurrence.Name.Span);
            taken.ScheduledFireTime = Times.ToTimestamp(epochUnixMs, occurrence.FireTimeMs);
            taken.TimeZone = body.TimeZone.Length > 0 ? body.TimeZone : "UTC";
            var fireTime = taken.ScheduledFireTime.ToDateTimeOffset();
            var offset = TimeSpan.FromMinutes(node.Zones.OffsetMinutesAt(taken.TimeZone, fireTime));
            taken.ScheduledFireTimeLocal = fireTime.ToOffset(offset)
                .ToString("yyyy-MM-dd'T'HH:mm:ss.FFFzzz", System.Globalization.CultureInfo.InvariantCulture);
        }

        return taken;
    }
}
