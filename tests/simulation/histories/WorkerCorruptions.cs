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
