using Sched.Engine;
using Sched.Leader;
using Sched.Server.Auth;
using Sched.Server.Monitors;
using Sched.Server.Peers;
using Sched.Server.Settings;

namespace Sched.Server.Cluster;

/// <summary>Describes a new cluster from this node's settings and its peers' reports.</summary>
internal sealed class ClusterBootstrap(LocalNode node, PeerTable peers, int? featureLevel = null) : IClusterBootstrap
{
    public Guid ClusterId => peers.GetClusterId()!.Value;

    public int FeatureLevel => featureLevel ?? FeatureLevelMonitor.GetLevelSupportedByAll(peers);

    public CreateToken? CreateFirstToken() =>
        node.Settings.BootstrapTokenHash is { } hash ? BootstrapToken.Create(hash, node.Time.GetUtcNow()) : null;
}
