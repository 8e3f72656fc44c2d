using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>An idle cluster releases the expired payloads of dead jobs promptly.</summary>
public sealed class PayloadExpiryTests : IDisposable
{
    private const long RetentionMs = Limits.DefaultFailureRetentionHours * RetentionPolicy.HourMs;

    private readonly NearLimitEngine _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void A_backlog_of_expired_payloads_keeps_time_advancing()
    {
        Kill(3_500);

        AdvanceTo(RetentionMs);
        while (_cluster.Engine.DueRunQueries.NextDueMs != long.MaxValue)
        {
            AdvanceTo(_cluster.Engine.DueRunQueries.NextDueMs);
        }

        Assert.Equal(0, _cluster.Engine.Queues.GetView(1).DeadCount);
        Assert.InRange(_cluster.ClockMs, RetentionMs, RetentionMs + 10);
    }

    [Fact]
    public void One_idle_step_visits_thousands_of_queues()
    {
        Kill(1);
        for (var i = 0; i < 5_000; i++)
        {
            _cluster.Apply(new PutQueue("default", $"q{i}", RunPolicy.Default));
        }

        AdvanceTo(RetentionMs - 60_000);
        AdvanceTo(RetentionMs);

        Assert.Equal(0, _cluster.Engine.Queues.GetView(1).DeadCount);
    }

    private void AdvanceTo(long ms)
    {
        _cluster.ClockMs = ms;
        _cluster.Apply(new AdvanceTime(ms));
    }

    private void Kill(int jobs)
    {
        _cluster.Apply(new PutQueue("default", "q", new RunPolicy(1, 100, 100)));
        for (var i = 0; i < jobs; i++)
        {
            var seq = _cluster.Submit(1).Items[0].RunSeq;
            _cluster.Grant();
            var ack = new AckItem(seq, _cluster.Effects.GrantedLeases[0].FirstToken, AckType.Fail, default);
            _cluster.Apply(new AckRuns(1, default, 0, default, [ack]));
        }

        Assert.Equal(jobs, _cluster.Engine.Queues.GetView(1).DeadCount);
    }
}
