namespace Sched.Engine;

/// <summary>
/// Decides whether a run may add children, a saved state or a wait. A run that may not waits, and is admitted after the
/// commands of a later log entry. This reads no records.
/// </summary>
internal sealed class AdmissionHandler(
    ApplyContext entry,
    RunTable runs,
    QueueTable queues,
    WaitTable waits,
    SavedStateTable savedStates,
    ClaimTable claims,
    PrecedenceTable precedence,
    ReservePool stateReserve,
    ReservePool referenceReserve,
    RunTransitions transitions) : ITimedPart
{
    // Leftover work would postpone a rewind, which does not affect this work.
    public bool HasLeftoverWork => false;

    // Only a log entry frees capacity, and each one ends with Settle, so waiters need no timer.
    public long NextDueMs => claims.HasTurnsLeft ? 0 : precedence.NextExpiryMs;

    public bool DoDueWork() => true;

    /// <summary>
    /// Admits a leased run, which uses up its reservation, or else ends its lease. An admitted run has a row of saved
    /// state, and the caller must use or reserve what it needs.
    /// </summary>
    public bool AdmitOrSuspend(int slot, CapacityClaim claim)
    {
        var isReserved = claims.Find(claim.RunSeq) is { } reservation && reservation.Need.Covers(claim.Need);
        claims.Remove(claim.RunSeq);
        if (isReserved || TryAdmit(claim))
        {
            return true;
        }

        if (runs[slot].IsCancelling)
        {
            transitions.FinishRun(slot, RunState.Cancelled, default);
            return false;
        }

        // The claim comes first, because the transition cancels a run whose unique key was taken, and removes its
        // claim.
        claims.Put(claim with { IsWaiting = true });
        transitions.SuspendWithoutTimeout(slot);
        return false;
    }

    /// <summary>Admits a run if it fits or can have precedence, and gives it a row. Nothing is reserved.</summary>
    public bool TryAdmit(CapacityClaim claim)
    {
        var shortage = FindShortage(claim);
        if (shortage == FamilyLimit.ClusterJobs || (shortage != FamilyLimit.None && !TryGrantPrecedence(claim)))
        {
            return false;
        }

        if (savedStates.Find(claim.RunSeq) is null)
        {
            savedStates.Put(new SavedStateView(claim.RunSeq, claim.NamespaceNumber) { Ancestors = claim.Path[..^1] });
        }

        precedence.RecordActivity(claim.NamespaceNumber, claim.Path);
        return true;
    }

    /// <summary>The first limit that a claim exceeds.</summary>
    public FamilyLimit FindShortage(CapacityClaim claim)
    {
        var (ns, need) = (queues.GetNamespace(claim.NamespaceNumber), claim.Need);
        return need.Jobs > 0 && !SharedCapacity.AllowsWithReserve(
                entry.Rules, Limits.MaxLiveJobs, runs.LiveSeqs.Count, ns.LiveJobCount, need.Jobs)
                ? FamilyLimit.ClusterJobs
            : ns.FindExceededChildMargin(need) is not FamilyLimit.None and var quota ? quota
            : LacksRow(claim) ? FamilyLimit.SavedStates
            : LacksReferences(claim) ? FamilyLimit.WaitReferences
            : FamilyLimit.None;
    }

    /// <summary>Whether not even a lone namespace could have this many rows of saved state.</summary>
    public bool CanNeverHaveRows(int count, ResumeLimits limits) =>
        !entry.Rules.StoresValues && !SharedCapacity.Allows(limits.SavedStates, 0, 0, count);

    /// <summary>Lets the namespaces take turns at admitting a waiter, until a whole round has admitted none.</summary>
    public void Settle()
    {
        // An idle family may be waiting for a family that needs the reserve.
        while (precedence.TryExpireNext(out var ns))
        {
            stateReserve.WriteOff(ns);
            referenceReserve.WriteOff(ns);
        }

        stateReserve.Refresh();
        referenceReserve.Refresh();
        if (!claims.HasTurnsLeft)
        {
            claims.StartRound();
        }

        for (var left = Limits.MaxFamilyUpdatesPerEntry; left > 0 && claims.HasTurnsLeft; left--)
        {
            if (ListCandidates(claims.TakeTurn()).FirstOrDefault(TryAdmit) is { } admitted)
            {
                Resume(admitted);
                claims.StartRound();
            }
        }
    }

    // Younger waiters do not overtake the first, unless their family has or had precedence: it may hold the capacity
    // that the first is waiting for.
    private IEnumerable<CapacityClaim> ListCandidates(CapacityClaim first)
    {
        yield return first;
        var row = precedence.Get(first.NamespaceNumber);
        foreach (var root in row.HolderSeq > 0 ? [row.HolderSeq] : row.Lapsed)
        {
            if (claims.ListWaiters(row.NamespaceNumber, [.. savedStates.Find(root)!.Ancestors, root]).Min is { } waiter)
            {
                yield return waiter;
            }
        }
    }

    private void Resume(CapacityClaim admitted)
    {
        var hasRow = runs.TryGetSlot(admitted.RunSeq, out var slot);
        Invariant.Holds(hasRow);
        claims.Put(admitted with { IsWaiting = false });
        transitions.Resume(slot);
    }

    private bool TryGrantPrecedence(CapacityClaim claim)
    {
        var (ns, limits) = (claim.NamespaceNumber, claim.ResumeLimits);
        if (!precedence.IsAvailableTo(ns, claim.Path))
        {
            return false;
        }

        SavedStateView[] rows = [.. claim.Path.Select(savedStates.Find).OfType<SavedStateView>()];
        var keptReferences = rows.Sum(row => row.GroupReferenceCount + waits.CountSuspensionReferences(row.RunSeq));
        var (lacksRow, lacksReferences) = (LacksRow(claim), LacksReferences(claim));
        if ((lacksRow && !stateReserve.CanBorrow(ns, limits.SavedStates, rows.Length))
            || (lacksReferences && !referenceReserve.CanBorrow(ns, limits.WaitReferences, keptReferences))
            || (claim.Need.Jobs > 0 && !precedence.TryStayBelowCeiling(queues.GetNamespace(ns), claim.Need)))
        {
            return false;
        }

        if (lacksRow)
        {
            stateReserve.Borrow(ns, limits.SavedStates, 1);
        }

        if (lacksReferences)
        {
            referenceReserve.Borrow(ns, limits.WaitReferences, claim.Need.References);
        }

        precedence.Grant(ns, claim.RunSeq);
        return true;
    }

    private bool LacksRow(CapacityClaim claim) => !entry.Rules.StoresValues && savedStates.Find(claim.RunSeq) is null
        && !stateReserve.Fits(claim.NamespaceNumber, claim.ResumeLimits.SavedStates, 1);

    private bool LacksReferences(CapacityClaim claim) =>
        !referenceReserve.Fits(claim.NamespaceNumber, claim.ResumeLimits.WaitReferences, claim.Need.References);
}
