using Sched.Engine;
using Sched.Engine.Applier;

namespace Sched.Leader;

/// <summary>
/// Advances the engine's clock by adding an <see cref="AdvanceTime"/> to the next log entry when a job or timer is due.
/// An idle cluster still advances once a minute, so that the next leader finds a recent time in the log and retention
/// keeps being enforced.
/// </summary>
internal sealed class TimeAdvancer : ILeaderPart, ICommandSource, IDisposable
{
    private const long Never = long.MaxValue;
    private const long IdleMsMax = 60_000;

    // The maximum number of AdvanceTime commands in flight. A burst of due jobs takes many of them, and each waits for
    // a disk write, so they are pipelined.
    private const int InFlightMax = 2;

    // The longest single timer wait. Longer waits are split up, because the timer follows the boot clock, which drifts
    // from the wall clock.
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(10);

    private readonly LeaderClock _clock;
    private readonly ProposalLanes _lanes;
    private readonly IDiskStatus _disk;
    private readonly ITimer _timer;
    private readonly List<PendingEntry> _inFlight = [];
    private long _nextMs = Never;
    private long _armedForMs = Never;
    private bool _isPartial;

    public TimeAdvancer(LeaderClock clock, ProposalLanes lanes, BackgroundTasks tasks, IDiskStatus disk)
    {
        (_clock, _lanes, _disk) = (clock, lanes, disk);
        _timer = tasks.NewTimer(Recheck);
    }

    public void Begin(in TermStart start)
    {
        _inFlight.Clear();
        _isPartial = false;
        _nextMs = Math.Min(start.NextDueMs, start.ClockMs + IdleMsMax);
        _armedForMs = Never;
        Arm();
    }

    /// <summary>Re-arms the timer. Call this every two seconds, because the clock may have been corrected.</summary>
    public void Recheck()
    {
        _nextMs = _nextMs != Never && _disk.NeedsCheckpoint ? Math.Min(_nextMs, _clock.NowMs()) : _nextMs;
        _armedForMs = Never;
        Arm();
    }

    public void End()
    {
        _nextMs = Never;
        Arm();
    }

    public void OnApplied(AppliedEntry applied)
    {
        _nextMs = Math.Min(applied.NextDueMs, applied.ClockMs + IdleMsMax);
        if (applied.Context is PendingEntry { HasAdvance: true } entry)
        {
            // If the engine hit its per-entry work limit before processing everything that is due, advance time again
            // in the very next entry.
            _isPartial = IsPartial(entry, applied);
            _nextMs = _isPartial ? Math.Min(_nextMs, applied.ClockMs) : _nextMs;
        }

        Arm();
    }

    // Adds the time advance at the start of the entry. During a burst of due jobs, the advance goes last instead, so
    // that it does not use up the entry's work budget before the lease grants.
    public void AddFirst(PendingEntry entry)
    {
        if (!_isPartial)
        {
            Add(entry);
        }
    }

    public void AddLast(PendingEntry entry) => Add(entry);

    public void Release(PendingEntry entry)
    {
        if (_inFlight.Remove(entry))
        {
            Arm();
        }
    }

    public void Dispose() => _timer.Dispose();

    private bool CanAdvance => _inFlight.Count < (_isPartial ? InFlightMax : 1);

    private static bool IsPartial(PendingEntry entry, AppliedEntry applied)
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

    private void Add(PendingEntry entry)
    {
        if (CanAdvance && _nextMs <= entry.NowMs)
        {
            entry.Add(_lanes.NewOwnProposal(new AdvanceTime(entry.NowMs)));
            _inFlight.Add(entry);
        }
    }

    private void Arm()
    {
        if (!CanAdvance || _armedForMs == _nextMs)
        {
            return;
        }

        _armedForMs = _nextMs;
        if (_nextMs == Never)
        {
            _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            return;
        }

        var wait = _nextMs <= _clock.NowMs() ? TimeSpan.Zero : _clock.Until(_nextMs);
        if (wait == TimeSpan.Zero)
        {
            _armedForMs = Never;
            _lanes.Wake();
            return;
        }

        _timer.Change(wait < WaitMax ? wait : WaitMax, Timeout.InfiniteTimeSpan);
    }
}
