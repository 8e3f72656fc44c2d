using Sched.Engine.Applier;
using Sched.Server.Jobs;
using Xunit;

namespace Sched.Tests.Simulation;

/// <summary>
/// All awaited operations must resume on the scheduler without using the thread pool. Otherwise seeds would not be
/// deterministic.
/// </summary>
public sealed class SerialSchedulerTests
{
    private readonly SerialScheduler _scheduler = new(usesThreadPool: false);

    [Fact]
    public void Tasks_run_serially_in_FIFO_order()
    {
        var order = new List<int>();
        for (var i = 0; i < 100; i++)
        {
            var number = i;
            _scheduler.Post(() => order.Add(number));
        }

        RunAll();

        Assert.Equal(Enumerable.Range(0, 100), order);
    }

    [Fact]
    public void Continuations_run_on_the_scheduler_and_never_inside_the_caller()
    {
        var completion = new TaskCompletionSource();
        var steps = new List<string>();
        var waiting = _scheduler.RunAsync(async () =>
        {
            steps.Add("waits");
            await completion.Task;
            steps.Add(TaskScheduler.Current == _scheduler ? "came back" : "went astray");
        });
        RunAll();

        completion.SetResult();
        steps.Add("completed");
        RunAll();

        Assert.True(waiting.IsCompletedSuccessfully);
        Assert.Equal(["waits", "completed", "came back"], steps);
    }

    [Fact]
    public void A_mailbox_preserves_the_order_of_items_added_while_it_drains()
    {
        var received = new List<int>();
        Mailbox<int>? mailbox = null;
        mailbox = new Mailbox<int>(_scheduler, item =>
        {
            received.Add(item);
            if (item < 10)
            {
                mailbox!.Post(item + 10);
            }
        });

        mailbox.Post(1);
        mailbox.Post(2);
        RunAll();

        Assert.Equal([1, 2, 11, 12], received);
    }

    [Fact]
    public void Everything_runs_on_the_thread_that_pumps()
    {
        var threads = new HashSet<int>();
        var work = _scheduler.RunAsync(async () =>
        {
            for (var round = 0; round < 1_000; round++)
            {
                threads.Add(Environment.CurrentManagedThreadId);
                var next = new TaskCompletionSource();
                _scheduler.Post(next.SetResult);
                await next.Task;
            }
        });

        RunAll();

        Assert.True(work.IsCompletedSuccessfully);
        Assert.Equal([Environment.CurrentManagedThreadId], threads);
    }

    [Fact]
    public void Calls_that_wait_for_their_turn_stay_on_the_scheduler()
    {
        var (limiter, ends) = (new FairLimiter(maxCalls: 1), new List<TaskCompletionSource<int>>());
        using var impatient = new CancellationTokenSource();
        Task<int>[] calls = [.. Enumerable.Range(0, 3).Select(call => _scheduler.RunAsync(() => limiter.RunLimitedAsync(
            "client",
            () =>
            {
                ends.Add(new TaskCompletionSource<int>());
                return ends[^1].Task;
            },
            call == 1 ? impatient.Token : CancellationToken.None)))];
        RunAll();
        impatient.Cancel();
        for (var call = 0; call < 2; call++)
        {
            Assert.Equal(call + 1, ends.Count);
            ends[call].SetResult(call);
            RunAll();
        }

        Assert.True(calls[0].IsCompletedSuccessfully);
        Assert.True(calls[1].IsCanceled);
        Assert.True(calls[2].IsCompletedSuccessfully);
        Assert.False(_scheduler.HasTaskFromOtherThread);
    }

    [Fact]
    public void A_client_with_many_requests_does_not_starve_other_clients()
    {
        var (limiter, end, served) =
            (new FairLimiter(maxCalls: 1), new TaskCompletionSource<int>(), new List<string>());
        foreach (var client in (string[])["busy", "busy", "busy", "calm"])
        {
            _ = _scheduler.RunAsync(() => limiter.RunLimitedAsync(
                client,
                () =>
                {
                    served.Add(client);
                    return end.Task;
                },
                CancellationToken.None));
        }

        RunAll();
        end.SetResult(0);
        RunAll();

        Assert.Equal(["busy", "busy", "calm", "busy"], served);
    }

    [Fact]
    public void A_task_from_another_thread_is_detected()
    {
        var other = new Thread(() => _scheduler.Post(static () => { }));
        other.Start();
        other.Join();

        Assert.True(_scheduler.HasTaskFromOtherThread);
    }

    private void RunAll()
    {
        while (_scheduler.TryRunNextTask())
        {
        }
    }
}
