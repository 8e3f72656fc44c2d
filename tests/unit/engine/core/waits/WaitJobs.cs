using System.Text;
using Sched.Engine;

namespace Sched.Tests.Engine;

/// <summary>Creates dependents and children, and inspects their effects.</summary>
internal static class WaitJobs
{
    public static NewJob After(params long[] parents) => After(WaitKind.WaitOnFailure, parents);

    public static NewJob After(WaitKind kind, params long[] parents) =>
        Dependent(kind, Array.ConvertAll(parents, static seq => new WaitTarget(seq, IsBatch: false)));

    public static NewJob AfterBatch(long number) =>
        Dependent(WaitKind.WaitOnFailure, [new WaitTarget(number, IsBatch: true)]);

    public static NewJob Child(LeaseRef parent, string id) =>
        KeyedEngine.Job("") with { Id = Encoding.UTF8.GetBytes(id), ChildOf = parent };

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
        return job with { Spec = job.Spec with { After = new byte[1] }, Parents = new Parents(targets, kind) };
    }
}
