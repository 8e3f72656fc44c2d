extern alias cli;

using System.Text.Json.Nodes;
using Google.Protobuf;
using Sched.Tests.Integration.Metrics;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Integration.Server;
using Sched.Tests.Nodes;
using Sched.V1;
using Sched.Wire.Api;
using Xunit;

namespace Sched.Tests.Integration.Programs;

/// <summary>
/// <c>schedctl backup --follow</c> and restores from its repository, with one node. The durability suite 'site loss'
/// covers three nodes under load.
/// </summary>
public sealed class ContinuousBackupTests : IAsyncLifetime
{
    private const string NoRclone = "There is no 'rclone' on the PATH. .ci/install installs it.";

    private ScheddCluster _cluster = null!;
    private RunningProgram _backup = null!;
    private BackupRepository _repository = null!;
    private int _restoreCount;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private ScheddNode Node => _cluster[0];

    private IReadOnlyList<RestorableRange> Ranges => _repository.ListRanges(static _ => { });

    public async ValueTask InitializeAsync()
    {
        _cluster = await ScheddCluster.StartAsync(1, "--checkpoint-min-interval-ms", "600000");
        _repository = new BackupRepository(_cluster.PathOf("repository"));
    }

    public ValueTask DisposeAsync()
    {
        _backup?.Dispose();
        _cluster.Dispose();
        return default;
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_restore_has_the_state_of_its_time_across_restarts_of_the_node_and_the_backup()
    {
        await FollowAsync("base");
        var first = await ArchiveAsync("first");
        var until = $"{Ranges[0].Until:O}";
        _backup.Kill();
        Assert.Null(await Node.SubmitAsync("meanwhile"));

        // Backups in quick succession must not truncate the log that the continuous backup still needs.
        Assert.Equal(0, (await RunAsync("backup", _cluster.PathOf("one"))).ExitCode);
        Assert.Equal(0, (await RunAsync("backup", _cluster.PathOf("two"))).ExitCode);
        Node.Start(_cluster.Members);
        await _cluster.LeaderAsync();
        await FollowAsync(awaitedEvent: null);
        var last = await ArchiveAsync("last");

        Assert.Single(Assert.Single(Ranges).Bases);
        MessageAssert.Has((await RunAsync("backup", _repository.Root, "--follow")).Error, "CANNOT_WRITE");
        Assert.InRange((await Scrape.OfAsync(Node.Address)).Value("sched_backup_archive_age_seconds"), 0, 120);
        MessageAssert.Has((await RestoreAsync(0, "--until-index", last.Split('@')[1])).Text, last);
        var address = $"127.0.0.1:{Ports.Hold()}";
        using var opened = new RunningProgram(
            Checkout.Schedd, ["restore", _repository.Root, "--until", until, "--dev", "--api", address]);
        await opened.WaitForOutputAsync("CLUSTER_PAUSED");
        MessageAssert.Has(opened.Text, first);
        using var list = new RunningProgram(Checkout.Schedctl, ["job", "list", "-o", "json"], $"http://{address}");
        Assert.Equal(["first"], ParseLines((await list.EndAsync()).Out).Select(static job => (string?)job["id"]));
        opened.Signal(UnixSignal.Terminate);
        await opened.EndAsync();
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_gap_and_a_restore_each_start_a_new_range()
    {
        await WriteIndexAsync("before");
        await FollowAsync("base");
        await ArchiveAsync("archived");
        _backup.Signal(UnixSignal.Terminate);
        Assert.Equal(0, (await _backup.EndAsync()).ExitCode);

        // The node now retains its log only from the second-newest checkpoint.
        Node.Start([.. _cluster.Members, "--checkpoint-min-interval-ms", "0"]);
        await _cluster.LeaderAsync();
        Assert.Null(await Node.SubmitAsync("in-gap"));
        Assert.Equal(0, (await RunAsync("backup", _cluster.PathOf("one"))).ExitCode);
        Assert.Equal(0, (await RunAsync("backup", _cluster.PathOf("two"))).ExitCode);
        var second = await FollowAsync("base");
        await ArchiveAsync("after");

        Assert.InRange((long)second!["downloaded_bytes"]!, 1, (long)second["bytes"]! - 1);
        Node.Process.Kill();
        Directory.Delete(Node.Directory, recursive: true);
        Assert.Equal(0, (await ScheddProcess.RunAsync("restore", _repository.Root, "--data-dir", Node.Directory)).Code);
        Node.Start(_cluster.Members);
        await _cluster.LeaderAsync();
        await Eventually.Holds(() => Ranges.Count == 3, "the restored cluster has a range");

        Assert.True(await Node.HasAsync("before") && await Node.HasAsync("in-gap") && await Node.HasAsync("after"));
        Assert.Equal(
            ["GAP", "NEW_CLUSTER"],
            ParseLines(_backup.Text).Select(static line => (string?)line["reason"]).OfType<string>());
        var listed = ParseLines((await RunAsync("backup", "list", _repository.Root, "-o", "json")).Out);
        Assert.Equal([false, true, false], listed.Select(static range => (bool)range["follows_gap"]!));
        Assert.Equal(Node.ReadClusterId(), (string?)listed[2]["cluster_id"]);
        Assert.NotEqual(Node.ReadClusterId(), (string?)listed[1]["cluster_id"]);
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task Corruption_in_a_repository_is_reported_and_never_restored()
    {
        await FollowAsync("base");
        var good = await ArchiveAsync("good");
        await ArchiveAsync("later");
        _backup.Kill();
        Assert.Equal(0, (await RunAsync("backup", "verify", _repository.Root)).ExitCode);
        var log = Ranges[0].Logs[^1];

        // A state that differs from the cluster's, as after a bug in the replay.
        var response = new ReadLogResponse { After = log.Header.Last.Clone(), Entries = { log.ReadEntries() } };
        (response.After.Index, response.Entries[^1].Digest) = (log.Header.AfterIndex, ByteString.CopyFrom(new byte[8]));
        await File.WriteAllBytesAsync(log.Path, ArchivedLog.Encode(response).Content, Stop);
        MessageAssert.Has((await RestoreAsync(1)).Text, $"{log.LastIndex}");

        ChangeLastByte(log.Path);
        MessageAssert.Has((await RunAsync("backup", "verify", _repository.Root)).Error, "NO_BACKUP", log.Path);
        MessageAssert.Has((await RestoreAsync(1)).Text, log.Path, $"--until-index {log.Header.AfterIndex}");
        MessageAssert.Has((await RestoreAsync(0, "--until-index", good.Split('@')[1])).Text, good);

        // A restart makes the latest state restorable again.
        await FollowAsync("base");
        await RestoreAsync(0);
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_corrupt_base_is_passed_over_by_a_restore_and_repaired_by_the_next_base()
    {
        await WriteIndexAsync("first");
        await FollowAsync("base");
        await ArchiveAsync("second");
        var older = Ranges[0].Bases[0];
        var index = _repository.GetPath(older.Header.Files.MaxBy(static file => file.Length)!);
        _backup.Kill();
        ChangeLastByte(index);

        // The next base shares the store's index with it.
        await FollowAsync("base");
        var last = await ArchiveAsync("last");
        _backup.Kill();

        MessageAssert.Has(_backup.Text, index);
        Assert.Equal(0, (await RunAsync("backup", "verify", _repository.Root)).ExitCode);
        var snapshot = _repository.GetPath(Ranges[0].Bases[1].Header.Files[^1]);
        ChangeLastByte(snapshot);
        MessageAssert.Has((await RestoreAsync(0, "--until-index", last.Split('@')[1])).Text, snapshot, last);
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_corrupt_base_is_replaced_at_startup_and_on_request()
    {
        await FollowAsync("base");
        await ArchiveAsync("first");
        _backup.Kill();
        MessageAssert.Has((await RunAsync("backup", "new-base", _repository.Root)).Error, "NO_BACKUP");
        var corrupt = CorruptNewestBase();
        await RestoreAsync(1);

        await FollowAsync("base");

        MessageAssert.Has(_backup.Text, corrupt);
        var second = await ArchiveAsync("second");
        MessageAssert.Has((await RestoreAsync(0, "--until-index", second.Split('@')[1])).Text, second);

        CorruptNewestBase();
        var taken = await RunAsync("backup", "new-base", _repository.Root, "-o", "json");

        Assert.Equal(Ranges[^1].Bases[^1].Index, (long)Assert.Single(ParseLines(taken.Out))["index"]!);
        var third = await ArchiveAsync("third");
        MessageAssert.Has((await RestoreAsync(0, "--until-index", third.Split('@')[1])).Text, third);

        string CorruptNewestBase()
        {
            var path = _repository.GetPath(Ranges[0].Bases[^1].Header.Files[^1]);
            ChangeLastByte(path);
            return path;
        }
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_base_of_a_lower_feature_level_is_followed_by_a_new_base()
    {
        await FollowAsync("base");
        await ArchiveAsync("first");
        _backup.Kill();
        var older = Ranges[0].Bases[0];
        var level = older.Backup.FeatureLevel--;
        await File.WriteAllBytesAsync(older.Path, RepositoryFile.Encode(older.Header), Stop);

        await FollowAsync("base");
        await ArchiveAsync("second");

        Assert.Equal([level - 1, level], Ranges[0].Bases.Select(static each => each.Backup.FeatureLevel));
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task The_age_is_that_of_the_offsite_copy_which_catches_up_after_an_outage()
    {
        Assert.SkipUnless(InstalledPrograms.Has("rclone"), NoRclone);
        var (site, away) = (_cluster.PathOf("site"), _cluster.PathOf("away"));
        var copy = new BackupRepository(Path.Combine(site, "copy"));
        await FollowAsync("base", "--copy-to", copy.Root);
        await ArchiveAsync("first");
        await CopyHasAsync(Ranges[0].LastIndex);

        // A file in place of the directory makes every upload fail.
        Directory.Move(site, away);
        await File.WriteAllTextAsync(site, "", Stop);
        await Eventually.HoldsAsync(
            async () => await Node.SubmitAsync($"{Guid.NewGuid()}") is null && await GetAgeAsync() > 10,
            "the age exceeds that of the repository");
        await _backup.WaitForOutputAsync("rclone copy");
        File.Delete(site);
        Directory.Move(away, site);

        var last = await ArchiveAsync("last");
        await CopyHasAsync(Ranges[0].LastIndex);
        await Eventually.HoldsAsync(
            async () => await Node.SubmitAsync($"{Guid.NewGuid()}") is null && await GetAgeAsync() < 10,
            "the age has dropped");
        _backup.Kill();
        _repository = copy;
        MessageAssert.Has((await RestoreAsync(0, "--until-index", last.Split('@')[1])).Text, last);

        Task CopyHasAsync(long index) => Eventually.Holds(
            () => Directory.Exists(copy.RangesDirectory)
                && copy.ListRanges(static _ => { }) is [var range] && range.LastIndex >= index,
            "the copy has caught up");

        async Task<double> GetAgeAsync() =>
            (await Scrape.OfAsync(Node.Address)).Value("sched_backup_archive_age_seconds");
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task Rclone_lists_uploads_and_deletes_only_the_named_files()
    {
        Assert.SkipUnless(InstalledPrograms.Has("rclone"), NoRclone);
        Directory.CreateDirectory(_repository.FilesDirectory);
        string[] names = ["files/a", "files/b;c", "files/d"];
        Array.ForEach(names, name => File.WriteAllText(Path.Combine(_repository.Root, name), name));
        var target = new cli::Sched.Cli.Cluster.RcloneTarget(_repository.Root, _cluster.PathOf("copy"));
        Assert.Empty(await target.ListAsync(Stop));

        await target.UploadAsync(["files/a", "files/b;c", "files/expired"], Stop);
        await target.DeleteAsync(["files/a"], Stop);

        Assert.Equal(KeyValuePair.Create("files/b;c", 9L), Assert.Single(await target.ListAsync(Stop)));
    }

    private static JsonNode[] ParseLines(string text) =>
        [.. text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => JsonNode.Parse(line)!)];

    private static void ChangeLastByte(string path)
    {
        var bytes = File.ReadAllBytes(path);
        bytes[^1] ^= 1;
        File.WriteAllBytes(path, bytes);
    }

    // The first checkpoint writes the store's index, which all later checkpoints of a small store share.
    private async Task WriteIndexAsync(string id)
    {
        Assert.Null(await Node.SubmitAsync(id));
        Assert.Equal(0, (await RunAsync("backup", _cluster.PathOf("first"))).ExitCode);
    }

    // Starts the backup, and returns the awaited event.
    private async Task<JsonNode?> FollowAsync(string? awaitedEvent, params string[] options)
    {
        _backup?.Dispose();
        _backup = new RunningProgram(
            Checkout.Schedctl, ["backup", _repository.Root, "--follow", "-o", "json", .. options],
            $"http://{Node.Address}");
        if (awaitedEvent is null)
        {
            return null;
        }

        await _backup.WaitForOutputAsync($"\"event\":\"{awaitedEvent}\"");
        return ParseLines(_backup.Text).First(line => (string?)line["event"] == awaitedEvent);
    }

    // Submits a job, and waits until the repository ends with the node's state. Returns the hash of that state.
    private async Task<string> ArchiveAsync(string id)
    {
        Assert.Null(await Node.SubmitAsync(id));
        var digest = "";
        await Eventually.HoldsAsync(
            async () => (digest = (await Node.Api.GetClusterAsync()).Members[0].Digest)
                .EndsWith($"@{Ranges[^1].LastIndex}", StringComparison.Ordinal),
            "the backup has caught up");
        return digest;
    }

    private async Task<(int Code, string Text)> RestoreAsync(int expectedCode, params string[] options)
    {
        var directory = Directory.CreateDirectory(_cluster.PathOf($"restored{++_restoreCount}")).FullName;
        var end = await ScheddProcess.RunAsync(["restore", _repository.Root, .. options, "--data-dir", directory]);
        Assert.True(end.Code == expectedCode, end.Text);
        Assert.Equal(expectedCode != 0, Directory.GetFileSystemEntries(directory).Length == 0);
        return end;
    }

    private async Task<ProcessResult> RunAsync(params string[] words)
    {
        using var program = new RunningProgram(Checkout.Schedctl, words, $"http://{Node.Address}");
        return await program.EndAsync();
    }
}
