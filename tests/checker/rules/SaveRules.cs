using Sched.Tests.Checker.History;
using Sched.Tests.Checker.Log;

namespace Sched.Tests.Checker.Rules;

/// <summary>
/// Checks saved state (P20): only the latest lease saves, in order, and a handler receives the last save.
/// </summary>
internal sealed class SaveRules(JobTable jobs, Counts counts)
{
    public void Check(Fact fact)
    {
        switch (fact)
        {
            case StateSaved saved:
                Check(saved);
                break;
            case LeaseSuspended suspended:
                Check(suspended);
                break;
            case StartOverRequested requested:
                var run = jobs.RunOf(requested.Seq);
                run.LastDiscardedState = run.SavedStates.Count - 1;
                break;
        }
    }

    public void Check(HandlerStarted start)
    {
        // The state is read after the grant. If the lease has ended since, a later lease may have replaced it.
        var lease = jobs.FindLease(start.Token)!;
        var run = lease.Run;
        var first = run.Lease == lease ? run.SavedStates.Count - 1 : lease.StateAtGrant;
        var isLast = run.SavedStates.IndexOf(start.SavedState, first) >= 0
            || (start.SavedState.Length == 0 && run.LastDiscardedState >= first);
        Rule.Hold("P20", isLast, $"{start}, but the last save is '{run.SavedStates[first]}'.");
        counts.ResumedHandlers += start.SavedState.Length > 0 ? 1 : 0;
    }

    // A repeated request has the same result.
    private void Check(LeaseSuspended suspended)
    {
        var lease = jobs.FindLease(suspended.Token);
        Rule.Hold("P20", lease is not null && lease.Run.Lease == lease, $"{suspended} on {lease?.Run} counted.");
        lease!.IsOver = lease.HasSuspended = true;
    }

    private void Check(StateSaved saved)
    {
        var lease = jobs.FindLease(saved.Token);
        var isCurrent = lease is { HasSuspended: false } && lease.Run.Lease == lease;
        Rule.Hold("P20", isCurrent, $"{saved} on {lease?.Run} counted.");
        Rule.Hold("P20", saved.Number > lease!.LastSave, $"{saved} follows save {lease.LastSave}.");
        (lease.LastSave, lease.HasSuspended) = (saved.Number, saved.Suspends);
        lease.HasProgressed |= !saved.Suspends && !saved.WithoutProgress && saved.State != lease.Run.SavedStates[^1];
        lease.Run.SavedStates.Add(saved.State);
        lease.IsOver |= saved.Suspends;
        counts.Suspensions += saved.Suspends ? 1 : 0;
    }
}
