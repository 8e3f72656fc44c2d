using System.Text;
using Sched.Engine;

namespace Sched.Tests.Engine;

/// <summary>The commands of a worker that saves state.</summary>
internal static class ResumeCommands
{
    public const WorkerCapabilities AllCapabilities = WorkerCapabilities.SavedState | WorkerCapabilities.Steps;

    public static LeaseRef[] LeaseWithSteps(this KeyedEngine cluster) => cluster.LeaseResumable(readsSteps: true);

    /// <summary>Leases up to this many more runs to the newest session, which can read saved state.</summary>
    public static LeaseRef[] LeaseResumable(this KeyedEngine cluster, int count = 1, bool readsSteps = false)
    {
        var session = cluster.Engine.Sessions.OpenSessionNumbers[^1];
        var slots = cluster.Engine.Sessions.Find(session)!.LeasedCount + count;
        cluster.Apply(readsSteps
            ? new GrantCapableLeases(session, slots, slots, long.MaxValue, AllCapabilities)
            : new GrantResumableLeases(session, slots, slots, long.MaxValue));
        return
        [
            .. cluster.Effects.GrantedLeases.SelectMany(static block =>
                block.Runs.Select((run, i) => new LeaseRef(block.Session, run.Seq, block.FirstToken.Plus(i)))),
        ];
    }

    public static Result SaveText(this KeyedEngine cluster, LeaseRef lease, long number = 1, string state = "s") =>
        cluster.Apply(new SaveState(lease, number, Encoding.UTF8.GetBytes(state), "load"));

    public static string? FindSavedText(this KeyedEngine cluster, long seq) =>
        cluster.Engine.SavedStates.Find(seq) is { HasState: true } row
            ? Encoding.UTF8.GetString((row.StateKey is { } key ? cluster.ReadValue(key).Value : row.State).Span)
            : null;

    public static Result SaveStep(
        this KeyedEngine cluster, LeaseRef lease, long number, string name, string value,
        StepStatus status = StepStatus.Finished) =>
        cluster.Apply(new SaveStep(lease, number, name, status, Encoding.UTF8.GetBytes(value)));

    /// <summary>The name, status and value of each step record.</summary>
    public static string[] ListSteps(this KeyedEngine cluster, long seq)
    {
        var row = cluster.Engine.SavedStates.Find(seq)!;
        return
        [
            .. from index in Enumerable.Range(0, row.Journal!.StepCount)
               let step = cluster.ReadValue(row.GetKey(ValueKind.Step, index))
               select $"{step.Name} {step.Status} {Encoding.UTF8.GetString(step.Value.Span)}",
        ];
    }

    public static ItemResult AckLease(this KeyedEngine cluster, LeaseRef lease, AckType type) => cluster.Apply(
        new AckRuns(lease.Session, default, 0, default, [new AckItem(lease.Seq, lease.Token, type, default)])).Items[0];

    /// <summary>Releases a run whose handler has started, as a stopping worker does.</summary>
    public static void ReleaseStarted(this KeyedEngine cluster, LeaseRef lease) =>
        cluster.Apply(new ReleaseRuns(lease.Session, [new RunRef(lease.Seq, lease.Token)]) { Started = [lease.Token] });
}
