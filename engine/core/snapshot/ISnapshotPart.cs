namespace Sched.Engine;

/// <summary>A table that <see cref="EngineState"/> lists in a snapshot section.</summary>
internal interface ISnapshotPart
{
    /// <summary>Writes or reads all fields in a fixed order. Only a new engine may read a snapshot.</summary>
    void SerializeFields(ref SnapshotFields fields);
}
