using Sched.Engine;

namespace Sched.Tests.Model;

/// <content>Groups of children, and the capacity that families wait for.</content>
internal sealed partial class ModelState
{
    private long _lastGroup;

    /// <summary>The groups in all stages, oldest first.</summary>
    public List<ModelGroup> Groups { get; } = [];

    /// <summary>The runs' claims, whether they wait or are reservations.</summary>
    public Dictionary<ModelRun, ModelClaim> Claims { get; } = [];

    /// <summary>Whether the caller of the current command may not requeue command jobs with their parent.</summary>
    public bool LacksCommandRole { get; set; }

    public static ModelPrecedence PrecedenceOf(ModelRun run) => run.Queue.Space.Precedence;

    public FamilyWait FamilyWaitOf(ModelRun run) =>
        run.State != RunState.Scheduled ? FamilyWait.None
        : run.Saved?.AwaitedGroup is not null ? FamilyWait.Children
        : Claims.GetValueOrDefault(run) is { IsWaiting: true } ? FamilyWait.Capacity
        : run.LastRetry is { } retry && retry.Token == run.History[^1].Token ? FamilyWait.Retry
        : FamilyWait.None;

    /// <summary>What a run waits for, if the end of this lease began the wait.</summary>
    public FamilyWait FamilyWaitAfter(LeaseRef lease) =>
        Runs.GetValueOrDefault(lease.Seq) is { History: [.., var last] } run && last.Token == lease.Token
            ? FamilyWaitOf(run)
            : FamilyWait.None;

    /// <summary>What is reserved in a namespace.</summary>
    public IEnumerable<CapacityNeed> ReservationsIn(string space) => Claims.Values
        .Where(claim => !claim.IsWaiting && claim.Run.Queue.Namespace == space).Select(static claim => claim.Need);

    /// <summary>Replaces a run's claim with a reservation, which ends when its jobs and references are used.</summary>
    public void Reserve(ModelClaim claim)
    {
        Claims.Remove(claim.Run);
        if (claim.Need.Jobs + claim.Need.References > 0)
        {
            Claims.Add(claim.Run, claim with { IsWaiting = false });
        }
    }

    public ModelGroup AddGroup(ModelRun parent, RunChildren request)
    {
        MovePastFinishedGroups(parent);
        var group = new ModelGroup(++_lastGroup, parent, request);
        Groups.Add(group);
        parent.Saved!.Groups.Add(group);
        return group;
    }

    public static void MovePastFinishedGroups(ModelRun parent) => parent.Saved!.Groups
        .FindAll(static group => group.Stage == GroupStage.Finished)
        .ForEach(static group => group.Enter(GroupStage.Passed));

    /// <summary>Makes the next failure of a live run count as its first.</summary>
    public static void NoteProgress(ModelRun run)
    {
        var failures = run.Attempts - (run.State == RunState.Leased ? 1 : 0);
        run.Saved!.EarlierFailures += failures;
        (run.Attempts, run.LastRetry) = (run.Attempts - failures, null);
    }

    /// <summary>Records that a requeue has reset a run's attempts.</summary>
    public void NoteRequeue(ModelRun run, bool startsOver)
    {
        if (startsOver)
        {
            ReleaseCapacity(run);
            DetachGroups(run, GroupStage.Cancelling);
        }

        Waits.NoteRequeue(run, startsOver);
    }

    /// <summary>Drops everything that is kept for a run that cannot run again.</summary>
    public void Forget(ModelRun run)
    {
        DetachGroups(run, run.State == RunState.Cancelled ? GroupStage.Cancelling : GroupStage.Dropping);
        Waits.Forget(run);
    }

    private static void DetachGroups(ModelRun parent, GroupStage stage) =>
        parent.Saved?.Groups.ForEach(group => group.Enter(stage));

    private void NoteFinishForFamily(ModelRun run)
    {
        run.FinalDetail = run.Detail;
        PrecedenceOf(run).NoteActivity(run.Path, SteadyMs);
        ReleaseCapacity(run);
    }

    private void ReleaseCapacity(ModelRun run)
    {
        Claims.Remove(run);
        run.LastRetry = null;
        PrecedenceOf(run).Remove(run);
    }
}
