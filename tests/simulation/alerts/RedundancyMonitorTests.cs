using Sched.Server.Health;
using Sched.Server.Monitors;
using Sched.Testing;
using Sched.Tests.Simulation.Leader;
using Xunit;

namespace Sched.Tests.Simulation.Alerts;

/// <summary>A cluster that tolerates no failure raises an alert, unless it is a deliberate single node.</summary>
public sealed class RedundancyMonitorTests
{
    /// <param name="configured">The number of members in the node's settings.</param>
    /// <param name="seconds">The time between two checks.</param>
    /// <param name="members">The number of members at each check.</param>
    /// <param name="raised">Has an exclamation mark for each check after which the alert is raised.</param>
    [Theory]
    [InlineData(1, 300, "1111", "....")]
    [InlineData(1, 300, "122333", "......")]
    [InlineData(1, 300, "12223", "...!.")]
    [InlineData(3, 10, "3223223", ".......")]
    [InlineData(3, 10, "322223", "...!!.")]
    [InlineData(1, 10, "132111", "....!!")]
    [InlineData(3, 10, "111", "..!")]
    [InlineData(5, 10, "54333", ".....")]
    public void Fewer_than_three_members_raise_the_alert_after_a_grace_period(
        int configured, int seconds, string members, string raised)
    {
        using var leader = new FaultFreeLeader();
        var (_, status, node, peers) = AlertingCluster.NewNode(
            leader, new MemoryStore(), [.. Enumerable.Range(1, configured).Select(static i => $"n{i}")]);
        var monitor = new RedundancyMonitor(node, status.Alerts, peers, directory: null);
        Assert.Equal(raised, string.Concat(members.Select(count =>
        {
            leader.Rest(TimeSpan.FromSeconds(seconds));
            peers.ReplaceMembers(
                [.. Enumerable.Range(1, count - '0').Select(i => peers.Members[0] with { Name = $"n{i}" })]);
            monitor.CheckMemberCount();
            return status.Alerts.IsFiring(NodeAlerts.RedundancyLow) ? '!' : '.';
        })));
        peers.Dispose();
    }
}
