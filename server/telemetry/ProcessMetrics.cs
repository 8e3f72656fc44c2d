using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Sched.Server.Telemetry;

/// <summary>The resources that this process uses.</summary>
/// <remarks>
/// The names follow OpenTelemetry's semantic conventions. <c>cpu_mode</c> is <c>user</c> or <c>system</c>. Every node
/// also reports the <c>dotnet_*</c> metrics of the .NET runtime, which cover garbage collection, the thread pool, the
/// JIT compiler and exceptions.
/// </remarks>
internal static class ProcessMetrics
{
    public const string ThreadCountMetricName = "dotnet.thread_pool.thread.count";
    public const string QueueLengthMetricName = "dotnet.thread_pool.queue.length";

    public static void RegisterInstruments(Meter meter)
    {
        meter.CreateObservableCounter("process.cpu.time", MeasureCpuTime, "s", "CPU time, by mode.");
        meter.CreateObservableUpDownCounter(
            "process.memory.usage", static () => Environment.WorkingSet, "By", "Resident memory.");
        meter.CreateObservableUpDownCounter(
            "process.unix.file_descriptor.count",
            static () => ReadFromCurrentProcess(static process => process.HandleCount),
            "{file_descriptor}", "Open files and sockets.");
        meter.CreateObservableUpDownCounter(
            ThreadCountMetricName, static () => ThreadPool.ThreadCount, "{thread}", "Threads in the thread pool.");
        meter.CreateObservableUpDownCounter(
            QueueLengthMetricName, static () => ThreadPool.PendingWorkItemCount, "{work_item}",
            "Work waiting for a thread.");
        var startedAt = ReadFromCurrentProcess(static process => process.StartTime.ToUniversalTime());
        meter.CreateObservableGauge(
            "process.uptime", () => (TimeProvider.System.GetUtcNow().UtcDateTime - startedAt).TotalSeconds, "s",
            "Time since the process started.");
    }

    private static Measurement<double>[] MeasureCpuTime()
    {
        var usage = Environment.CpuUsage;
        return
        [
            new(usage.UserTime.TotalSeconds, new KeyValuePair<string, object?>("cpu.mode", "user")),
            new(usage.PrivilegedTime.TotalSeconds, new KeyValuePair<string, object?>("cpu.mode", "system")),
        ];
    }

    private static T ReadFromCurrentProcess<T>(Func<Process, T> read)
    {
        using var process = Process.GetCurrentProcess();
        return read(process);
    }
}
