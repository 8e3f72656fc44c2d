using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// A decoded log entry: a header and a list of commands. <c>ProposalIds[i]</c> and <c>Callers[i]</c> belong to
/// <c>Commands[i]</c>.
/// </summary>
public sealed record Entry(
    long Term, long ClockMs, int Level, string[] Callers, ulong[] ProposalIds, Command[] Commands)
{
    /// <summary>See <see cref="EntryHeader.ClockRewindCount"/>.</summary>
    public byte Rewinds { get; init; }
}
