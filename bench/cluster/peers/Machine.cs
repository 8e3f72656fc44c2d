using Sched.JepsenStyle;

namespace Sched.ClusterBench.Peers;

/// <summary>Describes the machine for the report.</summary>
internal static class Machine
{
    private const int Syncs = 200;

    /// <param name="directory">A directory on the disk that is measured.</param>
    public static string Describe(string directory)
    {
        var today = TimeProvider.System.GetUtcNow();
        var memoryGb = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 1e9;
        return $"""
            Measured on {today:yyyy-MM-dd}. All processes share one machine: {Environment.ProcessorCount} cores
            ({Processor()}), {memoryGb:N0} GB of memory. A sync of its disk takes {SyncMs(directory):N2} ms.

            """;
    }

    private static string Processor() => File.ReadLines("/proc/cpuinfo")
        .FirstOrDefault(static line => line.StartsWith("model name", StringComparison.Ordinal), ": unknown")
        .Split(": ").Last();

    // Returns the median latency of a small append followed by fsync, which is what a typical log write does.
    private static double SyncMs(string directory)
    {
        using var file = File.OpenHandle(Path.Combine(directory, "syncs"), FileMode.CreateNew, FileAccess.Write);
        var timesUs = new long[Syncs];
        for (var i = 0; i < Syncs; i++)
        {
            var start = TimeProvider.System.GetTimestamp();
            RandomAccess.Write(file, new byte[Submission.PayloadBytes], i * Submission.PayloadBytes);
            RandomAccess.FlushToDisk(file);
            timesUs[i] = (long)TimeProvider.System.GetElapsedTime(start).TotalMicroseconds;
        }

        return Percentile.Ms([.. timesUs.Order()], 50);
    }
}
