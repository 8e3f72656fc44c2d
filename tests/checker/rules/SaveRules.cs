using Sched.Engine;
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
            case StartOverRequested requested:
                jobs.RunOf(requested.Seq).MayHaveStartedOver = true;
                break;
        }
    }

    public void Check(HandlerStarted start)
    {
        // After the lease has ended, the log may have a later state than the worker received.
        if (jobs.FindLease(start.Token) is { Run: { State: RunState.Leased } run } lease && run.Lease == lease)
        {
            var isLast = start.SavedState == run.SavedState || (run.MayHaveStartedOver && start.SavedState.Length == 0);
            Rule.Hold("P20", isLast, $"{start}, but the last save is '{run.SavedState}'.");
            counts.ResumedHandlers += start.SavedState.Length > 0 ? 1 : 0;
        }
    }

    private void Check(StateSaved saved)
    {
        var lease = jobs.FindLease(saved.Token);
        var isCurrent = lease is { HasSuspended: false } && lease.Run.Lease == lease;
        Rule.Hold("P20", isCurrent, $"{saved} on {lease?.Run} counted.");
        Rule.Hold("P20", saved.Number > lease!.LastSave, $"{saved} follows save {lease.LastSave}.");
        (lease.LastSave, lease.HasSuspended) = (saved.Number, saved.Suspends);
        (lease.Run.SavedState, lease.Run.MayHaveStartedOver) = (saved.State, false);
        lease.IsOver |= saved.Suspends;
        counts.Suspensions += saved.Suspends ? 1 : 0;
    }
}
