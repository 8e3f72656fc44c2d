namespace Sched.Engine;

/// <summary>The jobs of a namespace that have or had precedence. Immutable: do not modify the arrays.</summary>
/// <param name="NamespaceNumber">The namespace.</param>
/// <param name="Holders">The last has precedence, and the others are the ancestors to which it returns.</param>
/// <param name="Lapsed">The unfinished jobs that have lost their precedence, in the order of their first loss.</param>
public sealed record PrecedenceView(uint NamespaceNumber, PrecedenceHolder[] Holders, long[] Lapsed)
{
    // About 21 hours. Many jobs may have to lose precedence in turn before the family that they wait for gets it.
    private const int MaxDoublings = 7;

    /// <summary>The job that has precedence; 0 for none.</summary>
    public long HolderSeq => Holders is [.., var holder] ? holder.Seq : 0;

    /// <summary>When it loses its precedence, on <see cref="ClockQueries.SteadyMs"/>.</summary>
    public long ExpiresSteadyMs => Holders is [.., var holder]
        ? holder.ActiveSteadyMs + (Limits.PrecedenceTimeoutMs << Math.Min(Lapsed.Length, MaxDoublings))
        : long.MaxValue;

    /// <summary>The row's contribution to the state digest.</summary>
    internal ulong ComputeStateHash() => HashMixer.CombineAll(
        [~(long)NamespaceNumber, .. Holders.SelectMany(static each => new[] { each.Seq, each.ActiveSteadyMs }), 0,
            .. Lapsed]);

    // Do not reorder the arguments: their order defines the serialized format.
    internal static PrecedenceView Serialize(ref SnapshotFields fields, PrecedenceView row) =>
        new(fields.Serialize(row.NamespaceNumber), fields.Serialize(row.Holders), fields.Serialize(row.Lapsed));
}

/// <summary>A job with precedence.</summary>
/// <param name="Seq">The job.</param>
/// <param name="ActiveSteadyMs">When it or a descendant last saved, was admitted or got an outcome.</param>
public readonly record struct PrecedenceHolder(long Seq, long ActiveSteadyMs);
