using Sched.Raft;
using Xunit;

namespace Sched.Tests.Integration.Raft;

/// <summary>
/// Nodes reject an implausibly high term, because one forged message could otherwise use up the range of terms and
/// prevent all further elections.
/// </summary>
public sealed class TermTests
{
    [Theory]
    [InlineData(long.MaxValue)]
    [InlineData(DurableLog.MaxTermJump + 100)]
    public async Task A_node_rejects_requests_with_an_implausible_term(long term)
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.AppendAsync(5);
        var before = cluster.Leader.Node.Term;
        var (target, other) = (cluster.Followers.First(), cluster.Followers.Last());
        var liar = new FakeLeader(other.Self, target.Self);

        Assert.Null(await liar.AskAsync(liar.Message(term, 0, 0)));
        Assert.Null(await liar.AskAsync(liar.VoteRequest(term, 1_000, before)));
        Assert.Equal(before, target.Node.Term);
        await cluster.AppendAsync(5);
        await cluster.AgreeAsync();
    }

    [Fact]
    public async Task A_slightly_higher_term_is_accepted()
    {
        await using var cluster = TestCluster.Create();
        await cluster.Nodes[0].StartAsync();
        var leader = new FakeLeader(cluster.Nodes[1].Self, cluster.Nodes[0].Self);
        Assert.Equal(0, (await leader.AskAsync(leader.Message(DurableLog.MaxTermJump, 0, 0)))?.LastIndex);
        Assert.Equal(DurableLog.MaxTermJump, cluster.Nodes[0].Node.Term);
    }

    [Fact]
    public async Task A_cluster_with_an_implausible_stored_term_starts_after_the_term_is_lowered()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.AppendAsync(20);
        foreach (var node in cluster.Nodes)
        {
            await node.StopAsync();
            using (var votes = new VoteFile(Path.Combine(node.Directory, "vote")))
            {
                votes.WriteTermAndVote(long.MaxValue, vote: null);
            }

            var rejection = await Assert.ThrowsAsync<InvalidDataException>(node.StartAsync);
            Assert.Contains("schedd lower-term", rejection.Message, StringComparison.Ordinal);
            await node.Node.DisposeAsync();

            var mended = OfflineLog.LowerImplausibleTerm(node.Options());
            Assert.True(mended.IsNew);
            var again = OfflineLog.LowerImplausibleTerm(node.Options());
            Assert.Equal((mended.Term, false), again);
        }

        await Task.WhenAll(cluster.Nodes.Select(node => node.StartAsync()));
        await cluster.LeaderAsync();
        await cluster.AppendAsync(20);
        await cluster.AgreeAsync();
        Assert.All(Enumerable.Range(1, 40), number => Assert.True(cluster.Leader.History.Has(1, number)));
    }
}
