using System.Diagnostics;
using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>
/// A block of plain leases is stored compactly, and is expanded to one table row per lease when a command changes one
/// of its jobs. The expansion must take linear time.
/// </summary>
public sealed class PlainLeaseCostTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public void A_cancel_among_many_lease_blocks_costs_less_than_granting_them()
    {
        const int Sessions = 75;
        const int Blocks = 4_000;
        using var cluster = new NearLimitEngine();
        var granting = Stopwatch.StartNew();
        for (var i = 0UL; i < Sessions; i++)
        {
            var session = (uint)cluster.Apply(new OpenSession(new SessionId(2, i), "default", ["q"], 60_000, "w"))
                .ReturnValue;
            for (var block = 0; block < Blocks; block++)
            {
                cluster.Submit(1);
                cluster.Apply(new GrantLeases(session, Blocks, Blocks, long.MaxValue));
            }
        }

        granting.Stop();
        Assert.Equal(Sessions * Blocks, cluster.Engine.Sessions.LeasedCount);

        var cancelling = Stopwatch.StartNew();
        cluster.Apply(new CancelJobs("default", [new JobRef(JobIds.FormatFromSeq(1))], Force: false));

        Assert.InRange(cancelling.Elapsed, TimeSpan.Zero, granting.Elapsed);
    }
}
