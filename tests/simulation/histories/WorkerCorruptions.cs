using Sched.Engine;
using Sched.Tests.Checker.History;
using Sched.Tests.Checker.Log;

namespace Sched.Tests.Simulation.Histories;

/// <summary>Corruptions that simulate lease violations.</summary>
internal static class WorkerCorruptions
{
    public static Corruption[] All { get; } =
    [
        new("a session ends under its worker", "P2b", static history =>
            history.Change<SessionHeld>(
                (held, at) => EndsLater(history, held.Session, at) && !IsGivenUp(history, held),
                static held => held with { Until = long.MaxValue })),
        new("a handler starts under no lease", "P2d", static history =>
            history.Change<HandlerStarted>(static start => start with { Token = long.MaxValue })),
        new("a handler hears of another queue", "names", static history =>
            history.Change<HandlerStarted>(static start => start with { Queue = "another/mail" })),
        new("two workers run one job", "P2d", static history => ForgetToStop(history) is not null),
        new("two workers run one job after a sleep", "P2d", SleepAndForgetToStop),
        new("one worker runs a job twice at once", "P2d", static history =>
            history.Repeat<HandlerStarted>(static (_, _) => true)),
        new("a handler starts after its successor", "P2d", StartAfterSuccessor),
        new("a job with one attempt starts twice", "P2", LimitToOneAttempt),
        new("a handler starts after its release", "P2", StartAfterRelease),
        new("a repeated run is not flagged", "P21", static history =>
            history.ChangeFact<LeaseGranted>(
                (lease, at) => lease.MayHaveRunTwice
                    && !history.FactsBefore<LeaseGranted>(at)
                        .Any(each => each.Seq == lease.Seq && each.MayHaveRunTwice),
                static lease => lease with { MayHaveRunTwice = false })),
        new("an ack is confirmed for the wrong lease", "P3", static history =>
            history.Change<AckAccepted>(
                (taken, _) => OtherToken(history, taken) > 0,
                taken => taken with { Token = OtherToken(history, taken) })),
        new("an ack is confirmed twice", "P3", static history => history.Repeat<AckAccepted>(static (_, _) => true)),
        new("a handler starts early", "P4", static history =>
            history.Change<HandlerStarted>(
                (start, _) => DueOf(history, start.Job) is not null,
                start => start with { At = DueOf(history, start.Job)!.Value - TimeSpan.TicksPerSecond })),
    ];

    private static bool StartAfterSuccessor(HistoryMutator history)
    {
        var at = history.Find<HandlerStarted>((second, at) => FindEarlierStart(history, second, at) is not null);
        if (at >= 0)
        {
            var second = (HandlerStarted)history.History[at];
            history.History.Insert(
                at + 1, FindEarlierStart(history, second, at)! with { At = second.At, Worker = "late" });
        }

        return at >= 0;
    }

    // Makes a job that started under two leases an at-most-once job.
    private static bool LimitToOneAttempt(HistoryMutator history)
    {
        var at = history.Find<HandlerStarted>((second, at) => FindEarlierStart(history, second, at) is not null);
        if (at < 0)
        {
            return false;
        }

        var seq = SeqOf(history, (HandlerStarted)history.History[at], at);
        bool isChanged;
        do
        {
            isChanged = history.ChangeFact<LeaseGranted>(
                (lease, _) => lease.Seq == seq && !lease.IsAtMostOnce,
                static lease => lease with { IsSingleAttempt = true, IsAtMostOnce = true });
        }
        while (isChanged);
        return true;
    }

    private static bool StartAfterRelease(HistoryMutator history)
    {
        var at = history.Find<HandlerStarted>(static (_, _) => true);
        var start = (HandlerStarted)history.History[at];
        var before = history.History.FindLastIndex(at, static seen => seen is EntryApplied);
        var entry = (EntryApplied)history.History[before];
        history.History[before] = entry with
        {
            Facts = [.. entry.Facts, new AckApplied(start.Token, AckType.None, ResultCode.Done)],
        };
        return true;
    }

    private static HandlerStarted? FindEarlierStart(HistoryMutator history, HandlerStarted second, int at) =>
        history.History.Take(at).OfType<HandlerStarted>().FirstOrDefault(
            start => start.Job == second.Job && SeqOf(history, start, at) == SeqOf(history, second, at));

    private static long SeqOf(HistoryMutator history, HandlerStarted start, int at) =>
        history.FactsBefore<LeaseGranted>(at).First(lease => lease.Token == start.Token).Seq;

    // Removes a handler's stop event, so that it is still running on a live worker when a second handler starts the
    // job.
    private static HandlerStarted? ForgetToStop(HistoryMutator history)
    {
        HandlerStarted? first = null;
        var at = history.Find<HandlerStarted>((second, at) => (first = history.History.Take(at).OfType<HandlerStarted>()
            .FirstOrDefault(start => start.Job == second.Job && start.Worker != second.Worker
                && !IsGone(history, start.Worker))) is not null);
        var second = at >= 0 ? (HandlerStarted)history.History[at] : null;
        history.History.RemoveAll(seen =>
            (seen as HandlerEnded)?.Token == first?.Token || (seen as HandlerStopped)?.Token == first?.Token);
        return second;
    }

    // Like ForgetToStop, but also inserts a machine suspension. The checker must still report the violation, because
    // its exemption for suspensions covers only leases that hit their run timeout.
    private static bool SleepAndForgetToStop(HistoryMutator history)
    {
        if (ForgetToStop(history) is not { } second)
        {
            return false;
        }

        history.History.Insert(history.History.IndexOf(second), new MachinesSlept(second.At, TimeSpan.TicksPerDay));
        return true;
    }

    private static bool EndsLater(HistoryMutator history, string session, int at) => history.History.Skip(at)
        .OfType<EntryApplied>().Any(entry => entry.Facts.Contains(new SessionEnded(session)));

    private static bool IsGivenUp(HistoryMutator history, SessionHeld held) =>
        IsGone(history, held.Worker) || history.History.OfType<SessionLeft>().Any(left => left.Session == held.Session);

    private static bool IsGone(HistoryMutator history, string worker) =>
        history.History.OfType<ProcessChanged>().Any(changed => changed.Process == worker);

    private static long OtherToken(HistoryMutator history, AckAccepted taken) =>
        history.History.OfType<AckAccepted>().FirstOrDefault(other => other.Job != taken.Job)?.Token ?? 0;

    private static long? DueOf(HistoryMutator history, string job) =>
        history.History.OfType<CallStarted>().First(call => call.Submits == job).DueAt;
}
