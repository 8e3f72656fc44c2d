using Sched.Server.Health;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.Server.Platform;
using Sched.V1;

namespace Sched.Server.Monitors;

/// <summary>
/// Raises an alert when a continuous backup falls behind or stops. Every node keeps the backup's progress in a file, so
/// that neither a leader change nor a restart hides a backup that has stopped.
/// </summary>
internal sealed class ArchiveMonitor(
    ArchiveProgress progress, NodeAlerts alerts, string directory, ILoggerFactory loggers)
{
    // An idle cluster appends one entry a minute.
    private static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    private readonly AuxiliaryFile _file =
        new(directory, AuxiliaryFile.ArchiveFileName, loggers.CreateLogger<AuxiliaryFile>());

    private ArchiveProgress.Times? _saved;
    private bool _wasAlertRaised;

    public PeriodicTask CreatePeriodicTask(Replica node, PeerTable peers) => new(
        CheckInterval,
        _ =>
        {
            Check(
                node.Runtime.IsLeading, peers.PeerLinks.Select(static link => link.LastReport), node.Time.GetUtcNow());
            return Task.CompletedTask;
        },
        loggers.CreateLogger<ArchiveMonitor>());

    /// <param name="isLeading">Only the leader raises the alert.</param>
    /// <param name="reports">The last report of each other member, if any.</param>
    /// <param name="now">This node's wall clock.</param>
    public void Check(bool isLeading, IEnumerable<NodeReport?> reports, DateTimeOffset now)
    {
        _saved ??= _file.Read<ArchiveProgress.Times>() ?? new(0, 0);
        progress.Merge(_saved, now);
        foreach (var report in reports.OfType<NodeReport>())
        {
            progress.Merge(new(report.ArchivedUnixMs, report.ArchiveClearedUnixMs), now);
        }

        if (_wasAlertRaised && !alerts.IsFiring(NodeAlerts.BackupBehind))
        {
            progress.Clear(now);
        }

        var age = progress.GetAge(now);
        _wasAlertRaised = isLeading && age > MaxAge;
        alerts.RaiseOrResolve(NodeAlerts.BackupBehind, !_wasAlertRaised ? null
            : $"The continuous backup or its off-site copy is {age!.Value.TotalMinutes:N0} minutes behind. A restore "
                + "from it would lose all later changes.");
        if (progress.Current is var current && current != _saved && _file.TryWrite(current))
        {
            _saved = current;
        }
    }
}
