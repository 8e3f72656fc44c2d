using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>A three-node cluster while members are down and after they return.</summary>
public sealed class ClusterTests(ThreeNodes shared) : IClassFixture<ThreeNodes>
{
    private readonly ScheddCluster _cluster = shared.Cluster;

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task The_log_is_not_retained_for_an_unreachable_member_which_rejoins_from_a_checkpoint()
    {
        var leader = await shared.WholeAsync();
        var unreachable = _cluster.Nodes.First(node => node != leader);
        unreachable.Process.Kill();
        for (var i = 0; i < 2 * ThreeNodes.LogMaxEntries; i++)
        {
            Assert.Null(await leader.SubmitAsync($"meanwhile-{i}"));
        }

        Assert.InRange(await UncutAsync(leader), 0, ThreeNodes.LogMaxEntries);
        await Eventually.HoldsAsync(
            async () => (await leader.Api.GetClusterAsync()).Members.Any(
                member => member.Alerts.Any(alert => alert.Kind == "MEMBER_UNREACHABLE")),
            "the leader says whom it misses");

        shared.Start(unreachable);
        await unreachable.Process.LogsAsync(LogEvent.CheckpointInstalled);
        _cluster.Nodes.First(node => node != leader && node != unreachable).Process.Kill();
        Assert.Null(await leader.SubmitAsync("with it"));
        Assert.True(await unreachable.HasAsync("meanwhile-0"));
    }

    [Fact]
    public async Task A_leader_that_cannot_write_checkpoints_rejects_submits_until_it_can()
    {
        var leader = await shared.WholeAsync();
        using var worker = await TestWorker.OpenAsync(
            leader, new Hello { Queues = { "default" }, TtlMs = 60_000 });
        await worker.SendAsync(new WorkerMessage { Credit = new Credit { Slots = 1 } });
        var checkpoints = Path.Combine(leader.Directory, "checkpoints");
        Directory.Move(checkpoints, checkpoints + ".away");
        await File.WriteAllTextAsync(checkpoints, "No directory.", TestContext.Current.CancellationToken);

        var (accepted, rejection) = await SubmitUntilRejectedAsync(leader);

        Assert.Equal((StatusCode.ResourceExhausted, "LOG_FULL"), (rejection.Code, rejection.Reason));
        Assert.Equal(leader.Name, rejection.Facts["member"]);
        await leader.Process.LogsAsync(LogEvent.AlertRaised, "CHECKPOINT_FAILED");
        await leader.Process.LogsAsync(LogEvent.SubmitsRejected);

        // All nodes return the same error, and reads and acks still work.
        var follower = _cluster.Nodes.First(node => node != leader);
        Assert.Equal("LOG_FULL", (await follower.SubmitAsync("other"))?.Reason);
        Assert.True(await leader.HasAsync(accepted));
        var leases = await worker.LeasesAsync();
        Assert.Empty(await worker.AckAsync(leases, AckKind.AckSuccess));

        File.Delete(checkpoints);
        Directory.Move(checkpoints + ".away", checkpoints);
        await Eventually.HoldsAsync(
            async () => await leader.SubmitAsync("healed") is null, "submits are taken again");
        await leader.Process.LogsAsync(LogEvent.SubmitsAccepted);
        await Eventually.HoldsAsync(
            async () => await UncutAsync(leader) < ThreeNodes.LogMaxEntries, "the log is cut");
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task Without_a_majority_a_node_reports_the_unreachable_members()
    {
        await shared.WholeAsync();
        var left = _cluster[1];
        Assert.Null(await left.SubmitAsync("before"));
        _cluster[0].Process.Kill();
        _cluster[2].Process.Kill();

        Rejection? rejection = null;
        await Eventually.HoldsAsync(
            async () => (rejection = await left.SubmitAsync("after"))?.Reason == "NO_LEADER"
                && rejection.Facts.GetValueOrDefault("unreachable") == "n1, n3",
            "the node says that there is no leader");

        Assert.Equal(StatusCode.Unavailable, rejection!.Code);
        MessageAssert.Has(rejection.Message, "2", "3", "n1", "n3");
        Assert.True(int.Parse(rejection.Facts["retry_after_ms"], CultureInfo.InvariantCulture) > 0);
        var read = await Rejection.OfAsync(left.Api.GetAsync("before"));
        Assert.Equal("NO_LEADER", read.Reason);
        using var worker = TestWorker.Open(left);
        await worker.SendAsync(new WorkerMessage { Hello = new Hello { Queues = { "default" } } });
        Assert.Equal("NO_LEADER", (await worker.EndAsync())?.Reason);

        // Cluster status still works, and one more node restores the quorum.
        var cluster = await left.Api.GetClusterAsync();
        Assert.Equal("", cluster.Leader);
        Assert.Equal(["n2"], cluster.Members.Where(member => member.IsReachable).Select(member => member.Name));
        shared.Start(_cluster[0]);
        await _cluster.LeaderAsync();
        Assert.True(await left.HasAsync("before"));
    }

    [Fact]
    public async Task A_follower_includes_the_leader_address_in_each_forwarded_response()
    {
        var leader = await shared.WholeAsync();
        var api = (await leader.Api.GetClusterAsync()).Members.First(member => member.Name == leader.Name).ApiAddress;
        foreach (var node in _cluster.Nodes)
        {
            Assert.Equal(node == leader ? null : api, await node.Api.LearnLeaderAsync());
        }
    }

    [Fact]
    public async Task An_HTTP_client_can_verify_the_leader_that_a_follower_names()
    {
        var leader = await shared.WholeAsync();
        var (follower, stop) = (_cluster.Nodes.First(node => node != leader), TestContext.Current.CancellationToken);
        using var client = new HttpClient();

        using var forwarded = await client.GetAsync(new Uri($"http://{follower.Address}/v1/queues"), stop);
        var address = Assert.Single(forwarded.Headers.GetValues("sched-leader"));
        using var health = await client.GetAsync(new Uri($"http://{address}/health/leader"), stop);

        var id = Assert.Single(forwarded.Headers.GetValues("sched-cluster-id"));
        Assert.NotEqual(Guid.Empty, Guid.Parse(id));
        Assert.Equal([id], health.EnsureSuccessStatusCode().Headers.GetValues("sched-cluster-id"));
    }

    [Fact]
    public async Task Submits_that_a_follower_forwards_together_get_individual_results()
    {
        var leader = await shared.WholeAsync();
        var follower = _cluster.Nodes.First(node => node != leader);
        Assert.Null(await leader.SubmitAsync("taken"));

        var good = Enumerable.Range(0, 200)
            .Select(i => follower.Api.SubmitAsync(new JobSpec { Id = $"together-{i}", Type = "t" })).ToList();
        var large = follower.Api.SubmitAsync(
            new JobSpec { Id = "large", Type = "t", Payload = ByteString.CopyFrom(new byte[(256 << 10) + 1]) });
        var taken = follower.Api.SubmitAsync(new JobSpec { Id = "taken", Type = "another" });
        good.AddRange(Enumerable.Range(200, 200)
            .Select(i => follower.Api.SubmitAsync(new JobSpec { Id = $"together-{i}", Type = "t" })));

        Assert.Equal("PAYLOAD_TOO_LARGE", (await Rejection.OfAsync(large)).Reason);
        Assert.Equal("JOB_ID_REUSED", (await Rejection.OfAsync(taken)).Reason);
        Assert.Equal(
            Enumerable.Range(0, 400).Select(static i => $"together-{i}"),
            (await Task.WhenAll(good)).Select(static answer => answer.Id));
        Assert.True(await leader.HasAsync("together-399"));
    }

    // The protobuf parser allows 100 levels, so some of these jobs can be parsed alone but not inside another message.
    [Fact]
    public async Task A_deeply_nested_job_does_not_break_the_stream_that_forwards_submits()
    {
        var leader = await shared.WholeAsync();
        var follower = _cluster.Nodes.First(node => node != leader);
        for (var followUps = 95; followUps <= 100; followUps++)
        {
            var chain = Enumerable.Range(0, followUps).Aggregate(
                new JobSpec { Type = "t" }, static (next, _) => new JobSpec { Type = "t", OnSuccess = next });

            Assert.Equal("INVALID_FIELD", (await Rejection.OfAsync(follower.Api.SubmitAsync(chain))).Reason);
        }
    }

    [Fact]
    public async Task A_page_of_large_jobs_can_be_read_through_any_node()
    {
        var leader = await shared.WholeAsync();
        var payload = ByteString.CopyFrom(new byte[64 << 10]);
        for (var i = 0; i < 4; i++)
        {
            await leader.Api.SubmitManyAsync(Enumerable.Range(0, 50).Select(
                j => new JobSpec { Id = $"page-{i}-{j}", Type = "t", Queue = "pages", Payload = payload }));
        }

        foreach (var node in _cluster.Nodes)
        {
            var request = new ListJobsRequest { Filter = new JobFilter { Queue = "pages" }, PageSize = 1_000 };
            var jobs = 0;
            do
            {
                var page = await node.Api.ListAsync(request);
                jobs += page.Jobs.Count;
                request.PageToken = page.NextPageToken;
            }
            while (request.PageToken.Length > 0);

            Assert.Equal(200, jobs);
        }
    }

    private static async Task<(string LastId, Rejection Rejection)> SubmitUntilRejectedAsync(ScheddNode node)
    {
        for (var i = 0; i < 5_000; i++)
        {
            if (await node.SubmitAsync($"full-{i}") is { } rejection)
            {
                return ($"full-{i - 1}", rejection);
            }
        }

        throw new InvalidOperationException($"Nothing was rejected. It said:\n{node.Process.Text}");
    }

    private static async Task<long> UncutAsync(ScheddNode node)
    {
        var cluster = await node.Api.GetClusterAsync();
        return cluster.Members.Single(member => member.Name == node.Name).RetainedEntries;
    }
}
