namespace Sched.Engine;

/// <summary>
/// The per-queue state that changes with every job. It is stored in a copy-on-write table, so that taking a snapshot
/// need not copy it.
/// </summary>
internal struct QueueRow : IRow
{
    public long ScheduledCount;
    public long ReadyCount;
    public long LeasedCount;
    public long SucceededCount;
    public long DeadCount;
    public long CancelledCount;
    public long ExpiredCount;
    public long UnknownOutcomeCount;
    public long KeyThrottledRunCount;
    public long ConsecutiveFailures;
    public long LastFailedRunSeq;
    public long FailureStreakEndedAtMs;
    public long LiveFailedCount;
    public long ThrottledUntilMs;
    public long LastOutcomeNumber;
    public long LastEvictedOutcome;

    /// <summary>Moving average of the run time of successful runs, in microseconds.</summary>
    public long MeanRunUs;

    public RateLimiter LeaseRateLimiter;
    public SessionActivity RecentSuccessSessions;
    public SessionActivity RecentlyOpenedSessions;
    public long NextIdleSessionRecordMs;
    public uint LastRecordedSession;
    public int SessionCount;
    public int ScheduleCount;
    public int PendingFollowUpCount;
    public int BlockedKeyCount;
    public long RetainUntilMs;
    public int FirstSkippedSubqueueSlot;
    public PriorityBands BandsByPriority;

    /// <summary>The number of live or finished runs whose last attempt failed.</summary>
    public readonly long FailedCount => LiveFailedCount + DeadCount + UnknownOutcomeCount;

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref ScheduledCount);
        fields.Serialize(ref ReadyCount);
        fields.Serialize(ref LeasedCount);
        fields.Serialize(ref SucceededCount);
        fields.Serialize(ref DeadCount);
        fields.Serialize(ref CancelledCount);
        fields.Serialize(ref ExpiredCount);
        fields.Serialize(ref UnknownOutcomeCount);
        fields.Serialize(ref KeyThrottledRunCount);
        fields.Serialize(ref ConsecutiveFailures);
        fields.Serialize(ref LastFailedRunSeq);
        fields.Serialize(ref FailureStreakEndedAtMs);
        fields.Serialize(ref LiveFailedCount);
        fields.Serialize(ref ThrottledUntilMs);
        fields.Serialize(ref LastOutcomeNumber);
        fields.Serialize(ref LastEvictedOutcome);
        fields.Serialize(ref MeanRunUs);
        fields.Serialize(ref LeaseRateLimiter.BucketFullAtFixedPoint);
        RecentSuccessSessions.SerializeFields(ref fields);
        RecentlyOpenedSessions.SerializeFields(ref fields);
        fields.Serialize(ref NextIdleSessionRecordMs);
        fields.Serialize(ref LastRecordedSession);
        fields.Serialize(ref SessionCount);
        fields.Serialize(ref ScheduleCount);
        fields.Serialize(ref PendingFollowUpCount);
        fields.Serialize(ref BlockedKeyCount);
        fields.Serialize(ref RetainUntilMs);
        fields.Serialize(ref FirstSkippedSubqueueSlot);
        foreach (ref var band in BandsByPriority[..])
        {
            band.SerializeFields(ref fields);
        }
    }
}
