using System.Buffers.Binary;
using Sched.Engine;
using Sched.Server.Membership;
using Sched.Server.Peers;

namespace Sched.Server.Monitors;

/// <summary>
/// Raises the cluster's feature level once all members have supported the next level for a day. After that, no node can
/// roll back. The deadline is stored as a cluster setting, so it survives restarts and leader changes. The level
/// is not raised while a node is being added, because that node's version was checked only against the current level.
/// While a member has <c>--manual-finalize</c>, there is no deadline.
/// </summary>
internal sealed class FeatureLevelMonitor(Replica node, PeerTable peers, MemberChanges memberChanges)
{
    private const string Setting = "level";
    private const long TimeoutMs = 24 * 3_600_000;
    private const long NoDeadline = long.MaxValue;

    /// <summary>
    /// Returns the pending feature level and the time at which it activates automatically, if it does; null if no level
    /// change is pending.
    /// </summary>
    public static (int Level, long? AtMs)? Next(JobEngine engine)
    {
        var setting = engine.Cluster.FindSetting(Setting).Span;
        var next = setting.IsEmpty ? 0 : BinaryPrimitives.ReadInt32LittleEndian(setting);
        if (next <= engine.Level)
        {
            return null;
        }

        var atMs = BinaryPrimitives.ReadInt64LittleEndian(setting[sizeof(int)..]);
        return (next, atMs == NoDeadline ? null : atMs);
    }

    /// <summary>
    /// The newest feature level that all members support, ignoring members that have not reported yet.
    /// </summary>
    public static int SupportedByAll(PeerTable members) => members.Others
        .Select(static link => link.Report?.NewestFeatureLevel ?? FeatureLevels.Newest).Append(FeatureLevels.Newest)
        .Min();

    public Task CheckAsync() => node.Scheduler.RunAsync(async () =>
    {
        // An unreachable member's last report still counts, so a brief partition changes nothing.
        var others = peers.Others;
        if (!node.Runtime.IsLeading || others.Any(static link => link.Report is null))
        {
            return;
        }

        var (level, next) = node.Host.Read(static engine => (engine.Level, Next(engine)));
        var supported = SupportedByAll(peers);
        var isManual = node.Settings.ManualFinalize || others.Any(static link => link.Report!.IsFinalizeManual);
        if (Math.Max(supported, level) != (next?.Level ?? level) || next?.AtMs.HasValue == isManual)
        {
            var setting = Encode(supported, isManual ? NoDeadline : node.Runtime.NowMs + TimeoutMs);
            await node.Runtime.ProposeAsync(EntryHeader.LeaderName, new PutSetting(Setting, setting));
        }
        else if (next?.AtMs <= node.Runtime.NowMs && others.All(static link => link.IsReachable)
            && memberChanges.Adding is null)
        {
            await node.Runtime.ProposeLevelAsync(EntryHeader.LeaderName, supported);
        }
    });

    /// <summary>Raises the feature level immediately. Call this on the leader's scheduler.</summary>
    public async Task<(int Level, long Revision)> FinalizeAsync(string caller)
    {
        if (memberChanges.Adding is { } name)
        {
            throw ApiErrors.ChangeInProgress(name).ToException();
        }

        var others = peers.Others;
        var newest = others.Select(static link => link.Report?.NewestFeatureLevel ?? 0).Append(FeatureLevels.Newest)
            .Max();
        string[] outdated =
        [
            .. others.Where(link => !link.IsReachable || link.Report!.NewestFeatureLevel < newest)
                .Select(static link => link.Member.Name),
            .. FeatureLevels.Newest < newest ? [node.Settings.Name] : Array.Empty<string>(),
        ];
        if (outdated.Length > 0)
        {
            throw ApiErrors.NotUpdated(string.Join(", ", outdated)).ToException();
        }

        var applied = await node.Runtime.ProposeLevelAsync(caller, newest);
        return (newest, applied.Index);
    }

    private static byte[] Encode(int level, long atMs)
    {
        var setting = new byte[sizeof(int) + sizeof(long)];
        BinaryPrimitives.WriteInt32LittleEndian(setting, level);
        BinaryPrimitives.WriteInt64LittleEndian(setting.AsSpan(sizeof(int)), atMs);
        return setting;
    }
}
