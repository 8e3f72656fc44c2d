using System.Runtime.InteropServices;
using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Reads the records that a log entry's commands will need, in batches. Time advances, lease grants and the first ack
/// of a lease need no records.
/// </summary>
/// <remarks>
/// Names, attempts and outcomes without their results are small, and are read for all commands. Job records and the
/// errors of dead jobs are read in the order of the commands' items, until they have spent
/// <see cref="Limits.MaxReadBytesPerEntry"/>. Which of them are requested, and what they cost, must follow from the
/// replicated state alone: a node may or may not have compacted the name, outcome or payload of a finished job.
/// </remarks>
internal sealed class RecordPrefetcher(
    ApplyContext entry, EntryRecordCache reads, RunTable runs, QueueTable queues, LeaseTable leases, RunHistory history)
{
    /// <summary>How many job records are read at a time, and so are in memory with their payloads.</summary>
    public const int RecordsPerChunk = 32;

    /// <summary>
    /// The size of the largest job, with 16 KiB for its type, headers, labels, keys and dependencies. It is a follow-up
    /// with its predecessor's result. Reading a job costs this much if compaction may have dropped its payload.
    /// </summary>
    public const int MaxJobBytes = Limits.MaxResultBytes + Limits.MaxFollowUpBytes + (16 * 1024);

    private const int MaxLevel2JobBytes = (2 * Limits.MaxLevel2PayloadBytes) + (32 * 1024);

    private readonly List<ChargedRead> _chargedReads = [];
    private int _commandIndex;

    // The first charged read that the budget did not allow. TryFindUnreadItem moves it past earlier commands.
    private int _firstUnread;

    public void Prefetch(ReadOnlySpan<Command> commands)
    {
        reads.Clear();
        _chargedReads.Clear();
        foreach (var command in commands)
        {
            command.Prefetch(this);
        }

        reads.FetchRequested();
        for (_commandIndex = 0; _commandIndex < commands.Length; _commandIndex++)
        {
            commands[_commandIndex].PrefetchJobs(this);
        }

        reads.FetchRequested();
        FetchWithinBudget();
    }

    /// <summary>
    /// Finds a command's first item whose records were not read. Call this for each command of the entry, in order.
    /// </summary>
    public bool TryFindUnreadItem(int commandIndex, out int item)
    {
        while (_firstUnread < _chargedReads.Count && _chargedReads[_firstUnread].CommandIndex < commandIndex)
        {
            _firstUnread++;
        }

        var isFound = _firstUnread < _chargedReads.Count && _chargedReads[_firstUnread].CommandIndex == commandIndex;
        item = isFound ? _chargedReads[_firstUnread].Item : 0;
        return isFound;
    }

    public void RequestRecords(CancelByKey cancel)
    {
        if (queues.TryFindNamespace(cancel.Namespace, out var ns))
        {
            reads.RequestName(JobIds.HashUniqueKey(entry.HashKey, ns.Number, cancel.Key.Span));
        }
    }

    public void RequestJobs(CancelByKey cancel)
    {
        if (queues.TryFindNamespace(cancel.Namespace, out var ns))
        {
            RequestKeyHolder(item: 0, ns.Number, cancel.Key.Span);
        }
    }

    public void RequestJobs(BulkStep step)
    {
        for (var i = 0; i < step.Runs.Length; i++)
        {
            RequestChangedJob(i, step.Runs[i], needsOptions: true);

            // An erasure also names schedule revisions, and occurrences that may start earlier in this entry.
            if (entry.Rules.ErasesKeys && history.IsRecordPinned(step.Runs[i]) && !HasPayload(step.Runs[i]))
            {
                AddChargedRead(i, step.Runs[i], isError: false);
            }
        }
    }

    public void RequestJobs(ChildStep step)
    {
        for (var i = 0; i < step.Runs.Length; i++)
        {
            RequestChangedJob(i, step.Runs[i], needsOptions: step.Stage == GroupStage.Requeuing);
        }
    }

    public void RequestRecords(ReleaseRuns release)
    {
        foreach (var run in release.Runs)
        {
            RequestOutcome(run.Seq);
        }
    }

    public void RequestRecords(RecordCaughtInterruption report)
    {
        RequestOutcome(report.Lease.Seq);
        reads.RequestAttempt(report.Lease.Token);
    }

    public void RequestRecords(SubmitJobs submit)
    {
        foreach (ref readonly var job in submit.Jobs.AsSpan())
        {
            RequestTargets(job.Dependencies?.Targets ?? []);
        }

        if (!queues.TryFindNamespace(submit.Namespace, out var ns))
        {
            return;
        }

        foreach (ref readonly var job in submit.Jobs.AsSpan())
        {
            if (!job.Id.IsEmpty)
            {
                reads.RequestName(JobIds.ComputeIdKey(entry.HashKey, ns.Number, job.Id.Span));
            }

            if (job.Spec.Unique is { } rule)
            {
                reads.RequestName(JobIds.HashUniqueKey(entry.HashKey, ns.Number, rule.Key.Span));
            }
        }
    }

    public void RequestJobs(SubmitJobs submit)
    {
        if (!reads.HasNames || !queues.TryFindNamespace(submit.Namespace, out var ns))
        {
            return;
        }

        for (var i = 0; i < submit.Jobs.Length; i++)
        {
            ref readonly var job = ref submit.Jobs[i];
            if (!job.Id.IsEmpty)
            {
                RequestRepeatedJob(i, JobIds.ComputeIdKey(entry.HashKey, ns.Number, job.Id.Span));
            }

            if (job.Spec.Unique is { } rule)
            {
                RequestKeyHolder(i, ns.Number, rule.Key.Span);
            }
        }
    }

    public void RequestRecords(SubmitBlock submit)
    {
        if (TryGetFirstIdKey(submit, out var first))
        {
            for (var i = 0; i < submit.Jobs.ReservedIdCount; i++)
            {
                reads.RequestName(first.WithPosition(first.PositionInSeries + i));
            }
        }
    }

    public void RequestJobs(SubmitBlock submit)
    {
        if (reads.HasNames && TryGetFirstIdKey(submit, out var first))
        {
            for (var i = 0; i < submit.Jobs.Count; i++)
            {
                RequestRepeatedJob(i, first.WithPosition(first.PositionInSeries + i));
            }
        }
    }

    public void RequestRecords(JobListCommand change)
    {
        if (!queues.TryFindNamespace(change.Namespace, out var ns))
        {
            return;
        }

        foreach (var job in change.Jobs)
        {
            if (JobIds.TryGetSeq(job.Id.Span, out var seq))
            {
                RequestOutcome(seq);
            }
            else
            {
                reads.RequestName(JobIds.ComputeIdKey(entry.HashKey, ns.Number, job.Id.Span));
            }
        }
    }

    public void RequestJobs(JobListCommand change)
    {
        if (!queues.TryFindNamespace(change.Namespace, out var ns))
        {
            return;
        }

        for (var i = 0; i < change.Jobs.Length; i++)
        {
            var id = change.Jobs[i].Id.Span;
            if (JobIds.TryGetSeq(id, out var seq))
            {
                RequestJobWithGeneratedId(i, seq, ns.Number);
            }
            else if (reads.TryGetName(JobIds.ComputeIdKey(entry.HashKey, ns.Number, id), out var name))
            {
                RequestChangedJob(i, name.JobSeq, change.NeedsJobOptions);
            }
        }
    }

    public void RequestRecords(AckRuns ack)
    {
        foreach (ref readonly var item in ack.Items.AsSpan())
        {
            RequestOutcome(item.Seq);
            RequestAttemptRecord(in item);
        }

        var seqs = leases.CopyBlockRunSeqs(ack, stackalloc long[Limits.MaxRunsPerGrant]);
        for (var bit = 0; bit < seqs.Length; bit++)
        {
            if (ack.HasSucceeded(bit))
            {
                RequestOutcome(seqs[bit]);
            }
        }
    }

    public void RequestTargets(WaitTarget[] targets)
    {
        foreach (var target in targets)
        {
            if (!target.IsBatch)
            {
                RequestOutcome(target.Seq);
            }
        }
    }

    private bool TryGetFirstIdKey(SubmitBlock submit, out NameKey first)
    {
        first = default;
        if (!queues.TryFindNamespace(submit.Namespace, out var ns) || !CommandBounds.IsValid(submit.Jobs))
        {
            return false;
        }

        first = JobIds.ComputeIdKey(entry.HashKey, ns.Number, submit.Jobs.UuidHighBits, submit.Jobs.FirstUuidLowBits);
        return true;
    }

    // Prefetches the attempt record if the ack arrives after its lease has ended, because the ack's error message is
    // then stored in that record.
    private void RequestAttemptRecord(in AckItem item)
    {
        if (item.Token.IsNone || !item.AckType.TryGetRetryOutcome(out _))
        {
            return;
        }

        var isCurrentLease = runs.TryGetSlot(item.Seq, out var slot)
            && runs[slot].State == RunState.Leased && runs[slot].LeaseToken == item.Token.Value;
        if (!isCurrentLease)
        {
            reads.RequestAttempt(item.Token);
        }
    }

    private void RequestOutcome(long seq)
    {
        if (seq is > 0 and <= Ticket.MaxSeq && !runs.LiveSeqs[seq])
        {
            reads.RequestOutcome(seq);
        }
    }

    private void RequestRepeatedJob(int item, NameKey idKey)
    {
        if (reads.TryGetName(idKey, out var name))
        {
            RequestOutcome(name.JobSeq);
            RequestJobWithoutRow(item, name.JobSeq);
        }
    }

    private void RequestKeyHolder(int item, uint ns, ReadOnlySpan<byte> key)
    {
        if (reads.TryGetName(JobIds.HashUniqueKey(entry.HashKey, ns, key), out var name))
        {
            RequestJobWithoutRow(item, name.JobSeq);
        }
    }

    // Only its record has the due time of a run without a row, and thus its state.
    private void RequestJobWithoutRow(int item, long seq)
    {
        if (runs.IsLive(seq) && !runs.TryGetSlot(seq, out _))
        {
            AddChargedRead(item, seq, isError: false);
        }
    }

    // A live job counts like a dead job, because an earlier command of the entry may finish it.
    private void RequestChangedJob(int item, long seq, bool needsOptions)
    {
        if (history.HasDeadPayload(seq))
        {
            AddChargedRead(item, seq, isError: true);
        }
        else
        {
            RequestOutcome(seq);
        }

        if (needsOptions && HasPayload(seq))
        {
            AddChargedRead(item, seq, isError: false);
        }
        else
        {
            RequestJobWithoutRow(item, seq);
        }
    }

    // Only its record shows that a job has a generated ID. A caller can name any job this way, so the record is not
    // read if the run's row or outcome shows another namespace.
    private void RequestJobWithGeneratedId(int item, long seq, uint ns)
    {
        var queue = runs.IsLive(seq) ? (runs.TryGetSlot(seq, out var slot) ? runs[slot].QueueId : 0)
            : reads.TryGetOutcome(seq, out var outcome) && history.IsRetained(in outcome) ? outcome.QueueId
            : 0;
        if (seq > runs.LastSeq || (queue != 0 && queues[queue].NamespaceNumber != ns))
        {
            return;
        }

        AddChargedRead(item, seq, isError: false);
        if (history.HasDeadPayload(seq))
        {
            AddChargedRead(item, seq, isError: true);
        }
    }

    private void AddChargedRead(int item, long seq, bool isError) =>
        _chargedReads.Add(new ChargedRead(_commandIndex, item, seq, isError));

    private bool HasPayload(long seq) => runs.IsLive(seq) || history.CanRunAgain(seq);

    private void FetchWithinBudget()
    {
        var bytesLeft = entry.Rules.HasByteBudgets ? Limits.MaxReadBytesPerEntry : long.MaxValue;
        for (_firstUnread = 0; _firstUnread < _chargedReads.Count && bytesLeft >= 0;)
        {
            var count = Math.Min(RecordsPerChunk, _chargedReads.Count - _firstUnread);
            bytesLeft -= FetchChunk(CollectionsMarshal.AsSpan(_chargedReads).Slice(_firstUnread, count));
            _firstUnread += count;
        }

        reads.FetchRequested();
    }

    // Returns the bytes to charge. A job is read and charged only once per entry.
    private long FetchChunk(ReadOnlySpan<ChargedRead> chunk)
    {
        Span<long> jobs = stackalloc long[RecordsPerChunk];
        var (jobCount, bytes) = (0, 0L);
        foreach (var read in chunk)
        {
            if (read.IsError)
            {
                reads.RequestOutcomeWithError(read.Seq);
                bytes += Limits.MaxErrorBytes;
            }
            else if (!reads.HasReadJob(read.Seq) && !jobs[..jobCount].Contains(read.Seq))
            {
                reads.RequestJob(jobs[jobCount++] = read.Seq);
            }
        }

        reads.FetchRequested();
        foreach (var seq in jobs[..jobCount])
        {
            bytes += HasPayload(seq) ? InspectJob(seq) : entry.Rules.StoresValues ? MaxJobBytes : MaxLevel2JobBytes;
        }

        return bytes;
    }

    // Returns the size of a live or dead job, and requests its unique key, which a requeue checks.
    private int InspectJob(long seq)
    {
        if (!reads.TryGetJob(seq, out var job))
        {
            throw CorruptRecordException.ForMissingJob(seq);
        }

        if (job.Spec.Unique is { } rule)
        {
            reads.RequestName(JobIds.HashUniqueKey(entry.HashKey, job.NamespaceId, rule.Key.Span));
        }

        return job.Spec.SizeBytes;
    }

    /// <summary>A job record, or a dead job's outcome with its error, that an item of a command needs.</summary>
    private readonly record struct ChargedRead(int CommandIndex, int Item, long Seq, bool IsError);
}
