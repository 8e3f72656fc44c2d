using System.Diagnostics;

namespace Sched.JepsenStyle.Cluster;

/// <summary>Measures the CPU time of processes since construction.</summary>
internal sealed class CpuShares(int[] processes)
{
    private readonly long _start = TimeProvider.System.GetTimestamp();
    private readonly TimeSpan[] _before = [.. processes.Select(CpuOf)];

    /// <summary>Average CPU usage per process; 100 is one core.</summary>
    public double[] PercentOfACore()
    {
        var elapsed = TimeProvider.System.GetElapsedTime(_start);
        return [.. processes.Select((id, i) => Math.Round(100 * (CpuOf(id) - _before[i]) / elapsed, 2))];
    }

    /// <summary>CPU time per process, in microseconds per job.</summary>
    public double[] MicrosecondsPer(int jobs) =>
        [.. processes.Select((id, i) => Math.Round((CpuOf(id) - _before[i]).TotalMicroseconds / jobs, 1))];

    public static TimeSpan CpuOf(int id)
    {
        using var process = Process.GetProcessById(id);
        return process.TotalProcessorTime;
    }
}
