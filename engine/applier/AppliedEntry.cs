using Sched.Wire.Format;

namespace Sched.Engine.Applier;

/// <summary>An applied entry, with its results and effects.</summary>
/// <param name="ProposerContext">
/// The context that this node proposed the entry with; null for other nodes' entries.
/// </param>
/// <param name="SessionsWithoutFreeSlots">
/// The sessions that received no leases from this entry because all their slots were in use, although jobs were ready.
/// Set only on the node that proposed the entry.
/// </param>
/// <param name="ClockMs">The engine's clock after the entry.</param>
public sealed record AppliedEntry(
    long Index,
    long Term,
    object? ProposerContext,
    Entry Entry,
    Result[] Results,
    Effects Effects,
    IReadOnlyList<uint> SessionsWithoutFreeSlots,
    long ClockMs)
{
    /// <summary>When the engine next needs an <see cref="AdvanceTime"/>.</summary>
    public required long NextDueMs { get; init; }

    /// <summary>The number of clock rewinds up to and including this entry.</summary>
    public int ClockRewindCount { get; init; }
}
