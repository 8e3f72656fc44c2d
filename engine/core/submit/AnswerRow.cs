namespace Sched.Engine;

/// <summary>The answer to one job of one call.</summary>
internal struct AnswerRow : IRow
{
    /// <summary>A hash of the namespace, the call's number, and the job's ID and content.</summary>
    public long Key;

    /// <summary>When the answer is forgotten, on <see cref="ApplyContext.SteadyMs"/>.</summary>
    public long ExpiresMs;

    /// <summary>The other job that the answer names; 0 for none. It is retained for as long as the answer.</summary>
    public long RunSeq;

    /// <summary>The namespace's next answer, unless this is its newest.</summary>
    public int NextSlot;

    public ResultCode Code;
    public RunState State;

    public readonly ulong ComputeStateHash() => HashMixer.CombineAll(Key, ExpiresMs, RunSeq, (long)Code, (long)State);

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref Key);
        fields.Serialize(ref ExpiresMs);
        fields.Serialize(ref RunSeq);
        fields.Serialize(ref NextSlot);
        fields.Serialize(ref Code);
        fields.Serialize(ref State);
    }
}
