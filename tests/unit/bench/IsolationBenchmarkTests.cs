using Sched.ClusterBench.Isolation;
using Xunit;

namespace Sched.Tests.Jepsen;

public sealed class IsolationBenchmarkTests
{
    [Fact]
    public void Every_RPC_that_a_namespace_token_may_call_has_a_request() =>
        Assert.Empty(NoisyRequests.ListMethodsWithoutRequest());

    [Theory]
    [InlineData("SubmitJob", true)]
    [InlineData("Work", true)]
    [InlineData("GetCurrentToken", true)]
    [InlineData("CreateToken", false)]
    [InlineData("Backup", false)]
    public void Only_RPCs_that_need_a_cluster_role_are_left_out(string rpc, bool isFlooded) =>
        Assert.Equal(isFlooded, NoisyRequests.Methods.Any(method => method.Name == rpc));
}
