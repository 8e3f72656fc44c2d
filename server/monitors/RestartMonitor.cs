using Sched.Server.Health;
using Sched.Server.Platform;

namespace Sched.Server.Monitors;

/// <summary>
/// Raises an alert when this node keeps restarting without a clean shutdown. Such a node may be back too quickly to
/// count as unreachable. Clean restarts do not count, so upgrades raise no alert.
/// </summary>
internal sealed class RestartMonitor(string directory, NodeAlerts alerts, TimeProvider time, ILogger logger)
{
    private const int MinCrashesForAlert = 3;

    private static readonly TimeSpan CrashCountWindow = TimeSpan.FromHours(1);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMinutes(1);

    private readonly AuxiliaryFile _historyFile = new(directory, AuxiliaryFile.RestartsFileName, logger);
    private long[]? _restartUnixSeconds;

    /// <param name="Restarts">The Unix time of each recent restart, in seconds.</param>
    /// <param name="IsRunning">True from a start until the clean shutdown.</param>
    private sealed record History(long[] Restarts, bool IsRunning);

    public PeriodicTask CreatePeriodicTask() => new(
        CheckInterval,
        _ =>
        {
            ResolveAlertIfStable();
            return Task.CompletedTask;
        },
        logger);

    /// <summary>Call this before loading the state, so that a crash during loading counts.</summary>
    public void RecordStart()
    {
        var (restarts, hasCrashed) = _historyFile.Read<History>() ?? new History([], IsRunning: false);
        _restartUnixSeconds =
            [.. restarts.Concat(hasCrashed ? [time.GetUtcNow().ToUnixTimeSeconds()] : []).Where(IsRecent)];
        alerts.RaiseOrResolve(NodeAlerts.NodeRestarting, _restartUnixSeconds.Length < MinCrashesForAlert ? null
            : $"The node has restarted {_restartUnixSeconds.Length} times within an hour without a clean shutdown. "
                + "Check its log, and the kernel log for out-of-memory kills.");
        _historyFile.TryWrite(new History(_restartUnixSeconds, IsRunning: true));
    }

    public void RecordCleanStop()
    {
        if (_restartUnixSeconds is { } restarts)
        {
            _historyFile.TryWrite(new History(restarts, IsRunning: false));
        }
    }

    /// <summary>Resolves the alert once the restarts are old enough.</summary>
    public void ResolveAlertIfStable()
    {
        if (_restartUnixSeconds?.Count(IsRecent) < MinCrashesForAlert)
        {
            alerts.Resolve(NodeAlerts.NodeRestarting);
        }
    }

    // A time far in the future comes from a wrong clock, and must not keep the alert firing.
    private bool IsRecent(long seconds) =>
        Math.Abs(time.GetUtcNow().ToUnixTimeSeconds() - seconds) < CrashCountWindow.TotalSeconds;
}
