namespace Sched.Engine;

/// <summary>
/// Follow-up jobs. The log entry that finishes a run adds its follow-up to a pending list. The leader reads the
/// template and submits the job, which removes it from the list. This way no follow-up is lost or duplicated.
/// </summary>
internal sealed partial class RunHistory
{
    // Pending follow-ups. Each records its parent run's queue, which cannot be deleted until the follow-up is
    // submitted.
    private readonly SortedSet<(long Seq, long Number, FollowUpKind Kind, uint Queue)> _followUps = [];

    // How many rejected follow-ups are kept for display. Older rejections are dropped.
    private const int RejectedMax = 100;

    private readonly List<RejectedFollowUp> _rejected = [];

    /// <summary>The last follow-ups that were rejected, oldest first.</summary>
    public IReadOnlyList<RejectedFollowUp> RejectedFollowUps => _rejected;

    /// <summary>Records that a follow-up was rejected. It is not retried.</summary>
    public void RecordRejection(in FollowUp followUp, ResultCode code)
    {
        _rejected.RemoveRange(0, _rejected.Count < RejectedMax ? 0 : 1);
        _rejected.Add(new RejectedFollowUp(followUp, code, entry.SteadyMs));
    }

    /// <summary>
    /// Lists pending job follow-ups in parent run order, then batch follow-ups. If there are too many, each kind may
    /// use at least half of <c>countMax</c>.
    /// </summary>
    public IReadOnlyList<FollowUp> ListFollowUps(int countMax)
    {
        FollowUp[] batchFollowUps = [.. batches.FollowUps.Take(countMax)];
        var jobFollowUps = _followUps.Take(countMax - Math.Min(batchFollowUps.Length, countMax / 2))
            .Select(static pending => new FollowUp(pending.Seq, pending.Number, pending.Kind));
        return [.. jobFollowUps.Concat(batchFollowUps).Take(countMax)];
    }

    /// <summary>Removes a follow-up from the pending list. Returns false if it was not pending.</summary>
    public bool TakeFollowUp(in FollowUp followUp)
    {
        var (seq, number, kind) = followUp;
        if (followUp.IsForBatch)
        {
            return batches.TakeFollowUp(seq, kind);
        }

        var pending = _followUps.GetViewBetween((seq, number, kind, 0), (seq, number, kind, uint.MaxValue)).Min;
        if (!_followUps.Remove(pending))
        {
            return false;
        }

        queues.CountFollowUp(pending.Queue, -1);
        entry.ToggleStateHash(HashOf(in followUp));
        var others = _followUps.GetViewBetween((seq, 0, 0, 0), (seq, long.MaxValue, 0, 0));
        if (others.Count == 0)
        {
            UnpinRecord(seq);
        }

        return true;
    }

    private void AddFollowUp(in OutcomeRecord outcome)
    {
        // A late ack may arrive after the namespace was deleted. The follow-up is then dropped.
        if (queues.SpaceOf(outcome.Queue).IsDeleted)
        {
            return;
        }

        if (outcome.HasOnSuccess && outcome.State == RunState.Succeeded)
        {
            AddFollowUp(outcome.Queue, new FollowUp(outcome.Seq, outcome.NumberInCluster, FollowUpKind.OnSuccess));
        }
        else if (outcome is { HasOnDead: true, OnDeadNumber: 0, State: RunState.Dead or RunState.Unknown })
        {
            AddFollowUp(outcome.Queue, new FollowUp(outcome.Seq, outcome.NumberInCluster, FollowUpKind.OnDead));
        }
    }

    private void AddFollowUp(uint queue, in FollowUp followUp)
    {
        PinRecord(followUp.Seq);
        _followUps.Add((followUp.Seq, followUp.Number, followUp.Kind, queue));
        queues.CountFollowUp(queue, 1);
        entry.ToggleStateHash(HashOf(in followUp));
        entry.Effects.FollowUps.Add(followUp);
        if (batches.BatchOf(followUp.Seq) is { } batch)
        {
            batches.Expect(batch);
        }
    }

    private static ulong HashOf(in FollowUp followUp) =>
        HashMixer.Chain(HashMixer.Mix((ulong)followUp.Seq), ((ulong)followUp.Number << 2) | (ulong)followUp.Kind);
}
