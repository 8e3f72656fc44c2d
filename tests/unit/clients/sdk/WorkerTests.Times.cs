using Microsoft.Extensions.Logging;
using Sched.Sdk;
using Sched.Tests.Fakes;
using Sched.V1;
using Xunit;
using Kind = Sched.V1.WorkerMessage.KindOneofCase;

namespace Sched.Tests.Sdk;

/// <content>Run timeouts, and leases too close to expiry to start a handler.</content>
public sealed partial class WorkerTests
{
    [Fact]
    public void A_handler_that_exceeds_its_run_timeout_is_cancelled_and_fails()
    {
        var reason = StopReason.None;
        var worker = Run(async (job, cancelled) =>
        {
            Assert.Equal(TimeSpan.FromSeconds(5), job.RunTimeout);
            using var _ = cancelled.Register(() => reason = job.StopReason);
            await Task.Delay(Timeout.Infinite, cancelled);
            return JobResult.Success();
        });
        var stream = NextLivingStream();
        stream.Send(Limited(Leases(1, 1), runTimeoutSeconds: 5, leftSeconds: 10));
        stream.Next(Kind.Started);
        Pass(4.9);
        Assert.Equal(StopReason.None, reason);
        Pass(0.1);
        Assert.Equal(StopReason.RunTimeout, reason);
        var item = stream.Next(Kind.Ack).Ack.Items.Single();
        Assert.Equal(AckKind.AckRetry, item.Kind);
        Assert.Matches(@"^RUN_TIMEOUT: .*\b5 s\b", item.Error);
        Kill(worker);
    }

    // The node wrote the lease right after the hello had arrived. It may wait for five seconds in all.
    [Theory]
    [InlineData(4.9, Kind.Started)]
    [InlineData(5.1, Kind.Release)]
    public void The_time_that_a_lease_spent_in_the_network_counts(double delaySeconds, Kind expected)
    {
        var worker = Run(static (_, _) => ValueTask.FromResult(JobResult.Success()));
        var stream = NextLivingStream();
        var leases = Limited(Leases(1, 1), runTimeoutSeconds: 5, leftSeconds: 10);
        leases.Leases.StreamTimeMs = 1;
        Pass(delaySeconds);

        stream.Send(leases);

        Assert.Equal(expected, stream.Next(expected).KindCase);
        Kill(worker);
    }

    [Fact]
    public void A_handler_that_starts_late_gets_its_full_run_timeout()
    {
        var threads = new PumpedScheduler();
        var reason = StopReason.None;
        var worker = Run(
            async (job, cancelled) =>
            {
                using var _ = cancelled.Register(() => reason = job.StopReason);
                await Task.Delay(Timeout.Infinite, cancelled);
                return JobResult.Success();
            },
            options => options with { HandlerScheduler = threads });
        var stream = NextLivingStream();
        stream.Send(Limited(Leases(1, 1), runTimeoutSeconds: 5, leftSeconds: 10));
        stream.Next(Kind.Started);
        Pass(3);
        threads.RunAll();
        Pass(4.9);
        threads.RunAll();
        Assert.Equal(StopReason.None, reason);
        Pass(0.1);
        threads.RunAll();
        Assert.Equal(StopReason.RunTimeout, reason);
        Kill(worker);
    }

    [Fact]
    public void A_job_whose_handler_gets_no_thread_in_time_is_released_without_running()
    {
        var threads = new PumpedScheduler();
        var isCalled = false;
        var worker = Run(
            (_, _) =>
            {
                isCalled = true;
                return ValueTask.FromResult(JobResult.Success());
            },
            options => options with { HandlerScheduler = threads });
        var stream = NextLivingStream();
        stream.Send(Limited(Leases(1, 1), runTimeoutSeconds: 5, leftSeconds: 10));
        stream.Next(Kind.Started);
        Pass(15);
        Assert.Equal(1, stream.Next(Kind.Release).Release.Items.Single().FencingToken);
        threads.RunAll();
        _pump.RunAll();
        Assert.False(isCalled);
        Kill(worker);
    }

    [Fact]
    public void An_ack_within_the_grace_period_counts()
    {
        var worker = Run(async (job, cancelled) =>
        {
            await cancelled.WaitAsync();
            return job.FencingToken == 1 ? JobResult.Success("all the same"u8) : JobResult.Retry("half of it");
        });
        var stream = NextLivingStream();
        stream.Send(Limited(Leases(1, 2), runTimeoutSeconds: 5, leftSeconds: 10));
        Pass(5);
        var first = stream.Next(Kind.Ack).Ack;
        stream.Answer(first);
        AckItem[] items = [.. first.Items, .. first.Items.Count == 2 ? [] : stream.Next(Kind.Ack).Ack.Items];
        Assert.Equal((AckKind.AckSuccess, "all the same"), (items[0].Kind, items[0].Result.ToStringUtf8()));
        Assert.Matches(@"^RUN_TIMEOUT: .*\b5 s\b.* half of it$", items[1].Error);
        Kill(worker);
    }

    [Fact]
    public void A_handler_that_ignores_its_token_fails_after_ten_seconds_and_keeps_a_slot_that_is_not_replaced()
    {
        var gate = new TaskCompletionSource();
        var worker = Run(
            async (_, _) =>
            {
                await gate.Task;
                return JobResult.Success();
            },
            options => options with { MaxLostSlots = 0 });
        var stream = NextLivingStream();
        Assert.Equal(4, stream.Next(Kind.Credit).Credit.Slots);
        stream.Send(Limited(Leases(1, 1), runTimeoutSeconds: 5, leftSeconds: 10));
        Pass(14.9);
        Assert.DoesNotContain(_log.Lines, static line => line.Contains("job-1", StringComparison.Ordinal));
        Pass(0.1);
        WorkerMessage[] said = [stream.Next(Kind.Credit, Kind.Ack), stream.Next(Kind.Credit, Kind.Ack)];
        Assert.Equal(3, said.Single(static message => message.Credit is not null).Credit.Slots);
        var ack = said.Single(static message => message.Ack is not null).Ack;
        Assert.StartsWith("RUN_TIMEOUT", ack.Items.Single().Error, StringComparison.Ordinal);
        Assert.Contains(
            _log.Events, static e => e.Is(LogLevel.Warning, "StillRuns", "Id=job-1", "Type=t", "Grace=00:00:10"));
        stream.Answer(ack);

        // The late success sends no second ack, but frees the slot.
        gate.SetResult();
        Assert.Equal(4, stream.Next(Kind.Credit).Credit.Slots);
        Assert.False(stream.HasNext(Kind.Ack));
        Stop(worker, stream);
    }

    [Fact]
    public void A_worker_replaces_lost_slots_up_to_its_limit_and_then_requests_no_more_jobs()
    {
        var gate = new TaskCompletionSource();
        var worker = Run(
            async (_, _) =>
            {
                await gate.Task;
                return JobResult.Success();
            },
            options => options with { Slots = 1, MaxLostSlots = 1 });
        var stream = NextLivingStream();
        Assert.Equal((1, 8), SlotsOf(stream.Next(Kind.Credit)));
        stream.Send(Limited(Leases(1, 1), runTimeoutSeconds: 5, leftSeconds: 10));
        Assert.Equal([1], stream.Next(Kind.Started).Started.Tokens);
        Pass(15);
        stream.Answer(stream.Next(Kind.Ack).Ack);
        Assert.Contains(_log.Events, static e => e.Is(LogLevel.Warning, "SlotReplaced", "Id=job-1", "Lost=1"));

        stream.Send(Limited(Leases(2, 1), runTimeoutSeconds: 5, leftSeconds: 10));
        Assert.Equal([2], stream.Next(Kind.Started).Started.Tokens);
        Pass(15);
        Assert.Equal((0, 0), SlotsOf(stream.Next(Kind.Credit)));
        gate.SetResult();
        Assert.Equal((1, 8), SlotsOf(stream.Next(Kind.Credit)));
        Kill(worker);
    }

    [Fact]
    public void A_hung_handler_that_returns_does_not_free_the_slot_that_replaced_its_own()
    {
        TaskCompletionSource[] gates = [new(), new(), new()];
        var started = 0;
        var worker = Run(
            async (_, _) =>
            {
                await gates[started++].Task;
                return JobResult.Success();
            },
            options => options with { Slots = 1 });
        var stream = NextLivingStream();
        stream.Send(Limited(Leases(1, 1), runTimeoutSeconds: 5, leftSeconds: 10));
        Pass(15);
        stream.Send(Leases(2, 2));
        Pass(0.1);
        Assert.Equal(2, started);

        gates[0].SetResult();
        Pass(0.1);

        Assert.Equal(2, started);
        Kill(worker);
    }

    [Fact]
    public void A_waiting_job_is_returned_when_its_lease_is_too_short_for_a_full_run()
    {
        var gate = new TaskCompletionSource();
        var worker = Run(
            async (_, _) =>
            {
                await gate.Task;
                return JobResult.Success();
            },
            options => options with { Slots = 1 });
        var stream = NextLivingStream();
        stream.Send(Limited(Leases(1, 2), runTimeoutSeconds: 10, leftSeconds: 13));
        Assert.Equal([1], stream.Next(Kind.Started).Started.Tokens);
        Pass(2.9);
        Assert.False(stream.HasNext(Kind.Release));
        Pass(0.1);
        Assert.Equal(2, stream.Next(Kind.Release).Release.Items.Single().FencingToken);
        gate.SetResult();
        stream.Answer(stream.Next(Kind.Ack).Ack);
        Stop(worker, stream);
    }

    [Fact]
    public void A_job_without_a_free_slot_for_30_s_is_returned()
    {
        var gate = new TaskCompletionSource();
        var worker = Run(
            async (job, _) =>
            {
                Assert.Equal(Timeout.InfiniteTimeSpan, job.RunTimeout);
                await gate.Task;
                return JobResult.Success();
            },
            options => options with { Slots = 1 });
        var stream = NextLivingStream();
        stream.Send(Leases(1, 2));
        Assert.Equal([1], stream.Next(Kind.Started).Started.Tokens);
        Pass(29.9);
        Assert.False(stream.HasNext(Kind.Release));
        Pass(0.1);
        var item = stream.Next(Kind.Release).Release.Items.Single();
        Assert.Equal((2, false), (item.FencingToken, item.Started));
        gate.SetResult();
        stream.Answer(stream.Next(Kind.Ack).Ack);
        Stop(worker, stream);
    }

    [Fact]
    public void After_a_stall_the_credit_shrinks_first_and_only_jobs_without_a_slot_are_returned()
    {
        var gate = new TaskCompletionSource();
        var worker = Run(
            async (job, _) =>
            {
                await (job.FencingToken == 1 ? Task.CompletedTask : gate.Task);
                return JobResult.Success();
            },
            options => options with { Slots = 2, Prefetch = null });
        var stream = NextLivingStream();
        stream.Send(Leases(1, 5));
        stream.Answer(stream.Next(Kind.Ack).Ack);
        Pass(0.2);
        Assert.False(stream.HasNext(Kind.Release));

        Pass(0.1);

        Assert.Equal((2, 0), SlotsOf(stream.Next(Kind.Credit, Kind.Release)));
        var release = stream.Next(Kind.Release).Release;
        Assert.True(release.Prefetched);
        Assert.Equal([4, 5], release.Items.Select(static item => item.FencingToken));
        gate.SetResult();
        Kill(worker);
    }

    [Fact]
    public void A_handler_without_a_run_timeout_is_not_stopped()
    {
        var gate = new TaskCompletionSource();
        var stopped = CancellationToken.None;
        var worker = Run(async (_, cancelled) =>
        {
            stopped = cancelled;
            await gate.Task;
            return JobResult.Success();
        });
        var stream = NextLivingStream();
        stream.Send(Leases(1, 1));
        Assert.Equal([1], stream.Next(Kind.Started).Started.Tokens);
        for (var minute = 0; minute < 60; minute++)
        {
            Pass(60);
        }

        Assert.True(stopped.CanBeCanceled);
        Assert.False(stopped.IsCancellationRequested);
        gate.SetResult();
        stream.Answer(stream.Next(Kind.Ack).Ack);
        Stop(worker, stream);
    }

    [Fact]
    public void A_lease_too_short_for_a_full_run_is_returned()
    {
        var worker = Run((_, _) => throw new InvalidOperationException("It was started."));
        var stream = NextLivingStream();
        stream.Send(Limited(Leases(1, 1), runTimeoutSeconds: 10, leftSeconds: 9.999));
        Assert.Equal(
            Kind.Release, stream.Next(Kind.Started, Kind.Release).KindCase);
        Stop(worker, stream);
    }

    private static (int Slots, int Prefetch) SlotsOf(WorkerMessage message) =>
        (message.Credit.Slots, message.Credit.Prefetch);

    private static ServerMessage Limited(ServerMessage leases, double runTimeoutSeconds, double leftSeconds)
    {
        foreach (var lease in leases.Leases.Leases)
        {
            lease.RunTimeoutMs = (long)(runTimeoutSeconds * 1_000);
            lease.RemainingMs = (long)(leftSeconds * 1_000);
        }

        return leases;
    }

    /// <summary>
    /// Returns a stream that acknowledges keep-alives, so that the session survives as time advances.
    /// </summary>
    private FakeWorkerStream NextLivingStream()
    {
        var stream = _cluster.NextStream();
        stream.AcknowledgesKeepAlives = true;
        stream.Welcome();
        return stream;
    }
}
