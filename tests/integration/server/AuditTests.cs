using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Tests the audit log on real nodes.</summary>
public sealed class AuditTests
{
    private static readonly string[] Often = ["--checkpoint-entries", "40", "--checkpoint-min-interval-ms", "0"];

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Every_leader_has_the_same_audit_log_even_after_a_restart()
    {
        using var cluster = await ScheddCluster.StartAsync(3, Often);
        var first = await cluster.LeaderAsync();
        await first.Api.PutAsync(
            new PutQueueRequest { Name = "mail", Limits = new QueueLimits { MaxConcurrency = 5 } });
        await first.Api.PutOneAsync(new PutSchedule { Schedule = Hourly("report") });
        await first.Api.PauseQueueAsync("mail");
        await first.Api.PauseAsync("", "report");
        for (var i = 0; i < 100; i++)
        {
            Assert.Null(await first.SubmitAsync($"j{i}", "mail"));
        }

        await first.Api.CancelAsync("j1", "j2", "j3", "j4", "unknown");
        string[] expected =
        [
            "CancelJobs default j1,j2,j3 4", "PauseSchedule default report 0", "PauseQueue default mail 0",
            "CreateSchedule default report 0", "CreateQueue default mail 0",
        ];
        Assert.Equal(expected, await ListAsync(first, pageSize: 2));

        foreach (var transferee in cluster.Nodes.Where(node => node != first).Append(first))
        {
            await (await cluster.LeaderAsync()).Api.TransferAsync(transferee.Name);
            await cluster.LeadAsync(transferee.Name);
            expected = [$"TransferLeadership  {transferee.Name} 0", .. expected];
            Assert.Equal(expected, await ListAsync(transferee, pageSize: 3));
        }

        foreach (var node in cluster.Nodes)
        {
            node.Process.Kill();
        }

        foreach (var node in cluster.Nodes)
        {
            node.Start(cluster.Members.Concat(Often));
        }

        Assert.Equal(expected, await ListAsync(await cluster.LeaderAsync(), pageSize: 100));
    }

    [Fact]
    public async Task The_audit_log_can_be_filtered_by_namespace_caller_or_time()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        var api = cluster[0].Api;
        await api.PutAsync(new PutNamespaceRequest { Name = "shop", CreateQueues = false });
        await api.PutAsync(new PutQueueRequest { Namespace = "shop", Name = "a" });
        await api.PutAsync(new PutQueueRequest { Name = "b", RunTimeout = new() { Seconds = 60 } });
        await api.PutAsync(new PutQueueRequest { Name = "b", Reset = { "run_timeout" } });

        async Task<int> CountAsync(ListAuditRequest request) => (await api.ListAuditAsync(request)).Events.Count;
        Assert.Equal(4, await CountAsync(new ListAuditRequest { Caller = "127.0.0" }));
        Assert.Equal(0, await CountAsync(new ListAuditRequest { Caller = "ben" }));
        Assert.Equal(2, await CountAsync(new ListAuditRequest { Namespace = "shop" }));
        var last = (await api.ListAuditAsync(new ListAuditRequest())).Events[0];
        Assert.Equal("1m", last.Before["run_timeout"]);
        var later = new Google.Protobuf.WellKnownTypes.Timestamp { Seconds = last.At.Seconds + 60 };
        Assert.Equal(0, await CountAsync(new ListAuditRequest { Since = later }));
        var unknown = await Rejection.OfAsync(api.ListAuditAsync(new ListAuditRequest { Namespace = "unknown" }));
        Assert.Equal("NAMESPACE_NOT_FOUND", unknown.Reason);
    }

    private static async Task<List<string>> ListAsync(ScheddNode node, int pageSize)
    {
        var lines = new List<string>();
        var request = new ListAuditRequest { PageSize = pageSize };
        do
        {
            var page = await node.Api.ListAuditAsync(request);
            Assert.True(page.Events.Count <= pageSize);
            lines.AddRange(page.Events.Select(static change =>
                $"{change.Action} {change.Namespace} {string.Join(',', change.Names)} {change.Jobs}"));
            request.PageToken = page.NextPageToken;
        }
        while (request.PageToken.Length > 0);

        return lines;
    }

    private static ScheduleSpec Hourly(string name) => new()
    {
        Name = name,
        Times = new ScheduleTimes { Cron = { "0 * * * *" } },
        Job = new JobSpec { Type = "t" },
    };
}
