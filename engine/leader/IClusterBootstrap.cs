using Sched.Engine;

namespace Sched.Leader;

/// <summary>What the first leader of a new cluster commits in the cluster's first log entry.</summary>
public interface IClusterBootstrap
{
    /// <summary>The ID that the members agreed on.</summary>
    Guid ClusterId { get; }

    /// <summary>The initial feature level. All members must support it.</summary>
    int FeatureLevel { get; }

    /// <summary>Returns the command that installs the first API token; null to start without a token.</summary>
    CreateToken? CreateFirstToken();
}
