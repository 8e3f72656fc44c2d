using Sched.Tests.Checker.History;
using Sched.Tests.Checker.Log;
using Sched.Tests.Checker.Rules;

namespace Sched.Tests.Checker;

/// <summary>
/// Checks a history of events, either live or from a file. Log entries are applied to a fault-free replica and compared
/// with the reference model. All other events are checked against the log. The first violation throws a
/// <see cref="PropertyViolationException"/>.
/// </summary>
internal sealed class HistoryChecker : IDisposable
{
    private readonly JobTable _jobs = new();
    private readonly ReferenceReplica _referenceReplica;
    private readonly AgreementRules _agreement;
    private readonly SubmitRules _submits;
    private readonly LeaseRules _leases;
    private readonly RepeatRules _repeats;
    private readonly KeyRules _keys;
    private readonly SaveRules _saves;
    private readonly FamilyRules _families;
    private readonly MoveRules _moves;
    private readonly OccurrenceRules _occurrences;
    private readonly FixedDelayRules _delays;
    private readonly OrderRules _orders;
    private readonly MovedOccurrenceRules _moved;
    private readonly TriggerRules _triggers;
    private readonly CallRules _calls;
    private readonly HandlerRules _handlers;
    private readonly SessionRules _sessions = new();

    /// <param name="clockError">Maximum deviation of the cluster clock from true time.</param>
    public HistoryChecker(TimeSpan clockError, Counts? counts = null)
    {
        var jobs = _jobs;
        Counts = counts ?? new Counts();
        _referenceReplica = new ReferenceReplica(Counts);
        _agreement = new AgreementRules(Counts);
        _submits = new SubmitRules(jobs, Counts);
        _leases = new LeaseRules(jobs, Counts);
        _repeats = new RepeatRules(jobs, Counts);
        _keys = new KeyRules(jobs, Counts);
        _saves = new SaveRules(jobs, Counts);
        _families = new FamilyRules(jobs, Counts);
        _moves = new MoveRules(jobs);
        _occurrences = new OccurrenceRules(jobs, Counts);
        _delays = new FixedDelayRules(Counts);
        _orders = new OrderRules(Counts);
        _moved = new MovedOccurrenceRules(Counts);
        _triggers = new TriggerRules(Counts);
        _calls = new CallRules(jobs, Counts);
        _handlers = new HandlerRules(jobs, clockError.Ticks);
    }

    public Counts Counts { get; }

    /// <summary>Number of unfinished runs plus pending follow-ups and changes of children.</summary>
    public int LiveCount => _moves.LiveCount + _referenceReplica.OwedCount;

    /// <summary>
    /// The number of existing schedules. Work is not finished while this is above zero, because schedules keep creating
    /// runs.
    /// </summary>
    public int ScheduleCount => _referenceReplica.ScheduleCount;

    /// <summary>True if a schedule became due in the last entry.</summary>
    public bool HasOccurrenceCome => _referenceReplica.HasOccurrenceCome;

    /// <summary>An unfinished run, as a starting point for debugging.</summary>
    public RunFacts? FirstLive => _moves.FirstLive;

    public void Take(Event seen)
    {
        switch (seen)
        {
            case EntryCommitted entry:
                Take(_referenceReplica.Apply(entry));
                break;
            case EntryApplied entry:
                Take(entry);
                break;
            case StateSeen state:
                _agreement.Check(state);
                break;
            case SnapshotCut cut:
                _agreement.Check(cut);
                break;
            case ProcessChanged changed:
                _sessions.Check(changed);
                _handlers.Check(changed);
                break;
            case MachinesSlept slept:
                _handlers.Check(slept);
                break;
            case ClocksSet set:
                _handlers.Check(set);
                break;
            case ClocksCorrected corrected:
                _handlers.Check(corrected);
                break;
            case SessionHeld held:
                _sessions.Check(held);
                break;
            case SessionLeft left:
                _sessions.Check(left);
                break;
            case Quiesced:
                Rule.Hold("P1", _referenceReplica.OwedCount == 0,
                    $"{_referenceReplica.OwedCount} jobs are owed and were not made.");
                _calls.CheckRest();
                _families.CheckRest(_referenceReplica.ClockMs);
                break;
            default:
                TakeFromOutside(seen);
                break;
        }
    }

    public void Dispose() => _referenceReplica.Dispose();

    private void TakeFromOutside(Event seen)
    {
        switch (seen)
        {
            case CallStarted call:
                _calls.Check(call);
                break;
            case SubmitCompleted answer:
                _calls.Check(answer);
                break;
            case CancelCompleted answer:
                _calls.Check(answer);
                break;
            case ChangeCompleted answer:
                _calls.Check(answer);
                break;
            case JobRead read:
                _calls.Check(read);
                break;
            case JobsListed listed:
                _calls.Check(listed);
                break;
            case QueuesListed listed:
                _calls.Check(listed);
                _moves.Check(listed);
                break;
            case HandlerStarted start:
                _handlers.Check(start);
                _repeats.Check(start);
                _saves.Check(start);
                break;
            case HandlerStopped stopped:
                _handlers.Check(stopped);
                break;
            case HandlerEnded ended:
                _handlers.Check(ended);
                break;
            case AckAccepted taken:
                _handlers.Check(taken);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(seen), seen, "Unknown event.");
        }
    }

    private void Take(EntryApplied entry)
    {
        _agreement.Check(entry);
        _calls.Advance(entry.Index, entry.ClockMs);
        _occurrences.Advance(entry.LatestMs);

        // Moves have no order within an entry, so a job may have finished before or after these facts.
        _keys.Check(entry.Moves);
        foreach (var fact in entry.Facts)
        {
            _keys.Check(fact);
            _saves.Check(fact);
            Take(fact, entry);
            _families.Check(fact, entry.Index);
        }

        _keys.Check(entry.Moves);
        Array.ForEach(entry.Facts, fact => _repeats.Check(fact, entry.IsAtInitialLevel));
        _delays.Check(entry);
        _orders.Check(entry);
        _moved.Check(entry);
        _moves.Check(entry);
    }

    private void Take(Fact fact, EntryApplied entry)
    {
        switch (fact)
        {
            case JobSubmitted submitted:
                _submits.Check(submitted, entry.Index, entry.ClockMs);
                break;
            case JobCancelled cancelled:
                _submits.Check(cancelled, entry.Index);
                break;
            case JobChanged changed:
                _submits.Check(changed, entry.Index);
                _moves.Check(changed, entry.Index);
                break;
            case RunRequeued requeued:
                _submits.Check(requeued, entry.ClockMs);
                break;
            case RunRestored restored:
                _jobs.RunOf(restored.Seq).RestoredAt = entry.At;
                break;
            case NamespaceDeleted deleted:
                _jobs.Forget(deleted.Name);
                break;
            case RunDueAgain due:
                _jobs.RunOf(due.Seq).DueMs = due.DueMs;
                break;
            case TimeRewound back:
                _occurrences.Check(back, entry.ClockMs);
                break;
            case RunStarted started:
                _triggers.Check(started);
                _occurrences.Check(started);
                break;
            case ScheduleDefined defined:
                _occurrences.Check(defined, entry.LatestMs);
                break;
            case OccurrencesEnded ended:
                _occurrences.Check(ended, entry.Index, entry.LatestMs);
                break;
            case ScheduleGone gone:
                _occurrences.Check(gone);
                break;
            case LeaseExpired expired:
                _leases.Check(expired);
                break;
            case LeaseGranted granted:
                _leases.Check(granted, entry.ClockMs, entry.At);
                break;
            case AckApplied given:
                _leases.Check(given);
                break;
            case SessionEnded ended:
                _sessions.End(ended.Session, entry.At);
                _leases.Check(ended);
                break;
        }
    }
}
