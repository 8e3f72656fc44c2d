namespace Sched.Engine;

/// <summary>
/// The state of the schedule run that opened a batch and is its first job. The schedule treats the run as unfinished
/// until the whole batch has finished.
/// </summary>
internal struct BatchScheduleRun : IRow
{
    /// <summary>Whether the batch belongs to a schedule run.</summary>
    public bool Exists;

    /// <summary>Whether the schedule still counts the run as live, although the run's own job has finished.</summary>
    public bool IsCounted;

    /// <summary>The final state of the run's own job.</summary>
    public RunState State;

    /// <summary>The combined outcome of the run and its batch, as last recorded by the schedule.</summary>
    public RunState Recorded;

    /// <summary>See <see cref="RunOptions.Day"/>; 0 once the outcome is recorded.</summary>
    public int Day;

    /// <summary>The total duration of the run and its batch.</summary>
    public int RunMs;

    public long Schedule;

    /// <summary>When the last attempt of the run's own job started. Set when that job finishes.</summary>
    public long StartedMs;

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref Exists);
        fields.Serialize(ref IsCounted);
        fields.Serialize(ref State);
        fields.Serialize(ref Recorded);
        fields.Serialize(ref Day);
        fields.Serialize(ref RunMs);
        fields.Serialize(ref Schedule);
        fields.Serialize(ref StartedMs);
    }
}
