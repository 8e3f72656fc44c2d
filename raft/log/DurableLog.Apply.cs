namespace Sched.Raft;

/// <summary>Applies committed entries, one at a time, in order.</summary>
internal abstract partial class DurableLog
{
    // The maximum number of entries applied inline on the thread that handles a peer's response. Applying more would
    // delay the next request to that peer.
    private const int InlineAppliesMax = 4;

    // Held while entries are applied and while a checkpoint is installed.
    private readonly SemaphoreSlim _applying = new(1, 1);

    // This node's proposals, by log index. After a leader change another entry may occupy the index, so terms are
    // compared on apply. Guarded by _termLock.
    private readonly Dictionary<long, LogProposal> _proposals = [];

    // Guards _waiters and _failure.
    private readonly Lock _waitersLock = new();
    private readonly PriorityQueue<TaskCompletionSource, long> _waiters = new();
    private Exception? _failure;
    private long _appliedIndex;
    private int _isApplyStarted;

    public long LastAppliedIndex => Volatile.Read(ref _appliedIndex);

    // The highest index that may be applied. Normally this is the commit index, but applying stops before an entry if
    // this node cannot apply it or if its skip record is still uncommitted.
    private long LastToApply
    {
        get
        {
            var (commit, applied) = (LastCommittedEntryIndex, LastAppliedIndex);
            var stop = _machine.StopsBefore;
            foreach (var skip in _entries.Skips)
            {
                stop = skip.RecordIndex > commit && skip.Index > applied ? Math.Min(stop, skip.Index)
                    : skip.RecordIndex <= commit && skip.Index == stop ? long.MaxValue
                    : stop;
            }

            return Math.Min(commit, stop - 1);
        }
    }

    private bool HasNext => !_isStopping && LastAppliedIndex < LastToApply;

    /// <summary>Applies the committed entries as far as possible, and waits until that is done.</summary>
    public virtual async Task InitializeAsync(CancellationToken token = default)
    {
        StartApplying(isQueued: true);
        await WaitForApplyAsync(LastToApply, token).ConfigureAwait(false);
    }

    /// <summary>Checks again whether the next entry can be applied.</summary>
    public void ResumeApplying() => StartApplying(isQueued: true);

    /// <summary>
    /// True if a command or membership entry follows the given entry, with a term change or a skip record in between.
    /// </summary>
    public bool HasLaterCommand(long index, long term)
    {
        var later = _entries.FindAfter(index, (kind, other) => other != term || kind == RecordKind.SkipEntry);
        return later > 0
            && _entries.FindAfter(later - 1, static (kind, _) => kind is RecordKind.Commands or RecordKind.Members) > 0;
    }

    /// <summary>Waits until the next entry has been applied.</summary>
    public virtual ValueTask WaitForApplyAsync(CancellationToken token = default) =>
        WaitForApplyAsync(LastAppliedIndex + 1, token);

    /// <summary>
    /// Waits until the entry at an index is applied. Fails when an entry before it cannot be applied.
    /// </summary>
    public virtual ValueTask WaitForApplyAsync(long index, CancellationToken token = default)
    {
        TaskCompletionSource waiter;
        lock (_waitersLock)
        {
            if (LastAppliedIndex >= index)
            {
                return ValueTask.CompletedTask;
            }

            if (_failure is not null)
            {
                return ValueTask.FromException(StoppedException(_failure));
            }

            // Running the continuation inline on the apply thread is fine, because it only forwards the result.
            waiter = new TaskCompletionSource();
            _waiters.Enqueue(waiter, index);
        }

        return new ValueTask(token.CanBeCanceled ? waiter.Task.WaitAsync(token) : waiter.Task);
    }

    private static InvalidOperationException StoppedException(Exception failure) =>
        new("The log has stopped applying entries.", failure);

    private void StartApplying(bool isQueued)
    {
        if (Interlocked.Exchange(ref _isApplyStarted, 1) != 0)
        {
            return;
        }

        if (isQueued)
        {
            ThreadPool.UnsafeQueueUserWorkItem(static log => _ = log.ApplyCommittedAsync(), this, preferLocal: false);
        }
        else
        {
            _ = ApplyCommittedAsync();
        }
    }

    private async Task ApplyCommittedAsync()
    {
        await _applying.WaitAsync().ConfigureAwait(false);
        try
        {
            do
            {
                CheckSkipRecords();
                while (HasNext)
                {
                    await ApplyAsync(_entries.Read(LastAppliedIndex + 1)).ConfigureAwait(false);
                    WakeWaiters();
                }

                // A full fence, so that the commit index is not read before the flag is cleared.
                Interlocked.Exchange(ref _isApplyStarted, 0);
            }
            while (HasNext && Interlocked.Exchange(ref _isApplyStarted, 1) == 0);
        }
        catch (Exception e)
        {
            StopApplying(e);
        }
        finally
        {
            _applying.Release();
        }
    }

    private async ValueTask ApplyAsync(LogEntry entry)
    {
        Invariant.Holds(entry.Index == LastAppliedIndex + 1);
        Invariant.Holds(entry.Index <= LastCommittedEntryIndex);
        var proposal = TakeProposal(entry.Index);
        if (_entries.SkipEntryOf(entry.Index) is { } record)
        {
            _machine.Skip(entry, proposal, record);
        }
        else
        {
            await _machine.ApplyAsync(entry, proposal).ConfigureAwait(false);
        }

        Volatile.Write(ref _appliedIndex, entry.Index);
    }

    // Verifies that this node has not applied an entry that the cluster skipped. Runs when a skip record is committed
    // rather than applied, because this node may stall before reaching the record.
    private void CheckSkipRecords()
    {
        foreach (var record in _entries.Skips.Where(record => record.RecordIndex <= LastCommittedEntryIndex))
        {
            _machine.ThrowIfApplied(record);
        }
    }

    private LogProposal? TakeProposal(long index)
    {
        lock (_termLock)
        {
            return _proposals.Remove(index, out var proposal) ? proposal : null;
        }
    }

    private void WakeWaiters()
    {
        while (true)
        {
            TaskCompletionSource? waiter;
            lock (_waitersLock)
            {
                if (!_waiters.TryPeek(out waiter, out var index) || index > LastAppliedIndex)
                {
                    return;
                }

                _waiters.Dequeue();
            }

            waiter.TrySetResult();
        }
    }

    // Fails all waiters and reports the failure. Leaves _isApplyStarted set, so that no further entry is applied.
    private void StopApplying(Exception failure)
    {
        TaskCompletionSource[] waiters;
        lock (_waitersLock)
        {
            _failure = failure;
            waiters = [.. _waiters.UnorderedItems.Select(static waiter => waiter.Element)];
            _waiters.Clear();
        }

        Failed?.Invoke(failure);
        foreach (var waiter in waiters)
        {
            waiter.TrySetException(StoppedException(failure));
        }
    }
}
