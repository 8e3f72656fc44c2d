using Sched.Sdk;
using Sched.Tests.Nodes;
using Sched.Tests.Production;
using Xunit;

namespace Sched.Tests.Integration.Recovery;

/// <summary>
/// The procedures of docs/operate/backup.md and docs/operate/disaster-recovery.md, as quickly as a script follows them.
/// They lose recent writes, so each starts with a check, which brings the workload to rest.
/// </summary>
[Trait("Category", "Scheduled")]
public sealed class DisasterRunbookTests() : ProductionTest(nodes: 3)
{
    // Only the settings of the first node have no member to join.
    public static TheoryData<int> FirstOrJoined => [0, 2];

    [Theory]
    [MemberData(nameof(FirstOrJoined))]
    public async Task A_restore_brings_back_everything_in_the_backup(int number)
    {
        var node = Cluster.Nodes[number];
        await CheckAsync();
        var backup = await BackUpAsync();
        using var client = Cluster.NewClient(Cluster.Tokens.Load);
        await client.SubmitAsync(new JobRequest { Id = "after", Type = "t" }, Stop);

        await Task.WhenAll(Cluster.Nodes.Select(static each => each.LoseDiskAsync()));
        await node.ScheddAsync("restore", backup);
        node.Start();

        await ResumeAndRejoinAsync(node);
        var missing = await Assert.ThrowsAsync<SchedException>(() => client.GetAsync("after", Stop));
        Assert.Equal(ErrorCode.NotFound, missing.Code);
    }

    [Fact]
    public async Task A_restored_node_waits_for_forgotten_old_nodes_and_serves_once_they_stop()
    {
        var node = Cluster.Nodes[0];
        await CheckAsync();
        var backup = await BackUpAsync();

        await node.LoseDiskAsync();
        await node.ScheddAsync("restore", backup);
        node.Start();

        await WaitForAsync(() => node.HasLogged(LogEvent.OldClusterRunning), "the restored node to find an old node");
        await Task.WhenAll(Cluster.Nodes.Skip(1).Select(static old => old.LoseDiskAsync()));
        await ResumeAndRejoinAsync(node);
    }

    [Theory]
    [MemberData(nameof(FirstOrJoined))]
    public async Task After_force_quorum_the_survivor_has_everything_and_the_other_nodes_rejoin(int number)
    {
        var survivor = Cluster.Nodes[number];
        await CheckAsync();

        await Task.WhenAll(Cluster.Nodes.Except([survivor]).Select(static lost => lost.LoseDiskAsync()));
        await survivor.StopAsync();
        await survivor.ScheddAsync("force-quorum", "--accept-loss");
        survivor.Start();

        await Cluster.FindLeaderAsync(Stop);
        await RejoinAsync(survivor);
    }

    [Fact]
    public async Task A_deleted_job_returns_to_its_application_and_a_job_of_another_token_is_not_doubled()
    {
        using var app = Cluster.NewClient(Cluster.Tokens.Load);
        using var admin = Cluster.NewClient();
        await app.SetByUniqueKeyAsync("reminder", new JobRequest { Id = "keyed", Type = "t", Queue = "mail" }, Stop);
        await admin.SubmitAsync(new JobRequest { Id = "foreign", Type = "t", Queue = "mail" }, Stop);
        var backup = await BackUpAsync();
        await admin.DeleteAsync("keyed", Stop);
        await ExportAsync(backup, "mail");
        var created = await Cluster.Nodes[0].SchedctlAsync(
            "token", "create", "load", "--role", "submit", "--role", "read");

        MessageAssert.Has((await RecoverAsync(Cluster.Tokens.Load)).Error, "PERMISSION_DENIED");
        var recovered = await RecoverAsync(created.Out.Trim());

        MessageAssert.HasLine(recovered.Out, "keyed", "RECOVERED");
        MessageAssert.HasLine(recovered.Out, "foreign", "STILL_EXISTS");
        await app.SetByUniqueKeyAsync("reminder", new JobRequest { Id = "newer", Type = "t", Queue = "mail" }, Stop);
        Assert.Equal("newer", (await app.GetAsync("again-keyed", Stop)).ReplacedBy);

        async Task<ProcessResult> RecoverAsync(string token)
        {
            using var submit = new RunningProgram(
                Checkout.Schedctl, ["job", "submit", "--from", $"{backup}.jsonl", "--new-ids"],
                string.Join(',', Cluster.Endpoints), null, ("SCHED_TOKEN", token), ("SCHED_CA_FILE", Cluster.CaFile));
            return await submit.EndAsync();
        }
    }

    [Fact]
    public async Task Lowering_the_term_on_all_nodes_loses_nothing()
    {
        await Task.WhenAll(Cluster.Nodes.Select(static node => node.StopAsync()));

        await Task.WhenAll(Cluster.Nodes.Select(static node => node.ScheddAsync("lower-term")));

        Cluster.Nodes.ToList().ForEach(static node => node.Start());
        await CheckAsync();
    }

    private async Task ExportAsync(string backup, string queue)
    {
        var address = $"127.0.0.1:{Ports.Hold()}";
        using var opened = new RunningProgram(Checkout.Schedd, ["restore", backup, "--dev", "--api", address]);
        await opened.WaitForOutputAsync(address);
        using var list = new RunningProgram(
            Checkout.Schedctl, ["job", "list", "--queue", queue, "-o", "json"], $"http://{address}", null,
            ("SCHED_TOKEN", Cluster.Tokens.Admin));
        await File.WriteAllTextAsync($"{backup}.jsonl", (await list.EndAsync()).Out, Stop);
        opened.Signal(UnixSignal.Terminate);
        await opened.EndAsync();
    }

    private async Task<string> BackUpAsync()
    {
        var backup = await Cluster.BackUpAsync(Stop);
        await Cluster.Nodes[0].SchedctlAsync("backup", "verify", backup);
        return backup;
    }

    private async Task ResumeAndRejoinAsync(ProductionNode restored)
    {
        await Cluster.FindLeaderAsync(Stop);
        await restored.SchedctlAsync("cluster", "resume", "--yes");
        await RejoinAsync(restored);
    }

    // The applications are back before the other nodes are.
    private async Task RejoinAsync(ProductionNode member)
    {
        await Cluster.StartWorkloadAsync();
        foreach (var node in Cluster.Nodes.Except([member]))
        {
            await node.RejoinAsync(member);
            node.Start();
        }

        await CheckAsync();
    }
}
