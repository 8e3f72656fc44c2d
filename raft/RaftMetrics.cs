using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Sched.Raft;

/// <summary>The latencies of the replicated log.</summary>
/// <remarks>
/// Every node reports the fsync and apply durations. Only a leader commits entries. An entry holds all commands that
/// arrived while the previous entries were being committed.
/// </remarks>
public static class RaftMetrics
{
    public const string MeterName = "Sched.Raft";

    private static readonly Meter Meter = new(MeterName);

    internal static Histogram<double> FsyncDuration { get; } = Meter.CreateHistogram<double>(
        "sched.raft.fsync.duration", "s", "Time to write log entries and sync them to the disk.");

    internal static Histogram<double> CommitDuration { get; } = Meter.CreateHistogram<double>(
        "sched.raft.commit.duration", "s", "Time from proposing an entry until it is committed and applied.");

    internal static Histogram<double> ApplyDuration { get; } = Meter.CreateHistogram<double>(
        "sched.raft.apply.duration", "s", "Time to apply a committed entry to the state machine.");

    /// <summary>Records the time since a <see cref="Stopwatch.GetTimestamp"/>.</summary>
    internal static void RecordElapsedSince(this Histogram<double> histogram, long startedAt) =>
        histogram.Record(Stopwatch.GetElapsedTime(startedAt).TotalSeconds);
}
