using Sched.Engine.Applier;
using Sched.Raft;
using Sched.Server.Health;
using Sched.Server.Storage;

namespace Sched.Server.Monitors;

/// <summary>Supplies the engine's digest to checkpoints, and turns their results into node alerts.</summary>
internal sealed class CheckpointObserver(EngineHost host, StoreCheckpointPart store, NodeAlerts alerts)
    : ICheckpointObserver
{
    public bool IsCorruptionKnown => alerts.NeedsFileRepair;

    public ReadOnlyMemory<byte> ReadStateDigest() =>
        DigestHistory.Encode(host.Read(static engine => engine.Digest));

    public void OnCheckpointEnded(Exception? failure) => store.UpdateAlerts(alerts, failure);

    public void OnFilesChecked(string? corruption) => alerts.RaiseOrResolve(NodeAlerts.FileCorrupt, corruption);
}
