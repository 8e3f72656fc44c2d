using Microsoft.Extensions.Time.Testing;
using Sched.Engine.Applier;
using Sched.Leader;
using Sched.Server.Requests;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>The requests run on a scheduler without threads, as in the simulator.</summary>
public sealed class AdmissionTests
{
    // Two seats for each namespace, and four in all.
    private const AdmissionClass Calendar = AdmissionClass.Calendar;

    private readonly FakeTimeProvider _time = new();
    private readonly SerialScheduler _scheduler = new(usesThreadPool: false);
    private readonly AdmissionController _admission;
    private readonly List<Request> _started = [];

    public AdmissionTests() => _admission = new AdmissionController(_time);

    [Fact]
    public void Every_RPC_has_a_class_with_seats() => Assert.All(
        PublicCalls.All,
        static method => Assert.InRange(
            AdmissionController.GetSeatsPerNamespace(RpcOptions.Find(RpcOptions.PathOf(method))!.AdmissionClass),
            1, int.MaxValue));

    [Fact]
    public void A_namespace_that_fills_its_seats_delays_no_other_namespace_class_or_administrator()
    {
        Send("a", count: 10);
        Assert.Equal(8, _admission.CountWaiting(Calendar));

        Assert.All(Send("b", count: 2), static request => Assert.True(request.HasStarted));
        Assert.False(Send("c")[0].HasStarted);
        Assert.True(Send("a", admissionClass: AdmissionClass.Ack)[0].HasStarted);
        Assert.True(Send("a", isAdministrator: true)[0].HasStarted);
    }

    [Fact]
    public async Task Shared_calls_wait_only_for_unfinished_ones_of_their_own_namespace_and_class()
    {
        Task<SeatPool.Claim> Admit(string ns, AdmissionClass admissionClass) => _admission.AdmitSharedCallsAsync(
            new Seat(_admission, ns, isAdministrator: false), admissionClass, 256, CancellationToken.None).AsTask();
        Task<SeatPool.Claim>[] admitted =
            [.. "aabbcc".Select(ns => Admit($"{ns}", Calendar)), Admit("a", AdmissionClass.Ack)];
        var waiting = Admit("a", Calendar);
        Assert.All(admitted, static each => Assert.True(each.IsCompleted));
        Assert.Equal(1, _admission.CountWaiting(Calendar));

        var claim = await admitted[0];
        claim.Pool.Release(claim, maxSeats: 1);

        Assert.Equal((0, 255, true), (_admission.CountWaiting(Calendar), claim.Seats, claim.IsSeated));
        await waiting;
    }

    [Fact]
    public void Namespaces_that_compete_get_equal_time_rather_than_equal_turns()
    {
        Send("stuck", count: 2);
        Send("also stuck");
        var blocker = Send("blocker")[0];
        Send("slow", count: 20);
        Send("fast", count: 200);

        End(blocker);
        for (var i = 0; i < 55; i++)
        {
            _time.Advance(TimeSpan.FromMilliseconds(_started[^1].Namespace == "slow" ? 100 : 10));
            End(_started[^1]);
        }

        Assert.InRange(_started.Count(static request => request.Namespace == "slow"), 5, 6);
        Assert.False(_scheduler.HasTaskFromOtherThread);
    }

    [Fact]
    public void A_seat_is_held_until_the_handler_ends_but_a_waiting_request_leaves_with_its_client()
    {
        using var left = new CancellationTokenSource();
        var abandoned = Send("a", count: 3, token: left.Token);
        var next = Send("a")[0];

        left.Cancel();
        RunAll();
        Assert.True(abandoned[2].Task.IsCanceled);
        Assert.False(next.HasStarted);

        End(abandoned[0]);
        Assert.True(next.HasStarted);
        Assert.False(_scheduler.HasTaskFromOtherThread);
    }

    [Fact]
    public void A_burst_is_queued_but_a_backlog_is_rejected_and_reported()
    {
        Assert.DoesNotContain(Send("a", count: 1_000), static request => request.Task.IsCompleted);

        _time.Advance(SeatPool.MaxQueueDelay);
        var rejected = Send("a")[0];

        var error = ErrorTranslator.ToApiError(rejected.Task.Exception!.InnerException!)!.ToItemError();
        Assert.Equal(("OVERLOADED", "500"), (error.Reason, error.Metadata["retry_after_ms"]));
        Assert.True(rejected.Caller.Seat.IsThrottled);
        Assert.Equal(1, _admission.CountRejected(Calendar));
        Assert.Equal([("a", Calendar)], _admission.ListThrottled(TimeSpan.FromSeconds(1)));
        Assert.False(Send("a", mayReject: false)[0].Task.IsCompleted);

        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Empty(_admission.ListThrottled(TimeSpan.FromSeconds(1)));
    }

    [Theory]
    [InlineData(1, SeatPool.MaxQueuedRequests)]
    [InlineData(1_000, SeatPool.MaxQueuedItems / 1_000)]
    public void Waiting_namespaces_share_the_queue(int items, int maxQueued)
    {
        Assert.Equal(2 + maxQueued, CountAccepted("a"));
        Assert.Equal(2 + (maxQueued / 2), CountAccepted("b"));

        int CountAccepted(string ns) =>
            Send(ns, maxQueued + 10, items: items).Count(static request => !request.Task.IsCompleted);
    }

    [Fact]
    public void A_request_takes_a_seat_for_each_item_up_to_half_of_its_namespaces_seats()
    {
        Assert.Equal(2, Send("a", 3, AdmissionClass.Submit, items: 100_000).Count(static each => each.HasStarted));
        Assert.Equal(500, Send("b", 500, AdmissionClass.Submit).Count(static each => each.HasStarted));
    }

    [Fact]
    public void A_request_that_awaits_its_command_frees_its_seat_and_resumes_before_new_requests()
    {
        var requests = Send("a", count: 4);
        var applied = new TaskCompletionSource();
        var resumed = _scheduler.RunAsync(() => requests[0].Caller.Seat.WaitWithoutSeatAsync(applied.Task));
        RunAll();
        Assert.True(requests[2].HasStarted);

        applied.SetResult();
        RunAll();
        Assert.False(resumed.IsCompleted);

        End(requests[1]);
        Assert.True(resumed.IsCompletedSuccessfully);
        Assert.False(requests[3].HasStarted);
    }

    [Fact]
    public void Long_work_lets_a_waiting_namespace_in_between_its_steps()
    {
        var working = Send("a", count: 2)[0];
        Send("b", count: 2);
        var other = Send("c")[0];

        var nextStep = working.Caller.Seat.ResumeAsync();
        RunAll();
        Assert.Equal((true, false), (other.HasStarted, nextStep.IsCompleted));

        End(other);
        Assert.True(nextStep.IsCompletedSuccessfully);
    }

    [Fact]
    public void A_request_that_the_leaders_queue_rejects_counts_as_throttled_and_frees_its_seat()
    {
        var requests = Send("a", count: 3);

        requests[0].Result.SetException(new OverloadedException());
        RunAll();

        Assert.Equal(1, _admission.CountRejected(Calendar));
        Assert.True(requests[2].HasStarted);
    }

    [Fact]
    public void The_items_of_a_request_are_its_list_elements_or_all_its_jobs()
    {
        var job = new JobSpec { OnSuccess = new(), After = new() { Jobs = { "a", "b" } } };
        var block = new JobBlock { Common = job, Lengths = { 0, 0, 0 } };

        Assert.Equal(3, SeatRequest.CountItems(new CancelJobsRequest { Ids = { "a", "b", "c" } }));
        Assert.Equal(4, SeatRequest.CountItems(new SubmitJobRequest { Job = job }));
        Assert.Equal(8, SeatRequest.CountItems(new SubmitJobsRequest { Jobs = { job, job } }));
        Assert.Equal(12, SeatRequest.CountItems(new SubmitJobsRequest { Block = block }));
    }

    private Request[] Send(
        string ns, int count = 1, AdmissionClass admissionClass = Calendar, int items = 1, bool isAdministrator = false,
        bool mayReject = true, CancellationToken? token = null)
    {
        var requests = new Request[count];
        for (var i = 0; i < count; i++)
        {
            var caller = new Caller(Principal.Nobody, "") { Namespace = ns, HasAdministratorSeats = isAdministrator };
            var request = requests[i] = new Request(caller);
            request.Task = _scheduler.RunAsync(() => _admission.RunAsync(
                caller, new SeatRequest(admissionClass, items) { MayReject = mayReject },
                () =>
                {
                    request.HasStarted = true;
                    _started.Add(request);
                    return request.Result.Task;
                },
                token ?? CancellationToken.None));
        }

        RunAll();
        return requests;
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

    private sealed class Request(Caller caller)
    {
        public Caller Caller => caller;

        public string Namespace => caller.Namespace!;

        public TaskCompletionSource<int> Result { get; } = new();

        public Task Task { get; set; } = Task.CompletedTask;

        public bool HasStarted { get; set; }
    }
}
