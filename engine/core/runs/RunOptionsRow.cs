namespace Sched.Engine;

/// <summary>
/// A live run's row for the options that do not fit in its 16-byte wheel entry. Runs without such options
/// (plain runs) have no options row.
/// </summary>
internal struct RunOptionsRow : IRow
{
    public long RunSeq;

    /// <summary>The schedule that started the run; 0 for none, or if the schedule was deleted.</summary>
    public long ScheduleId;

    public RunOptions Options;

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref RunSeq);
        fields.Serialize(ref ScheduleId);
        Options.SerializeFields(ref fields);
    }
}
