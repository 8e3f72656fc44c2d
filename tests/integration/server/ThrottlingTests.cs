using Sched.Tests.Integration.Access;
using Sched.Tests.Integration.Raft;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>The tests take a namespace's seats themselves, as slow requests would.</summary>
public sealed class ThrottlingTests : IAsyncDisposable
{
    private const int CalendarSeats = 2;
    private const int ScanSeats = 4;
    private const int ItemSeats = 32;
    private const int ParseSeats = 32;
    private const int SubmitSeats = 1_024;

    private readonly SecuredNode _node = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_backlog_of_scans_rejects_only_the_namespaces_own_scans()
    {
        var (tenant, admin) = (await _node.TokenAsync("t", Role.Operate), await _node.TokenAsync("a", Role.Admin));
        var release = TakeSeats(AdmissionClass.Scan, ScanSeats);
        var queued = tenant.ReasonAsync("GET /v1/queues");
        await Eventually.Holds(() => _node.Node.CountWaitingForSeats(AdmissionClass.Scan) == 1, "a list waits");
        _node.Node.MoveTo(_node.Node.Now + TimeSpan.FromSeconds(2));

        Assert.Equal("OVERLOADED", await tenant.ReasonAsync("GET /v1/jobs"));
        Assert.Equal("", await admin.ReasonAsync("GET /v1/jobs"));
        Assert.Equal("", await tenant.ReasonAsync("POST /v1/jobs", "{'type': 't'}"));

        release();
        Assert.Equal("", await queued);
    }

    [Fact]
    public async Task A_large_request_is_not_parsed_without_a_seat()
    {
        var tenant = await _node.TokenAsync("t", Role.Operate);
        var large = $"{{'type': 't', 'payload': '{new string('x', 2_000)}'}}";
        var release = TakeSeats(AdmissionClass.Parse, ParseSeats);
        var queued = tenant.ReasonAsync("POST /v1/jobs", large);
        await Eventually.Holds(() => _node.Node.CountWaitingForSeats(AdmissionClass.Parse) == 1, "a request waits");
        _node.Node.MoveTo(_node.Node.Now + TimeSpan.FromSeconds(2));

        Assert.Equal("OVERLOADED", await tenant.ReasonAsync("POST /v1/jobs", large + "malformed"));
        Assert.Equal("", await tenant.ReasonAsync("POST /v1/jobs", "{'type': 't'}"));

        release();
        Assert.Equal("", await queued);
    }

    [Fact]
    public async Task Multicalls_start_a_limited_number_of_calls_in_each_class()
    {
        var tenant = await _node.TokenAsync("t", Role.Operate);
        var multicall = (string method, int count) => tenant.SendAsync(
            "POST /v1/multicall",
            $"{{'calls': [{string.Join(',', Enumerable.Repeat($"{{'method': '{method}'}}", count))}]}}");
        var release = TakeSeats(AdmissionClass.Scan, ScanSeats);
        var queued = Task.WhenAll(Enumerable.Range(0, 3).Select(_ => multicall("GET /v1/queues", 256)));
        await Eventually.Holds(
            () => _node.Node.CountWaitingForSeats(AdmissionClass.Scan) == 512 + 1, "512 calls and a multicall wait");
        _node.Node.MoveTo(_node.Node.Now + TimeSpan.FromSeconds(2));

        Assert.Contains("OVERLOADED", (await multicall("GET /v1/queues", 1)).Text, StringComparison.Ordinal);
        Assert.Contains("JOB_NOT_FOUND", (await multicall("GET /v1/jobs/absent", 1)).Text, StringComparison.Ordinal);

        release();
        Assert.All(await queued, static reply => Assert.Equal(200, reply.Status));
    }

    [Fact]
    public async Task A_thousand_long_polls_share_one_free_seat()
    {
        var tenant = await _node.TokenAsync("t", Role.Operate);
        await tenant.MustAsync("POST /v1/jobs", "{'id': 'j', 'type': 't'}");
        TakeSeats(AdmissionClass.Item, ItemSeats - 1);

        var waits = Task.WhenAll(Enumerable.Range(0, 1_000).Select(_ => tenant.MustAsync("GET /v1/jobs/j?wait=60s")));
        await Eventually.Holds(() => _node.Node.OpenWaitCount == 1_000, "all long polls have arrived");
        await tenant.MustAsync("POST /v1/jobs:cancel", "{'ids': ['j']}");

        Assert.All(await waits, static job => Assert.Equal("CANCELLED", (string?)job["state"]));
    }

    [Fact]
    public async Task A_request_holds_no_seat_while_its_command_is_replicated()
    {
        var tenant = await _node.TokenAsync("t", Role.Operate);
        TakeSeats(AdmissionClass.Submit, SubmitSeats - 1);
        var (proposed, committed) = (new TaskCompletionSource(), new TaskCompletionSource());
        await _node.Node.WhenIdleAsync(clockMoves: false);
        _node.Node.Log.Delay = () =>
        {
            proposed.TrySetResult();
            return committed.Task;
        };

        var submitting = tenant.ReasonAsync("POST /v1/jobs", "{'type': 't'}");
        await proposed.Task.WaitAsync(Stop);
        var releaseLastSeat = TakeSeats(AdmissionClass.Submit, 1);

        releaseLastSeat();
        committed.SetResult();
        Assert.Equal("", await submitting);
    }

    [Fact]
    public async Task Requests_that_wait_for_a_schedule_set_leave_a_seat_for_the_one_that_applies_it()
    {
        var tenant = await _node.TokenAsync("t", Role.Operate);
        var release = TakeSeats(AdmissionClass.Calendar, CalendarSeats);
        var applying = Task.WhenAll(Enumerable.Range(0, 8).Select(
            _ => tenant.ReasonAsync("POST /v1/schedule-sets:apply", "{'set': 'app', 'build': 'b1'}")));
        await Eventually.Holds(() => _node.Node.CountWaitingForSeats(AdmissionClass.Calendar) == 8, "all wait");

        release();

        Assert.All(await applying.WaitAsync(TimeSpan.FromSeconds(30), Stop), static reason => Assert.Empty(reason));
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    private Action TakeSeats(AdmissionClass admissionClass, int count) =>
        _node.Node.TakeSeats("default", admissionClass, count);
}
