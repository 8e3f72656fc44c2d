namespace Sched.Engine;

/// <summary>
/// The state of the schedule run that opened a batch and is its first job. The schedule treats the run as unfinished
/// until the whole batch has finished.
/// </summary>
internal struct BatchScheduleRun : IRow
{
    /// <summary>Whether the batch belongs to a schedule run.</summary>
    public bool IsScheduleRunBatch;

    /// <summary>Whether the schedule still counts the run as live, although the run's own job has finished.</summary>
    public bool IsCountedAsLive;

    /// <summary>The final state of the run's own job.</summary>
    public RunState OwnJobState;

    /// <summary>The combined outcome of the run and its batch, as last recorded by the schedule.</summary>
    public RunState RecordedOutcome;

    /// <summary>See <see cref="RunOptions.OccurrenceDay"/>; 0 once the outcome is recorded.</summary>
    public int StatsDay;

    /// <summary>The total duration of the run and its batch.</summary>
    public int TotalDurationMs;

    public long ScheduleSeq;

    /// <summary>When the last attempt of the run's own job started. Set when that job finishes.</summary>
    public long LastAttemptStartedAtMs;

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref IsScheduleRunBatch);
        fields.Serialize(ref IsCountedAsLive);
        fields.Serialize(ref OwnJobState);
        fields.Serialize(ref RecordedOutcome);
        fields.Serialize(ref StatsDay);
        fields.Serialize(ref TotalDurationMs);
        fields.Serialize(ref ScheduleSeq);
        fields.Serialize(ref LastAttemptStartedAtMs);
    }
}
