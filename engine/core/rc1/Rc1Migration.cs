namespace Sched.Engine;

/// <summary>
/// Converts the state of 1.0.0-rc.1. It runs before the commands of the first entry at feature level 3, so that all
/// nodes convert the same state.
/// </summary>
internal sealed class Rc1Migration(
    ApplyContext entry, RunHistory history, WaitTable waits, SavedStateTable savedStates, RunTransitions transitions)
{
    public void Run()
    {
        entry.LastOutcomeBeforeMigration = history.LastOutcomeNumber;
        waits.SplitSingleQueue();
        Array.ForEach(savedStates.ListUngroupedParents(), transitions.EndUngroupedParent);
    }
}
