using Sched.Engine;

namespace Sched.Tests.Engine;

/// <summary>Creates dependents, and inspects their effects.</summary>
internal static class WaitJobs
{
    public static NewJob After(params long[] dependencies) => After(WaitKind.WaitOnFailure, dependencies);

    public static NewJob After(WaitKind kind, params long[] dependencies) =>
        Dependent(kind, Array.ConvertAll(dependencies, static seq => new WaitTarget(seq, IsBatch: false)));

    public static NewJob AfterBatch(long number) =>
        Dependent(WaitKind.WaitOnFailure, [new WaitTarget(number, IsBatch: true)]);

    public static ItemResult SubmitOne(this KeyedEngine cluster, NewJob job) =>
        cluster.Apply(new SubmitJobs(KeyedEngine.Namespace, ["q"], [job])).Items[0];

    /// <summary>The state of a live run; None if it has finished.</summary>
    public static RunState GetLiveState(this KeyedEngine cluster, long seq) =>
        cluster.Engine.Runs.Find(seq)?.State ?? RunState.None;

    public static long GetUsedBytes(this KeyedEngine cluster) =>
        cluster.Engine.Namespaces.Find(KeyedEngine.Namespace)!.UsedQuotaBytes;

    private static NewJob Dependent(WaitKind kind, WaitTarget[] targets)
    {
        var job = KeyedEngine.Job("");
        return job with { Spec = job.Spec with { After = new byte[1] }, Dependencies = new(targets, kind) };
    }
}
