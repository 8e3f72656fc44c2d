using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Sched.Raft;
using Sched.Store;
using Sched.Store.Disk;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Sched.V1;
using Sched.Wire.Api;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>
/// With one byte changed in each kind of stored file, at each stage of its life, no verification reports success.
/// <c>HashTests</c> covers the stages inside an open store, such as compaction.
/// </summary>
public sealed class ChangedByteTests : IDisposable
{
    private const string FileCorrupt = "FILE_CORRUPT";

    // The kinds of file, with N for a number or a token.
    private static readonly string[] LogKinds = ["members", "node.json", "restarts.json", "vote", "wal/N.log"];
    private static readonly string[] CheckpointKinds =
    [
        "CURRENT", "checkpoints/N/engine", "checkpoints/N/manifest", "store/checkpoints/cpr-checkpoints/N/info.dat.N",
        "store/hlog.N",
    ];

    private static readonly string[] IndexKinds =
        ["store/checkpoints/index-checkpoints/N/ht.dat.N", "store/checkpoints/index-checkpoints/N/info.dat.N"];

    private readonly ScheddCluster _cluster = new(2);
    private int _stage;

    private ScheddNode Node => _cluster[0];

    private string Backup => _cluster.PathOf("backup");

    private string Segment => Path.Combine(Node.Directory, "store", "hlog.0");

    private static ReadOnlySpan<byte> Payload => "the first job's payload"u8;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Verify_finds_a_change_in_every_file_after_checkpoints_a_download_a_backup_and_a_restore()
    {
        await BootstrapAsync();
        await Node.StopAsync();
        await ChangeEachFileAsync(Node.Directory, LogKinds);

        await StartAsync();
        await CheckpointAsync();
        await Node.StopAsync();
        await ChangeEachFileAsync(Node.Directory, [.. LogKinds, .. CheckpointKinds]);

        await StartAsync();
        await CheckpointAsync(times: 3);
        _cluster[1].Start();
        await _cluster[1].Process.LogsAsync(LogEvent.WaitingToBeAdded);
        Assert.Equal(0, (await SchedctlAsync("cluster", "add", _cluster[1].Membership)).Code);
        await _cluster[1].Process.LogsAsync(LogEvent.CheckpointInstalled);
        await Task.WhenAll(_cluster.Nodes.Select(static node => node.StopAsync()));
        await ChangeEachFileAsync(Node.Directory, [.. LogKinds, .. CheckpointKinds, .. IndexKinds]);
        await ChangeEachFileAsync(_cluster[1].Directory, [.. LogKinds, .. CheckpointKinds, .. IndexKinds]);

        await ChangeBackupAsync();
        var restored = _cluster.PathOf("restored");
        Assert.Equal(0, (await InProcess.ScheddAsync("restore", Backup, "--data-dir", restored)).Code);
        await ChangeEachFileAsync(restored, ["node.json", "vote", .. CheckpointKinds, .. IndexKinds]);
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_node_keeps_an_intact_checkpoint_for_its_restart_and_otherwise_keeps_taking_checkpoints()
    {
        await BootstrapAsync();
        await CheckpointAsync();
        var first = ReadCurrent();

        // The log still has the job.
        FileDamage.Flip(Segment, FileDamage.Find(Segment, Payload));
        await AssertBackupFailsAsync();
        Assert.Equal(first, ReadCurrent());
        await StartAsync();
        Assert.Equal(Payload.ToArray(), (await Node.Api.GetAsync("first")).Spec.Payload.ToByteArray());

        // Now it is only in the store, so the log can be truncated as usual.
        await CheckpointAsync(times: 2);
        var intact = ReadCurrent();
        FileDamage.Flip(Segment, FileDamage.Find(Segment, Payload));
        await AssertBackupFailsAsync();
        await AssertBackupFailsAsync();
        Assert.InRange(ReadCurrent().Previous.Index, intact.Latest.Index + 1, long.MaxValue);
        Assert.Null(await Node.SubmitAsync("still-serving"));

        // Earlier versions hashed the files again at a start that found this marker.
        await Node.StopAsync();
        await File.WriteAllBytesAsync(
            Path.Combine(Node.Directory, "OPENING"), [], TestContext.Current.CancellationToken);
        Node.Start("--member", Node.Membership);
        Assert.Equal(1, (await Node.Process.EndAsync()).ExitCode);
        Assert.Equal(1, (await InProcess.ScheddAsync("verify", "--data-dir", Node.Directory)).Code);
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task Both_verify_commands_find_a_record_that_an_earlier_version_has_hashed_again()
    {
        WriteBackup(await HideChangeAsync());

        var verified = await InProcess.ScheddAsync("verify", "--data-dir", Node.Directory);
        var backup = await InProcess.SchedctlAsync("backup", "verify", Backup);

        Assert.Equal((1, 1), (verified.Code, backup.Code));
        Assert.All([verified.Text, backup.Error], static text => MessageAssert.Has(text, "store/hlog.0"));
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_record_that_an_earlier_version_has_hashed_again_is_not_downloaded()
    {
        await HideChangeAsync();

        await StartAsync();
        _cluster[1].Start();
        await _cluster[1].Process.LogsAsync(LogEvent.WaitingToBeAdded);
        using var add = new RunningProgram(
            Checkout.Schedctl, ["cluster", "add", _cluster[1].Membership], $"http://{Node.Address}");
        await Eventually.HoldsAsync(HasAlertAsync, "the download's source raises the alert");
        Assert.False(_cluster[1].Process.HasLogged(LogEvent.CheckpointInstalled));
    }

    private async Task BootstrapAsync()
    {
        await StartAsync("--bootstrap");
        await Node.Api.SubmitAsync(new JobSpec { Id = "first", Type = "t", Payload = ByteString.CopyFrom(Payload) });
    }

    private async Task StartAsync(params string[] flags)
    {
        Node.Start(["--member", Node.Membership, .. flags]);
        await _cluster.LeaderAsync();
    }

    private Task<(int Code, string Out, string Error)> SchedctlAsync(params string[] arguments) =>
        InProcess.SchedctlAsync([.. arguments, "--endpoint", $"http://{Node.Address}"]);

    private async Task CheckpointAsync(int times = 1)
    {
        for (var i = 0; i < times; i++)
        {
            await SubmitMoreAsync();
            var (code, _, error) = await SchedctlAsync("backup", Backup);
            Assert.True(code == 0, error);
        }
    }

    // More than a sector, which the store would write again from its memory.
    private Task<SubmitJobResponse> SubmitMoreAsync() =>
        Node.Api.SubmitAsync(new JobSpec { Type = "t", Payload = ByteString.CopyFrom(new byte[5_000]) });

    private async Task AssertBackupFailsAsync()
    {
        // The alert alone would reject the backup before its checkpoint.
        if (await HasAlertAsync())
        {
            Assert.Equal(0, (await SchedctlAsync("alert", "clear", Node.Name, FileCorrupt)).Code);
        }

        await SubmitMoreAsync();
        var stop = TestContext.Current.CancellationToken;
        using var backup = new ClusterService.ClusterServiceClient(Node.Invoker).Backup(new(), cancellationToken: stop);
        Assert.Equal("NO_CHECKPOINT", (await Rejection.OfAsync(backup.ResponseStream.MoveNext(stop))).Reason);
        Assert.True(await HasAlertAsync());
    }

    private async Task<bool> HasAlertAsync() => (await Node.Api.GetClusterAsync()).Members
        .SelectMany(static member => member.Alerts).Any(static alert => alert.Kind == FileCorrupt);

    private CurrentCheckpoints ReadCurrent() => CurrentCheckpoints.Read(Path.Combine(Node.Directory, "CURRENT"));

    private async Task ChangeEachFileAsync(string directory, string[] expectedKinds)
    {
        var (code, text) = await InProcess.ScheddAsync("verify", "--data-dir", directory);
        Assert.True(code == 0, text);
        var kinds = new HashSet<string>();
        foreach (var (name, length) in ListStoredFiles(directory))
        {
            var path = Path.Combine(directory, name);
            var offset = ChooseOffset(FileDamage.Read(path, length));
            FileDamage.Flip(path, offset);
            (code, text) = await InProcess.ScheddAsync("verify", "--data-dir", directory);
            Assert.True(code != 0, $"Byte {offset} of {name}: {text}");
            FileDamage.Flip(path, offset);
            kinds.Add(Regex.Replace(name, @"\b[0-9a-f-]*[0-9][0-9a-f-]*\b", "N"));
        }

        _stage++;
        Assert.Empty(expectedKinds.Except(kinds));
    }

    // A start discards the part of the store that no checkpoint lists. The secret is the operator's file, and the
    // disk probe never reads what it writes.
    private static Dictionary<string, long> ListStoredFiles(string directory)
    {
        var lengths = Directory.GetFiles(directory, "*", SearchOption.AllDirectories)
            .ToDictionary(path => Path.GetRelativePath(directory, path), static path => new FileInfo(path).Length)
            .Where(static file => file.Value > 0 && !Regex.IsMatch(file.Key, "^(store/|secret|pulse|wal/(?!.*log$))"))
            .ToDictionary();
        foreach (var file in lengths.Keys.Where(static name => Path.GetFileName(name) == "manifest").ToArray()
            .SelectMany(name => ManifestFiles.Read(File.ReadAllBytes(Path.Combine(directory, name)))))
        {
            lengths[file.Path] = Math.Max(file.Length, lengths.GetValueOrDefault(file.Path));
        }

        return lengths;
    }

    // The stages take turns with the middle, the first and the last byte in use. Most of a large file is unused zeros.
    private int ChooseOffset(byte[] bytes)
    {
        var first = Math.Max(0, bytes.AsSpan().IndexOfAnyExcept((byte)0));
        var last = Math.Max(0, bytes.AsSpan().LastIndexOfAnyExcept((byte)0));
        var middle = (first + last) / 2;
        return (_stage % 3) switch
        {
            0 => middle + Math.Max(0, bytes.AsSpan(middle).IndexOfAnyExcept((byte)0)),
            1 => first,
            _ => last,
        };
    }

    private async Task ChangeBackupAsync()
    {
        Assert.Equal(0, (await InProcess.SchedctlAsync("backup", "verify", Backup)).Code);
        List<long> offsets;
        using (var backup = new BackupReader(Backup))
        {
            // The header, the last byte of each file, and the hash.
            offsets = [0, 20, BackupReader.Begin(backup.Head).Length - 1];
            foreach (var file in ManifestFiles.Read(backup.Head.Manifest.Span))
            {
                offsets.Add(offsets[^1] + file.Length);
            }

            offsets.Add(offsets[^1] + 1);
        }

        foreach (var offset in offsets)
        {
            FileDamage.Flip(Backup, offset);
            Assert.Equal(1, (await InProcess.SchedctlAsync("backup", "verify", Backup)).Code);
            Assert.Equal(1, (await InProcess.ScheddAsync("restore", Backup, "--data-dir", Backup + ".dir")).Code);
            FileDamage.Flip(Backup, offset);
        }
    }

    // Leaves a stopped node with a corrupt record and matching hashes. Returns the manifest of its latest checkpoint.
    private async Task<byte[]> HideChangeAsync()
    {
        await BootstrapAsync();
        await CheckpointAsync(times: 3);
        await Node.StopAsync();
        FileDamage.Flip(Segment, FileDamage.Find(Segment, Payload));
        HashAgain(ReadCurrent().Previous);
        return HashAgain(ReadCurrent().Latest);
    }

    // Gives a checkpoint the hashes of whatever is on the disk, and returns its manifest.
    private byte[] HashAgain(CheckpointId checkpoint)
    {
        var directory = Path.Combine(Node.Directory, "checkpoints", checkpoint.DirectoryName);
        var (manifest, store) = (CheckpointManifest.Read(directory), Path.GetDirectoryName(Segment)!);
        var saved = StoreCheckpoint.FromBytes(manifest.Parts[0].Metadata.Span);
        HashedFile[] files =
            [.. saved.Files.Select(file => HashedFile.FromFile(store, Path.Combine(store, file.Path), file.Length))];
        var part = manifest.Parts[0] with { Metadata = (saved with { Files = files }).ToBytes() };
        var bytes = (manifest with { Parts = [part, manifest.Parts[1]] }).Encode();
        File.WriteAllBytes(Path.Combine(directory, CheckpointManifest.FileName), bytes);
        return bytes;
    }

    private void WriteBackup(byte[] manifest)
    {
        BackupHeader head;
        using (var intact = new BackupReader(Backup))
        {
            head = new BackupHeader(intact.Head) { Manifest = ByteString.CopyFrom(manifest) };
        }

        byte[] bytes =
        [
            .. BackupReader.Begin(head),
            .. ManifestFiles.Read(manifest)
                .SelectMany(file => FileDamage.Read(Path.Combine(Node.Directory, file.Path), file.Length)),
        ];
        File.WriteAllBytes(Backup, [.. bytes, .. SHA256.HashData(bytes)]);
    }
}
