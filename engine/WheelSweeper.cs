namespace Sched.Engine;

/// <summary>Removes cancelled and replaced tickets from the wheel, which would use memory until they are due.</summary>
internal sealed class WheelSweeper(RunTable runs, ScheduleTable schedules)
{
    // One megabyte of tickets.
    private const int SurplusTicketsMax = 65_536;

    /// <summary>Sweeps some buckets if the wheel has far more tickets than its jobs and schedules need.</summary>
    public void SweepIfWasteful()
    {
        if (runs.Wheel.SweepableCount > (2 * (runs.Live.Count + schedules.TimersMax)) + SurplusTicketsMax)
        {
            runs.Wheel.Sweep(runs.IsWaitingFor);
        }
    }
}
