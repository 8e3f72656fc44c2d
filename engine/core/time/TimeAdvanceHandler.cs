using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Advances time: fires due tickets from the wheel and processes all other timeouts. Each log entry does a bounded
/// amount of work; the leader proposes further steps until none is left.
/// </summary>
internal sealed class TimeAdvanceHandler(
    ApplyContext entry,
    RunTable runs,
    RunHistory history,
    ClockRewinder clockRewinder,
    DueTicketHandler due,
    ITimedPart[] parts,
    Action[] cleanups)
{
    /// <summary>
    /// When time-driven work is next due, in ms since the epoch; <see cref="long.MaxValue"/> for never. Work left over
    /// from an earlier entry is due immediately.
    /// </summary>
    public long NextDueMs
    {
        get
        {
            var next = IsUnfinished || history.HasExpiredPayloads() ? 0 : runs.Wheel.NextDue;
            foreach (var part in parts)
            {
                next = Math.Min(next, part.NextDueMs);
            }

            return next > Limits.DueMsMax ? long.MaxValue : Math.Max(next, runs.Wheel.Time + 1);
        }
    }

    private bool IsUnfinished => clockRewinder.IsUnfinished || Array.Exists(parts, static part => part.IsUnfinished);

    public Result Advance(AdvanceTime advance)
    {
        if (!clockRewinder.ContinueScan())
        {
            return Result.Of(ResultCode.Partial, runs.Wheel.Time);
        }

        var fromMs = runs.Wheel.Time;
        var target = Math.Clamp(Math.Min(advance.ToMs, entry.ClockMs), runs.Wheel.Time, Ticket.DueMax);
        if (target > runs.Wheel.Time && entry.UnitsLeft > 0)
        {
            var units = runs.Wheel.Advance(target, entry.UnitsLeft, due);
            Invariant.Holds(units <= entry.UnitsLeft);
            entry.Spend(units);
        }

        var isDone = runs.Wheel.Time == target && Array.TrueForAll(parts, static part => part.DoDueWork());
        history.PurgePayloads(runs.Wheel.Time - fromMs);
        Array.ForEach(cleanups, static cleanup => cleanup());
        return Result.Of(isDone ? ResultCode.Done : ResultCode.Partial, runs.Wheel.Time);
    }

    /// <summary>Steps the clock forward to correct it. Leases keep their remaining time.</summary>
    public Result Step(StepTime step)
    {
        var target = Math.Clamp(step.ToMs, entry.ClockMs, Limits.DueMsMax);
        entry.Step(target, runs.LastSeq, history.LastOutcome);
        return Result.Of(ResultCode.Done, entry.ClockMs);
    }

    /// <summary>
    /// Rewinds the clock. Idempotent. Returns Partial while time-driven work is pending; the command must then be
    /// proposed again.
    /// </summary>
    public Result Rewind(RewindTime rewind)
    {
        if (rewind.Number != entry.Rewinds || rewind.ByMs <= 0 || rewind.ByMs > entry.ClockMs)
        {
            return Result.Of(ResultCode.StepRejected, entry.ClockMs);
        }

        if (IsUnfinished || runs.Wheel.IsPartlyFired)
        {
            return Result.Of(ResultCode.Partial, entry.ClockMs);
        }

        var ended = (entry.Era, entry.EraFirstSeq);
        entry.Rewind(rewind.ByMs, runs.LastSeq, history.LastOutcome);
        clockRewinder.Begin(rewind.ByMs, ended);
        history.BeginSegment();
        clockRewinder.ContinueScan();
        return Result.Of(ResultCode.Done, entry.ClockMs);
    }
}
