namespace Sched.Server.Monitors;

/// <summary>The result of comparing this node's state with the others'.</summary>
internal enum DigestComparison
{
    /// <summary>No other node has a digest for the same log index.</summary>
    NoCommonDigest,
    Equal,

    /// <summary>Two peers have the same digest, and this node's digest differs.</summary>
    DiffersFromMajority,
    MismatchWithoutMajority,
}
