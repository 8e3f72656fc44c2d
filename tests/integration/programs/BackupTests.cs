using System.Text.Json.Nodes;
using Sched.Tests.Integration.Metrics;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Integration.Server;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Programs;

/// <summary>Backup and restore on real clusters.</summary>
public sealed class BackupTests
{
    // Long timeouts prevent spurious elections on a busy machine.
    private static readonly string[] Calm = ["--election-timeout-ms", "600-1200"];

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_backup_from_an_idle_follower_includes_the_latest_job()
    {
        using var cluster = await ScheddCluster.StartAsync(3);
        var leader = await cluster.LeaderAsync();
        var file = cluster.PathOf("backup");
        for (var jobs = 1; jobs <= 3; jobs++)
        {
            Assert.Null(await leader.SubmitAsync($"j{jobs}"));

            var made = await RunAsync(leader, "backup", file, "-o", "json");

            Assert.True(made.ExitCode == 0, made.Error);
            Assert.Equal(jobs, JsonNode.Parse(made.Out)!["unfinished_jobs"]!.GetValue<int>());
        }

        Assert.False(leader.Process.HasLogged(LogEvent.CheckpointWritten), leader.Process.Text);
        Assert.Equal(0, (await RunAsync(leader, "backup", "verify", file)).ExitCode);
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
        }
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Backup_rotation_keeps_the_newest_backups_and_unrelated_files()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        var directory = Directory.CreateDirectory(cluster.PathOf("backups")).FullName;
        var first = cluster.PathOf("first");
        Assert.Equal(0, (await RunAsync(cluster[0], "backup", first)).ExitCode);
        string[] old = ["sched-2020-01-01T000000Z.backup", "sched-2020-01-02T000000Z.backup"];
        Array.ForEach(old, name => File.Copy(first, Path.Combine(directory, name)));

        string[] others = ["sched-2020-01-03T000000Z.backup", "notes"];
        Array.ForEach(others, name => File.WriteAllText(Path.Combine(directory, name), ""));

        var made = await RunAsync(cluster[0], "backup", directory, "--keep", "2", "-o", "json");

        Assert.True(made.ExitCode == 0, made.Error);
        var file = Path.GetFileName(JsonNode.Parse(made.Out)!["file"]!.GetValue<string>());
        Assert.Equal(
            ["notes", old[1], others[0], file], Directory.GetFiles(directory).Select(Path.GetFileName).Order());
    }

    [Fact]
    public async Task A_backup_that_cannot_be_written_leaves_nothing_behind()
    {
        using var cluster = await ScheddCluster.StartAsync(1);

        var nowhere = await RunAsync(cluster[0], "backup", cluster.PathOf("missing/backup"));
        var full = await RunAsync(cluster[0], "backup", "/dev/full/backup");

        Assert.Equal((1, 1), (nowhere.ExitCode, full.ExitCode));
        MessageAssert.Has(nowhere.Error, "CANNOT_WRITE");
        Assert.Equal(["n1"], Directory.GetFileSystemEntries(cluster.PathOf("")).Select(Path.GetFileName));
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_restored_cluster_is_paused_until_resumed_and_can_then_add_members()
    {
        using var cluster = await ScheddCluster.StartAsync(3);
        var file = cluster.PathOf("backup");
        Assert.Null(await cluster[0].SubmitAsync("before"));
        Assert.Equal(0, (await RunAsync(cluster[0], "backup", file)).ExitCode);
        Assert.Null(await cluster[0].SubmitAsync("after"));
        foreach (var lost in cluster.Nodes)
        {
            lost.Process.Kill();
        }

        Directory.Delete(cluster[0].Directory, recursive: true);
        Directory.Delete(cluster[1].Directory, recursive: true);
        await RestoreAsync(file, cluster[0]);
        cluster[0].Start([.. Calm, "--member", cluster[0].Membership]);
        await cluster.LeaderAsync();

        Assert.Equal((true, false), (await cluster[0].HasAsync("before"), await cluster[0].HasAsync("after")));
        Assert.Equal(
            1, (await Scrape.OfAsync(cluster[0].Address)).Value("sched_cluster_info", cluster[2].ReadClusterId()));
        Assert.Null(await cluster[0].SubmitAsync("held_leases"));
        using var worker = Work(cluster[0]);
        await worker.WaitForOutputAsync("schedctl cluster resume");

        var released = await RunAsync(cluster[0], "cluster", "resume", "--yes");
        Assert.True(released.ExitCode == 0, released.Error);
        Assert.Contains("Overdue:    2 jobs", released.Error, StringComparison.Ordinal);
        await worker.WaitForOutputAsync("ran before");
        await worker.WaitForOutputAsync("ran held");
        var again = await RunAsync(cluster[0], "cluster", "resume");
        MessageAssert.Has(again.Error, "NOT_PAUSED");

        // An empty node can join the restored cluster, but a node with data from the original cluster cannot.
        cluster[1].Start(Calm);
        await cluster[1].Process.LogsAsync(LogEvent.WaitingToBeAdded);
        Assert.Equal(0, (await RunAsync(cluster[0], "cluster", "add", cluster[1].Membership)).ExitCode);
        await cluster.LeaderAsync();
        Assert.True(await cluster[1].HasAsync("before"));
        cluster[2].Start(cluster.Members);
        await cluster[2].Process.PrintsAsync(cluster[2].ReadClusterId(), cluster[0].ReadClusterId());
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Two_restores_of_one_backup_never_issue_the_same_fencing_token()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        var file = cluster.PathOf("backup");
        Assert.Null(await cluster[0].SubmitAsync("job"));
        Assert.Equal(0, (await RunAsync(cluster[0], "backup", file)).ExitCode);
        var tokens = new List<long> { await RunJobAsync(cluster[0]) };
        for (var i = 0; i < 2; i++)
        {
            cluster[0].Process.Kill();
            Directory.Delete(cluster[0].Directory, recursive: true);
            await RestoreAsync(file, cluster[0]);
            cluster[0].Start([.. Calm, "--member", cluster[0].Membership]);
            await cluster.LeaderAsync();
            Assert.Equal(0, (await RunAsync(cluster[0], "cluster", "resume", "--yes")).ExitCode);
            tokens.Add(await RunJobAsync(cluster[0]));
        }

        Assert.Equal(tokens.Distinct().Order(), tokens);
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_failed_restore_leaves_the_directory_unchanged()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        var file = cluster.PathOf("backup");
        Assert.Equal(0, (await RunAsync(cluster[0], "backup", file)).ExitCode);
        var bytes = await File.ReadAllBytesAsync(file, TestContext.Current.CancellationToken);
        bytes[^100] ^= 1;
        await File.WriteAllBytesAsync(file + "2", bytes, TestContext.Current.CancellationToken);
        var empty = Directory.CreateDirectory(cluster.PathOf("empty")).FullName;

        var corrupt = await ScheddProcess.RunAsync("restore", file + "2", "--data-dir", empty);
        var used = await ScheddProcess.RunAsync("restore", file, "--data-dir", cluster[0].Directory);
        var full = await ScheddProcess.RunAsync("restore", file, "--data-dir", "/proc/self/backup");

        Assert.Contains("is corrupt", corrupt.Text, StringComparison.Ordinal);
        MessageAssert.Has(used.Text, cluster[0].Directory);
        Assert.All([corrupt, used, full], end => Assert.Equal(1, end.Code));
        Assert.Empty(Directory.GetFileSystemEntries(empty));
        Assert.True(await cluster[0].HasAsync("job") is false);

        // Emptying the directory is suggested only once no node is using it.
        Assert.DoesNotContain("rm -r", used.Text, StringComparison.Ordinal);
        cluster[0].Process.Kill();
        var stopped = await ScheddProcess.RunAsync("restore", file, "--data-dir", cluster[0].Directory);
        Assert.Equal(1, stopped.Code);
        MessageAssert.Has(stopped.Text, $"rm -r {cluster[0].Directory}/*");
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task After_force_quorum_the_last_node_continues_and_the_old_majority_cannot_rejoin()
    {
        using var cluster = await ScheddCluster.StartAsync(3);
        Assert.Null(await cluster[0].SubmitAsync("job"));
        var token = await RunJobAsync(await cluster.LeaderAsync());
        Assert.Null(await cluster[0].SubmitAsync("kept"));
        await Eventually.HoldsAsync(() => cluster[0].HasAsync("kept"), "all nodes have the job");
        Array.ForEach(cluster.Nodes, static node => node.Process.Kill());

        var announced = await ScheddProcess.RunAsync("force-quorum", "--data-dir", cluster[0].Directory);
        Assert.Equal(1, announced.Code);
        Assert.Contains("THIS MAY LOSE JOBS", announced.Text, StringComparison.Ordinal);
        var forced = await ScheddProcess.RunAsync("force-quorum", "--data-dir", cluster[0].Directory, "--accept-loss");
        Assert.True(forced.Code == 0, forced.Text);

        cluster[0].Start([.. Calm, "--member", cluster[0].Membership]);
        await cluster.LeaderAsync();
        Assert.True(await cluster[0].HasAsync("kept"));
        using (var worker = Work(cluster[0]))
        {
            await worker.WaitForOutputAsync("ran kept with");
        }

        Assert.True((await cluster[0].Api.GetAsync("kept")).FencingToken > token + int.MaxValue);
        cluster[1].Start(cluster.Members);
        Assert.Equal(1, (await cluster[1].Process.EndAsync()).ExitCode);
        MessageAssert.HasLine(cluster[1].Process.Text, cluster[1].ReadClusterId(), cluster[0].ReadClusterId());
    }

    [Fact]
    public async Task Files_restored_by_root_are_owned_by_the_nodes_user()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "It takes root to give files to another user.");
        using var cluster = await ScheddCluster.StartAsync(1);
        var (file, disk) = (cluster.PathOf("backup"), cluster.PathOf("disk"));
        Assert.Equal(0, (await RunAsync(cluster[0], "backup", file)).ExitCode);
        Directory.CreateDirectory(Path.Combine(disk, "lost+found"));
        using var given = new RunningProgram("chown", ["nobody", disk]);
        Assert.Equal(0, (await given.EndAsync()).ExitCode);

        var (code, text) = await ScheddProcess.RunAsync("restore", file, "--data-dir", disk);

        Assert.True(code == 0, text);
        using var others = new RunningProgram("find", [disk, "-not", "-user", "nobody"]);
        Assert.Equal("", (await others.EndAsync()).Text);

        // If the restore command rejects the target directory, it must leave the directory unchanged.
        Directory.CreateDirectory(cluster.PathOf("home/anna"));
        using var moved = new RunningProgram("chown", ["nobody", cluster.PathOf("home/anna")]);
        Assert.Equal(0, (await moved.EndAsync()).ExitCode);
        Assert.Equal(1, (await ScheddProcess.RunAsync("restore", file, "--data-dir", cluster.PathOf("home"))).Code);
        using var kept = new RunningProgram("find", [cluster.PathOf("home/anna"), "-user", "nobody"]);
        Assert.NotEqual("", (await kept.EndAsync()).Text);
    }

    private static async Task RestoreAsync(string file, ScheddNode node)
    {
        var (code, text) = await ScheddProcess.RunAsync("restore", file, "--data-dir", node.Directory);
        Assert.True(code == 0, text);
    }

    private static RunningProgram Work(ScheddNode node) => new(
        Checkout.Schedctl,
        ["worker", "run", "--queue", "default", "--", "sh", "-c", "echo ran $SCHED_JOB_ID with $SCHED_FENCING_TOKEN."],
        $"http://{node.Address}");

    private static async Task<long> RunJobAsync(ScheddNode node)
    {
        using var worker = Work(node);
        await worker.WaitForOutputAsync("ran job with");
        return (await node.Api.GetAsync("job")).FencingToken;
    }

    private static async Task<ProcessResult> RunAsync(ScheddNode node, params string[] words)
    {
        using var program = new RunningProgram(Checkout.Schedctl, words, $"http://{node.Address}");
        return await program.EndAsync();
    }
}
