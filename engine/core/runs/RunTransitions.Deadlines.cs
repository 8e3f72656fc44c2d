namespace Sched.Engine;

/// <summary>Expires runs that no worker started in time.</summary>
internal sealed partial class RunTransitions : ITimedPart
{
    public bool HasLeftoverWork => runs.StartDeadlines.HasOverdueRuns;

    // Never due: the timing wheel tracks start deadlines.
    public long NextDueMs => long.MaxValue;

    public bool DoDueWork() => runs.StartDeadlines.ExpireOverdueRuns(this);
}
