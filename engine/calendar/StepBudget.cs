namespace Sched.Calendar;

/// <summary>
/// Limits the CPU work spent computing fire times for one request. Work is counted in steps of up to a microsecond
/// rather than timed, so that every machine hits the limit at the same point. Not thread-safe.
/// </summary>
/// <param name="steps">The number of steps.</param>
public sealed class StepBudget(long steps)
{
    /// <summary>The remaining steps.</summary>
    public long RemainingSteps { get; private set; } = steps;

    /// <summary>Resets the budget for another request.</summary>
    public void Reset(long steps) => RemainingSteps = steps;

    internal void ConsumeSteps(long steps)
    {
        RemainingSteps = Math.Max(0, RemainingSteps - steps);
        if (RemainingSteps == 0)
        {
            throw new CalendarException(
                CalendarError.BudgetExceeded,
                "",
                0,
                "Computing this schedule's fire times takes too long. Simplify its rules.");
        }
    }
}
