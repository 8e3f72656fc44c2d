using Sched.Engine;
using Sched.Leader;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>Acks share the next log entry, unless something waits for them.</summary>
public sealed class AckDelayTests : IDisposable
{
    private const string Space = JobEngine.DefaultNamespace;
    private const int Jobs = 200;

    // Longer than in production, because a commit of the fake log takes several milliseconds.
    private static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Gap = TimeSpan.FromMilliseconds(50);

    private readonly FaultFreeLeader _leader = new(maxAckDelay: MaxDelay);
    private FixedDurationWorker _worker = null!;
    private TaskCompletionSource _acked = new();
    private int _ackCount;
    private int _entryCount;

    // Sends the acks that never wait, so that the next ack does.
    public AckDelayTests()
    {
        _leader.Applied += applied =>
        {
            _entryCount++;
            if (applied.Entry.Commands.Count(static command => command is AckRuns) is > 0 and var acks)
            {
                _ackCount += acks;
                _acked.TrySetResult();
            }
        };
        _leader.Run(async () =>
        {
            _worker = await _leader.OpenAsync(Space, "mail", slots: 16, prefetch: 0, TimeSpan.FromMilliseconds(1));
            await _leader.SubmitAsync(Space, "mail", new LeaderOptions().AcksBetweenDelayTrials);
            await _leader.PauseAsync(TimeSpan.FromSeconds(2));
        });
        (_ackCount, _entryCount) = (0, 0);
    }

    [Fact]
    public void A_steady_stream_of_jobs_needs_one_entry_for_each_and_the_last_ack_times_out()
    {
        _leader.Run(async () =>
        {
            for (var i = 0; i < Jobs; i++)
            {
                await _leader.SubmitAsync(Space, "mail", 1);
                await _leader.PauseAsync(Gap);
            }

            await _leader.PauseAsync(2 * MaxDelay);
        });

        Assert.Equal(Jobs, _ackCount);
        Assert.InRange(_entryCount, Jobs, Jobs * 1.1);
    }

    [Fact]
    public void A_caller_that_waits_for_each_result_is_delayed_only_once()
    {
        var delayed = 0;
        _leader.Run(async () =>
        {
            for (var i = 0; i < Jobs; i++)
            {
                (_acked, var begun) = (new TaskCompletionSource(), _leader.Time.Elapsed);
                await _leader.SubmitAsync(Space, "mail", 1);
                await _acked.Task;
                delayed += _leader.Time.Elapsed - begun >= MaxDelay ? 1 : 0;
            }
        });

        Assert.Equal(1, delayed);
    }

    [Theory]
    [InlineData("slots")]
    [InlineData("queue limit")]
    [InlineData("key limit")]
    [InlineData("ordered key")]
    public void An_ack_that_a_job_waits_for_is_not_delayed(string cause)
    {
        var (put, one) = (new PutQueue(Space, "mail", RunPolicy.Default), new RunLimit { MaxConcurrency = 1 });
        _worker.Starts.Clear();
        _leader.Run(async () =>
        {
            await _leader.Runtime.ProposeAsync("test", cause switch
            {
                "queue limit" => put with { Limits = new QueueLimits { WholeQueue = one } },
                "key limit" => put with { Limits = new QueueLimits { PerKey = one } },
                "ordered key" => put with { Ordering = KeyOrdering.Block },
                _ => put,
            });
            _worker.Session.SetCredit(cause == "slots" ? 1 : 16, 0, 1 << 20);
            await _leader.SubmitAsync(Space, "mail", 5, key: "a");
            await _leader.PauseAsync(TimeSpan.FromSeconds(1));
        });

        Assert.Equal(5, _worker.Starts.Count);
        Assert.All(
            _worker.Starts.Zip(_worker.Starts.Skip(1), static (first, next) => next.At - first.At),
            static gap => Assert.InRange(gap, TimeSpan.FromMilliseconds(1), Gap));
    }

    public void Dispose() => _leader.Dispose();
}
