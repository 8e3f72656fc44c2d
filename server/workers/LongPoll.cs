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
/// It holds its seat until it has the session. Runs on the scheduler.
/// </summary>
internal sealed class LongPoll(Replica node, int maxJobs) : IWorkerSink
{
    // Limits the response size, because another node may have to forward it in a single message.
    private const long MaxResponseBytes = 2 << 20;

    // A session can hold far more jobs than one response can carry, so its polls redeliver them in parts. A part is
    // large enough for a lost response, which can exceed MaxResponseBytes because a free slot always gets a job.
    private const long MaxResentBytes = 2 * MaxResponseBytes;

    private static readonly TimeSpan DrainGracePeriod = TimeSpan.FromSeconds(1);

    // Bounds the wait for jobs in transit, because a commit can stall.
    private static readonly TimeSpan MaxTransitWait = TimeSpan.FromSeconds(1);

    private readonly TaskCompletionSource _wakeSignal = new();
    private readonly TaskCompletionSource _transitSignal = new();
    private readonly List<DeliveredBlock> _deliveredBlocks = [];
    private SessionConnection? _session;
    private bool _isDrainRequested;
    private string _disconnectReason = "";

    // True once the poll has ended. Jobs delivered after that are released back to their queue.
    private bool _hasPollEnded;

    public Seat Seat { private get; init; } = Seat.None;

    public bool HasCodec { get; init; }

    /// <exception cref="NotLeaderException">This node is no longer the leader.</exception>
    public async Task<PollJobsResponse> PollAsync(
        string client, WorkerHello hello, TimeSpan wait, CancellationToken cancelled)
    {
        var epochUnixMs = await node.GetEpochUnixMsAsync(cancelled);
        ThrowIfSessionQueueDiffers(hello);
        var limitedHello = hello with
        {
            AuthorizeResume = () => ThrowIfSessionQueueDiffers(hello),
            MaxResentJobs = FieldRanges.PollJobsRequest.Max.Max,
            MaxResentBytes = MaxResentBytes,
        };
        _session = await node.Runtime.Workers.OpenWorkerSessionAsync(client, limitedHello, this);
        Seat.Release();
        PollJobsResponse? response = null;
        try
        {
            _session.SetCredit(
                hello.HeldTokens.Length - _session.LostLeaseTokens.Count + maxJobs, prefetch: 0, MaxResponseBytes);
            await WaitForJobsAsync(wait, TimeSpan.FromMilliseconds(_session.TtlMs / 3), cancelled);
            await WaitForJobsInTransitAsync(cancelled);
            cancelled.ThrowIfCancellationRequested();

            // A replaced poll can no longer mark its jobs as started. The poll that replaced it redelivers them.
            if (_session.IsExpiring || _disconnectReason == DisconnectReason.ConnectionReplaced)
            {
                _deliveredBlocks.Clear();
            }

            response = _disconnectReason == DisconnectReason.NotLeader
                ? throw new NotLeaderException()
                : new PollJobsResponse
                {
                    Jobs =
                    {
                        _deliveredBlocks.SelectMany(
                            block => block.Runs.Select(run => ToLeasedJob(run, block, epochUnixMs))),
                    },
                    Stop = _isDrainRequested,
                };

            // Polling workers do not report when a handler starts, so mark every job in the response as started.
            _session.ReportStarted([.. _deliveredBlocks.SelectMany(static block => block.Runs)
                .Select(static run => run.Lease.Token.Value)]);
            return response;
        }
        finally
        {
            _hasPollEnded = true;
            _session.SetCredit(0, 0, 0);
            if (response is null)
            {
                _deliveredBlocks.ForEach(ReleaseUnsentJobs);
            }

            _ = DetachFromSessionAsync(_session);
        }
    }

    // Adds leased jobs to the response. May be called while the session is still being opened, before _session is set.
    public void SendLeases(DeliveredBlock block)
    {
        if (_hasPollEnded)
        {
            ReleaseUnsentJobs(block);
            return;
        }

        _deliveredBlocks.Add(block);
        _wakeSignal.TrySetResult();
    }

    public void OnLeasesWithheld(Engine.AckItem[] acks) => node.ReleasedJobs.RecordAcks(acks);

    // Does nothing, because a polling worker learns of a cancellation from its next heartbeat, and of a lost lease from
    // its ack.
    public void SendLeaseNotices(IReadOnlyList<LeaseNotice> notices)
    {
    }

    // Does nothing, because a polling worker has no prefetched jobs to give back.
    public void SendRecall(IReadOnlyList<string> queues, IReadOnlyList<long> tokens)
    {
    }

    // Tells the worker to stop. The poll stays open briefly, so that jobs from a lost response can still be
    // redelivered.
    public void SendDrain()
    {
        _isDrainRequested = true;
        _ = Task.Delay(DrainGracePeriod, node.Time).ContinueWith(
            _ => _wakeSignal.TrySetResult(), TaskScheduler.Current);
    }

    public void OnClosed(string reason)
    {
        _disconnectReason = reason;
        _wakeSignal.TrySetResult();
        _transitSignal.TrySetResult();
    }

    // A session is bound to its queue. Without this check, a worker would get jobs from a queue that it did not
    // request.
    private void ThrowIfSessionQueueDiffers(WorkerHello hello) => ApiErrors.ThrowIf(
        hello.NewSessionId is { } id
        && node.GetSessionQueues(id).Except([(hello.Namespace, hello.Queues[0])]).Any()
            ? ApiErrors.InvalidField("session", "it polls another queue. Use a different UUID for each queue.")
            : null);

    // Waits for jobs, sending keepalives so that the session does not expire.
    private async Task WaitForJobsAsync(TimeSpan wait, TimeSpan keepAliveInterval, CancellationToken cancelled)
    {
        for (var remaining = wait;
            remaining > TimeSpan.Zero && !_wakeSignal.Task.IsCompleted;
            remaining -= keepAliveInterval)
        {
            await _wakeSignal.Task
                .WaitAsync(remaining < keepAliveInterval ? remaining : keepAliveInterval, node.Time, cancelled)
                .ConfigureAwait(
                    ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
            cancelled.ThrowIfCancellationRequested();
            if (!_wakeSignal.Task.IsCompleted)
            {
                _ = _session!.KeepAliveAsync();
            }
        }
    }

    // A job that misses the response is released, which delays it and adds an attempt to its history.
    private async Task WaitForJobsInTransitAsync(CancellationToken cancelled)
    {
        _session!.SetCredit(0, 0, 0);
        _ = _session.RunAfterGrantedLeasesAsync(() => _transitSignal.TrySetResult());
        await _transitSignal.Task.WaitAsync(MaxTransitWait, node.Time, cancelled).ConfigureAwait(
            ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
    }

    // A job that was in another poll's response stays leased, because the worker may be running it.
    private void ReleaseUnsentJobs(DeliveredBlock block)
    {
        RunRef[] unsent = [.. block.Runs.Where(run => !_session!.HasLeaseStarted(run.Lease.Token))
            .Select(static run => new RunRef(run.Lease.Run.Seq, run.Lease.Token))];
        if (unsent.Length > 0)
        {
            _ = _session!.ReleaseLeasesAsync(unsent, [], isPrefetched: true);
        }
    }

    /// <summary>Detaches from the session, after waiting for jobs that were in transit when the poll ended.</summary>
    private async Task DetachFromSessionAsync(SessionConnection session)
    {
        try
        {
            if (!_transitSignal.Task.IsCompleted && _deliveredBlocks.Sum(static block => block.Runs.Length) < maxJobs)
            {
                await node.Runtime.ReadBarrierAsync(CancellationToken.None);
            }
        }
        catch (Exception error) when (error is NotLeaderException or CommitUnknownException or OverloadedException)
        {
            // Jobs that are still in transit return to their queue when the session expires.
        }
        finally
        {
            session.OnDisconnected();
        }
    }

    private LeasedJob ToLeasedJob(DeliveredRun delivered, DeliveredBlock block, long epochUnixMs)
    {
        var (job, run, lease) = (delivered.Job, delivered.Lease.Run, delivered.Lease);
        var body = JobBody.Read(job.Spec.Body);
        var leased = new LeasedJob
        {
            Lease = new LeaseHandle(_session!.SessionIdText, lease.Token, run.Seq).ToString(),
            Id = job.FormatId(),
            Type = body.Type,
            Attempt = run.Attempt,
            Payload = Google.Protobuf.ByteString.CopyFrom(body.Payload.Span),
            ContentType = body.ContentType,
            Due = Times.ToTimestamp(epochUnixMs, job.DueMs),
            ExecutionId = JobMapper.GetExecutionId(block.NamespaceName, in job, epochUnixMs),
            FencingToken = lease.Token.Value,
            Key = System.Text.Encoding.UTF8.GetString(job.Spec.Key.Span),
            Cancelling = run.IsCancelling,
            Batch = job.Occurrence is null ? delivered.BatchName : job.FormatId(),
            SavedState = Google.Protobuf.ByteString.CopyFrom((delivered.SavedState?.State ?? default).Span),
            Step = delivered.SavedState?.Step ?? "",
            WaitTimedOut = delivered.HasWaitTimedOut,
            SaveNumber = delivered.SaveNumber,
            HasSaved = delivered.SavedState is not null,
        };
        (leased.ParentResult, leased.ParentResultTruncated) = StoredResult.Decode(body.PredecessorResult);
        foreach (var (name, value) in body.Headers)
        {
            leased.Headers.Add(name, value);
        }

        foreach (var (name, value) in body.Labels)
        {
            leased.Labels.Add(name, value);
        }

        if (lease.RunTimeoutMs != RunPolicy.NoTimeoutMs)
        {
            leased.RunTimeout = Times.ToDuration(Math.Min(lease.RunTimeoutMs, delivered.LeaseRemainingMs));
        }

        if (job.Occurrence is { } occurrence)
        {
            leased.Schedule = System.Text.Encoding.UTF8.GetString(occurrence.ScheduleName.Span);
            leased.ScheduledFireTime = Times.ToTimestamp(epochUnixMs, occurrence.FireTimeMs);
            leased.TimeZone = body.TimeZone.Length > 0 ? body.TimeZone : "UTC";
            var fireTime = leased.ScheduledFireTime.ToDateTimeOffset();
            var offset = TimeSpan.FromMinutes(node.TimeZones.OffsetMinutesAt(leased.TimeZone, fireTime));
            leased.ScheduledFireTimeLocal = fireTime.ToOffset(offset)
                .ToString("yyyy-MM-dd'T'HH:mm:ss.FFFzzz", System.Globalization.CultureInfo.InvariantCulture);
        }

        return leased;
    }
}
