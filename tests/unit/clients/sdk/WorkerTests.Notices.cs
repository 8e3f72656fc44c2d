using Microsoft.Extensions.Logging;
using Sched.Sdk;
using Sched.Tests.Fakes;
using Sched.V1;
using Xunit;
using Kind = Sched.V1.WorkerMessage.KindOneofCase;

namespace Sched.Tests.Sdk;

/// <content>Lease notices from the server, and handler progress reports.</content>
public sealed partial class WorkerTests
{
    [Fact]
    public void The_hello_names_the_types_that_have_handlers()
    {
        JobHandler handler = static (_, _) => ValueTask.FromResult(JobResult.Success());
        var worker = new JobWorker(NewOptions()).On("bill", handler).On("mail", handler).RunAsync(_stop.Token);
        var stream = _cluster.NextStream();

        Assert.Equal(["bill", "mail"], stream.Welcome().JobTypes);
        Stop(worker, stream);
    }

    [Fact]
    public void A_worker_that_finds_no_node_warns_once()
    {
        var worker = Run(static (_, _) => ValueTask.FromResult(JobResult.Success()));
        for (var attempt = 0; attempt < 3; attempt++)
        {
            NextStreamInTime().End();
        }

        var last = NextStreamInTime();
        last.Welcome();
        Stop(worker, last);
        Assert.Single(_log.Events, static e => e.Is(LogLevel.Warning, "Disconnected"));
    }

    [Fact]
    public void The_success_of_a_handler_with_an_expired_lease_is_still_sent()
    {
        var reason = StopReason.None;
        var worker = Run(async (job, cancelled) =>
        {
            await cancelled.WaitAsync();
            reason = job.StopReason;
            return JobResult.Success();
        });
        var stream = _cluster.NextStream();
        stream.Welcome();
        stream.Send(Leases(1, 2));
        stream.Next(Kind.Started);
        stream.Send(Notice(1, LeaseNoticeKind.LeaseExpired));
        var item = stream.Next(Kind.Ack).Ack.Items.Single();
        Assert.Equal((1, AckKind.AckSuccess, ""), ((int)item.FencingToken, item.Kind, item.Session));
        Assert.Equal(StopReason.LeaseLost, reason);
        Kill(worker);
    }

    [Fact]
    public void A_handler_stopped_by_lease_expiry_sends_no_ack()
    {
        var worker = Run(async (_, cancelled) =>
        {
            await Task.Delay(Timeout.Infinite, cancelled);
            return JobResult.Success();
        });
        var stream = _cluster.NextStream();
        stream.Welcome();
        stream.Send(Leases(1, 1));
        stream.Next(Kind.Started);
        stream.Send(Notice(1, LeaseNoticeKind.LeaseExpired));
        Assert.Equal("lost 1", NextWith("lost"));
        _stop.Cancel();
        Assert.Equal(Kind.Goodbye, stream.Next(Kind.Ack, Kind.Release, Kind.Goodbye).KindCase);
        stream.End();
        _pump.Run(worker);
    }

    [Fact]
    public void A_waiting_job_is_dropped_when_its_lease_expires()
    {
        var worker = Run(
            async (_, cancelled) =>
            {
                await cancelled.WaitAsync();
                return JobResult.Release("stopped");
            },
            options => options with { Slots = 1 });
        var stream = _cluster.NextStream();
        stream.Welcome();
        stream.Send(Leases(1, 3));
        Assert.Equal([1], stream.Next(Kind.Started).Started.Tokens);
        stream.Send(Notice(2, LeaseNoticeKind.LeaseExpired));
        stream.Send(Notice(1, LeaseNoticeKind.Revoked));
        Assert.Equal([3], stream.Next(Kind.Started).Started.Tokens);
        Kill(worker);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(0)]
    public void A_job_is_returned_if_a_revoked_handler_still_occupies_its_slot(int? prefetch)
    {
        var gate = new TaskCompletionSource();
        var worker = Run(
            async (_, _) =>
            {
                await gate.Task;
                return JobResult.Success();
            },
            options => options with { Slots = 1, Prefetch = prefetch });
        var stream = _cluster.NextStream();
        stream.Welcome();
        stream.Send(Leases(1, 1));
        stream.Next(Kind.Started);
        stream.Send(Notice(1, LeaseNoticeKind.Revoked));
        stream.Send(Leases(2, 1));
        _pump.RunAll();

        _time.Advance(TimeSpan.FromMilliseconds(250));

        var release = stream.Next(Kind.Release).Release;
        var item = release.Items.Single();
        Assert.Equal((2, false, true), (item.FencingToken, item.Started, release.Prefetched));
        gate.SetResult();
        Kill(worker);
    }

    [Fact]
    public void A_recall_returns_waiting_jobs_of_the_named_queues()
    {
        var gate = new TaskCompletionSource();
        var worker = Run(
            async (_, _) =>
            {
                await gate.Task;
                return JobResult.Success();
            },
            options => options with { Slots = 1 });
        var stream = _cluster.NextStream();
        stream.Welcome();
        stream.Send(Leases(1, 2));
        var others = Leases(11, 1);
        others.Leases.Queue = "other";
        stream.Send(others);
        Assert.Equal([1], stream.Next(Kind.Started).Started.Tokens);
        stream.Send(new ServerMessage { Recall = new Recall { Queues = { "q", "third" } } });
        var release = stream.Next(Kind.Release).Release;
        Assert.Equal((2L, true), (release.Items.Single().FencingToken, release.Prefetched));
        gate.SetResult();
        Assert.Equal([11], stream.Next(Kind.Started).Started.Tokens);

        // If the release was lost, the server sends the lease again, and the worker releases it again.
        stream.Send(Leases(2, 1));
        Assert.Equal(2, stream.Next(Kind.Release).Release.Items.Single().FencingToken);
        Kill(worker);
    }

    [Fact]
    public void A_recall_with_tokens_returns_only_the_listed_jobs_that_wait()
    {
        var gate = new TaskCompletionSource();
        var worker = Run(
            async (_, _) =>
            {
                await gate.Task;
                return JobResult.Success();
            },
            options => options with { Slots = 1 });
        var stream = _cluster.NextStream();
        stream.Welcome();
        stream.Send(Leases(1, 3));
        Assert.Equal([1], stream.Next(Kind.Started).Started.Tokens);

        stream.Send(new ServerMessage { Recall = new Recall { Queues = { "q" }, Tokens = { 1, 2, 99 } } });

        Assert.Equal(2, stream.Next(Kind.Release).Release.Items.Single().FencingToken);
        gate.SetResult();
        Assert.Equal([3], stream.Next(Kind.Started).Started.Tokens);
        Kill(worker);
    }

    [Fact]
    public void A_drained_worker_releases_waiting_jobs_and_exits_when_the_rest_finish()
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
        stream.Send(Leases(1, 2));
        Assert.Equal([1], stream.Next(Kind.Started).Started.Tokens);

        stream.Send(new ServerMessage { Drain = new Drain() });

        Assert.Equal(2, stream.Next(Kind.Release).Release.Items.Single().FencingToken);

        // Unlike a stop, a drain has no timeout.
        Pass(90);
        Assert.False(worker.IsCompleted);
        gate.SetResult();
        stream.Answer(stream.Next(Kind.Ack).Ack);
        stream.Next(Kind.Goodbye);
        stream.End();
        _pump.Run(worker);
    }

    [Fact]
    public void Only_the_newest_progress_is_sent_once_a_second()
    {
        var gate = new TaskCompletionSource();
        var worker = Run(async (job, cancelled) =>
        {
            for (var i = 0; i <= 1_000; i++)
            {
                job.ReportProgress(i, $"line {i}");
            }

            await gate.Task;
            job.ReportProgress(-1, new string('x', 255) + "\U0001F600");
            await Task.Delay(Timeout.Infinite, cancelled);
            return JobResult.Success();
        });
        var stream = _cluster.NextStream();
        stream.Welcome();
        stream.Send(Leases(1, 1));
        var progress = stream.Next(Kind.Progress).Progress;
        Assert.Equal((1, 100, "line 1000"), ((int)progress.FencingToken, progress.Percent, progress.Note));
        gate.SetResult();
        Assert.False(stream.HasNext(Kind.Progress));
        Pass(1);
        progress = stream.Next(Kind.Progress).Progress;
        Assert.Equal((0, new string('x', 255)), (progress.Percent, progress.Note));
        Kill(worker);
    }

    [Fact]
    public void Progress_never_delays_an_ack_and_is_never_sent_after_it()
    {
        var worker = Run(async (job, cancelled) =>
        {
            job.ReportProgress(50);
            await Task.Delay(job.FencingToken == 1 ? Timeout.InfiniteTimeSpan : TimeSpan.Zero, _time, cancelled);
            return JobResult.Success();
        });
        var stream = _cluster.NextStream();
        stream.Welcome();
        stream.Send(Leases(1, 2));
        Assert.Equal(Kind.Ack, stream.Next(Kind.Ack, Kind.Progress).KindCase);
        Assert.Equal(1, stream.Next(Kind.Progress).Progress.FencingToken);
        Assert.False(stream.HasNext(Kind.Progress));
        Kill(worker);
    }
}
