using Sched.Sdk;
using Sched.Tests.Fakes;
using Sched.V1;
using Xunit;
using Kind = Sched.V1.WorkerMessage.KindOneofCase;

namespace Sched.Tests.Sdk;

/// <content>Handlers that report a rate limit.</content>
public sealed partial class WorkerTests
{
    [Theory]
    [InlineData(false, AckKind.AckKeyRateLimited)]
    [InlineData(true, AckKind.AckQueueRateLimited)]
    public void A_rate_limit_until_a_time_is_acked_with_its_scope_and_delay(bool wholeQueue, AckKind expected)
    {
        var worker = Run((_, _) =>
            ValueTask.FromResult(JobResult.RateLimited(_time.GetUtcNow().AddHours(2), wholeQueue, "429")));
        var stream = WelcomeAtFeatureLevel(2);

        stream.Send(KeyedLeases(1, "a"));

        var ack = stream.Next(Kind.Ack).Ack.Items.Single();
        Assert.Equal((expected, 7_200_000L, "429"), (ack.Kind, ack.DelayMs, ack.Error));
        Kill(worker);
    }

    [Fact]
    public void Rate_limits_are_snoozes_with_one_warning_until_the_feature_level_rises()
    {
        var worker = Run(static (_, _) => ValueTask.FromResult(JobResult.RateLimited(TimeSpan.FromHours(2))));
        var stream = WelcomeAtFeatureLevel(0);
        (AckKind, long) RunJob(long token)
        {
            stream.Send(KeyedLeases(token, "a"));
            var block = stream.Next(Kind.Ack).Ack;
            stream.Answer(block);
            return (block.Items[0].Kind, block.Items[0].DelayMs);
        }

        Assert.Equal((AckKind.AckSnooze, 3_600_000L), RunJob(1));
        Assert.Equal((AckKind.AckSnooze, 3_600_000L), RunJob(2));
        stream.Send(new ServerMessage { KeepAlive = new KeepAliveAck { FeatureLevel = 2 } });
        Assert.Equal((AckKind.AckKeyRateLimited, 7_200_000L), RunJob(3));

        Assert.Single(_log.Events, static each => each.Name == "RateLimitSnoozed");
        Kill(worker);
    }

    [Fact]
    public void An_unconfirmed_rate_limit_is_resent_as_a_snooze_to_a_cluster_at_a_lower_feature_level()
    {
        var worker = Run(static (_, _) => ValueTask.FromResult(JobResult.RateLimited(TimeSpan.FromMinutes(1))));
        var stream = WelcomeAtFeatureLevel(2);
        stream.Send(KeyedLeases(1, "a"));
        stream.Next(Kind.Ack);

        stream.End();
        var next = NextStreamInTime();
        next.Welcome();

        Assert.Equal(AckKind.AckSnooze, next.Next(Kind.Ack).Ack.Items.Single().Kind);
        Kill(worker);
    }

    [Theory]
    [InlineData(false, new long[] { 2, 11 })]
    [InlineData(true, new long[] { 2, 3, 11 })]
    public void Jobs_that_a_rate_limit_will_pause_are_released_unstarted_after_its_ack(bool wholeQueue, long[] released)
    {
        var started = new List<long>();
        var worker = Run(
            (job, _) =>
            {
                started.Add(job.FencingToken);
                return ValueTask.FromResult(
                    job.Key == "a" ? JobResult.RateLimited(TimeSpan.FromMinutes(1), wholeQueue) : JobResult.Success());
            },
            static options => options with { Slots = 1 });
        var stream = WelcomeAtFeatureLevel(2);

        stream.Send(KeyedLeases(1, "a", "a", "b"));
        var ack = stream.Next(Kind.Ack, Kind.Release).Ack;
        Assert.NotNull(ack);
        stream.Send(KeyedLeases(11, "a"));
        _pump.RunAll();
        Assert.False(stream.HasNext(Kind.Release));
        stream.Answer(ack);

        var release = stream.Next(Kind.Release).Release;
        Assert.True(release.Prefetched);
        Assert.Equal(released, release.Items.Select(static item => item.FencingToken));
        long[] leased = [1, 2, 3, 11];
        Assert.Equal(leased.Except(released), started);
        Kill(worker);
    }

    private static ServerMessage KeyedLeases(long firstToken, params string[] keys)
    {
        var message = Leases(firstToken, keys.Length);
        foreach (var (lease, key) in message.Leases.Leases.Zip(keys))
        {
            lease.Key = key;
        }

        return message;
    }

    private FakeWorkerStream WelcomeAtFeatureLevel(int level)
    {
        var stream = _cluster.NextStream();
        stream.Next(Kind.Hello);
        var welcome = new Welcome { Session = "s-1", TtlMs = 15_000, FeatureLevel = level };
        stream.Send(new ServerMessage { Welcome = welcome });
        return stream;
    }
}
