using Sched.Engine;
using Sched.Tests.Checker.History;
using Sched.Tests.Checker.Log;

namespace Sched.Tests.Checker.Rules;

/// <summary>
/// Checks repeated starts. A single-attempt job starts once, and no handler starts under a lease that was released as
/// unstarted (P2). The lease after a lost lease, or after the release of a started one, flags its job (P21).
/// </summary>
internal sealed class RepeatRules(JobTable jobs, Counts counts)
{
    private readonly Dictionary<long, Lease> _leasesByToken = [];
    private readonly Dictionary<long, Lease> _lastLeasesByRun = [];
    private readonly HashSet<string> _closedSessions = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long[]> _reportedAtInitialLevel = new(StringComparer.Ordinal);

    // The first leases of the attempts whose handler has started.
    private readonly HashSet<long> _startedAttempts = [];

    private enum LeaseEnd
    {
        // The lease is current, or was lost with its session.
        None,
        Acked,
        ReleasedUnstarted,
        ReleasedStarted,
        Overdue,
    }

    public void Check(Fact fact, bool isAtInitialLevel)
    {
        switch (fact)
        {
            case LeaseGranted granted:
                Check(granted);
                break;
            case AckApplied { Code: ResultCode.Done } ack:
                Check(ack);
                break;
            case StateSaved { Suspends: true } saved:
                TryEnd(saved.Token, LeaseEnd.Acked);
                break;
            case LeaseSuspended suspended:
                TryEnd(suspended.Token, LeaseEnd.Acked);
                break;
            case LeaseExpired expired:
                TryEnd(expired.Token, LeaseEnd.Overdue);
                break;
            case SessionEnded { IsPartial: false } ended:
                _closedSessions.Add(ended.Session);
                break;
            case StartsReported reported:
                _reportedAtInitialLevel[reported.Session] = reported.Tokens;
                break;
            case RunRequeued requeued:
                Requeue(jobs.RunOf(requeued.Seq), isAtInitialLevel);
                break;
            case JobChanged { Code: ResultCode.Done, Queue: null } changed when jobs[changed.Job].Run is { } run:
                Requeue(run, isAtInitialLevel);
                break;
        }
    }

    public void Check(HandlerStarted start)
    {
        var lease = _leasesByToken[start.Token];
        Rule.Hold("P2", lease.End != LeaseEnd.ReleasedUnstarted, $"{start}, but it was released as unstarted.");
        if (lease.Granted.IsSingleAttempt)
        {
            Rule.Hold("P2", _startedAttempts.Add(lease.FirstToken), $"{start}, but its only attempt had started.");
            counts.SingleStarts++;
        }
    }

    private void Check(LeaseGranted granted)
    {
        var firstToken = granted.Token;
        if (_lastLeasesByRun.TryGetValue(granted.Seq, out var last))
        {
            var countsAsUnstarted = last.End == LeaseEnd.None
                && _reportedAtInitialLevel.TryGetValue(last.Granted.Session, out var reported)
                && !reported.Contains(last.Granted.Token);
            var isInDoubt = !countsAsUnstarted && last.End is not (LeaseEnd.Acked or LeaseEnd.ReleasedUnstarted);
            Rule.Hold(
                "P21", granted.MayHaveRunTwice || !(isInDoubt || last.Granted.MayHaveRunTwice),
                $"{granted} is not flagged, but follows {last.Granted}, whose end is {last.End}.");
            var mayStartAgain = last.AllowsNewStart || (countsAsUnstarted && !granted.IsAtMostOnce);
            firstToken = mayStartAgain ? granted.Token : last.FirstToken;
        }

        _leasesByToken[granted.Token] = _lastLeasesByRun[granted.Seq] = new Lease(granted, firstToken);
    }

    private void Check(AckApplied ack)
    {
        var end = ack.AckType != AckType.None ? LeaseEnd.Acked
            : ack.SaysStarted ? LeaseEnd.ReleasedStarted
            : LeaseEnd.ReleasedUnstarted;
        _leasesByToken.GetValueOrDefault(ack.Token)?.HasFailAck |= ack.AckType == AckType.Fail;
        if (TryEnd(ack.Token, end) is { Granted.IsAtMostOnce: false } lease)
        {
            lease.AllowsNewStart |=
                ack.AckType == AckType.Snooze || (ack.AckType == AckType.KeyRateLimited && !lease.Granted.HasKey);
        }
    }

    // The run's state is that before the entry. A leased run may have failed earlier in the entry.
    private void Requeue(RunFacts run, bool isAtInitialLevel)
    {
        if (run.State is RunState.Dead or RunState.Unknown or RunState.Leased
            && _lastLeasesByRun.TryGetValue(run.Seq, out var lease))
        {
            lease.AllowsNewStart = true;
        }

        // Feature level 1 forgets that a lease was lost if it was then acked with a permanent failure.
        if (isAtInitialLevel && _lastLeasesByRun.GetValueOrDefault(run.Seq) is { HasFailAck: true } failed)
        {
            (failed.End, failed.AllowsNewStart) = (LeaseEnd.Acked, true);
        }
    }

    // Returns null if the lease had already ended.
    private Lease? TryEnd(long token, LeaseEnd end)
    {
        if (_leasesByToken.GetValueOrDefault(token) is not { End: LeaseEnd.None } lease
            || _closedSessions.Contains(lease.Granted.Session))
        {
            return null;
        }

        lease.End = end;
        return lease;
    }

    // FirstToken is the run's first lease since it was submitted, snoozed or requeued.
    private sealed record Lease(LeaseGranted Granted, long FirstToken)
    {
        public LeaseEnd End { get; set; }

        public bool AllowsNewStart { get; set; }

        public bool HasFailAck { get; set; }
    }
}
