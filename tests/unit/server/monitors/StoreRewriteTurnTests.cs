using Sched.Server.Monitors;
using Xunit;
using static Sched.V1.StoreRewrite;

namespace Sched.Tests.Server;

/// <summary>Whose turn it is to rewrite its store, when n1 leads.</summary>
public sealed class StoreRewriteTurnTests
{
    [Theory]
    [InlineData(Waiting, Waiting, Waiting, "n2")]
    [InlineData(Waiting, Waiting, Copying, "n3")]
    [InlineData(Waiting, Copying, Copying, "n2")]
    [InlineData(Copying, Waiting, Waiting, "n1")]
    [InlineData(Waiting, Blocked, Waiting, "n3")]
    [InlineData(Waiting, Finishing, Unspecified, "n1")]
    public void A_copy_continues_and_the_leader_goes_last(
        V1.StoreRewrite n1, V1.StoreRewrite n2, V1.StoreRewrite n3, string next) =>
        Assert.Equal(next, StoreRewriteMonitor.ChooseNext([Report("n3", n3), Report("n2", n2), Report("n1", n1)]));

    [Fact]
    public void The_oldest_store_goes_first_so_that_no_member_starves() => Assert.Equal(
        "n1", StoreRewriteMonitor.ChooseNext([Report("n2", Waiting, generation: 7), Report("n1", Waiting)]));

    private static V1.NodeReport Report(string name, V1.StoreRewrite state, long generation = 0) =>
        new() { Name = name, IsLeader = name == "n1", StoreRewrite = state, StoreGeneration = generation };
}
