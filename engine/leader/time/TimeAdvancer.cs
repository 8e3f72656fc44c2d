using Sched.Engine;
using Sched.Engine.Applier;

namespace Sched.Leader;

/// <summary>
/// Advances the engine's clock by adding an <see cref="AdvanceTime"/> to the next log entry when a job or timer is due.
/// An idle cluster still advances once a minute, so that the next leader finds a recent time in the log and retention
/// keeps being enforced.
/// </summary>
internal sealed class TimeAdvancer : ILeaderComponent, ICommandSource, IDisposable
{
    private const long NeverMs = long.MaxValue;

    // The maximum number of AdvanceTime commands in flight. A burst of due jobs takes many of them, and each waits for
    // a disk write, so they are pipelined.
    private const int MaxAdvancesInFlight = 2;

    // The longest single timer wait. Longer waits are split up, because the timer follows the boot clock, which drifts
    // from the wall clock.
    private static readonly TimeSpan MaxTimerDelay = TimeSpan.FromMinutes(10);

    private readonly LeaderClock _clock;
    private readonly ProposalLanes _proposalLanes;
    private readonly IDiskStatus _disk;
    private readonly ITimer _timer;
    private readonly List<PendingEntry> _inFlightEntries = [];
    private long _nextAdvanceMs = NeverMs;
    private long _timerDueMs = NeverMs;
    private bool _wasLastAdvancePartial;

    public TimeAdvancer(LeaderClock clock, ProposalLanes lanes, BackgroundTasks tasks, IDiskStatus disk)
    {
        (_clock, _proposalLanes, _disk) = (clock, lanes, disk);
        _timer = tasks.CreateTimer(RescheduleTimer);
    }

    public void OnTermStarted(in TermStart start)
    {
        _inFlightEntries.Clear();
        _wasLastAdvancePartial = false;
        _nextAdvanceMs = Math.Min(start.NextDueMs, start.ClockMs + LeaderOptions.IdleAdvanceIntervalMs);
        _timerDueMs = NeverMs;
        ScheduleNextAdvance();
    }

    /// <summary>Re-arms the timer. Call this every two seconds, because the clock may have been corrected.</summary>
    public void RescheduleTimer()
    {
        _nextAdvanceMs = _nextAdvanceMs != NeverMs && _disk.NeedsCheckpoint
            ? Math.Min(_nextAdvanceMs, _clock.NowMs())
            : _nextAdvanceMs;
        _timerDueMs = NeverMs;
        ScheduleNextAdvance();
    }

    public void OnTermEnded()
    {
        _nextAdvanceMs = NeverMs;
        ScheduleNextAdvance();
    }

    public void OnApplied(AppliedEntry applied)
    {
        _nextAdvanceMs = Math.Min(applied.NextDueMs, applied.ClockMs + LeaderOptions.IdleAdvanceIntervalMs);
        if (applied.ProposerContext is PendingEntry { HasTimeAdvance: true } entry)
        {
            // If the engine hit its per-entry work limit before processing everything that is due, advance time again
            // in the very next entry.
            _wasLastAdvancePartial = WasAdvancePartial(entry, applied);
            _nextAdvanceMs = _wasLastAdvancePartial ? Math.Min(_nextAdvanceMs, applied.ClockMs) : _nextAdvanceMs;
        }

        ScheduleNextAdvance();
    }

    // Adds the time advance at the start of the entry. During a burst of due jobs, the advance goes last instead, so
    // that it does not use up the entry's work budget before the lease grants.
    public void AddLeadingCommands(PendingEntry entry)
    {
        if (!_wasLastAdvancePartial)
        {
            AddAdvanceIfDue(entry);
        }
    }

    public void AddTrailingCommands(PendingEntry entry) => AddAdvanceIfDue(entry);

    public void OnEntryFinished(PendingEntry entry)
    {
        if (_inFlightEntries.Remove(entry))
        {
            ScheduleNextAdvance();
        }
    }

    public void Dispose() => _timer.Dispose();

    private bool CanAdvance => _inFlightEntries.Count < (_wasLastAdvancePartial ? MaxAdvancesInFlight : 1);

    private static bool WasAdvancePartial(PendingEntry entry, AppliedEntry applied)
    {
        for (var i = 0; i < entry.Proposals.Count; i++)
        {
            if (entry.Proposals[i].Command is AdvanceTime)
            {
                return applied.Results[i].Code == ResultCode.Partial;
            }
        }

        return false;
    }

    private void AddAdvanceIfDue(PendingEntry entry)
    {
        if (CanAdvance && _nextAdvanceMs <= entry.NowMs)
        {
            entry.AddLeaderProposal(_proposalLanes.CreateLeaderProposal(new AdvanceTime(entry.NowMs)));
            _inFlightEntries.Add(entry);
        }
    }

    private void ScheduleNextAdvance()
    {
        if (!CanAdvance || _timerDueMs == _nextAdvanceMs)
        {
            return;
        }

        _timerDueMs = _nextAdvanceMs;
        if (_nextAdvanceMs == NeverMs)
        {
            _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            return;
        }

        var wait = _nextAdvanceMs <= _clock.NowMs() ? TimeSpan.Zero : _clock.GetTimeUntil(_nextAdvanceMs);
        if (wait == TimeSpan.Zero)
        {
            _timerDueMs = NeverMs;
            _proposalLanes.ScheduleFlush();
            return;
        }

        _timer.Change(wait < MaxTimerDelay ? wait : MaxTimerDelay, Timeout.InfiniteTimeSpan);
    }
}
