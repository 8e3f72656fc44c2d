namespace Sched.Engine;

/// <summary>An engine component with time-driven work.</summary>
internal interface ITimedPart
{
    /// <summary>Whether work is left over from an earlier log entry.</summary>
    bool HasLeftoverWork { get; }

    /// <summary>
    /// When the next work is due. <see cref="long.MaxValue"/> if never, or if a wheel timer tracks it.
    /// </summary>
    long NextDueMs { get; }

    /// <summary>Does the work that is due. Returns false if this log entry's work budget ran out first.</summary>
    bool DoDueWork();
}
