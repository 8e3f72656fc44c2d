using Sched.Raft;
using Xunit;

namespace Sched.Tests.Integration.Raft;

/// <summary>
/// A new member list takes effect only when its log entry is applied, so a node must never have two unapplied member
/// lists in its log.
/// </summary>
public sealed class ListTests
{
    [Fact]
    public async Task A_node_receives_a_new_member_list_only_after_applying_the_previous_one()
    {
        await using var cluster = await TestCluster.StartAsync(new ClusterSettings { Size = 5 });
        await cluster.AppendAsync(20);
        var leader = cluster.Leader;
        var (slow, first, second) =
            (cluster.Followers.First(), cluster.Followers.Last(), cluster.Followers.ElementAt(1));
        using var gate = new ManualResetEventSlim();
        slow.History.Applying = gate.Wait;
        await cluster.AppendAsync(1);
        try
        {
            Assert.True(await leader.Node.RemoveMemberAsync(first.Self, TestContext.Current.CancellationToken));
            Assert.True(await leader.Node.RemoveMemberAsync(second.Self, TestContext.Current.CancellationToken));
            await Eventually.NeverHolds(
                () => slow.Node.LastIndex >= leader.Node.MembersVersion, TimeSpan.FromSeconds(1));
        }
        finally
        {
            gate.Set();
        }

        await Eventually.Holds(
            () => slow.Node.MembersVersion == leader.Node.MembersVersion, "the slow one goes by the last list");
        Assert.Equal(3, slow.Node.Members.Count);
    }

    // The node is down when the first member list is committed. It learns of that commit in the same message that
    // delivers the second list.
    [Fact]
    public async Task A_node_applies_a_list_committed_by_the_same_message_before_storing_the_next()
    {
        await using var cluster = TestCluster.Create();
        var node = cluster.Nodes[0];
        var versions = new List<(long LastIndex, long MembersVersion)>();
        await node.StartAsync();
        var leader = new FakeLeader(cluster.Nodes[1].Self, node.Self);
        FakeLeader.Entry[] lists =
        [
            .. Enumerable.Range(1, 2).Select(count => new FakeLeader.Entry(
                5, new MemberSet(cluster.Nodes[..(count + 1)].Select(static it => it.Self)).EncodedBytes)
            {
                IsList = true,
            }),
        ];
        Assert.Equal(1, (await leader.AskAsync(leader.Message(5, 0, 0, lists[0])))?.LastIndex);
        await node.StopAsync();
        await node.StartAsync();
        node.Hooks.BeforeFollowerAck = last => versions.Add((last, node.Node.MembersVersion));

        leader.Committed = 1;
        Assert.Equal(2, (await leader.AskAsync(leader.Message(5, 1, 5, lists[1])))?.LastIndex);

        Assert.Equal([(2, 1)], versions);
    }

    [Fact]
    public async Task A_node_that_missed_a_new_member_votes_for_it_after_learning_of_it()
    {
        var token = TestContext.Current.CancellationToken;
        await using var cluster = await TestCluster.StartAsync();
        await cluster.AppendAsync(20);
        var (leader, unreachable, present) = (cluster.Leader, cluster.Followers.First(), cluster.Followers.Last());

        // Stop this follower from standing for election, because on a busy machine it could otherwise become leader too
        // early.
        await present.Node.SuspendCandidacyAsync(token);
        await unreachable.StopAsync();
        await using var newcomer = await cluster.JoinAsync();
        await newcomer.Node.SuspendCandidacyAsync(token);
        await Eventually.Holds(
            () => present.Node.Members.Count == 4 && newcomer.Node.Members.Count == 4, "those that are there know it");
        await leader.StopAsync();
        await newcomer.Node.ResumeCandidacyAsync(token);
        await unreachable.StartAsync();

        // Three of four nodes are running and only the newcomer may stand for election. It needs all three votes, so it
        // cannot win until the outdated node has a member list that includes it.
        await Eventually.NeverHolds(() => newcomer.IsLeading, TimeSpan.FromSeconds(1));
        await unreachable.Node.AdoptMembersAsync(present.Node.EncodedMemberList, present.Node.MembersVersion);

        await Eventually.Holds(() => newcomer.IsLeading, "the newcomer leads");
    }

    // A joining node must accept a member list from any member, not just the leader. The leader may fail before sending
    // the list, and the next election may need the joining node's vote.
    [Theory]
    [InlineData("1", true)]
    [InlineData("2", false)]
    public async Task A_node_without_a_member_list_accepts_one_that_contains_its_node_ID(
        string directoryId, bool isMeant)
    {
        await using var cluster = await TestCluster.StartAsync(new ClusterSettings { Size = 1 });
        var leader = cluster.Leader;
        var newcomer = await cluster.JoinAsync();
        await Eventually.Holds(() => leader.Node.Members.Count == 2, "the leader goes by the new list");
        await newcomer.StopAsync();
        await leader.StopAsync();
        var self = TestCluster.Member(newcomer.Self.Name, directoryId, newcomer.Self.RaftEndPoint.Port);
        await using var again = new TestNode($"{newcomer.Directory}-again", self, [], new ClusterSettings())
        {
            IsBootstrap = false,
            IsJoining = true,
        };
        await again.StartAsync();

        await again.Node.AdoptMembersAsync(leader.Node.EncodedMemberList, leader.Node.MembersVersion);

        Assert.Equal(isMeant ? 2 : 0, again.Node.Members.Count);
    }
}
