namespace Sched.Engine;

/// <summary>The parents of 1.0.0-rc.1: rows that count children, but no group.</summary>
internal sealed partial class SavedStateTable
{
    public long[] ListUngroupedParents() =>
        [.. _rowsBySeq.Values.Where(static row => row.HasUngroupedChildren).Select(static row => row.RunSeq)];

    public bool IsUngroupedParent(long seq) => Find(seq) is { HasUngroupedChildren: true };

    /// <summary>Counts a child, and pins it while its parent can run again.</summary>
    public void AddUngroupedChild(long parent, uint ns, long child)
    {
        var row = Find(parent) ?? new SavedStateView(parent, ns);
        Put(row with { ChildCount = row.ChildCount + 1 });
        pins.Add(parent, GetPinGroup(row), ns, child);
    }

    /// <summary>Makes such a parent an ordinary job. Does nothing for other jobs.</summary>
    public void ForgetUngroupedChildren(long parent)
    {
        if (Find(parent) is { HasUngroupedChildren: true } row)
        {
            pins.Release(parent, GetPinGroup(row));
            Put(row with { ChildCount = 0 });
        }
    }

    // Pins are released gradually, so each start needs its own group. Positive groups belong to waits.
    private static long GetPinGroup(SavedStateView row) => -row.Generation;

    private static ulong HashCountsWithoutGroups(SavedStateView row) => HashMixer.Combine(
        HashMixer.Combine((ulong)row.RunSeq, ((ulong)row.NamespaceNumber << 32) | (uint)row.Generation),
        ((ulong)(uint)row.SuspensionCount << 32) | (uint)row.ChildCount);

    // Version 2 of the section. The order of the arguments and initializers defines the format.
    private static SavedStateView SerializeWithoutGroups(ref SnapshotFields fields, SavedStateView row) =>
        new(fields.Serialize(row.RunSeq), fields.Serialize(row.NamespaceNumber))
        {
            HasState = fields.Serialize(row.HasState),
            State = fields.Serialize(row.State),
            Step = fields.Serialize(row.Step),
            SaveToken = fields.Serialize(row.SaveToken),
            SaveNumber = fields.Serialize(row.SaveNumber),
            SuspendToken = fields.Serialize(row.SuspendToken),
            SuspensionCount = fields.Serialize(row.SuspensionCount),
            ChildCount = fields.Serialize(row.ChildCount),
            Generation = fields.Serialize(row.Generation),
        };
}
