using System.Text;
using Sched.Engine;
using Xunit;
using static Sched.Tests.Engine.FamilyCommands;
using static Sched.Tests.Engine.KeyedEngine;

namespace Sched.Tests.Engine;

/// <summary>A job that a call sends again gets its first final answer.</summary>
public sealed class RetriedCallTests : IDisposable
{
    private static readonly NewJob Contested = Named("a", UniqueJob(UniqueConflict.Reject));

    private readonly KeyedEngine _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData(7, 0, ResultCode.UniqueConflict)]
    [InlineData(7, RetentionPolicy.HourMs, ResultCode.Done)]
    [InlineData(8, 0, ResultCode.Done)]
    [InlineData(0, 0, ResultCode.Done)]
    public void A_conflict_lasts_for_an_hour_within_its_call(long call, long afterMs, ResultCode expected)
    {
        var holder = _cluster.StartJob(UniqueJob(UniqueConflict.Reject));
        Assert.Equal([ResultCode.UniqueConflict, ResultCode.Done], Submit(7, Contested, Named("b", Job(""))));
        _cluster.AckLease(holder, AckType.Success);
        _cluster.Restart();
        _cluster.ClockMs += afterMs;

        Assert.Equal([ResultCode.Duplicate, expected], Submit(call, Named("b", Job("")), Contested));
    }

    [Fact]
    public void A_rejection_by_a_quota_is_decided_again()
    {
        _cluster.SetQuotas(new NamespaceLimits { Jobs = 1 });
        var running = _cluster.StartJob();
        Assert.Equal([ResultCode.JobQuota], Submit(7, Contested));

        _cluster.AckLease(running, AckType.Success);

        Assert.Equal([ResultCode.Done], Submit(7, Contested));
    }

    private static NewJob Named(string id, NewJob job) => job with { Id = Encoding.UTF8.GetBytes(id) };

    private IEnumerable<ResultCode> Submit(long call, params NewJob[] jobs) =>
        _cluster.Apply(new SubmitJobs(Namespace, ["q"], jobs) { Call = call }).Items.Select(static item => item.Code);
}
