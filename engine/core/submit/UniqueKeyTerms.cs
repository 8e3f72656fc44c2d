namespace Sched.Engine;

/// <summary>
/// The scope and the owner with which a job holds its unique key. They are packed into the key's record, so that a
/// conflict is decided without reading the job.
/// </summary>
/// <param name="PackedBits">The scope in the low two bits, and the low 62 bits of the owner above them.</param>
internal readonly record struct UniqueKeyTerms(ulong PackedBits)
{
    private const int ScopeBitCount = 2;
    private const ulong ScopeMask = (1 << ScopeBitCount) - 1;

    public UniqueScope Scope => (UniqueScope)(PackedBits & ScopeMask);

    /// <summary>The low 62 bits of the owner, which are all that <see cref="CanBeChangedBy"/> compares.</summary>
    public long Owner => (long)(PackedBits >> ScopeBitCount);

    public static UniqueKeyTerms FromRule(UniqueRule rule) =>
        new(((ulong)rule.Owner << ScopeBitCount) | (ulong)rule.Scope);

    /// <summary>Whether a caller with this <see cref="UniqueRule.Owner"/> may replace or cancel the job.</summary>
    public bool CanBeChangedBy(long owner) => owner == 0 || (ulong)owner << ScopeBitCount == (PackedBits & ~ScopeMask);
}
