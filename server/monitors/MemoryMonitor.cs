using Sched.Server.Health;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.Server.Platform;

namespace Sched.Server.Monitors;

/// <summary>
/// Keeps the cluster below its memory limits. Replicas hold the same state, so the kernel would kill them together. The
/// leader rejects submissions unless it and a majority of members have free memory. It does so before proposing them,
/// so all nodes still apply the same entries.
/// </summary>
/// <param name="transfer">Transfers leadership to the named member.</param>
internal sealed class MemoryMonitor(
    Replica node, NodeStatus status, PeerTable peers, MemoryPressure pressure,
    Func<string, CancellationToken, Task> transfer)
{
    // A leader needs more memory than a follower. A transferee above this usage would soon transfer leadership back.
    private const int TransfereePercentMax = 75;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    // Near the limit, the garbage of a busy node could fill the remaining memory within the normal interval.
    private static readonly TimeSpan ShortInterval = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan TransferInterval = TimeSpan.FromSeconds(30);

    private long? _transferredAt;
    private Task _transferring = Task.CompletedTask;

    public PeriodicTask NewLoop(ILogger logger) => new(Interval, WatchAsync, logger);

    public void Check(CancellationToken token)
    {
        const int BytesPerMb = 1 << 20;
        var usage = pressure.Update();
        status.Memory = usage;
        status.IsMemoryFull = pressure.Level == MemoryLevel.Full;
        status.Alerts.Set(NodeAlerts.MemoryLow, pressure.Level == MemoryLevel.Normal ? null
            : $"{usage.Bytes / BytesPerMb} MB of memory is in use, {usage.Percent}% of the limit of "
                + $"{usage.LimitBytes / BytesPerMb} MB. Submissions are rejected from {MemoryPressure.FullPercent}%. "
                + "Add memory, or run waiting jobs and shorten the queues' retention.");

        string[] full =
        [
            .. status.IsMemoryFull ? [node.Settings.Name] : Array.Empty<string>(),
            .. peers.Others.Where(static link => link.Report is { IsMemoryFull: true })
                .Select(static link => link.Member.Name),
        ];
        var hasQuorum = peers.Others.Count(HasCapacity) + (status.IsMemoryFull ? 0 : 1) > peers.Members.Count / 2;
        var rejection = node.Runtime.IsLeading && full.Length > 0 && (status.IsMemoryFull || !hasQuorum)
            ? ApiErrors.MemoryFull(string.Join(", ", full), MemoryPressure.FullPercent)
            : null;
        status.Alerts.Set(NodeAlerts.MemoryFull, rejection?.Message, rejection);

        // Do not wait for the transfer, because memory must be checked most often while it is full.
        if (rejection is not null && hasQuorum && _transferring.IsCompleted)
        {
            _transferring = TransferAsync(token);
        }
    }

    private async Task WatchAsync(CancellationToken token)
    {
        Check(token);
        while (pressure.Level != MemoryLevel.Normal)
        {
            await Task.Delay(ShortInterval, node.Time, token);
            Check(token);
        }
    }

    private static bool HasCapacity(PeerLink link) => link is { IsReachable: true, Report.IsMemoryFull: false };

    private static long PercentOf(PeerLink link) =>
        new MemoryUsage(link.Report!.MemoryBytes, link.Report.MemoryLimitBytes).Percent;

    private Task TransferAsync(CancellationToken token)
    {
        var transferee = peers.Others
            .Where(static link => link is { IsReachable: true, Report.IsDiskLow: false }
                && PercentOf(link) <= TransfereePercentMax)
            .MinBy(PercentOf);
        if (transferee is null || (_transferredAt is { } at && node.Time.GetElapsedTime(at) < TransferInterval))
        {
            return Task.CompletedTask;
        }

        _transferredAt = node.Time.GetTimestamp();
        return transfer(transferee.Member.Name, token);
    }
}
