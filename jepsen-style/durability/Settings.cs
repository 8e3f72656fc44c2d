using Sched.Tests.Nodes;

namespace Sched.JepsenStyle.Durability;

/// <summary>Node settings for the durability rounds.</summary>
internal static class Settings
{
    /// <summary>
    /// With <see cref="OftenCheckpoints"/>, a node that misses this many submits falls behind the compacted log and
    /// must install a checkpoint.
    /// </summary>
    public const int UnreachableSubmits = 600;

    /// <summary>Checkpoints about once a second, so that one is almost always in progress.</summary>
    public static readonly string[] OftenCheckpoints =
    [
        "--expected-jobs", "10000", "--checkpoint-entries", "100", "--checkpoint-min-interval-ms", "0",
        "--log-lag-alert-entries",
        "500", "--log-max-entries", "1000", "--disk-reserve-mb", "50",
    ];

    /// <summary>Makes checkpoints share segments from the node's next start on, although its state is small.</summary>
    public static void ShareSegments(NodeProcess node) => node.InjectFault("SCHED_TEST_SHARE_SEGMENTS", "1");

    /// <summary>Also makes the node rewrite its store every few seconds.</summary>
    public static void ShareSegmentsAndRewriteOften(NodeProcess node)
    {
        ShareSegments(node);
        node.InjectFault("SCHED_TEST_REWRITE_BYTES", "200000");
    }
}
