using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>Tells the log entries of 1.0.0-rc.1 from those of 1.0.0-rc.2. Both have feature level 2.</summary>
public static class Level2Entries
{
    /// <summary>Returns the rules of the only release that can have written an entry; null if both can have.</summary>
    public static Rules? FindWriter(ReadOnlyMemory<byte> bytes) =>
        (TryRead(bytes, isRc1: true), TryRead(bytes, isRc1: false)) switch
        {
            (not null, null) => Rules.Rc1,
            (null, not null) => Rules.Rc2,
            (_, { } entry) when Array.Exists(entry.Commands, IsNewInRc2) => Rules.Rc2,
            _ => null,
        };

    /// <summary>Whether the entry bootstraps a cluster at level 2.</summary>
    public static bool IsGenesis(ReadOnlyMemory<byte> bytes) =>
        TryRead(bytes, isRc1: false) is { Commands: [Genesis { Level: FeatureLevels.Version1 }, ..] };

    private static bool IsNewInRc2(Command command) => command
        is RunChildren or ChildStep or SetMaintenancePause or MoveJobs { IsForced: true }
        or SubmitBlock { Jobs.HasKeyColumn: true }
        or StartBulkOperation { Change.Kind: BulkKind.UndoableCancel or BulkKind.Undo or BulkKind.Discard };

    private static Entry? TryRead(ReadOnlyMemory<byte> bytes, bool isRc1)
    {
        try
        {
            return EntryReader.Read(bytes, isRc1);
        }
        catch (FormatException)
        {
            return null;
        }
    }
}
