using Sched.Server.Health;
using Sched.Server.Platform;

namespace Sched.Server.Monitors;

/// <summary>
/// Raises an alert when this node keeps restarting without a clean shutdown. Such a node may be back too quickly to
/// count as unreachable. Clean restarts do not count, so upgrades raise no alert.
/// </summary>
internal sealed class RestartMonitor(string directory, NodeAlerts alerts, TimeProvider time, ILogger logger)
{
    private const int CrashesMin = 3;

    private static readonly TimeSpan Window = TimeSpan.FromHours(1);
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly AuxiliaryFile _file = new(directory, AuxiliaryFile.Restarts, logger);
    private long[]? _restarts;

    /// <param name="Restarts">The Unix time of each recent restart, in seconds.</param>
    /// <param name="IsRunning">True from a start until the clean shutdown.</param>
    private sealed record History(long[] Restarts, bool IsRunning);

    public PeriodicTask NewLoop() => new(
        Interval,
        _ =>
        {
            Check();
            return Task.CompletedTask;
        },
        logger);

    /// <summary>Call this before loading the state, so that a crash during loading counts.</summary>
    public void RecordStart()
    {
        var (restarts, hasCrashed) = _file.Read<History>() ?? new History([], IsRunning: false);
        _restarts = [.. restarts.Concat(hasCrashed ? [time.GetUtcNow().ToUnixTimeSeconds()] : []).Where(IsRecent)];
        alerts.Set(NodeAlerts.NodeRestarting, _restarts.Length < CrashesMin ? null
            : $"The node has restarted {_restarts.Length} times within an hour without a clean shutdown. Check its "
                + "log, and the kernel log for out-of-memory kills.");
        _file.Write(new History(_restarts, IsRunning: true));
    }

    public void RecordCleanStop()
    {
        if (_restarts is { } restarts)
        {
            _file.Write(new History(restarts, IsRunning: false));
        }
    }

    /// <summary>Resolves the alert once the restarts are old enough.</summary>
    public void Check()
    {
        if (_restarts?.Count(IsRecent) < CrashesMin)
        {
            alerts.End(NodeAlerts.NodeRestarting);
        }
    }

    // A time far in the future comes from a wrong clock, and must not keep the alert firing.
    private bool IsRecent(long seconds) =>
        Math.Abs(time.GetUtcNow().ToUnixTimeSeconds() - seconds) < Window.TotalSeconds;
}
