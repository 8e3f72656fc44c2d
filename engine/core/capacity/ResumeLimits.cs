namespace Sched.Engine;

/// <summary>
/// The cluster's limits on what jobs keep between attempts. They are part of a command, because a leader with little
/// memory lowers them.
/// </summary>
/// <param name="SavedStates">1 to <see cref="Limits.MaxSavedStates"/>.</param>
/// <param name="WaitReferences">1 to <see cref="Limits.MaxWaitReferences"/>.</param>
public readonly record struct ResumeLimits(long SavedStates, long WaitReferences)
{
    public static ResumeLimits Default => new(Limits.MaxSavedStates, Limits.MaxWaitReferences);

    internal bool IsValid =>
        this is { SavedStates: > 0 and <= Limits.MaxSavedStates, WaitReferences: > 0 and <= Limits.MaxWaitReferences };
}
