namespace Sched.Engine;

/// <summary>
/// Follow-up jobs. The log entry that finishes a run adds its follow-up to a pending list. The leader reads the
/// template and submits the job, which removes it from the list. This way no follow-up is lost or duplicated.
/// </summary>
internal sealed partial class RunHistory
{
    // Pending follow-ups. Each records its predecessor's queue, which cannot be deleted until the follow-up is
    // submitted.
    private readonly SortedSet<(long Seq, long Number, FollowUpKind Kind, uint Queue)> _pendingFollowUps = [];
    private readonly FollowUpsByNamespace _followUpsByNamespace = new();

    // How many rejected follow-ups are kept for alerts. A full list evicts from the namespace with the most.
    private const int MaxRejectedFollowUps = 100;

    private readonly List<RejectedFollowUp> _rejectedFollowUps = [];

    /// <summary>The last follow-ups that were rejected, oldest first.</summary>
    public IReadOnlyList<RejectedFollowUp> RejectedFollowUps => _rejectedFollowUps;

    /// <summary>Records that a follow-up was rejected. It is not retried.</summary>
    public void RecordFollowUpRejection(in FollowUp followUp, ResultCode code, uint ns)
    {
        var owner = entry.Rules.SharesLimitsFairly ? ns : 0;
        _rejectedFollowUps.Add(new RejectedFollowUp(followUp, code, entry.SteadyMs, owner));
        if (_rejectedFollowUps.Count > MaxRejectedFollowUps)
        {
            var order = new EvictionOrder<uint, int>();
            for (var i = 0; i < _rejectedFollowUps.Count; i++)
            {
                order.Add(_rejectedFollowUps[i].NamespaceNumber, i);
            }

            _rejectedFollowUps.RemoveAt(order.Next);
        }
    }

    /// <summary>
    /// Lists pending job follow-ups, then batch follow-ups. If there are too many, each kind may use at least half of
    /// <paramref name="maxCount"/>, and namespaces take turns.
    /// </summary>
    public IReadOnlyList<FollowUp> ListPendingFollowUps(int maxCount)
    {
        FollowUp[] batchFollowUps = [.. batches.PendingFollowUps.List(maxCount)];
        var jobFollowUps = _followUpsByNamespace.List(maxCount - Math.Min(batchFollowUps.Length, maxCount / 2));
        return [.. jobFollowUps.Concat(batchFollowUps).Take(maxCount)];
    }

    /// <summary>Removes a follow-up from the pending list. Returns false if it was not pending.</summary>
    public bool TryRemovePendingFollowUp(in FollowUp followUp)
    {
        var (seq, number, kind) = followUp;
        if (followUp.IsForBatch)
        {
            return batches.TryRemovePendingFollowUp(seq, kind);
        }

        var pending = _pendingFollowUps.GetViewBetween((seq, number, kind, 0), (seq, number, kind, uint.MaxValue)).Min;
        if (!_pendingFollowUps.Remove(pending))
        {
            return false;
        }

        _followUpsByNamespace.Remove(queues[pending.Queue].NamespaceNumber, followUp);
        queues.AdjustFollowUpCount(pending.Queue, -1);
        entry.XorIntoStateHash(HashFollowUp(in followUp));
        var others = _pendingFollowUps.GetViewBetween((seq, 0, 0, 0), (seq, long.MaxValue, 0, 0));
        if (others.Count == 0)
        {
            UnpinRecord(seq);
        }

        return true;
    }

    /// <summary>Drops the follow-ups of a finished job that the leader has yet to submit.</summary>
    public void DropPendingFollowUps(long seq)
    {
        foreach (var pending in _pendingFollowUps.GetViewBetween((seq, 0, 0, 0), (seq, long.MaxValue, 0, 0)).ToArray())
        {
            TryRemovePendingFollowUp(new FollowUp(seq, pending.Number, pending.Kind));
            if (batches.FindByJob(seq) is { } batch)
            {
                batches.WithdrawExpectedJob(batch, isRejected: false);
            }
        }
    }

    private void AddFollowUp(in OutcomeRecord outcome)
    {
        // A late ack may arrive after the namespace was deleted. The follow-up is then dropped.
        if (queues.GetNamespaceOfQueue(outcome.QueueId).IsDeleted)
        {
            return;
        }

        if (outcome.HasOnSuccess && outcome.State == RunState.Succeeded)
        {
            AddFollowUp(outcome.QueueId, new FollowUp(outcome.Seq, outcome.ClusterOutcomeSeq, FollowUpKind.OnSuccess));
        }
        else if (outcome is { HasOnDead: true, OnDeadOutcomeSeq: 0, State: RunState.Dead or RunState.Unknown })
        {
            AddFollowUp(outcome.QueueId, new FollowUp(outcome.Seq, outcome.ClusterOutcomeSeq, FollowUpKind.OnDead));
        }
    }

    private void AddFollowUp(uint queue, in FollowUp followUp)
    {
        PinRecord(followUp.ParentSeq);
        _pendingFollowUps.Add((followUp.ParentSeq, followUp.OutcomeNumber, followUp.Kind, queue));
        _followUpsByNamespace.Add(queues[queue].NamespaceNumber, followUp);
        queues.AdjustFollowUpCount(queue, 1);
        entry.XorIntoStateHash(HashFollowUp(in followUp));
        entry.Effects.FollowUpsToSubmit.Add(followUp);
        if (batches.FindByJob(followUp.ParentSeq) is { } batch)
        {
            batches.AddExpectedJob(batch);
        }
    }

    private static ulong HashFollowUp(in FollowUp followUp) =>
        HashMixer.Combine(
            HashMixer.Mix((ulong)followUp.ParentSeq), ((ulong)followUp.OutcomeNumber << 2) | (ulong)followUp.Kind);
}
