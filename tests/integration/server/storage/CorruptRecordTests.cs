using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Sched.Tests.Integration.Raft;
using Sched.V1;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Flips one bit in the key of a job record on the leader's disk.</summary>
public sealed class CorruptRecordTests
{
    private const string Corrupt = "RECORD_CORRUPT";

    private static readonly JobSpec Victim = new()
    {
        Id = "victim",
        Type = "t",
        Payload = ByteString.CopyFromUtf8("the victim's payload"),
        Delay = Duration.FromTimeSpan(TimeSpan.FromDays(1)),
    };

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_corrupt_leader_raises_the_alert_and_transfers_the_leadership_each_time()
    {
        using var cluster = await ScheddCluster.StartAsync(3);
        await FillAsync(cluster);
        var corrupt = await cluster.LeaderAsync();
        FlipKeyOfVictim(corrupt);

        Assert.Equal(Corrupt, (await Rejection.OfAsync(corrupt.Api.GetAsync(Victim.Id))).Reason);

        await Eventually.HoldsAsync(async () => await cluster.LeaderAsync() != corrupt, "a healthy node leads");
        var healthy = await cluster.LeaderAsync();
        Assert.Equal(Victim.Payload, (await healthy.Api.GetAsync(Victim.Id)).Spec.Payload);
        Assert.Contains(
            (await healthy.Api.ListAlertsAsync()).Alerts,
            alert => alert.Kind == Corrupt && alert.Object == corrupt.Name);

        await Eventually.HoldsAsync(() => TryTransferAsync(cluster, corrupt), "the corrupt node is elected again");
        await Eventually.HoldsAsync(async () => await cluster.LeaderAsync() != corrupt, "a healthy node leads again");
    }

    [Fact]
    public async Task A_single_node_keeps_serving_and_only_the_corrupt_job_reports_the_corruption()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        await FillAsync(cluster);
        var api = cluster[0].Api;
        await api.SubmitAsync(new JobSpec { Id = "other", Type = "t" });
        FlipKeyOfVictim(cluster[0]);

        // Cancelling or resubmitting the job would make the engine read the corrupt record.
        var cancelled = (await api.CancelAsync(Victim.Id, "other")).Results;
        Assert.Equal([Corrupt, null], cancelled.Select(static result => result.Error?.Reason));
        var submitted = (await api.SubmitManyAsync(Victim, new JobSpec { Id = "new", Type = "t" })).Results;
        Assert.Equal([Corrupt, null], submitted.Select(static result => result.Error?.Reason));

        Assert.Equal(Corrupt, (await Rejection.OfAsync(api.GetAsync(Victim.Id))).Reason);
        Assert.Equal(["new", "other"], (await ListIdsAsync(api)).Order());
        Assert.Contains((await api.ListAlertsAsync()).Alerts, static alert => alert.Kind == Corrupt);
    }

    // Tries to transfer leadership to a node. This can fail, because on a busy machine another node may win the
    // election.
    private static async Task<bool> TryTransferAsync(ScheddCluster cluster, ScheddNode to)
    {
        try
        {
            await (await cluster.LeaderAsync()).Api.TransferAsync(to.Name);
            return true;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable)
        {
            return false;
        }
    }

    private static async Task<List<string>> ListIdsAsync(Api api)
    {
        var (ids, request) = (new List<string>(), new ListJobsRequest { Filter = new JobFilter { Queue = "default" } });
        do
        {
            var page = await api.ListAsync(request);
            ids.AddRange(page.Jobs.Select(static job => job.Spec.Id));
            request.PageToken = page.NextPageToken;
        }
        while (request.PageToken.Length > 0);

        return ids;
    }

    // Submits enough jobs to evict the target record from the store's 64 MB of memory.
    private static async Task FillAsync(ScheddCluster cluster)
    {
        var api = (await cluster.LeaderAsync()).Api;
        await api.SubmitAsync(Victim);
        var filler = new JobSpec(Victim) { Id = "", Queue = "filler", Payload = ByteString.CopyFrom(new byte[60_000]) };
        for (var i = 0; i < 100; i++)
        {
            await api.SubmitManyAsync(Enumerable.Repeat(filler, 12));
        }
    }

    private static void FlipKeyOfVictim(ScheddNode node)
    {
        var path = Path.Combine(node.Directory, "store", "hlog.0");
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var (head, key) = (new byte[1 << 16], new byte[RecordKey.Bytes]);
        RandomAccess.Read(file, head, 0);
        RecordKey.OfJob(1).Write(key);
        var at = head.AsSpan(0, head.AsSpan().IndexOf(Victim.Payload.Span)).LastIndexOf(key) + 12;
        RandomAccess.Write(file, [(byte)(head[at] ^ 1)], at);
    }
}
