using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Sched.Tests.Integration.Raft;
using Sched.V1;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Flips one bit in a record on the leader's disk.</summary>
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
    [Trait("Category", "Heavy")]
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
        Assert.Equal([Corrupt, "new", "other"], await ListIdsAsync(api, "default"));
        Assert.Contains((await api.ListAlertsAsync()).Alerts, static alert => alert.Kind == Corrupt);
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task Every_list_and_export_fails_at_a_corrupt_record_and_can_continue_after_it()
    {
        using var cluster = new ScheddCluster(1) { ServesHttp = true };
        var node = await cluster.BootstrapAsync();
        await StoreCorruptListsAsync(cluster);

        // Any unfinished job that cannot be read may be in the queue. A history page has 1,000 outcomes.
        Assert.Equal(["before", Corrupt, "after", Corrupt], await ListIdsAsync(node.Api, "default"));
        Assert.Equal([Corrupt, "1003", Corrupt, "1001", Corrupt], await ListIdsAsync(node.Api, "ended"));

        using var client = cluster.NewClient();
        var stop = TestContext.Current.CancellationToken;
        var iterated = await Assert.ThrowsAsync<Sdk.SchedException>(
            () => client.ListAsync(cancellationToken: stop).ToListAsync(stop).AsTask());
        Assert.Equal(Corrupt, iterated.Reason);

        using var http = new HttpClient { BaseAddress = new Uri($"http://{node.HttpAddress}") };
        foreach (var path in (string[])["/v1/jobs?filter.queue=ended", "/jobs?queue=default"])
        {
            using var response = await http.GetAsync(new Uri(path, UriKind.Relative), stop);
            Assert.Equal(HttpStatusCode.InternalServerError, response.StatusCode);
            MessageAssert.Has(await response.Content.ReadAsStringAsync(stop), "incomplete");
        }

        string[] options = ["--endpoint", $"http://{node.Address}"];
        var jobs = await InProcess.SchedctlAsync(["job", "list", "--queue", "default", "-o", "json", .. options]);
        var schedules = await InProcess.SchedctlAsync(["schedule", "export", .. options]);
        Assert.Equal((1, 1), (jobs.Code, schedules.Code));
        Assert.All([jobs.Error, schedules.Error], static error => MessageAssert.Has(error, Corrupt));
        Assert.Equal(
            ["before", "after"], jobs.Out.Trim().Split('\n').Select(static line => $"{JsonNode.Parse(line)!["id"]}"));
        Assert.Equal(["s1", "s3"], Regex.Matches(schedules.Out, @"(?<=name: )s\d").Select(static name => name.Value));
    }

    // Corrupts an unfinished job, a finished job, a history page and a schedule.
    private static async Task StoreCorruptListsAsync(ScheddCluster cluster)
    {
        var api = cluster[0].Api;
        await api.SubmitManyAsync(new JobSpec(Victim) { Id = "before", Payload = ByteString.Empty }, Victim);
        await api.SubmitAsync(new JobSpec { Id = "after", Type = "t" });
        foreach (var numbers in Enumerable.Range(1, 1_003).Chunk(500))
        {
            await api.SubmitManyAsync(numbers.Select(static number => new JobSpec
            {
                Id = $"{number}",
                Type = "t",
                Queue = "ended",
                Payload = ByteString.CopyFromUtf8($"ended job {number}."),
            }));
            await api.CancelAsync([.. numbers.Select(static number => $"{number}")]);
        }

        foreach (var name in (string[])["s1", "s2", "s3"])
        {
            var (code, _, error) = await InProcess.SchedctlAsync(
                "schedule", "put", name, "--cron", "0 0 29 2 *", "--type", $"type-of-{name}", "--queue", "scheduled",
                "--endpoint", $"http://{cluster[0].Address}");
            Assert.True(code == 0, error);
        }

        await FillAsync(cluster);
        var path = Path.Combine(cluster[0].Directory, "store", "hlog.0");
        FileDamage.Flip(path, FindRecord(path, RecordKey.OfEnds(0)) + 100);
        foreach (var text in (string[])["the victim's payload", "ended job 1002.", "type-of-s2"])
        {
            FileDamage.Flip(path, FileDamage.Find(path, Encoding.UTF8.GetBytes(text)));
        }
    }

    private static int FindRecord(string segment, RecordKey wanted)
    {
        var log = FileDamage.Read(segment);
        for (var offset = 0; ;)
        {
            Assert.True(LogPageLayout.TryRead(log.AsSpan(offset), out var size, out var key, out _));
            if (key == wanted)
            {
                return offset;
            }

            offset += size;
        }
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

    // Returns the IDs, and the reason of each error in its place.
    private static async Task<List<string>> ListIdsAsync(Api api, string queue)
    {
        var (ids, request) = (new List<string>(), new ListJobsRequest { Filter = new JobFilter { Queue = queue } });
        do
        {
            try
            {
                var page = await api.ListAsync(request);
                ids.AddRange(page.Jobs.Select(static job => job.Spec.Id));
                request.PageToken = page.NextPageToken;
            }
            catch (RpcException error)
            {
                ids.Add(Rejection.Of(error).Reason);
                request.PageToken = Rejection.Of(error).Facts["next_page_token"];
            }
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
