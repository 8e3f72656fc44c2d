namespace Sched.Leader;

/// <summary>Nothing was proposed, because the command needs a higher feature level than the cluster has.</summary>
public sealed class FeatureNotEnabledException(int requiredLevel, int clusterLevel)
    : Exception($"The request needs feature level {requiredLevel}, but the cluster has level {clusterLevel}.")
{
    public int RequiredLevel { get; } = requiredLevel;
}
