namespace Sched.Engine;

/// <summary>A value that a job has produced or received. The engine writes it, and never reads it.</summary>
/// <param name="Key">Its key; the default for a record that was not found.</param>
/// <param name="Value">The bytes, which are opaque.</param>
public readonly record struct ValueRecord(ValueKey Key, ReadOnlyMemory<byte> Value)
{
    /// <summary>The name of a step or signal; null or empty for the other kinds.</summary>
    public string? Name { get; init; }

    public StepStatus Status { get; init; }

    /// <summary>How many bytes are missing from <see cref="Value"/>, because only its start was read.</summary>
    public int OmittedBytes { get; init; }
}

/// <summary>Identifies a <see cref="ValueRecord"/>. A key that has become obsolete is never used again.</summary>
/// <param name="RunSeq">The job.</param>
/// <param name="Kind">What the value is.</param>
/// <param name="Generation">See <see cref="SavedStateView.Generation"/>; 0 for a finished job.</param>
/// <param name="Index">The position among the job's steps or signals; otherwise 0.</param>
public readonly record struct ValueKey(long RunSeq, ValueKind Kind, int Generation = 0, int Index = 0)
{
    /// <summary>Whether the value lasts as long as its job, and not only while the job can run again.</summary>
    public bool LastsWithJob => Kind is ValueKind.Result or ValueKind.Children;
}

/// <summary>The kinds of <see cref="ValueRecord"/>. The values are persisted.</summary>
public enum ValueKind : byte
{
    None = 0,

    /// <summary>The state of a <see cref="SaveState"/>.</summary>
    State = 1,

    Step = 2,
    Signal = 3,

    /// <summary>A result that is too large for its outcome.</summary>
    Result = 4,

    /// <summary>The <see cref="ChildrenSummary"/> of a job that cannot run again.</summary>
    Children = 5,
}

/// <summary>How far a step has got. The values are persisted; 1 to 3 are also the API's.</summary>
public enum StepStatus : byte
{
    None = 0,

    /// <summary>Its value is a cursor.</summary>
    Started = 1,

    /// <summary>It has suspended the job until other jobs finish. Its value is a cursor.</summary>
    Waiting = 2,

    Finished = 3,

    /// <summary>It is a wait for the signal with its name, which has the outcome.</summary>
    AwaitsSignal = 4,
}
