using Grpc.Core;
using Sched.Raft;
using Sched.Store;
using Sched.Tests.Fakes;
using Sched.Tests.Integration.Metrics;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Integration.Server;
using Sched.Tests.Integration.Store;
using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Programs;

/// <summary>A restored cluster beside its old nodes, and during its pause.</summary>
public sealed class RestoreTests : IDisposable
{
    private readonly ScheddCluster _cluster = new(3);

    private string Backup => _cluster.PathOf("backup");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Category", "Scheduled")]
    public async Task A_restored_node_waits_for_old_members_that_its_settings_do_not_list(bool isMoved)
    {
        var (first, second) = (await StartFirstAsync(), await JoinAsync(1));
        await MustRunAsync(first, "backup", Backup);

        // At a new address, the only old node left is the one with the restored node's own name.
        var old = isMoved ? first : second;
        (isMoved ? second : first).Process.Kill();
        using var moved = new ScheddNode(first.Name, _cluster.PathOf("moved"));
        var restored = isMoved ? moved : first;
        await RestoreAsync(restored);

        await restored.Process.LogsAsync(LogEvent.OldClusterRunning);
        Assert.Equal("NO_LEADER", (await restored.SubmitAsync("early"))?.Reason);
        Assert.Equal(0, (await Scrape.OfAsync(restored.Address)).Value("sched_has_leader"));
        old.Process.Kill();
        await restored.ServesAsync();
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_restored_node_waits_for_an_old_member_that_is_too_slow_to_respond()
    {
        var old = await StartFirstAsync();
        await MustRunAsync(old, "backup", Backup);
        old.Process.Signal(UnixSignal.Stop);
        using var restored = new ScheddNode(old.Name, _cluster.PathOf("moved"));
        await RestoreAsync(restored);

        await restored.Process.LogsAsync(LogEvent.OldNodeSlow);
        old.Process.Signal(UnixSignal.Continue);

        await restored.Process.LogsAsync(LogEvent.OldClusterRunning);
        Assert.Equal("NO_LEADER", (await restored.SubmitAsync("early"))?.Reason);
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_backup_keeps_a_maintenance_pause_which_needs_its_own_resume()
    {
        const string Metric = "sched_paused_for_maintenance";
        var node = await StartFirstAsync();
        await MustRunAsync(node, "cluster", "pause", "--note", "ticket-17");
        await MustRunAsync(node, "backup", Backup);
        node.Process.Kill();
        await RestoreAsync(node);
        await node.ServesAsync();

        await MustRunAsync(node, "cluster", "resume", "--yes");

        await HasAlertAsync(true);
        MessageAssert.HasLine((await RunAsync(node, "cluster", "status")).Out, "ticket-17");
        Assert.Equal(1, (await Scrape.OfAsync(node.Address)).Value(Metric));
        await MustRunAsync(node, "cluster", "resume");
        await HasAlertAsync(false);
        Assert.Equal(0, (await Scrape.OfAsync(node.Address)).Value(Metric));

        Task HasAlertAsync(bool isFiring) => Eventually.HoldsAsync(
            async () =>
                (await node.Api.ListAlertsAsync()).Alerts.Any(static it => it.Kind == "MAINTENANCE_PAUSE") == isFiring,
            "the alert follows the pause");
    }

    [Theory]
    [Trait("Category", "Scheduled")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_restored_cluster_does_not_resume_while_an_old_node_is_back(bool isInBackup)
    {
        var first = await StartFirstAsync();
        await MustRunAsync(first, "backup", Backup);
        var old = await JoinAsync(1);
        if (isInBackup)
        {
            await MustRunAsync(first, "backup", Backup);
        }

        Array.ForEach([first, old], static node => node.Process.Kill());
        await RestoreAsync(first);
        await first.ServesAsync();
        old.Start(SettingsOf(old));
        await old.Process.LogsAsync(LogEvent.NodeStarted);

        MessageAssert.Has((await RunAsync(first, "cluster", "resume", "--yes")).Error, "INVALID_STATE", old.Name);
        old.Process.Kill();
        await MustRunAsync(first, "cluster", "resume", "--yes");
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_leader_that_was_added_later_does_not_resume_while_an_old_node_is_back()
    {
        var (first, old) = (await StartFirstAsync(), await JoinAsync(1));
        await MustRunAsync(first, "backup", Backup);
        Array.ForEach([first, old], static node => node.Process.Kill());
        await RestoreAsync(first);
        await first.ServesAsync();
        var added = await JoinAsync(2);
        await MustRunAsync(first, "cluster", "transfer", added.Name);

        old.Start(SettingsOf(old));
        await Eventually.HoldsAsync(
            async () => (await added.Api.ListAlertsAsync()).Alerts.Any(static it => it.Kind == "OLD_CLUSTER_RUNNING"),
            "the leader knows of the old node");

        MessageAssert.Has((await RunAsync(added, "cluster", "resume", "--yes")).Error, "INVALID_STATE", old.Name);
        old.Process.Kill();
        await Eventually.HoldsAsync(
            async () => (await RunAsync(added, "cluster", "resume", "--yes")).ExitCode == 0, "the cluster resumes");
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_restored_store_near_the_write_limit_is_rewritten_and_keeps_the_jobs()
    {
        var node = await StartFirstAsync();
        await MustRunAsync(node, "backup", Backup);
        node.Process.Kill();
        await RestoreAsync(node, PretendToHaveWritten101Tb);
        await node.ServesAsync();
        await MustRunAsync(node, "cluster", "resume", "--yes");
        using var http = JsonApi.Connect(node);
        var api = new JsonApi(http, secret: null);
        await api.MustAsync("POST /v1/jobs", "{'id':'done','type':'t','queue':'done'}");
        await AckAsync(api, "done", "{'success':null}");
        await api.MustAsync("POST /v1/jobs", "{'id':'later','type':'t','delay':'1h','unique':{'key':'k'}}");

        await Eventually.HoldsAsync(
            () => Task.FromResult(Directory.GetFiles(Path.Combine(node.Directory, "store"), "hlog.*").Length == 0),
            "the old store is deleted",
            TimeSpan.FromMinutes(2));

        Assert.False(await IsFiringAsync());
        Assert.Equal("SUCCEEDED", (string?)(await api.MustAsync("GET /v1/jobs/done"))["state"]);
        Assert.Equal("later", (string?)(await api.MustAsync("GET /v1/unique-keys/k"))["id"]);
        Assert.Equal("JOB_ID_REUSED", (await node.SubmitAsync("later"))?.Reason);
        Assert.Equal(
            ["hlog.0"],
            Directory.GetFiles(node.Directory, "hlog.*", SearchOption.AllDirectories).Select(Path.GetFileName));

        async Task<bool> IsFiringAsync() =>
            (await node.Api.ListAlertsAsync()).Alerts.Any(static it => it.Kind == "STORE_WRITE_LIMIT");
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_node_obeys_no_request_of_another_cluster()
    {
        var node = await StartFirstAsync();
        using var channel = ScheddNode.Open($"http://{node.Peer}", new SocketsHttpHandler());
        var peer = new PeerService.PeerServiceClient(channel);
        var foreign = new Metadata { { "sched-cluster-id", $"{Guid.NewGuid()}" } };

        var error = await Assert.ThrowsAsync<RpcException>(() => peer.SuspendCandidacyAsync(
            new SuspendCandidacyRequest { ForMs = 40_000 }, foreign, cancellationToken: Cancellation).ResponseAsync);

        Assert.Equal(StatusCode.PermissionDenied, error.StatusCode);
        Assert.Null(await node.SubmitAsync("job"));
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_single_node_serves_after_each_of_200_elections()
    {
        var node = _cluster[0];
        node.Start("--member", node.Membership, "--bootstrap", "--election-timeout-ms", "50-100");
        await node.ServesAsync();
        using var channel = ScheddNode.Open($"http://{node.Peer}", new SocketsHttpHandler());
        var peer = new PeerService.PeerServiceClient(channel);
        for (var round = 1; round <= 200; round++)
        {
            var term = (await node.Api.GetClusterAsync()).Term;
            await peer.SuspendCandidacyAsync(new() { ForMs = 1 }, cancellationToken: Cancellation);

            await Eventually.HoldsAsync(
                async () => await node.Api.GetClusterAsync() is { Leader: "n1" } now && now.Term > term, "it leads");
            Assert.Null(await node.SubmitAsync($"job-{round}"));
        }

        Assert.False(node.Process.HasLogged(LogEvent.StalledLeaderSteppedDown), node.Process.Text);
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_restore_to_fewer_nodes_raises_an_alert_until_an_operator_clears_it()
    {
        ScheddNode[] nodes = [await StartFirstAsync(), await JoinAsync(1), await JoinAsync(2)];
        var first = nodes[0];
        await MustRunAsync(first, "backup", Backup);
        Array.ForEach(nodes, static node => node.Process.Kill());
        await RestoreAsync(first);
        await first.ServesAsync();
        await MustRunAsync(first, "cluster", "resume", "--yes");

        first.Start(SettingsOf(first));
        await Eventually.Holds(() => Count(LogEvent.AlertRaised) == 1, "the alert fires, even after a restart");
        await MustRunAsync(first, "alert", "clear", first.Name, "REDUNDANCY_LOW");

        await Eventually.NeverHolds(() => Count(LogEvent.AlertRaised) > 1, TimeSpan.FromSeconds(5));

        int Count(LogEvent logged) => logged.MessagesIn(first.Process.Text)
            .Count(static message => message.Contains("REDUNDANCY_LOW", StringComparison.Ordinal));
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task The_first_node_is_replaced_at_a_new_address_with_the_command_that_it_logs()
    {
        ScheddNode[] nodes = [await StartFirstAsync(), await JoinAsync(1), await JoinAsync(2)];
        var first = nodes[0];
        first.Process.Kill();
        Directory.Delete(first.Directory, recursive: true);
        first.Move();
        first.Start(SettingsOf(first));
        await first.Process.LogsAsync(LogEvent.WaitingToBeAdded);
        await nodes[1].ServesAsync();

        MessageAssert.Has(first.Process.Text, $"schedctl cluster replace n1 {first.Membership}");
        await MustRunAsync(nodes[1], "cluster", "replace", "n1", first.Membership);

        await first.ServesAsync();
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Work_of_the_pause_counts_from_the_real_time()
    {
        const string Aged = "'retry':{'max_age':'1h','delays':['30m']}";
        var node = await StartFirstAsync();
        using var http = JsonApi.Connect(node);
        var api = new JsonApi(http, secret: null);
        await api.MustAsync("POST /v1/jobs", $"{{'id':'requeued','type':'t','queue':'requeued',{Aged}}}");
        await AckAsync(api, "requeued", "{'fail':'no'}");
        await MustRunAsync(
            node, "schedule", "put", "s", "--cron", "@yearly", "--type", "t", "--queue", "s", "--max-age", "1h");
        await PutScheduleAsync(node, "paused", "1000h");
        await MustRunAsync(node, "schedule", "pause", "paused");
        await PutScheduleAsync(node, "paused", "1s");
        await MustRunAsync(node, "backup", Backup);
        node.Process.Kill();
        await File.WriteAllTextAsync(_cluster.PathOf("clock"), "7200", Cancellation);
        node.InjectFault("SCHED_TEST_CLOCK", _cluster.PathOf("clock"));
        var realTime = TimeProvider.System.GetUtcNow().AddHours(2);
        await RestoreAsync(node);
        await node.ServesAsync();

        await api.MustAsync("POST /v1/jobs", "{'id':'urgent','type':'t','start_deadline':'1h'}");
        await api.MustAsync("POST /v1/jobs", $"{{'id':'aged','type':'t','queue':'aged',{Aged}}}");
        await MustRunAsync(node, "job", "requeue", "requeued");
        await PutScheduleAsync(node, "new", "1s");
        await PutScheduleAsync(node, "changed", "1000h");
        await PutScheduleAsync(node, "changed", "1s");
        await MustRunAsync(node, "schedule", "resume", "paused");
        var triggered = (await node.Api.TriggerAsync("s", "once")).Id;
        await MustRunAsync(node, "cluster", "resume", "--yes");
        foreach (var queue in (string[])["s", "aged", "requeued"])
        {
            await AckAsync(api, queue, "{'retry':'later'}");
        }

        var jobs = await Task.WhenAll(((string[])["urgent", triggered, "aged", "requeued"]).Select(node.Api.GetAsync));
        Assert.All(jobs, static job => Assert.True(job.State is JobState.Ready or JobState.Scheduled, $"{job}"));
        Assert.All(jobs[..3], job => Assert.True(job.SubmittedAt.ToDateTimeOffset() >= realTime, $"{job}"));
        foreach (var name in (string[])["new", "changed", "paused"])
        {
            await Eventually.HoldsAsync(
                async () => (await node.Api.GetScheduleAsync(name)).RecentRuns.Any(static run => run.JobId.Length > 0),
                $"{name} has fired");
            Assert.All(
                (await node.Api.GetScheduleAsync(name)).RecentRuns.Where(
                    static run => run.Outcome != OccurrenceOutcome.SkippedPaused),
                run => Assert.True(run.First.ToDateTimeOffset() >= realTime, $"{name}: {run}"));
        }
    }

    private static Task PutScheduleAsync(ScheddNode node, string name, string interval) =>
        MustRunAsync(node, "schedule", "put", name, "--every", interval, "--type", "t", "--queue", name);

    private static async Task AckAsync(JsonApi api, string queue, string ack)
    {
        var polled = await api.MustAsync(
            $"POST /v1/queues/{queue}:poll", $"{{'session':'{Guid.NewGuid()}','wait':'20s'}}");
        await api.MustAsync($"POST /v1/leases/{polled["jobs"]![0]!["lease"]}", ack);
    }

    // As with 'schedd setup', each node's settings list only that node.
    private static string[] SettingsOf(ScheddNode node) =>
        ["--member", node.Membership, "--election-timeout-ms", "600-1200"];

    private static async Task<ProcessResult> RunAsync(ScheddNode node, params string[] words)
    {
        using var program = new RunningProgram(Checkout.Schedctl, words, $"http://{node.Address}");
        return await program.EndAsync();
    }

    private static async Task MustRunAsync(ScheddNode node, params string[] words)
    {
        var result = await RunAsync(node, words);
        Assert.True(result.ExitCode == 0, result.Text);
    }

    private async Task<ScheddNode> StartFirstAsync()
    {
        _cluster[0].Start([.. SettingsOf(_cluster[0]), "--bootstrap"]);
        await _cluster[0].ServesAsync();
        return _cluster[0];
    }

    private async Task<ScheddNode> JoinAsync(int number)
    {
        var node = _cluster[number];
        node.Start(SettingsOf(node));
        await node.Process.LogsAsync(LogEvent.WaitingToBeAdded);
        await MustRunAsync(_cluster[0], "cluster", "add", node.Membership);
        await node.ServesAsync();
        return node;
    }

    // Replaces the store of a restored cluster that has no jobs.
    private static void PretendToHaveWritten101Tb(string directory) => ClusterSeeder.SeedFromCheckpoint(
        directory,
        File.ReadAllBytes(Directory.GetFiles(directory, "manifest", SearchOption.AllDirectories).Single()),
        part =>
        {
            if (part.Name != "store")
            {
                return part;
            }

            using var store = Stores.Open(Path.Combine(directory, "store"));
            store.MoveLog(92L << 40);
            store.Put(StoreModel.NameOf(1));
            var index = StoreCheckpoint.FromBytes(part.Metadata.Span).AppliedIndex;
            return part with { Metadata = store.CheckpointAsync(index).GetAwaiter().GetResult().ToBytes() };
        });

    private async Task RestoreAsync(ScheddNode node, Action<string>? changeDirectory = null)
    {
        if (Directory.Exists(node.Directory))
        {
            Directory.Delete(node.Directory, recursive: true);
        }

        var (code, text) = await ScheddProcess.RunAsync("restore", Backup, "--data-dir", node.Directory);
        Assert.True(code == 0, text);
        changeDirectory?.Invoke(node.Directory);
        node.Start(SettingsOf(node));
    }
}
