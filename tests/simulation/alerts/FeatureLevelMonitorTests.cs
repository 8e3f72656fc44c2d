using Sched.Engine;
using Sched.Server.Membership;
using Sched.Server.Monitors;
using Sched.Server.Peers;
using Sched.Tests.Mutants;
using Sched.Tests.Simulation.Fakes;
using Sched.Tests.Simulation.Leader;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Simulation.Alerts;

/// <summary>Tests when a three-node cluster raises its feature level automatically.</summary>
public sealed class FeatureLevelMonitorTests
{
    // Time between checks. All reachable members report within this interval.
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMinutes(10);

    [Fact]
    [Trait("Category", "Slow")]
    public void The_feature_level_rises_when_all_members_have_supported_the_next_level_for_a_day() =>
        NextVersion.Run(NextVersion.Compile(), Rise, "n3");

    [Fact]
    [Trait("Category", "Slow")]
    public void The_feature_level_does_not_rise_by_itself_while_any_member_finalizes_manually() =>
        NextVersion.Run(NextVersion.Compile(), Hold, "n3");

    internal static void Hold(string last)
    {
        using var leader = new FaultFreeLeader(level: FeatureLevels.Initial);
        var (levels, _, peers) = AlertingCluster.NewLevelMonitor(leader, new MemberLog(), ["n1", last]);

        // The setting also cancels a deadline that is already running.
        Pass(hours: 23, isManual: false);
        Assert.NotNull(Next()?.AtMs);
        Pass(hours: 72, isManual: true);
        Assert.Equal((FeatureLevels.MaxSupported, null), Next());

        // Removing the setting starts a whole day.
        Pass(hours: 23, isManual: false);
        Assert.NotNull(Next()?.AtMs);

        // The leader's own setting counts too.
        (levels, _, peers) = AlertingCluster.NewLevelMonitor(leader, new MemberLog(), ["n1", last], isManual: true);
        Pass(hours: 72, isManual: false);
        Assert.Equal((FeatureLevels.MaxSupported, null), Next());

        leader.Run(() => levels.FinalizeUpgradeAsync("test"));
        Assert.Equal(FeatureLevels.MaxSupported, leader.Read(static engine => engine.FeatureLevel));

        (int Level, long? AtMs)? Next() => leader.Read(FeatureLevelMonitor.GetPendingLevel);

        void Pass(int hours, bool isManual)
        {
            for (var end = leader.Time.Elapsed + TimeSpan.FromHours(hours); leader.Time.Elapsed < end;)
            {
                leader.Rest(BetweenLooks);
                peers.FindLink(last)!.RecordReport(
                    new NodeReport { NewestFeatureLevel = FeatureLevels.MaxSupported, IsFinalizeManual = isManual });
                leader.Run(levels.AdvanceLevelIfDueAsync);
            }
        }
    }

    /// <summary>The test body. It is a static method so that it can be run against the next version's engine.</summary>
    internal static void Rise(string last)
    {
        using var leader = new FaultFreeLeader(level: FeatureLevels.Initial);
        var (levels, _, peers) = NewNode();

        // One node is not upgraded for a month.
        Pass(hours: 30 * 24, FeatureLevels.Initial);
        Assert.Null(Next());

        // Rolling back an upgraded node restarts the 24-hour wait.
        Pass(hours: 20, FeatureLevels.MaxSupported);
        Assert.Equal(FeatureLevels.MaxSupported, Next()?.Level);
        Pass(hours: 1, FeatureLevels.Initial);
        Assert.Null(Next());

        // Neither a leader change nor an unreachable member restarts the wait. However, the level is raised only when
        // all members are reachable.
        Pass(hours: 10, FeatureLevels.MaxSupported);
        leader.ChangeTerm();
        (levels, _, peers) = NewNode();
        Pass(hours: 13, FeatureLevels.MaxSupported);
        Assert.Equal(FeatureLevels.Initial, Level());
        Pass(hours: 5, known: null);
        Assert.Equal(FeatureLevels.Initial, Level());
        Pass(hours: 1, FeatureLevels.MaxSupported);
        Assert.Equal(FeatureLevels.MaxSupported, Level());
        Assert.Null(Next());

        (FeatureLevelMonitor, MembershipChanger, PeerTable) NewNode() =>
            AlertingCluster.NewLevelMonitor(leader, new MemberLog(), ["n1", "n2", last]);

        int Level() => leader.Read(static engine => engine.FeatureLevel);

        (int Level, long? AtMs)? Next() => leader.Read(FeatureLevelMonitor.GetPendingLevel);

        void Pass(int hours, int? known)
        {
            for (var end = leader.Time.Elapsed + TimeSpan.FromHours(hours); leader.Time.Elapsed < end;)
            {
                leader.Rest(BetweenLooks);
                peers.FindLink("n2")!.RecordReport(new NodeReport { NewestFeatureLevel = FeatureLevels.MaxSupported });
                if (known is { } level)
                {
                    peers.FindLink(last)!.RecordReport(new NodeReport { NewestFeatureLevel = level });
                }

                leader.Run(levels.AdvanceLevelIfDueAsync);
            }
        }
    }
}
