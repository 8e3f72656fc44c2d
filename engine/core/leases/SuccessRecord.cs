namespace Sched.Engine;

/// <summary>
/// Outcomes of first-attempt runs that were leased and acked as successful together. They share one record because only
/// their sequence numbers and fencing tokens differ.
/// </summary>
public readonly record struct SuccessRecord
{
    /// <summary>The first fencing token of the lease block.</summary>
    public FencingToken FirstToken { get; init; }

    public uint QueueNumber { get; init; }
    public uint SessionNumber { get; init; }
    public long LeasedAtMs { get; init; }
    public long FinishedAtMs { get; init; }
    public long ExpiresAtMs { get; init; }
    public int RetentionHours { get; init; }

    /// <summary>
    /// The sequence numbers of the first run's outcome, within its queue and within the cluster. The other runs'
    /// outcomes follow consecutively.
    /// </summary>
    public long FirstOutcomeInQueue { get; init; }

    public long FirstOutcomeInCluster { get; init; }

    /// <summary>The runs, in outcome order.</summary>
    public ReadOnlyMemory<long> RunSeqs { get; init; }

    /// <summary>Each run's position in its lease block.</summary>
    public ReadOnlyMemory<byte> BlockPositions { get; init; }

    /// <summary>Identifies the record: the token of its first run.</summary>
    public long Id => FirstToken.Value + BlockPositions.Span[0];

    /// <summary>The outcome of one run.</summary>
    public OutcomeRecord GetOutcomeAt(int i) => new()
    {
        Seq = RunSeqs.Span[i],
        State = RunState.Succeeded,
        QueueId = QueueNumber,
        FencingToken = new FencingToken(FirstToken.Value + BlockPositions.Span[i]),
        AckType = AckType.Success,
        AttemptCount = 1,
        LeasedMs = LeasedAtMs,
        FinishedMs = FinishedAtMs,
        ExpiresMs = ExpiresAtMs,
        RetentionHours = RetentionHours,
        QueueOutcomeSeq = FirstOutcomeInQueue + i,
        ClusterOutcomeSeq = FirstOutcomeInCluster + i,
        Session = SessionNumber,
    };

    /// <summary>Stores each outcome as a separate record.</summary>
    public void StoreOutcomesSeparately(IJobStore store)
    {
        for (var i = 0; i < RunSeqs.Length; i++)
        {
            store.Put(GetOutcomeAt(i));
        }
    }
}
