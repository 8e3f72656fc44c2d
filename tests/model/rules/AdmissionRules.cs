using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// Rules for full namespaces: a run is admitted if it fits or can have precedence, and otherwise waits. Once a job has
/// borrowed from a reserve, the engine chooses whether the rest suffices for another.
/// </summary>
internal sealed class AdmissionRules(ModelState state)
{
    private readonly ReturnTransitions _moves = new(state);

    // The last claim that borrowed from a reserve, by namespace, until the shares suffice or a job loses precedence.
    private readonly Dictionary<string, ModelClaim> _loans = [];

    /// <summary>Admits a leased run, which uses up its reservation, or else ends its lease.</summary>
    /// <param name="claim">What the run needs.</param>
    /// <param name="isAdmittedByEngine">The engine's decision, which counts only where it has a choice.</param>
    public bool AdmitOrSuspend(ModelClaim claim, bool isAdmittedByEngine)
    {
        var isReserved = state.Claims.Remove(claim.Run, out var reserved) && reserved.Need.Jobs >= claim.Need.Jobs
            && reserved.Need.Bytes >= claim.Need.Bytes && reserved.Need.References >= claim.Need.References;
        if (isReserved || TryAdmit(claim, isAdmittedByEngine))
        {
            return true;
        }

        if (claim.Run.IsCancelling)
        {
            state.Finish(claim.Run, RunState.Cancelled);
        }
        else
        {
            state.Claims.Add(claim.Run, claim with { IsWaiting = true });
            _moves.Park(claim.Run);
        }

        return false;
    }

    public bool TryAdmit(ModelClaim claim, bool isAdmittedByEngine)
    {
        var (run, precedence) = (claim.Run, ModelState.PrecedenceOf(claim.Run));
        var borrows = !FitsShares(claim, rows: run.Saved is null ? 1 : 0, claim.Need.References);
        if (borrows || !FitsMargin(claim))
        {
            if (!precedence.IsAvailableTo(claim.Path) || (borrows && _loans.Count > 0 && !isAdmittedByEngine)
                || (claim.Need.Jobs > 0 && !StaysBelowCeiling(claim)))
            {
                return false;
            }

            precedence.Grant(run);
        }

        if (borrows)
        {
            _loans[run.Queue.Namespace] = claim;
        }

        state.Waits.AddSavedState(claim.Path);
        precedence.NoteActivity(claim.Path, state.SteadyMs);
        return true;
    }

    /// <summary>Ends a log entry: idle families lose their precedence, and waiting runs are admitted.</summary>
    public void Settle(Func<long, CapacityClaim?> findClaim)
    {
        foreach (var repaid in _loans.Where(loan => FitsShares(loan.Value, rows: 1, references: 1)).ToList())
        {
            _loans.Remove(repaid.Key);
        }

        foreach (var space in state.Namespaces.Values)
        {
            if (space.Precedence.Expire(state.SteadyMs))
            {
                _loans.Remove(space.Name);
            }

            while (ListCandidates(space).FirstOrDefault(IsAdmitted) is { } admitted)
            {
                state.Reserve(admitted);
                _moves.Resume(admitted.Run);
            }
        }

        bool IsAdmitted(ModelClaim claim) => TryAdmit(claim, findClaim(claim.Run.Seq) is not { IsWaiting: true });
    }

    // The oldest family's first waiter, and then that of the family which has precedence, or of those that had it.
    private IEnumerable<ModelClaim> ListCandidates(ModelNamespace space)
    {
        ModelClaim[] waiters =
        [
            .. state.Claims.Values.Where(claim => claim.IsWaiting && claim.Run.Queue.Space == space)
                .OrderBy(claim => string.Concat(claim.Path.Select(run => $"{run.Seq:x16}")), StringComparer.Ordinal),
        ];
        var favoured = space.Precedence.Holders is [.., var holder] ? [holder] : space.Precedence.Lapsed.ToArray();
        return waiters.Take(1)
            .Concat(favoured.SelectMany(run => waiters.Where(each => each.Path.Contains(run)).Take(1)));
    }

    private bool FitsMargin(ModelClaim claim)
    {
        var (space, need) = (claim.Run.Queue.Space, claim.Need);
        var (jobs, bytes) = space.UsageOf(state);
        return (need.Jobs == 0 || jobs + need.Jobs <= 1.5m * space.Limits.Jobs)
            && (need.Bytes == 0 || bytes + need.Bytes <= 1.5m * space.Limits.PayloadBytes);
    }

    private bool StaysBelowCeiling(ModelClaim claim)
    {
        var (space, need) = (claim.Run.Queue.Space, claim.Need);
        var (jobs, bytes) = (space.UsageOf(state).Jobs, space.LiveBytesOf(state));
        if (space.Precedence.Baseline is not { } old || state.SteadyMs - old.SteadyMs >= ModelPrecedence.TimeoutMs)
        {
            space.Precedence.Baseline = (state.SteadyMs, jobs, bytes);
            return true;
        }

        var (maxJobs, maxBytes) = (space.Limits.Jobs, space.Limits.PayloadBytes);
        return jobs + need.Jobs <= Math.Max(old.Jobs, 1.5m * maxJobs) + maxJobs
            && bytes + need.Bytes <= Math.Max(old.Bytes, 1.5m * maxBytes) + maxBytes;
    }

    private bool FitsShares(ModelClaim claim, int rows, long references)
    {
        var space = claim.Run.Queue.Namespace;
        return (state.FeatureLevel >= 3 || FitsShare(claim.Limits.SavedStates, rows, space, CountSavedStates))
            && FitsShare(claim.Limits.WaitReferences, references, space, CountReferences);
    }

    // A namespace may add an item while it holds fewer than are free.
    private bool FitsShare(long limit, long added, string space, Func<string, long> count) =>
        added == 0 || count(space) + added - 1 < limit - state.Namespaces.Keys.Sum(count) - (added - 1);

    private long CountSavedStates(string space) =>
        state.Waits.Holders.Count(run => run.Saved is not null && run.Queue.Namespace == space);

    // The waits count the pins of children too.
    private long CountReferences(string space) => state.Waits.ReferencesIn(space)
        + state.ReservationsIn(space).Sum(static need => need.References)
        + state.Groups.Where(group => group.Parent.Queue.Namespace == space)
            .Sum(static group => ModelGroup.ReferencesOf(group.Children.Count) - group.Children.Count);
}
