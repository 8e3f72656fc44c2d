using Sched.Engine;
using Sched.Server.Auth;
using Sched.Server.Requests;
using Sched.Testing;
using Sched.Tests.Simulation.Alerts;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

public sealed class TokenLookupTests
{
    [Fact]
    public void A_token_that_a_node_has_yet_to_apply_does_not_count_as_revoked()
    {
        using var leader = new FaultFreeLeader();
        var tokens = new TokenLookup(AlertingCluster.NewNode(leader, new MemoryStore(), ["n1"]).Replica);
        var principal = new Principal(new V1.Token { Id = 1 });
        Assert.True(tokens.IsPrincipalValid(principal));

        leader.Run(() => leader.Runtime.ProposeAsync("test", new CreateToken("app", new byte[32], default)));
        leader.Run(() => leader.Runtime.ProposeAsync("test", new RevokeTokens("app", 1)));

        Assert.Empty(leader.Read(static engine => engine.Cluster.ApiTokens));
        Assert.False(tokens.IsPrincipalValid(principal));
    }
}
