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

    public RateLimiter Gate;
    public SessionActivity Successes;
    public SessionActivity Openings;
    public long NextIdleRecordMs;
    public uint LastRecordedSession;
    public int Sessions;
    public int Schedules;
    public int FollowUps;
    public int BlockedKeys;
    public long KeptMs;
    public int FirstPassed;
    public PriorityBands Bands;

    /// <summary>The number of live or finished runs whose last attempt failed.</summary>
    public readonly long Failed => LiveFailed + Dead + Unknown;

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Pass(ref Scheduled);
        fields.Pass(ref Ready);
        fields.Pass(ref Leased);
        fields.Pass(ref Succeeded);
        fields.Pass(ref Dead);
        fields.Pass(ref Cancelled);
        fields.Pass(ref Expired);
        fields.Pass(ref Unknown);
        fields.Pass(ref Throttled);
        fields.Pass(ref ConsecutiveFailures);
        fields.Pass(ref LastFailed);
        fields.Pass(ref RecoveredMs);
        fields.Pass(ref LiveFailed);
        fields.Pass(ref ThrottledUntilMs);
        fields.Pass(ref LastOutcome);
        fields.Pass(ref OutcomeFloor);
        fields.Pass(ref MeanRunUs);
        fields.Pass(ref Gate.FullAt);
        Successes.SerializeFields(ref fields);
        Openings.SerializeFields(ref fields);
        fields.Pass(ref NextIdleRecordMs);
        fields.Pass(ref LastRecordedSession);
        fields.Pass(ref Sessions);
        fields.Pass(ref Schedules);
        fields.Pass(ref FollowUps);
        fields.Pass(ref BlockedKeys);
        fields.Pass(ref KeptMs);
        fields.Pass(ref FirstPassed);
        foreach (ref var band in Bands[..])
        {
            band.SerializeFields(ref fields);
        }
    }
}
