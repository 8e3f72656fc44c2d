namespace Sched.Engine;

/// <summary>The fixed limits of 1.0.0-rc.1, which later releases share between namespaces instead.</summary>
internal static class Rc1Limits
{
    // Later releases gave these two numbers other meanings.
    public const ResultCode TooManyChildren = (ResultCode)69;
    public const ResultCode TooManySavedStates = (ResultCode)70;

    public const int MaxChildrenPerJob = 10_000;

    private const int MaxSavedStates = 250_000;
    private const int MaxWaitReferences = 10_000_000;

    /// <summary>Whether the run has a row of saved state, or the limits allow another row.</summary>
    public static bool AllowsRow(SavedStateTable savedStates, long seq, uint ns) =>
        savedStates.Find(seq) is not null
        || savedStates.CountUsage(ns) is { InCluster: < MaxSavedStates, InNamespace: < MaxSavedStates / 2 };

    /// <summary>Whether the limits allow a namespace this many more wait references.</summary>
    public static bool AllowsReferences(WaitTable waits, NamespaceState ns, int added) =>
        waits.ReferenceCount + added <= MaxWaitReferences && ns.WaitReferenceCount + added <= MaxWaitReferences / 2;
}
