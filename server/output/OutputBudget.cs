using Sched.Engine.Applier;
using Sched.Server.Platform;

namespace Sched.Server.Output;

/// <summary>
/// Deletes old job output when it is past retention or the total exceeds 5% of the disk. If the disk is almost full,
/// deletes all output so that submissions are not rejected.
/// </summary>
/// <param name="days">The daily output directories.</param>
/// <param name="host">Provides the job retention.</param>
/// <param name="maxBytes">The maximum total size of the output.</param>
/// <param name="isDiskLow">Returns whether free disk space is below the reserve.</param>
/// <param name="logger">Receives errors.</param>
internal sealed class OutputBudget(
    OutputDirectories days, EngineHost host, long maxBytes, Func<bool> isDiskLow, ILogger logger)
{
    private const int DiskSizeToBudgetRatio = 20;
    private static readonly TimeSpan CleanupInterval = TimeSpan.FromSeconds(10);

    public static long ComputeMaxBytes(string directory)
    {
        try
        {
            return new DriveInfo(Path.GetFullPath(directory)).TotalSize / DiskSizeToBudgetRatio;
        }
        catch (Exception e) when (e is IOException or ArgumentException)
        {
            // The disk size is unknown, so apply no size limit. Output is still deleted when free space runs low.
            return long.MaxValue;
        }
    }

    public PeriodicTask CreatePeriodicTask() => new(CleanupInterval, _ => DeleteOldOutputAsync(), logger);

    /// <summary>
    /// Deletes the daily directories that are past retention. If the output is still over budget, deletes more
    /// directories, oldest first, and then the oldest files in the newest directory.
    /// </summary>
    public void DeleteOldOutput()
    {
        foreach (var day in days.All)
        {
            day.MeasureSizeOnce();
        }

        foreach (var day in days.All.Where(day => !IsWithinRetention(day.Date.AddDays(1))).ToArray())
        {
            days.Delete(day);
        }

        var budgetBytes = isDiskLow() ? 0 : maxBytes;
        while (days.All is [.., var oldest] && days.All.Sum(static day => day.UsedBytes) > budgetBytes)
        {
            if (days.All.Count == 1)
            {
                // Free some extra space, so that this does not run again immediately.
                oldest.DeleteOldestFiles(budgetBytes / 10 * 9);
                return;
            }

            days.Delete(oldest);
        }
    }

    private Task DeleteOldOutputAsync()
    {
        DeleteOldOutput();
        return Task.CompletedTask;
    }

    private bool IsWithinRetention(DateTime dayEnd) => host.Read(engine => !engine.IsBootstrapped
        || engine.Sessions.MayHistoryReferToSession(
            new DateTimeOffset(dayEnd).ToUnixTimeMilliseconds() - engine.EpochUnixMs));
}
