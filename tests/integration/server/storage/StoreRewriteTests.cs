using System.Collections.Concurrent;
using System.Text;
using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Real nodes rewrite their stores while they serve.</summary>
public sealed class StoreRewriteTests : IDisposable
{
    private static readonly string[] OftenCheckpoints =
    [
        "--expected-jobs", "10000", "--checkpoint-entries", "50", "--checkpoint-min-interval-ms", "0",

        // Otherwise a node that has served a download keeps its old checkpoint for five minutes.
        "--log-lag-alert-entries", "500", "--log-max-entries", "1000",
    ];

    private readonly ConcurrentQueue<string> _submitted = [];
    private ScheddCluster _cluster = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task With_a_low_limit_each_node_rewrites_several_times_under_load_and_keeps_every_job()
    {
        _cluster = new ScheddCluster(3);
        foreach (var node in _cluster.Nodes)
        {
            node.InjectFault("SCHED_TEST_REWRITE_BYTES", "500000");
        }

        await _cluster.BootstrapAsync(OftenCheckpoints);
        using var client = _cluster.NewClient();
        var generations = _cluster.Nodes.ToDictionary(static node => node, static _ => new HashSet<string>());

        await SubmitUntilAsync(client, () => Task.FromResult(generations.Count(each =>
        {
            each.Value.UnionWith(ListGenerations(each.Key));
            return each.Value.Count >= 3;
        }) == 3));

        await Task.WhenAll(_cluster.Nodes.Select(static node => node.KillAsync()));
        Array.ForEach(_cluster.Nodes, node => node.Start(_cluster.Members));
        await _cluster.LeaderAsync();
        foreach (var node in _cluster.Nodes)
        {
            await _cluster.LeadAsync(node.Name);
            await AssertAllJobsExistAsync(client);
        }
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_requested_rewrite_removes_an_erased_key_from_the_store_of_a_single_node()
    {
        _cluster = new ScheddCluster(1);
        _cluster[0].InjectFault("SCHED_TEST_SKIP_HOURS", "2");
        var node = await _cluster.BootstrapAsync(OftenCheckpoints);
        using var client = _cluster.NewClient();
        await client.SubmitAsync(Job("gone", "secret of 17") with { Key = "customer-17" }, Stop);
        await client.SubmitAsync(Job("kept", "secret of 18") with { Key = "customer-18" }, Stop);
        var erasure = await client.BulkOperations.EraseAsync("customer-17", cancellationToken: Stop);
        await client.BulkOperations.WaitAsync(erasure.Id, cancellationToken: Stop);
        node.Signal(UnixSignal.User2);
        await SubmitUntilAsync(client, async () => IsInStore(node, "secret of 17")
            && (await client.ReadClusterAsync(Stop)).Clock.ToDateTimeOffset() > DateTimeOffset.UtcNow.AddMinutes(90));

        using var command =
            new RunningProgram(Checkout.Schedctl, ["cluster", "rewrite-stores"], $"http://{node.Address}");
        Assert.Equal(0, (await command.EndAsync()).ExitCode);
        await SubmitUntilAsync(client, async () =>
            (await client.ReadClusterAsync(Stop)).Members[0].StoreRewrite == StoreRewrite.Unspecified);

        Assert.Equal((false, true), (IsInStore(node, "secret of 17"), IsInStore(node, "secret of 18")));
        Assert.Single(ListGenerations(node));
        await AssertAllJobsExistAsync(client);
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task No_node_rewrites_while_a_member_is_down_and_that_member_does_after_its_return()
    {
        _cluster = new ScheddCluster(3);
        var leader = await _cluster.BootstrapAsync(OftenCheckpoints);
        using var client = _cluster.NewClient();
        var down = _cluster.Nodes.First(node => node != leader);
        await down.KillAsync();
        await SubmitUntilAsync(
            client, async () => (await client.ReadClusterAsync(Stop)).Members.Any(static it => !it.IsReachable));

        await client.Cluster().RewriteStoresAsync(new(), cancellationToken: Stop);
        var count = _submitted.Count + 500;
        await SubmitUntilAsync(client, () => Task.FromResult(_submitted.Count > count));

        Assert.Empty(_cluster.Nodes.SelectMany(ListGenerations));
        down.Start([.. _cluster.Members, .. OftenCheckpoints]);
        await SubmitUntilAsync(client, () => Task.FromResult(_cluster.Nodes.All(
            static node => ListGenerations(node).Length == 1 && !File.Exists($"{node.Directory}/store/hlog.0"))));
        await AssertAllJobsExistAsync(client);
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task After_a_request_the_leader_rewrites_last_and_hands_over_first()
    {
        _cluster = new ScheddCluster(3);
        var leader = await _cluster.BootstrapAsync(OftenCheckpoints);
        using var client = _cluster.NewClient();

        await client.Cluster().RewriteStoresAsync(new(), cancellationToken: Stop);
        await SubmitUntilAsync(client, () => Task.FromResult(ListGenerations(leader).Length > 0));

        Assert.NotEqual(leader, await _cluster.LeaderAsync());
        Assert.All(
            _cluster.Nodes.Except([leader]), static node => Assert.True(node.HasLogged(LogEvent.StoreRewritten)));
    }

    private static JobRequest Job(string id, string payload) =>
        new() { Id = id, Type = "t", Payload = Encoding.UTF8.GetBytes(payload), Delay = TimeSpan.FromDays(1) };

    private static string[] ListGenerations(ScheddNode node) =>
        Directory.GetDirectories(Path.Combine(node.Directory, "store"), "rewrite-*");

    private static bool IsInStore(ScheddNode node, string text) =>
        Directory.GetFiles(Path.Combine(node.Directory, "store"), "hlog.*", SearchOption.AllDirectories).Any(path =>
        {
            using var file = new StreamReader(File.Open(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
            return file.ReadToEnd().Contains(text, StringComparison.Ordinal);
        });

    private static string PayloadOf(string id) => id.PadRight(2_000, '.');

    private Task SubmitUntilAsync(SchedClient client, Func<Task<bool>> isDone) => Eventually.HoldsAsync(
        async () =>
        {
            for (var i = 0; i < 20; i++)
            {
                var id = $"job-{_submitted.Count}";
                await client.SubmitAsync(Job(id, PayloadOf(id)), Stop);
                _submitted.Enqueue(id);
            }

            return await isDone();
        },
        "the nodes get there",
        TimeSpan.FromMinutes(3));

    private Task AssertAllJobsExistAsync(SchedClient client) => Parallel.ForEachAsync(
        _submitted,
        new ParallelOptions { MaxDegreeOfParallelism = 64, CancellationToken = Stop },
        async (id, stop) =>
            Assert.Equal(PayloadOf(id), Encoding.UTF8.GetString((await client.GetAsync(id, stop)).Payload.Span)));
}
