using Sched.Engine;

namespace Sched.Leader;

/// <summary>
/// The result of a command, with the index of its last log entry and the engine's clock after that entry.
/// </summary>
public sealed record AppliedCommand(Result Result, long LogIndex, long ClockMs)
{
    /// <summary>For a command that was applied in parts: where each part's items end, and the part's entry.</summary>
    internal IReadOnlyList<(int EndItem, long LogIndex)> Parts { private get; init; } = [];

    /// <summary>The index of the log entry that applied an item.</summary>
    public long FindLogIndexOfItem(int item)
    {
        for (var i = 0; i < Parts.Count; i++)
        {
            if (item < Parts[i].EndItem)
            {
                return Parts[i].LogIndex;
            }
        }

        return LogIndex;
    }
}
