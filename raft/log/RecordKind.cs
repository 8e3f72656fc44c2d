namespace Sched.Raft;

/// <summary>The type of a log record.</summary>
internal enum RecordKind : byte
{
    /// <summary>An entry with commands for the engine.</summary>
    Commands = 1,

    /// <summary>The no-op entry that a leader appends at the start of its term.</summary>
    TermStartNoOp = 2,

    /// <summary>An entry with a list of members.</summary>
    MemberList = 3,

    /// <summary>Not an entry: a checkpoint was installed, and the log continues after its index.</summary>
    CheckpointInstalled = 4,

    /// <summary>Not an entry: a marker recording that all earlier records were flushed.</summary>
    FlushMarker = 5,

    /// <summary>An entry that skips an earlier one: a <see cref="SkipEntryRecord"/>.</summary>
    SkipEntry = 6,
}
