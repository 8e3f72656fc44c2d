namespace Sched.Engine;

/// <summary>Queries the jobs that wait for capacity, their reservations, and precedence.</summary>
public sealed class CapacityQueries
{
    private readonly ClaimTable _claims;
    private readonly PrecedenceTable _precedence;
    private readonly AdmissionHandler _admission;

    internal CapacityQueries(ClaimTable claims, PrecedenceTable precedence, AdmissionHandler admission) =>
        (_claims, _precedence, _admission) = (claims, precedence, admission);

    /// <summary>What a job waits for, or its reservation; null if it has neither.</summary>
    public CapacityClaim? FindClaim(long seq) => _claims.Find(seq);

    /// <summary>The first jobs of a namespace that wait for capacity, oldest family first.</summary>
    public IReadOnlyList<CapacityClaim> ListWaiters(uint ns, int maxCount) =>
        [.. _claims.ListWaiters(ns).Take(maxCount)];

    /// <summary>The first limit that a claim exceeds now; None if it only waits behind older families.</summary>
    public FamilyLimit FindShortage(CapacityClaim claim) => _admission.FindShortage(claim);

    public PrecedenceView GetPrecedence(uint ns) => _precedence.Get(ns);
}
