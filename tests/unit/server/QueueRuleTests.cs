using Google.Protobuf.WellKnownTypes;
using Sched.Engine;
using Sched.Server.Jobs;
using Sched.V1;
using Xunit;
using WireLimits = Sched.V1.QueueLimits;
using WireRate = Sched.V1.Rate;

namespace Sched.Tests.Server;

/// <summary>Validation and conversion of queue policies.</summary>
public sealed class QueueRuleTests
{
    public static TheoryData<string, WireLimits> Rejected => new()
    {
        { "limits.max_concurrency", new WireLimits { MaxConcurrency = -1 } },
        { "limits.max_concurrency_per_key", new WireLimits { MaxConcurrencyPerKey = 1_000_001 } },
        { "limits.rate.count", new WireLimits { Rate = new WireRate() } },
        { "limits.rate.burst", new WireLimits { Rate = new WireRate { Count = 1, Burst = -1 } } },
        { "limits.rate.period", new WireLimits { Rate = new WireRate { Count = 1, Period = new Duration() } } },
        { "limits.key_rate.period", new WireLimits { KeyRate = new WireRate { Count = 1, Period = Days(2) } } },
        {
            "limits.key_rate.burst",
            new WireLimits { KeyRate = new WireRate { Count = 1, Period = Days(1), Burst = 31 } }
        },
    };

    [Theory, MemberData(nameof(Rejected))]
    public void A_malformed_limit_is_reported(string field, WireLimits limits) =>
        Assert.Contains(
            field,
            PolicyValidator.ValidateQueueLimits("limits", limits)!.FieldViolations.Select(static each => each.Path));

    [Fact]
    public void Limits_round_trip()
    {
        var limits = new WireLimits
        {
            MaxConcurrency = 5,
            MaxConcurrencyPerKey = 1,
            Rate = new WireRate { Count = 10, Period = Days(1), Burst = 3 },
        };

        Assert.Null(PolicyValidator.ValidateQueueLimits("limits", limits));
        Assert.Equal(limits, PolicyMapper.ToMessage(PolicyMapper.ToQueueLimits(limits)));
        Assert.Null(PolicyMapper.ToMessage(PolicyMapper.ToQueueLimits(null)));
    }

    [Fact]
    public void By_default_a_rate_is_per_second_with_a_burst_of_one() =>
        Assert.Equal(new Sched.Engine.Rate(10, 1_000, 1), PolicyMapper.ToEngineRate(new WireRate { Count = 10 }));

    [Fact]
    public void A_policy_with_only_a_number_of_attempts_has_the_default_backoffs()
    {
        var rule = PolicyMapper.ToRunPolicy(new RetryPolicy { MaxAttempts = 12 });

        Assert.Equal(new RunPolicy(12, 0, 0), rule);
        Assert.Equal(new TimeSpan(21, 52, 40), TimeSpan.FromMilliseconds(PolicyMapper.ComputeRetryWindowMs(rule)));
        Assert.Equal(new RetryPolicy { MaxAttempts = 12 }, PolicyMapper.ToRetryMessage(rule));
        Assert.Null(PolicyMapper.ToRetryMessage(RunPolicy.Unset));
    }

    [Fact]
    public void A_job_can_disable_its_queues_run_timeout()
    {
        var queue = RunPolicy.Unset with { RunTimeoutMs = PolicyMapper.ToRunTimeoutMs(Days(1)) };
        var noLimit = Duration.FromTimeSpan(Timeout.InfiniteTimeSpan);
        var job = RunPolicy.Unset with { RunTimeoutMs = PolicyMapper.ToRunTimeoutMs(noLimit) };

        Assert.Null(PolicyValidator.ValidateRunTimeout("run_timeout", noLimit));
        Assert.Equal(Days(1), TimeoutOf(RunPolicy.Unset));
        Assert.Equal(noLimit, TimeoutOf(job));

        Duration? TimeoutOf(RunPolicy policy) =>
            PolicyMapper.ToRunTimeoutDuration(policy.WithQueueDefaults(queue, Rules.Rc3).RunTimeoutMs);
    }

    private static Duration Days(int days) => Duration.FromTimeSpan(TimeSpan.FromDays(days));
}
