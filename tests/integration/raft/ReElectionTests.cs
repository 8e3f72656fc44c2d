using Sched.Engine.Applier;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Integration.Raft;

/// <summary>A sole member commits without peers, so it can outrun the Raft library's transition to leader.</summary>
public sealed class ReElectionTests
{
    private static readonly ClusterSettings Alone = new() { Size = 1, ElectionTimeoutMs = 15 };

    [Fact]
    public async Task A_sole_member_leads_if_its_first_entry_is_applied_while_it_is_still_a_candidate()
    {
        await using var cluster = await TestCluster.StartAsync(Alone with { ElectionTimeoutMs = 600 });
        var node = cluster.Nodes[0];
        node.Hooks.OnElectionWon = index => node.Node.WaitForAppliedAsync(index, TestContext.Current.CancellationToken);

        await ReElectAsync(node, 1);
    }

    [Fact]
    public async Task A_sole_member_leads_after_each_of_200_elections()
    {
        await using var cluster = await TestCluster.StartAsync(Alone);

        for (var round = 1; round <= 200; round++)
        {
            await ReElectAsync(cluster.Nodes[0], round);
        }
    }

    private static async Task ReElectAsync(TestNode node, int round)
    {
        var before = node.Node.Term;
        await Eventually.Holds(() => node.Led.Contains(before), "the current term is announced");
        await node.Node.SuspendCandidacyAsync(TestContext.Current.CancellationToken);
        await node.Node.ResumeCandidacyAsync(TestContext.Current.CancellationToken);

        await Eventually.Holds(() => node.Led.Max() > before, $"election {round} is announced");
        Assert.Equal(ProposalOutcome.Applied, await node.ProposeAsync(RecordingState.Entry(1, round, 0)));
        Assert.DoesNotContain(node.Led.Max(), node.Ended);
    }
}
