namespace Sched.Engine;

/// <summary>
/// The per-queue state that changes with every job. It is stored in a copy-on-write table, so that taking a snapshot
/// need not copy it.
/// </summary>
internal struct QueueRow : IRow
{
    public long Scheduled;
    public long Ready;
    public long Leased;
    public long Succeeded;
    public long Dead;
    public long Cancelled;
    public long Expired;
    public long Unknown;
    public long Throttled;
    public long ConsecutiveFailures;
    public long LastFailed;
    public long RecoveredMs;
    public long LiveFailed;
    public long ThrottledUntilMs;
    public long LastOutcome;
    public long OutcomeFloor;

    /// <summary>Moving average of the run time of successful runs, in microseconds.</summary>
    public long MeanRunUs;

    public RateLimiter Limiter;
    public SessionActivity Successes;
    public SessionActivity Openings;
    public long NextIdleRecordMs;
    public uint LastRecordedSession;
    public int Sessions;
    public int Schedules;
    public int FollowUps;
    public int BlockedKeys;
    public long KeptMs;
    public int FirstSkipped;
    public PriorityBands Bands;

    /// <summary>The number of live or finished runs whose last attempt failed.</summary>
    public readonly long Failed => LiveFailed + Dead + Unknown;

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref Scheduled);
        fields.Serialize(ref Ready);
        fields.Serialize(ref Leased);
        fields.Serialize(ref Succeeded);
        fields.Serialize(ref Dead);
        fields.Serialize(ref Cancelled);
        fields.Serialize(ref Expired);
        fields.Serialize(ref Unknown);
        fields.Serialize(ref Throttled);
        fields.Serialize(ref ConsecutiveFailures);
        fields.Serialize(ref LastFailed);
        fields.Serialize(ref RecoveredMs);
        fields.Serialize(ref LiveFailed);
        fields.Serialize(ref ThrottledUntilMs);
        fields.Serialize(ref LastOutcome);
        fields.Serialize(ref OutcomeFloor);
        fields.Serialize(ref MeanRunUs);
        fields.Serialize(ref Limiter.FullAt);
        Successes.SerializeFields(ref fields);
        Openings.SerializeFields(ref fields);
        fields.Serialize(ref NextIdleRecordMs);
        fields.Serialize(ref LastRecordedSession);
        fields.Serialize(ref Sessions);
        fields.Serialize(ref Schedules);
        fields.Serialize(ref FollowUps);
        fields.Serialize(ref BlockedKeys);
        fields.Serialize(ref KeptMs);
        fields.Serialize(ref FirstSkipped);
        foreach (ref var band in Bands[..])
        {
            band.SerializeFields(ref fields);
        }
    }
}
