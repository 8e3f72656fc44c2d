using Sched.Engine.Applier;
using Sched.Server.Requests;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>The requests run on a scheduler without threads, as in the simulator.</summary>
public sealed class RequestLocksTests
{
    private readonly SerialScheduler _scheduler = new(usesThreadPool: false);
    private readonly RequestLocks _locks = new();
    private readonly List<Request> _started = [];

    [Fact]
    public void Requests_for_one_name_run_in_order_and_do_not_delay_other_names()
    {
        Request[] same = [Send("a", "x"), Send("a", "x"), Send("a", "x")];
        Request[] others = [Send("a", "y"), Send("b", "x")];
        Assert.Equal([same[0], .. others], _started);

        same[0].Result.SetException(new InvalidOperationException());
        RunAll();
        Assert.Equal([same[0], .. others, same[1]], _started);

        End(same[1]);
        Assert.Equal([same[0], .. others, same[1], same[2]], _started);
    }

    [Fact]
    public void A_waiting_request_leaves_with_its_client_but_the_holder_keeps_the_lock()
    {
        using var left = new CancellationTokenSource();
        var (holder, waiter) = (Send("a", "x", left.Token), Send("a", "x", left.Token));
        var next = Send("a", "x");

        left.Cancel();
        RunAll();
        Assert.True(waiter.Task.IsCanceled);
        Assert.Equal([holder], _started);

        End(holder);
        Assert.True(holder.Task.IsCompletedSuccessfully);
        Assert.Equal([holder, next], _started);
    }

    [Fact]
    public void Only_the_namespace_with_too_many_requests_is_throttled_and_only_until_one_ends()
    {
        for (var i = 0; i < RequestLocks.MaxRequestsPerNamespace; i++)
        {
            Assert.False(Send("a", $"{i % 2}").Task.IsCompleted);
        }

        Assert.IsType<ThrottledException>(Send("a", "free").Task.Exception?.InnerException);
        Assert.Contains(Send("b", "0"), _started);

        End(_started[0]);
        Assert.Contains(Send("a", "free"), _started);
    }

    private Request Send(string ns, string name, CancellationToken? token = null)
    {
        var request = new Request();
        request.Task = _scheduler.RunAsync(() => _locks.RunLockedAsync(
            new Caller(Principal.Nobody, ""), ns, name,
            () =>
            {
                _started.Add(request);
                return request.Result.Task;
            },
            token ?? CancellationToken.None));
        RunAll();
        return request;
    }

    private void End(Request request)
    {
        request.Result.SetResult(0);
        RunAll();
    }

    private void RunAll()
    {
        while (_scheduler.TryRunNextTask())
        {
        }
    }

    private sealed class Request
    {
        public TaskCompletionSource<int> Result { get; } = new();

        public Task Task { get; set; } = Task.CompletedTask;
    }
}
