namespace Sched.JepsenStyle.Soak;

/// <summary>A quantity that the soak samples.</summary>
/// <param name="Name">Its name in the CSV file.</param>
internal sealed record Metric(string Name, string Title)
{
    public static Metric Memory { get; } = new("memory_mb", "Memory without mapped files (MB)");

    public static Metric Disk { get; } = new("disk_mb", "Data directory (MB)");

    public static Metric FileDescriptors { get; } = new("file_descriptors", "File descriptors");

    public static Metric Threads { get; } = new("threads", "Threads");

    public static Metric StartLatency { get; } = new("start_latency_ms", "Start latency (ms, logarithmic)");

    public static Metric Throughput { get; } = new("jobs_per_second", "Finished jobs per second");

    public static Metric Kills { get; } = new("kill", "Kills");
}
