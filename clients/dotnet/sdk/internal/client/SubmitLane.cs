namespace Sched.Sdk.Internal;

/// <summary>
/// Batches concurrent job submissions for one namespace. A submission is sent immediately if no request is in flight.
/// Otherwise it joins the next request, which is sent when it is full or when the current request completes.
/// </summary>
internal sealed class SubmitLane(
    string namespaceName, SubmitCall call, SubmitInbox inbox, SerialExecutor executor, SchedClientOptions options)
{
    // The maximum number of concurrent requests. Two allow one request to be in transit while the cluster commits
    // another; more would only make each request smaller.
    public const int MaxRequestsInFlight = 2;
    private const int MaxJobsPerRequest = 256;

    // How long a caller may wait beyond its deadline. It lets the request end first, with a more informative error.
    private static readonly TimeSpan DeadlineTolerance = TimeSpan.FromMilliseconds(100);

    private readonly LinkedList<PendingSubmit> _queue = new();
    private int _inFlight;
    private bool _isPumpPlanned;

    /// <summary>True if no submission is queued or in flight.</summary>
    public bool IsIdle => _inFlight == 0 && _queue.Count == 0;

    // Whether a request may be sent now. While one is in flight, only full requests are sent, because the overhead of a
    // request equals that of about a hundred jobs.
    private bool MaySend => _inFlight == 0 ? _queue.Count > 0
        : _inFlight < MaxRequestsInFlight && _queue.Count >= MaxJobsPerRequest;

    public void Add(PendingSubmit submit)
    {
        if (_queue.Count >= options.MaxQueuedSubmits)
        {
            submit.Fail(new SchedException(
                ErrorCode.ResourceExhausted,
                ErrorReasons.Overloaded,
                $"{options.MaxQueuedSubmits} submissions are waiting (SchedClientOptions.MaxQueuedSubmits). "
                + "Submit more slowly."));
            submit.Complete();
            return;
        }

        _queue.AddLast(submit);
        PlanPump();
    }

    // Schedules a send after the tasks already queued on the executor, so that the jobs those tasks submit go into the
    // same request.
    private void PlanPump()
    {
        if (!_isPumpPlanned && MaySend)
        {
            _isPumpPlanned = true;
            executor.Post(Pump);
        }
    }

    private void Pump()
    {
        _isPumpPlanned = false;
        while (MaySend && TakeBlock() is { Count: > 0 } block)
        {
            _ = SendAsync(block);
        }
    }

    private List<PendingSubmit> TakeBlock()
    {
        var block = new List<PendingSubmit>();
        var bytes = 0;
        while (block.Count < MaxJobsPerRequest && _queue.First is { } node)
        {
            if (block.Count > 0 && (node.Value.Call != block[0].Call
                || bytes + node.Value.Size + RequestChunker.FrameBytes > RequestChunker.MaxBytes))
            {
                break;
            }

            _queue.RemoveFirst();
            if (node.Value.IsAbandoned)
            {
                node.Value.Complete();
                continue;
            }

            block.Add(node.Value);
            bytes += node.Value.Size + RequestChunker.FrameBytes;
        }

        // The leftovers of two requests may have returned in either order. Sorting restores the call order.
        return [.. block.OrderBy(static submit => submit.Deadline)];
    }

    private async Task SendAsync(List<PendingSubmit> block)
    {
        _inFlight++;
        try
        {
            // No retry starts after the first deadline, so a job that was reported as rejected is not sent again. The
            // response is awaited until the last deadline: otherwise, with many callers, every request would contain a
            // job that leaves it no time.
            var results = new SubmitResult[block.Count];
            var number = block[0].Call == 0 ? call.NewCall() : block[0].Call;
            block.ForEach(submit => submit.Call = number);
            var sending = call.SendAsync(
                namespaceName,
                [.. block.Select(static submit => submit.Spec)],
                new CallDeadline(block[0].Deadline, block[^1].Deadline) { Call = number },
                results,
                stopsCall: static _ => false,
                CancellationToken.None);
            await ExpireUntilAsync(sending, block, results);
            await sending;

            // Iterate backward, so that submissions returned to the front of the queue keep their order.
            var expiredCount = results.Length - block.Count;
            for (var i = block.Count - 1; i >= 0; i--)
            {
                if (!TryComplete(block[i], results[expiredCount + i]))
                {
                    _queue.AddFirst(block[i]);
                    block.RemoveAt(i);
                }
            }
        }
        catch (Exception error)
        {
            // Nothing awaits this method, so pass the error to each submission.
            foreach (var submit in block)
            {
                submit.Fail(error);
            }
        }

        await inbox.CompleteAllAsync(block);
        _inFlight--;
        PlanPump();
    }

    // Completes the submissions whose deadline passes during the request, and removes them from the front of the block.
    private async Task ExpireUntilAsync(Task sending, List<PendingSubmit> block, SubmitResult?[] results)
    {
        while (block.Count > 0 && Remaining(block[0]) + DeadlineTolerance is var wait && wait < Remaining(block[^1]))
        {
            await sending.WaitAsync(wait > TimeSpan.Zero ? wait : TimeSpan.Zero, options.TimeProvider).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            if (sending.IsCompleted)
            {
                return;
            }

            List<PendingSubmit> expired = [.. block.TakeWhile(submit => Remaining(submit) <= TimeSpan.Zero)];
            foreach (var (submit, result) in expired.Zip(results[^block.Count..]))
            {
                // A transient error is from an earlier attempt, and the current attempt may still succeed.
                TryComplete(submit, result is null or { Error.IsTransient: true } ? TimeoutOf(submit) : result);
            }

            block.RemoveRange(0, expired.Count);
            await inbox.CompleteAllAsync(expired);
        }
    }

    private SubmitResult TimeoutOf(PendingSubmit submit) => new(submit.Spec.Id, new SchedException(
        ErrorCode.Unavailable, "", $"No node confirmed the submission within {options.Timeout.TotalSeconds:0.###} s."));

    private TimeSpan Remaining(PendingSubmit submit) =>
        options.TimeProvider.GetElapsedTime(options.TimeProvider.GetTimestamp(), submit.Deadline);

    private bool TryComplete(PendingSubmit submit, SubmitResult result)
    {
        if (result.Job is { } job)
        {
            submit.Succeed(job);
        }
        else if (result.Error is { IsTransient: true } && Remaining(submit) > TimeSpan.Zero)
        {
            // The retries ended at the earliest deadline of the request, which is not this submission's.
            return false;
        }
        else
        {
            submit.Fail(result.Error!);
        }

        return true;
    }
}
