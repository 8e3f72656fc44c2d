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
        var stream = WelcomedStream();

        stream.Send(KeyedLeases(1, "a"));

        var ack = stream.Next(Kind.Ack).Ack.Items.Single();
        Assert.Equal((expected, 7_200_000L, "429"), (ack.Kind, ack.DelayMs, ack.Error));
        Kill(worker);
    }

    [Fact]
    public void A_rate_limit_below_its_feature_level_fails_the_attempt_and_releases_the_withheld_jobs()
    {
        var worker = Run(
            static (_, _) => ValueTask.FromResult(JobResult.RateLimited(TimeSpan.FromMinutes(1))),
            static options => options with { Slots = 1 });
        var stream = WelcomedStream();
        stream.Send(KeyedLeases(1, "a", "a"));
        var rejected = new RejectedAck { FencingToken = 1, Reason = ErrorReasons.FeatureNotEnabled };

        stream.Answer(stream.Next(Kind.Ack).Ack, rejected);

        var ack = stream.Next(Kind.Ack).Ack;
        Assert.Equal((1, AckKind.AckRetry), (ack.Items.Single().FencingToken, ack.Items[0].Kind));
        Assert.Contains("schedctl cluster finalize", ack.Items[0].Error, StringComparison.Ordinal);
        stream.Answer(ack);
        Assert.Equal(2, stream.Next(Kind.Release).Release.Items.Single().FencingToken);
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
        var stream = WelcomedStream();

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

    private FakeWorkerStream WelcomedStream()
    {
        var stream = _cluster.NextStream();
        stream.Welcome();
        return stream;
    }
}
