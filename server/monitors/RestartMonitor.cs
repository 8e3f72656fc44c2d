using System.Globalization;
using Sched.Server.Health;
using Sched.Server.Platform;

namespace Sched.Server.Monitors;

/// <summary>
/// Raises an alert when this node keeps restarting without a clean shutdown. Such a node may be back too quickly to
/// count as unreachable. Clean restarts do not count, so upgrades raise no alert.
/// </summary>
internal sealed partial class RestartMonitor(string directory, NodeAlerts alerts, TimeProvider time, ILogger logger)
{
    private const int CrashesMin = 3;

    // The file has a line with the Unix time of each recent restart, and this line while the node runs.
    private const string Running = "running";

    private static readonly TimeSpan Window = TimeSpan.FromHours(1);
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly string _path = Path.Combine(directory, "restarts");
    private long[]? _restarts;

    public PeriodicTask NewLoop() => new(
        Interval,
        _ =>
        {
            Check();
            return Task.CompletedTask;
        },
        logger);

    /// <summary>Call this before loading the state, so that a crash during loading counts.</summary>
    public void RecordStart() => UseFile(() =>
    {
        var lines = File.Exists(_path) ? File.ReadAllLines(_path) : [];
        _restarts =
        [
            .. lines.Select(line => line == Running ? time.GetUtcNow().ToUnixTimeSeconds()
                : long.TryParse(line, CultureInfo.InvariantCulture, out var seconds) ? seconds : 0).Where(IsRecent),
        ];
        alerts.Set(NodeAlerts.NodeRestarting, _restarts.Length < CrashesMin ? null
            : $"The node has restarted {_restarts.Length} times within an hour without a clean shutdown. Check its "
                + "log, and the kernel log for out-of-memory kills.");
        File.WriteAllLines(_path, [.. LinesOf(_restarts), Running]);
    });

    public void RecordCleanStop()
    {
        if (_restarts is { } restarts)
        {
            UseFile(() => File.WriteAllLines(_path, LinesOf(restarts)));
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

    private static IEnumerable<string> LinesOf(long[] restarts) =>
        restarts.Select(static seconds => seconds.ToString(CultureInfo.InvariantCulture));

    // A time far in the future comes from a wrong clock, and must not keep the alert firing.
    private bool IsRecent(long seconds) =>
        Math.Abs(time.GetUtcNow().ToUnixTimeSeconds() - seconds) < Window.TotalSeconds;

    // The file only feeds an alert, so it is not synced, and an error must not keep the node from starting.
    private void UseFile(Action use)
    {
        try
        {
            use();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Log.Failed(logger, _path, e.Message);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "Cannot track restarts in '{Path}': {Error}")]
        public static partial void Failed(ILogger logger, string path, string error);
    }
}
