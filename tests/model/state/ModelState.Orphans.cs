namespace Sched.Tests.Model;

/// <content>Runs that outlive their schedule.</content>
internal sealed partial class ModelState
{
    /// <summary>The unfinished runs of deleted schedules. A run is unfinished until its batch has finished.</summary>
    public HashSet<ModelRun> Orphans { get; } = [];

    // Lists or unlists a run as an orphan after a change of its state. Returns its schedule; null if that is deleted.
    private ModelSchedule? UpdateOwner(ModelRun run)
    {
        if (run.IsLive && (run.HasLeftSchedule || run.Owner is { IsGone: true }))
        {
            Orphans.Add(run);
        }
        else if (run.IsLive || BatchOpenedBy(run) is not { IsQuiet: false })
        {
            Orphans.Remove(run);
        }

        return run.Owner is { IsGone: false } ? run.Owner : null;
    }
}
