namespace Sched.Engine;

/// <summary>
/// The scope and the owner with which a job holds its unique key. They are packed into the key's record, so that a
/// conflict is decided without reading the job.
/// </summary>
/// <param name="Bits">The scope in the low two bits, and the low 62 bits of the owner above them.</param>
internal readonly record struct KeyTerms(ulong Bits)
{
    private const int ScopeBits = 2;
    private const ulong ScopeMask = (1 << ScopeBits) - 1;

    public UniqueScope Scope => (UniqueScope)(Bits & ScopeMask);

    /// <summary>The low 62 bits of the owner, which are all that <see cref="MayBeChangedBy"/> compares.</summary>
    public long Owner => (long)(Bits >> ScopeBits);

    public static KeyTerms Of(UniqueRule rule) => new(((ulong)rule.Owner << ScopeBits) | (ulong)rule.Scope);

    /// <summary>Whether a caller with this <see cref="UniqueRule.Owner"/> may replace or cancel the job.</summary>
    public bool MayBeChangedBy(long owner) => owner == 0 || (ulong)owner << ScopeBits == (Bits & ~ScopeMask);
}
