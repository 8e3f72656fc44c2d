using Grpc.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Sched.Sdk;
using Sched.Tests.Fakes;
using Sched.V1;
using Xunit;
using Kind = Sched.V1.WorkerMessage.KindOneofCase;
using WorkerSession = Sched.Sdk.Internal.WorkerSession;

namespace Sched.Tests.Sdk;

/// <summary>A worker with a fake server: leases, Started messages, acks, resuming, expiry and stopping.</summary>
public sealed partial class WorkerTests : IDisposable
{
    private readonly PumpedScheduler _pump = new();
    private readonly FakeTimeProvider _time = new();
    private readonly FakeCluster _cluster;
    private readonly HistoryObserver _history;
    private readonly LineLog _log = new();
    private readonly CancellationTokenSource _stop = new();

    public WorkerTests()
    {
        _cluster = new FakeCluster(_pump);
        _history = new HistoryObserver(_pump);
    }

    public void Dispose() => _stop.Dispose();

    [Fact]
    public void Jobs_are_marked_started_and_acknowledged_as_one_bitmap()
    {
        var worker = Run((job, _) => ValueTask.FromResult(JobResult.Success()));
        var stream = _cluster.NextStream();
        var hello = stream.Welcome();
        Assert.Equal(("ns", "q"), (hello.Namespace, hello.Queues.Single()));
        var credit = stream.Next(Kind.Credit).Credit;
        Assert.Equal((4, 8), (credit.Slots, credit.Prefetch));

        stream.Send(Leases(100, 3));
        Assert.Equal([100, 101, 102], stream.Next(Kind.Started).Started.Tokens);
        var acked = 0;
        while (acked < 3)
        {
            var ack = stream.Next(Kind.Ack).Ack;
            Assert.Equal((100UL, 3), (ack.FirstToken, ack.Count));
            Assert.Empty(ack.Items);
            acked += System.Numerics.BitOperations.PopCount(ack.Succeeded.Span[0]);
            stream.Answer(ack);
        }

        Stop(worker, stream);
        List<string> lines = [];
        while (_history.HasNext)
        {
            lines.Add(_history.Next());
        }

        Assert.Equal(
            [
                "accepted 100 Success", "accepted 101 Success", "accepted 102 Success",
                "start 100", "start 101", "start 102",
            ],
            lines.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void The_started_mark_is_written_before_the_handler_is_called()
    {
        var isCalled = false;
        var worker = Run((_, _) =>
        {
            isCalled = true;
            return ValueTask.FromResult(JobResult.Success());
        });
        var stream = _cluster.NextStream();
        stream.Welcome();
        stream.Next(Kind.Credit);
        stream.HoldWrites();
        stream.Send(Leases(1, 1));

        // The Started message has been written to the stream but not sent yet.
        Assert.Equal([1], stream.Next(Kind.Started).Started.Tokens);
        Assert.False(isCalled);
        stream.ReleaseWrites();
        _pump.RunAll();
        Assert.True(isCalled);
        stream.Answer(stream.Next(Kind.Ack).Ack);
        Stop(worker, stream);
    }

    // The connection's read and write fail separately, in either order.
    [Theory]
    [InlineData(typeof(IOException), true)]
    [InlineData(typeof(IOException), false)]
    [InlineData(typeof(HttpRequestException), true)]
    [InlineData(typeof(ObjectDisposedException), true)]
    public void A_job_whose_started_mark_fails_runs_after_the_resume(Type error, bool writeFailsFirst)
    {
        var worker = Run((_, _) => ValueTask.FromResult(JobResult.Success()));
        var stream = _cluster.NextStream();
        stream.Welcome();
        stream.Next(Kind.Credit);
        stream.HoldWrites();
        stream.Send(Leases(7, 1));
        stream.Next(Kind.Started);

        Action[] failures =
        [
            () => stream.FailWrites((Exception)Activator.CreateInstance(error, "Reset.")!),
            () => stream.Break(FakeCluster.Error(StatusCode.Unavailable, "")),
        ];
        foreach (var fail in writeFailsFirst ? failures : failures.Reverse())
        {
            fail();
            _pump.RunAll();
        }

        var next = NextStreamInTime();
        var hello = next.Welcome();
        Assert.Equal([7], hello.HeldTokens);
        Assert.Empty(hello.StartedTokens);
        Assert.Equal([7], next.Next(Kind.Started).Started.Tokens);
        next.Answer(next.Next(Kind.Ack).Ack);
        Stop(worker, next);
        Assert.Equal(("start 7", "accepted 7 Success"), (_history.Next(), _history.Next()));
        Assert.False(_history.HasNext);
    }

    [Fact]
    public void Results_failures_and_throws_are_acknowledged_one_by_one()
    {
        var worker = Run((job, _) => job.Id switch
        {
            "job-1" => ValueTask.FromResult(JobResult.Success("42"u8)),
            "job-2" => ValueTask.FromResult(JobResult.Fail("bad address")),
            "job-3" => ValueTask.FromResult(JobResult.Retry("busy")),
            _ => throw new InvalidOperationException("boom"),
        });
        var stream = _cluster.NextStream();
        stream.Welcome();
        stream.Send(Leases(1, 4));
        var items = new Dictionary<long, AckItem>();
        while (items.Count < 4)
        {
            var ack = stream.Next(Kind.Ack).Ack;
            foreach (var item in ack.Items)
            {
                items.Add(item.FencingToken, item);
            }

            stream.Answer(ack);
        }

        Assert.Equal((AckKind.AckSuccess, "42"), (items[1].Kind, items[1].Result.ToStringUtf8()));
        Assert.Equal((AckKind.AckFail, "bad address"), (items[2].Kind, items[2].Error));
        Assert.Equal((AckKind.AckRetry, "busy"), (items[3].Kind, items[3].Error));
        Assert.Equal(AckKind.AckRetry, items[4].Kind);
        Assert.Equal(1_004, items[4].JobSeq);
        Stop(worker, stream);
    }

    [Fact]
    public void An_exception_is_logged_as_a_warning_and_stored_with_its_location()
    {
        var worker = Run((_, _) => throw new InvalidOperationException("boom", new IOException("no route")));
        var stream = _cluster.NextStream();
        stream.Welcome();
        stream.Send(Leases(1, 1));
        var ack = stream.Next(Kind.Ack).Ack;

        Assert.StartsWith("System.InvalidOperationException: boom", ack.Items[0].Error, StringComparison.Ordinal);
        Assert.Contains("System.IO.IOException: no route", ack.Items[0].Error, StringComparison.Ordinal);
        Assert.Contains($"   at {typeof(WorkerTests).FullName}", ack.Items[0].Error, StringComparison.Ordinal);
        Assert.Contains(
            _log.Events, static e => e.Is(LogLevel.Warning, "HandlerThrew", "Id=job-1", "Type=t", "Attempt=1"));
        stream.Answer(ack);
        Stop(worker, stream);
    }

    [Fact]
    public void Acks_are_batched_while_a_block_is_in_flight()
    {
        var gates = Enumerable.Range(0, 4).Select(_ => new TaskCompletionSource()).ToArray();
        var finished = 0;
        var worker = Run(async (job, _) =>
        {
            await gates[job.FencingToken - 1].Task;
            Interlocked.Increment(ref finished);
            return JobResult.Success();
        });
        var stream = _cluster.NextStream();
        stream.Welcome();
        stream.Send(Leases(1, 4));
        gates[0].SetResult();
        var first = stream.Next(Kind.Ack).Ack;
        Assert.Equal(0b0001, first.Succeeded.Span[0]);

        gates[1].SetResult();
        gates[2].SetResult();
        // Send three more leases and wait until they start. A lease starts only when a slot is free, so this proves
        // that the worker has queued the acks of the finished jobs.
        stream.Send(Leases(11, 3));
        List<long> marked = [];
        gates[3].SetResult();
        while (marked.Count < 3)
        {
            marked.AddRange(stream.Next(Kind.Started).Started.Tokens);
        }

        Assert.Equal([11, 12, 13], marked);
        stream.Answer(first);
        var second = stream.Next(Kind.Ack).Ack;
        Assert.Equal(0b0110, second.Succeeded.Span[0] & 0b0110);
        Kill(worker);
    }

    [Fact]
    public void An_unconfirmed_ack_is_resent_on_the_resumed_session_with_the_same_token()
    {
        var worker = Run((_, _) => ValueTask.FromResult(JobResult.Success()));
        var stream = _cluster.NextStream();
        stream.Welcome();
        stream.Send(Leases(7, 1));
        stream.Next(Kind.Ack);
        stream.Break(new RpcException(new Status(StatusCode.Unavailable, "Gone.")));

        var next = NextStreamInTime();
        Assert.Equal("http://two:2", next.Endpoint);
        var hello = next.Welcome();
        Assert.Equal("s-1", hello.ResumeSession);
        Assert.Equal([7], hello.HeldTokens);
        Assert.Equal([7], hello.StartedTokens);
        var ack = next.Next(Kind.Ack).Ack;
        Assert.Equal(0, ack.Count);
        Assert.Equal(
            (1_007, 7, AckKind.AckSuccess), (ack.Items[0].JobSeq, ack.Items[0].FencingToken, ack.Items[0].Kind));
        next.Answer(ack, new RejectedAck { FencingToken = 7, Reason = ErrorReasons.LeaseLost });

        Assert.Equal("start 7", _history.Next());
        Assert.Equal("rejected 7 LEASE_LOST", _history.Next());
        Stop(worker, next);
    }

    [Fact]
    public void A_resume_lists_waiting_and_running_jobs_and_drops_lost_ones()
    {
        CancellationToken? token = null;
        var worker = Run(
            async (_, cancelled) =>
            {
                token ??= cancelled;
                await Task.Delay(Timeout.Infinite, cancelled);
                return JobResult.Success();
            },
            options => options with { Slots = 1 });
        var stream = _cluster.NextStream();
        stream.Welcome();
        stream.Send(Leases(1, 2));
        _pump.RunAll();
        Assert.False(token!.Value.IsCancellationRequested);
        stream.End();

        var next = NextStreamInTime();
        var hello = next.Welcome("s-1", lost: 1);
        Assert.Equal([1, 2], hello.HeldTokens.Order());
        Assert.Equal([1], hello.StartedTokens);
        Assert.Equal("start 1", _history.Next());
        Assert.Equal("lost 1", _history.Next());
        Assert.True(token.Value.IsCancellationRequested);
        Assert.Equal([2], next.Next(Kind.Started).Started.Tokens);
        Kill(worker);
    }

    [Fact]
    public void A_disconnected_worker_expires_its_session_before_the_server_does()
    {
        var began = _time.GetUtcNow();
        var stopped = new TaskCompletionSource<(StopReason, DateTimeOffset)>();
        var worker = Run(async (job, cancelled) =>
        {
            await cancelled.WaitAsync();
            stopped.SetResult((job.StopReason, _time.GetUtcNow()));
            return JobResult.Success();
        });
        var stream = _cluster.NextStream();
        stream.Welcome();
        stream.Next(Kind.KeepAlive);
        stream.Send(Leases(1, 1));
        stream.Next(Kind.Started);

        _time.AdvanceUntil(_pump, () => stopped.Task.IsCompleted);
        var (reason, at) = _pump.Run(stopped.Task);
        Assert.Equal(StopReason.LeaseLost, reason);
        Assert.InRange(at - began, TimeSpan.FromSeconds(14.85), TimeSpan.FromSeconds(14.95));
        Assert.True(stream.IsAborted);
        Assert.Equal("start 1", _history.Next());
        Assert.Equal("lost 1", _history.Next());
        FakeWorkerStream next;
        Hello hello;
        do
        {
            next = NextStreamInTime();
            hello = next.Welcome("s-2");
        }
        while (next.IsAborted);

        Assert.Equal("", hello.ResumeSession);
        var ack = next.Next(Kind.Ack).Ack;
        Assert.Equal("s-1", ack.Items.Single().Session);
        next.Answer(ack);
        Stop(worker, next);
    }

    [Fact]
    public void An_acknowledged_keep_alive_prolongs_the_session_from_the_time_it_was_sent()
    {
        using var session = new WorkerSession("s", TimeSpan.FromSeconds(10), _time.GetTimestamp(), _time);
        _time.Advance(TimeSpan.FromSeconds(3));
        var first = session.NewKeepAlive();
        _time.Advance(TimeSpan.FromSeconds(3));
        Assert.True(session.HasUnacknowledged);
        Assert.Equal(TimeSpan.FromSeconds(3.9), session.Remaining);
        session.Acknowledge(first.Sequence);
        Assert.False(session.HasUnacknowledged);
        Assert.Equal(TimeSpan.FromSeconds(6.9), session.Remaining);
        session.Acknowledge(first.Sequence);
        Assert.Equal(TimeSpan.FromSeconds(6.9), session.Remaining);
    }

    [Fact]
    public void A_graceful_stop_returns_waiting_jobs_and_lets_running_ones_finish()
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
        stream.Next(Kind.Credit);
        stream.Send(Leases(1, 3));
        Assert.Equal([1], stream.Next(Kind.Started).Started.Tokens);

        _stop.Cancel();
        List<WorkerMessage> said = [stream.Next(Kind.Credit, Kind.Release), stream.Next(Kind.Credit, Kind.Release)];
        var release = said.Single(message => message.KindCase == Kind.Release).Release;
        Assert.Equal(
            [(2, 1_002), (3, 1_003)], release.Items.Select(item => ((int)item.FencingToken, (int)item.JobSeq)));
        Assert.Equal(0, said.Single(message => message.KindCase == Kind.Credit).Credit.Slots);
        Assert.False(worker.IsCompleted);

        gate.SetResult();
        stream.Answer(stream.Next(Kind.Ack).Ack);
        stream.Next(Kind.Goodbye);
        Assert.True(stream.IsCompleted);
        stream.End();
        _pump.Run(worker);
    }

    [Fact]
    public void A_hosted_worker_closes_its_session_before_its_host_exits()
    {
        var gate = new TaskCompletionSource();
        var hasHeard = false;
        var worker = Run(async (_, cancelled) =>
        {
            using var registration = cancelled.Register(() => hasHeard = true);
            await gate.Task;
            return JobResult.Success();
        });
        var stream = NextLivingStream();
        stream.Send(Leases(1, 1));
        stream.Next(Kind.Started);
        _stop.Cancel();
        Pass(20);
        Assert.True(hasHeard);
        Pass(5);
        stream.Next(Kind.Goodbye);
        stream.End();
        _pump.Run(worker);
        gate.SetResult();
    }

    [Fact]
    public void A_stop_cancels_slow_handlers_and_releases_their_jobs()
    {
        var worker = Run(
            async (_, cancelled) =>
            {
                await Task.Delay(Timeout.Infinite, cancelled);
                return JobResult.Success();
            },
            options => options with { ShutdownTimeout = TimeSpan.FromSeconds(4) });
        var stream = _cluster.NextStream();
        stream.Welcome();
        stream.Send(Leases(1, 1));
        stream.Next(Kind.Started);
        _stop.Cancel();
        Assert.False(stream.HasNext(Kind.Release));
        _time.Advance(TimeSpan.FromSeconds(4));
        var release = stream.Next(Kind.Release);
        Assert.Equal(1, release.Release.Items.Single().FencingToken);
        stream.Next(Kind.Goodbye);
        stream.End();
        _pump.Run(worker);
    }

    [Fact]
    public void A_cancelling_notice_cancels_the_handler_and_its_success_is_still_sent()
    {
        var worker = Run(async (job, cancelled) =>
        {
            await cancelled.WaitAsync();
            return job.StopReason == StopReason.Cancelled ? JobResult.Success() : JobResult.Fail("other reason");
        });
        var stream = _cluster.NextStream();
        stream.Welcome();
        stream.Send(Leases(1, 1));
        stream.Next(Kind.Started);
        stream.Send(Notice(1, LeaseNoticeKind.Cancelling));
        var ack = stream.Next(Kind.Ack).Ack;
        Assert.Equal(1, ack.Succeeded.Span[0]);
        stream.Answer(ack);
        Stop(worker, stream);
    }

    [Fact]
    public void A_revoked_lease_cancels_the_handler_and_its_ack_is_not_sent()
    {
        var reason = StopReason.None;
        var ended = new TaskCompletionSource();
        var worker = Run(async (job, cancelled) =>
        {
            if (job.FencingToken == 1)
            {
                await cancelled.WaitAsync();
                reason = job.StopReason;
                ended.SetResult();
            }

            return JobResult.Success("x"u8);
        });
        var stream = _cluster.NextStream();
        stream.Welcome();
        stream.Send(Leases(1, 1));
        stream.Next(Kind.Started);
        stream.Send(Notice(1, LeaseNoticeKind.Revoked));
        _pump.Run(ended.Task);
        Assert.Equal(StopReason.Cancelled, reason);
        stream.Send(Leases(2, 1));
        var ack = stream.Next(Kind.Ack).Ack;
        Assert.Equal(2, ack.Items.Single().FencingToken);
        stream.Answer(ack);
        Stop(worker, stream);
    }

    [Fact]
    public void A_repeated_lease_message_does_not_start_a_returned_job()
    {
        var starts = 0;
        var worker = Run((_, _) =>
        {
            starts++;
            return ValueTask.FromResult(JobResult.Release("not now"));
        });
        var stream = _cluster.NextStream();
        stream.Welcome();
        stream.Send(Leases(1, 1));
        Assert.True(stream.Next(Kind.Release).Release.Items.Single().Started);
        stream.End();

        var next = NextStreamInTime();
        Assert.Empty(next.Welcome().HeldTokens);
        next.Send(Leases(1, 1));
        var item = next.Next(Kind.Release).Release.Items.Single();
        Assert.Equal((1, true), (item.FencingToken, item.Started));
        Assert.Equal(1, starts);
        Stop(worker, next);
    }

    [Fact]
    public void A_follower_redirects_the_worker_to_the_leader()
    {
        var worker = Run((_, _) => ValueTask.FromResult(JobResult.Success()));
        var first = _cluster.NextStream();
        first.Break(FakeCluster.Error(StatusCode.FailedPrecondition, ErrorReasons.NotLeader, ("leader", "three:3")));
        var second = _cluster.NextStream();
        Assert.Equal("http://three:3", second.Endpoint);
        second.Welcome();
        Stop(worker, second);
    }

    [Theory]
    [InlineData(StatusCode.Unavailable, "", 0, 1)]
    [InlineData(StatusCode.ResourceExhausted, ErrorReasons.Overloaded, 2, 6)]
    public void A_worker_tries_every_endpoint_within_a_second_unless_the_cluster_is_overloaded(
        StatusCode code, string reason, int minSeconds, int maxSeconds)
    {
        string[] endpoints = [.. Enumerable.Range(1, 10).Select(port => $"http://node:{port}")];
        var began = _time.GetUtcNow();
        var worker = Run(
            (_, _) => ValueTask.FromResult(JobResult.Success()), options => options with { Endpoints = endpoints });

        var stream = _cluster.NextStream();
        for (; stream.Endpoint != endpoints[^1]; stream = NextStreamInTime())
        {
            stream.Break(FakeCluster.Error(code, reason));
        }

        Assert.InRange((_time.GetUtcNow() - began).TotalSeconds, minSeconds, maxSeconds);
        stream.Welcome();
        Stop(worker, stream);
    }

    [Fact]
    public void A_worker_that_the_cluster_rejects_fails_with_the_reason()
    {
        var worker = Run((_, _) => ValueTask.FromResult(JobResult.Success()));
        var stream = _cluster.NextStream();
        stream.Break(FakeCluster.Error(StatusCode.NotFound, ErrorReasons.NamespaceNotFound));
        var error = Assert.Throws<SchedException>(() => _pump.Run(worker));
        Assert.Equal(ErrorReasons.NamespaceNotFound, error.Reason);
    }

    [Fact]
    public void A_stop_before_any_node_responds_completes_immediately()
    {
        var worker = Run((_, _) => ValueTask.FromResult(JobResult.Success()));
        _cluster.NextStream();
        _stop.Cancel();
        _pump.Run(worker);
    }

    [Fact]
    public void Blocking_handlers_leave_a_thread_for_keep_alives()
    {
        var worker = Run(
            (_, _) => ValueTask.FromResult(JobResult.Success()),
            static options => options with { HandlerScheduler = TaskScheduler.Default, Slots = 40 });
        ThreadPool.GetMinThreads(out var threads, out _);
        Assert.InRange(threads, 41, int.MaxValue);
        _cluster.NextStream();
        _stop.Cancel();
        _pump.Run(worker);
    }

    private static ServerMessage Notice(long token, LeaseNoticeKind kind) => new()
    {
        Notices = new LeaseNotices
        {
            Notices = { new LeaseNotice { JobSeq = 1_000 + token, FencingToken = token, Kind = kind } },
        },
    };

    [Fact]
    public void Leases_that_are_sent_again_are_acknowledged_as_items()
    {
        var worker = Run((job, _) => ValueTask.FromResult(JobResult.Success()));
        var stream = _cluster.NextStream();
        stream.Welcome();
        stream.Next(Kind.Credit);
        var again = Leases(100, 2);
        again.Leases.FirstToken = 0;
        again.Leases.Leases[0].FencingToken = 100;
        again.Leases.Leases[1].FencingToken = 101;

        stream.Send(again);

        Assert.Equal([100, 101], stream.Next(Kind.Started).Started.Tokens);
        List<long> acked = [];
        while (acked.Count < 2)
        {
            var ack = stream.Next(Kind.Ack).Ack;
            Assert.Equal((0UL, 0), (ack.FirstToken, ack.Count));
            acked.AddRange(ack.Items.Select(static item => item.FencingToken));
            stream.Answer(ack);
        }

        Assert.Equal([100, 101], acked.Order());
        Stop(worker, stream);
    }

    private static ServerMessage Leases(long firstToken, int count)
    {
        var block = new LeaseBlock { FirstToken = (ulong)firstToken, Queue = "q", Namespace = "ns" };
        for (var i = 0; i < count; i++)
        {
            var token = firstToken + i;
            block.Leases.Add(new Lease { JobSeq = 1_000 + token, Attempt = 1, Id = $"job-{token}", Type = "t" });
        }

        return new ServerMessage { Leases = block };
    }

    private JobWorkerOptions NewOptions() => new()
    {
        Endpoints = ["http://one:1", "http://two:2"],
        Namespace = "ns",
        Queues = ["q"],
        Slots = 4,
        Prefetch = 8,
        Connect = _cluster.Connect,
        TimeProvider = _time,
        Random = () => 0,
        Observer = _history,
        Logger = _log,
        Scheduler = _pump,
        HandlerScheduler = _pump,
    };

    private Task Run(JobHandler handler, Func<JobWorkerOptions, JobWorkerOptions>? change = null) =>
        new JobWorker(change?.Invoke(NewOptions()) ?? NewOptions(), handler).RunAsync(_stop.Token);

    private void Stop(Task worker, FakeWorkerStream stream)
    {
        _pump.RunAll();
        _stop.Cancel();
        stream.Next(Kind.Goodbye);
        stream.End();
        _pump.Run(worker);
    }

    private void Kill(Task worker)
    {
        _stop.Cancel();
        _time.AdvanceUntil(_pump, () => worker.IsCompleted);
    }

    /// <summary>Advances the clock in small steps and runs everything that each step triggers.</summary>
    private void Pass(double seconds)
    {
        var until = _time.GetUtcNow() + TimeSpan.FromSeconds(seconds);
        _time.AdvanceUntil(_pump, () => _time.GetUtcNow() >= until);
    }

    private FakeWorkerStream NextStreamInTime()
    {
        _time.AdvanceUntil(_pump, () => _cluster.HasStream);
        return _cluster.NextStream();
    }
}
