using Sched.Engine.Applier;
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

    [Theory]
    [InlineData(20, 0)]
    [InlineData(200, 3)]
    public void Long_work_gives_way_to_short_work_but_does_not_starve(int shortTasks, int expectedLongSteps)
    {
        var (longSteps, stepsAtEnd) = (0, -1);
        for (var i = 0; i < 10; i++)
        {
            _scheduler.RunAsync(async () =>
            {
                await _scheduler.YieldAsync();
                longSteps++;
            });
        }

        _scheduler.RunAsync(async () =>
        {
            for (var i = 0; i < shortTasks; i++)
            {
                await Task.Yield();
            }

            stepsAtEnd = longSteps;
        });
        RunAll();

        Assert.Equal((expectedLongSteps, 10), (stepsAtEnd, longSteps));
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
