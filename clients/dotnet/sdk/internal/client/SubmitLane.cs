namespace Sched.Sdk.Internal;

/// <summary>
/// Batches concurrent job submissions for one namespace. A submission is sent immediately if no request is in flight.
/// Otherwise it joins the next request, which is sent when it is full or when the current request completes.
/// </summary>
internal sealed class SubmitLane(
    string namespaceName, SubmitCall call, SubmitInbox inbox, SerialExecutor executor, int maxQueued)
{
    // The maximum number of concurrent requests. Two allow one request to be in transit while the cluster commits
    // another; more would only make each request smaller.
    public const int MaxRequestsInFlight = 2;
    private const int MaxJobsPerRequest = 256;
    private const int MaxBytesPerRequest = 1 << 20;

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
        if (_queue.Count >= maxQueued)
        {
            submit.Fail(new SchedException(
                ErrorCode.ResourceExhausted,
                ErrorReasons.Overloaded,
                $"{maxQueued} submissions are waiting (SchedClientOptions.MaxQueuedSubmits). Submit more slowly."));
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
            if (block.Count > 0 && bytes + node.Value.Size > MaxBytesPerRequest)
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
            bytes += node.Value.Size;
        }

        return block;
    }

    private async Task SendAsync(List<PendingSubmit> block)
    {
        _inFlight++;
        try
        {
            // Submissions are in call order, so the first deadline is the earliest.
            var results = await call.SendAsync(
                namespaceName,
                [.. block.Select(static submit => submit.Spec)],
                block[0].Deadline,
                CancellationToken.None);

            // Iterate backward, so that submissions returned to the front of the queue keep their order.
            for (var i = block.Count - 1; i >= 0; i--)
            {
                if (!TryComplete(block[i], results[i]))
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

    private bool TryComplete(PendingSubmit submit, SubmitResult result)
    {
        if (result.Job is { } job)
        {
            submit.Succeed(job);
        }
        else if (result.Error is { IsTransient: true } && call.HasTime(submit.Deadline))
        {
            // The request used the earliest deadline of all its submissions. This submission's own deadline has not
            // passed, so it can be sent again.
            return false;
        }
        else
        {
            submit.Fail(result.Error!);
        }

        return true;
    }
}
