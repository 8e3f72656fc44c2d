using Sched.Engine;
using Sched.Server.Health;
using Sched.Server.Membership;

namespace Sched.Server.Workers;

/// <summary>Decides on the leader whether there is space for a job's next step. Use it on the scheduler.</summary>
internal sealed class StepGate(Replica node)
{
    // Jobs free their values only by finishing, so a few of them go on while the others wait. A job keeps its pass
    // until it has finished, so that passes add at most 32 MiB per timeout.
    private const int PassesPerNamespace = 8;
    private const int MemoryShareDivisor = 20;

    private static readonly TimeSpan PassTimeout = TimeSpan.FromMinutes(10);

    private readonly List<(string Namespace, long Seq, long Timestamp)> _passes = [];

    private bool IsClusterFull =>
        node.Status.Alerts.IsRejecting(NodeAlerts.DiskFull) || node.Status.Alerts.IsRejecting(NodeAlerts.LogFull);

    /// <summary>Whether the namespace's workers must ask before each step.</summary>
    public bool IsDiskShort(string ns) =>
        IsClusterFull || node.Status.RejectedNamespaces.GetValueOrDefault(ns) is { StopsDerivedWork: true };

    /// <summary>
    /// Whether a job's first save must wait. That would not help while other things fill the memory, and would keep
    /// the jobs from freeing it.
    /// </summary>
    public bool IsMemoryShort(long seq) => node.Status.Alerts.IsRejecting(NodeAlerts.MemoryFull)
        && node.Host.Read(engine => engine.SavedStates.Find(seq) is null
            && engine.SavedStates.MemoryBytes > node.Status.Memory.LimitBytes / MemoryShareDivisor);

    /// <summary>Whether a job may start its next step.</summary>
    public bool TryPass(string ns, long seq) =>
        !IsMemoryShort(seq) && (!IsDiskShort(ns) || (!IsClusterFull && node.Host.Read(TryTakePass(ns, seq))));

    private Func<JobEngine, bool> TryTakePass(string ns, long seq) => engine =>
    {
        _passes.RemoveAll(pass =>
            engine.SavedStates.Find(pass.Seq) is null || node.Time.GetElapsedTime(pass.Timestamp) > PassTimeout);
        if (_passes.Exists(pass => pass.Seq == seq))
        {
            return true;
        }

        var isFree = engine.SavedStates.Find(seq) is { HasStateOrGroups: true }
            && _passes.Count(pass => pass.Namespace == ns) < PassesPerNamespace;
        if (isFree)
        {
            _passes.Add((ns, seq, node.Time.GetTimestamp()));
        }

        return isFree;
    };
}
