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
internal sealed class FeatureLevelMonitor(Replica node, PeerTable peers, MembershipChanger memberChanges)
{
    private const string PendingLevelSettingName = "level";
    private const long AutoFinalizeDelayMs = 24 * 3_600_000;
    private const long NoDeadline = long.MaxValue;

    /// <summary>
    /// Returns the pending feature level and the time at which it activates automatically, if it does; null if no level
    /// change is pending.
    /// </summary>
    public static (int Level, long? AtMs)? GetPendingLevel(JobEngine engine)
    {
        var setting = engine.Cluster.FindSetting(PendingLevelSettingName).Span;
        var next = setting.IsEmpty ? 0 : BinaryPrimitives.ReadInt32LittleEndian(setting);
        if (next <= engine.FeatureLevel)
        {
            return null;
        }

        var atMs = BinaryPrimitives.ReadInt64LittleEndian(setting[sizeof(int)..]);
        return (next, atMs == NoDeadline ? null : atMs);
    }

    /// <summary>
    /// The newest feature level that all members support, ignoring members that have not reported yet.
    /// </summary>
    public static int GetLevelSupportedByAll(PeerTable members) => members.PeerLinks
        .Select(static link => link.LastReport?.NewestFeatureLevel ?? FeatureLevels.MaxSupported)
        .Append(FeatureLevels.MaxSupported)
        .Min();

    public Task AdvanceLevelIfDueAsync() => node.Scheduler.RunAsync(async () =>
    {
        // An unreachable member's last report still counts, so a brief partition changes nothing.
        var others = peers.PeerLinks;
        if (!node.Runtime.IsLeading || others.Any(static link => link.LastReport is null))
        {
            return;
        }

        var (level, next) = node.Host.Read(static engine => (engine.FeatureLevel, GetPendingLevel(engine)));
        var supported = GetLevelSupportedByAll(peers);
        var isManual = node.Settings.ManualFinalize || others.Any(static link => link.LastReport!.IsFinalizeManual);
        if (Math.Max(supported, level) != (next?.Level ?? level) || next?.AtMs.HasValue == isManual)
        {
            var setting =
                EncodePendingLevel(supported, isManual ? NoDeadline : node.Runtime.NowMs + AutoFinalizeDelayMs);
            await node.Runtime.ProposeAsync(
                EntryHeader.LeaderCallerName, new PutSetting(PendingLevelSettingName, setting));
        }
        else if (next?.AtMs <= node.Runtime.NowMs && others.All(static link => link.IsReachable)
            && memberChanges.JoiningMemberName is null)
        {
            await node.Runtime.ProposeFeatureLevelAsync(EntryHeader.LeaderCallerName, supported);
        }
    });

    /// <summary>Raises the feature level immediately. Call this on the leader's scheduler.</summary>
    public async Task<(int Level, long Revision)> FinalizeUpgradeAsync(string caller)
    {
        if (memberChanges.JoiningMemberName is { } name)
        {
            throw ApiErrors.MembershipChangeInProgress(name).ToException();
        }

        var others = peers.PeerLinks;
        var newest = others
            .Select(static link => link.LastReport?.NewestFeatureLevel ?? 0)
            .Append(FeatureLevels.MaxSupported)
            .Max();
        string[] outdated =
        [
            .. others.Where(link => !link.IsReachable || link.LastReport!.NewestFeatureLevel < newest)
                .Select(static link => link.Member.Name),
            .. FeatureLevels.MaxSupported < newest ? [node.Settings.Name] : Array.Empty<string>(),
        ];
        if (outdated.Length > 0)
        {
            throw ApiErrors.MembersNotUpgraded(string.Join(", ", outdated)).ToException();
        }

        var applied = await node.Runtime.ProposeFeatureLevelAsync(caller, newest);
        return (newest, applied.LogIndex);
    }

    private static byte[] EncodePendingLevel(int level, long atMs)
    {
        var setting = new byte[sizeof(int) + sizeof(long)];
        BinaryPrimitives.WriteInt32LittleEndian(setting, level);
        BinaryPrimitives.WriteInt64LittleEndian(setting.AsSpan(sizeof(int)), atMs);
        return setting;
    }
}
