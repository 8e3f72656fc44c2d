using Sched.Tests.Integration.Access;
using Sched.Tests.Integration.Raft;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>
/// A long search for a wait cycle counts as a scan, so that a namespace cannot run hundreds of them at once. Each test
/// suspends the job 'p', for which the job 'after-p' waits.
/// </summary>
public sealed class CycleSearchTests : IAsyncDisposable
{
    private const int ScanSeats = 4;
    private const string Plain = "{'type': 't', 'queue': 'idle'}";
    private const string AfterP = "{'type': 't', 'queue': 'idle', 'after': {'jobs': 'p'}}";

    private readonly SecuredNode _node = new();

    [Fact]
    public async Task A_small_batch_needs_no_scan_seat()
    {
        var (app, lease) = await StartJobAsync();
        await CreateBatchAsync(app, [AfterP, .. Enumerable.Repeat(Plain, 900)]);
        _node.Node.TakeSeats("default", AdmissionClass.Scan, ScanSeats);

        Assert.Equal("DEPENDENCY_CYCLE", await SuspendAsync(app, lease, "'batches': 'b'"));
    }

    [Theory]
    [InlineData(AfterP, "DEPENDENCY_CYCLE")]
    [InlineData(Plain, "")]
    public async Task A_small_batch_with_many_dependencies_is_searched_to_its_end(string firstJob, string reason)
    {
        var (app, lease) = await StartJobAsync();
        string[] ids = [.. Enumerable.Range(0, 100).Select(static i => $"'d{i}'")];
        await SubmitAsync(app, ids.Select(static id => $"{{'id': {id}, 'type': 't', 'queue': 'idle'}}"));
        var dependent = $"{{'type': 't', 'queue': 'idle', 'after': {{'jobs': [{string.Join(',', ids)}]}}}}";
        await CreateBatchAsync(app, [firstJob, .. Enumerable.Repeat(dependent, 100)]);

        Assert.Equal(reason, await SuspendAsScanAsync(app, lease, "'batches': 'b'"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1_023)]
    [InlineData(1_024)]
    [InlineData(2_999)]
    public async Task A_cycle_is_found_on_every_page_of_a_batch(int position)
    {
        var (app, lease) = await StartJobAsync();
        await CreateBatchAsync(app, Enumerable.Range(0, 3_000).Select(i => i == position ? AfterP : Plain));

        Assert.Equal("DEPENDENCY_CYCLE", await SuspendAsync(app, lease, "'batches': 'b'"));
    }

    [Fact]
    public async Task Only_a_scan_lists_a_large_family()
    {
        var (app, lease) = await StartJobAsync();
        var parent = await LeaseAsync(app, "parent");
        foreach (var (first, count) in (ValueTuple<int, int>[])[(0, 1_000), (1_000, 500)])
        {
            var jobs = Enumerable.Range(first, count).Select(static i => i == 1_499 ? AfterP : Plain);
            await app.MustAsync(
                $"POST /v1/leases/{parent}/children",
                $"{{'name': 'g', 'count': 1500, 'first_index': {first}, 'quota_bytes': 20000000, "
                + $"'jobs': [{string.Join(',', jobs)}]}}");
        }

        Assert.Equal("DEPENDENCY_CYCLE", await SuspendAsScanAsync(app, lease, "'jobs': 'parent'"));
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    private async Task<(JsonApi App, string Lease)> StartJobAsync()
    {
        var app = await _node.TokenAsync("app", Role.Operate, Role.Work);
        var lease = await LeaseAsync(app, "p");
        await app.MustAsync("POST /v1/jobs", "{'id': 'after-p', 'type': 't', 'after': {'jobs': 'p'}}");
        return (app, lease);
    }

    private async Task<string> SuspendAsScanAsync(JsonApi app, string lease, string targets)
    {
        var release = _node.Node.TakeSeats("default", AdmissionClass.Scan, ScanSeats);
        var suspending = SuspendAsync(app, lease, targets);
        await Eventually.Holds(
            () => suspending.IsCompleted || _node.Node.CountWaitingForSeats(AdmissionClass.Scan) == 1, "it waits");
        Assert.False(suspending.IsCompleted);
        release();
        return await suspending;
    }

    private static Task<string> SuspendAsync(JsonApi app, string lease, string targets) =>
        app.ReasonAsync($"POST /v1/leases/{lease}/state", $"{{'number': 1, 'wait': {{{targets}}}}}");

    private static async Task<string> LeaseAsync(JsonApi app, string id)
    {
        await app.MustAsync("POST /v1/jobs", $"{{'id': '{id}', 'type': 't', 'queue': '{id}'}}");
        var polled = await app.MustAsync($"POST /v1/queues/{id}:poll", "{'capabilities': ['saved_state']}");
        return (string)polled["jobs"]![0]!["lease"]!;
    }

    private static async Task CreateBatchAsync(JsonApi app, IEnumerable<string> jobs)
    {
        await app.MustAsync("POST /v1/batches", "{'name': 'b'}");
        await SubmitAsync(app, jobs.Select(static (job, i) => $"{{'id': 'b{i}', 'batch': 'b', {job[1..]}"));
        await app.MustAsync("POST /v1/batches/b:close", "{}");
    }

    private static async Task SubmitAsync(JsonApi app, IEnumerable<string> jobs)
    {
        foreach (var chunk in jobs.Chunk(1_000))
        {
            var response = await app.MustAsync("POST /v1/jobs:submit", $"{{'jobs': [{string.Join(',', chunk)}]}}");
            Assert.All(response["results"]!.AsArray(), static result => Assert.Null(result!["error"]));
        }
    }
}
