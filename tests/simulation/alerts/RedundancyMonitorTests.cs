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
    /// <param name="members">The number of members at each check. Checks are five minutes apart.</param>
    /// <param name="raised">Has an exclamation mark for each check after which the alert is raised.</param>
    [Theory]
    [InlineData(1, "1111", "....")]
    [InlineData(1, "122333", "......")]
    [InlineData(3, "3223223", ".......")]
    [InlineData(3, "322223", "...!!.")]
    [InlineData(1, "132111", "....!!")]
    [InlineData(3, "111", "..!")]
    [InlineData(5, "54333", ".....")]
    public void Fewer_than_three_members_for_ten_minutes_raise_the_alert(int configured, string members, string raised)
    {
        using var leader = new FaultFreeLeader();
        var (_, status, node, peers) = AlertingCluster.NewNode(
            leader, new MemoryStore(), [.. Enumerable.Range(1, configured).Select(static i => $"n{i}")]);
        var monitor = new RedundancyMonitor(node, status.Alerts, peers);
        Assert.Equal(raised, string.Concat(members.Select(count =>
        {
            leader.Rest(TimeSpan.FromMinutes(5));
            peers.Update([.. Enumerable.Range(1, count - '0').Select(i => peers.Members[0] with { Name = $"n{i}" })]);
            monitor.Check();
            return status.Alerts.IsRaised(NodeAlerts.RedundancyLow) ? '!' : '.';
        })));
        peers.Dispose();
    }
}
