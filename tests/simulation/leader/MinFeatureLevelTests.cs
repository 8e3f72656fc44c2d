using Sched.Engine;
using Sched.Leader;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>A leader writes no command to the log that a node of the cluster's feature level cannot apply.</summary>
public sealed class MinFeatureLevelTests : IDisposable
{
    private readonly FaultFreeLeader _leader = new(level: FeatureLevels.Initial);
    private readonly List<Command> _applied = [];

    public MinFeatureLevelTests() => _leader.Applied += entry => _applied.AddRange(entry.Entry.Commands);

    public void Dispose() => _leader.Dispose();

    [Fact]
    public void A_command_is_rejected_until_the_level_is_raised() => _leader.Run(async () =>
    {
        var set = new SetKeyOverride("default", "mail", "acme", new KeyOverride(default, 2));
        await _leader.SubmitAsync("default", "mail", jobs: 1);

        var error = await Assert.ThrowsAsync<FeatureNotEnabledException>(
            () => _leader.Runtime.ProposeAsync("test", set));

        Assert.Equal(FeatureLevels.Version1, error.RequiredLevel);
        Assert.Empty(_applied.OfType<SetKeyOverride>());
        await _leader.Runtime.ProposeFeatureLevelAsync("test", FeatureLevels.Version1);
        Assert.Equal(ResultCode.Done, (await _leader.Runtime.ProposeAsync("test", set)).Result.Code);
    });

    [Fact]
    public void A_rate_limited_ack_is_rejected_alone_and_its_lease_continues() => _leader.Run(async () =>
    {
        var worker = new HoldingWorker(_leader, "mail");
        await _leader.SubmitAsync("default", "mail", jobs: 2, key: "acme");
        await worker.ConnectAsync(slots: 2);
        var (limited, succeeded) = (worker.Leases[0], worker.Leases[1]);

        var outcome = await worker.Session.AckAsync(
            FencingToken.None, 0, default, [AckOf(limited, AckType.KeyRateLimited), AckOf(succeeded, AckType.Success)]);

        Assert.Equal([limited.Token], outcome.NotEnabledTokens);
        Assert.Empty(outcome.RejectedTokens);
        Assert.Equal(succeeded.Token, Assert.Single(Assert.Single(_applied.OfType<AckRuns>()).Items).Token);
        var snoozed = await worker.Session.AckAsync(FencingToken.None, 0, default, [AckOf(limited, AckType.Snooze)]);
        Assert.Empty(snoozed.RejectedTokens);
    });

    private static AckItem AckOf(LeaseView lease, AckType type) =>
        new(lease.Run.Seq, lease.Token, type, default) { DelayMs = type == AckType.Success ? 0 : 60_000 };
}
