using Microsoft.Extensions.Time.Testing;
using Sched.Cli.Cluster;
using Sched.V1;
using Sched.Wire.Api;
using Xunit;

namespace Sched.Tests.Backup;

/// <summary>What <c>--copy-to</c> uploads and deletes, and how far it reports the copy to be restorable.</summary>
public sealed class OffsiteCopyTests : IDisposable
{
    private readonly TestRepository _local = new();
    private readonly FakeTimeProvider _time = new(TestRepository.At(0));
    private readonly MemoryTarget _target;
    private readonly OffsiteCopy _copy;
    private string _range;

    public OffsiteCopyTests()
    {
        _target = new MemoryTarget(_local.Repository.Root);
        _copy = new OffsiteCopy(_local.Repository, _target, TimeSpan.FromMinutes(100), _time);
        _range = _local.AddRange(0);
    }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private string[] CopiedFiles =>
        [.. _target.Files.Keys.Select(name => Path.GetFullPath(name, _local.Repository.Root)).Order()];

    public void Dispose() => _local.Dispose();

    [Fact]
    public async Task The_log_is_copied_while_a_base_is_being_uploaded()
    {
        await CopyLogAsync(1);
        await SyncAsync(1, minute: 1, "old");
        var upload = _target.BaseUpload = new TaskCompletionSource();

        var sync = SyncAsync(2, minute: 2, "new");
        await CopyLogAsync(2);

        Assert.False(sync.IsCompleted);
        Assert.Equal(2, _copy.RestorableEnd?.Index);
        upload.SetResult();
        await sync;
        Assert.Equal(_local.Files, CopiedFiles);
    }

    [Fact]
    public async Task A_range_is_restorable_from_the_copy_only_when_its_base_has_arrived()
    {
        await CopyLogAsync(1);
        Assert.Null(_copy.RestorableEnd);
        await SyncAsync(1, minute: 1, "old");
        Assert.Equal(1, _copy.RestorableEnd?.Index);

        _range = _local.AddRange(5, afterIndex: 4);
        await CopyLogAsync(5);

        Assert.Null(_copy.RestorableEnd);
    }

    [Fact]
    public async Task A_failed_upload_is_repeated_and_does_not_count()
    {
        await CopyLogAsync(1);
        await SyncAsync(1, minute: 1, "base");
        _target.IsDown = true;

        await Assert.ThrowsAsync<IOException>(() => CopyLogAsync(2));

        Assert.Equal(1, _copy.RestorableEnd?.Index);
        _target.IsDown = false;
        await CopyLogAsync(3);
        Assert.Equal(3, _copy.RestorableEnd?.Index);
        Assert.Equal(_local.Files, CopiedFiles);
    }

    [Fact]
    public async Task Each_file_is_uploaded_once_and_the_copy_is_listed_hourly()
    {
        _local.AddLog(1);
        var newest = await SyncAsync(1, minute: 1, "base");
        for (var index = 2; index <= 90; index++)
        {
            _time.Advance(TimeSpan.FromMinutes(1));
            await CopyLogAsync(index);
            await _copy.SyncIfDueAsync(newest, Stop);
        }

        Assert.Equal(_local.Files, CopiedFiles);
        Assert.Equal((_local.Files.Length, 2), (_target.UploadCount, _target.ListCount));
    }

    [Fact]
    public async Task Expired_files_are_deleted_from_the_copy_after_the_base_that_replaces_them_has_arrived()
    {
        await CopyLogAsync(1);
        await SyncAsync(1, minute: 1, "old");
        var before = CopiedFiles;
        _local.AddLog(2);
        var newest = new RestorableBase(_range, _local.AddBase(2, 2, ["new"]), 0);
        _time.SetUtcNow(TestRepository.At(200));
        new RepositoryPruner(_local.Repository, TimeSpan.FromMinutes(100)).Prune(_time.GetUtcNow(), _time.GetUtcNow());
        var upload = _target.BaseUpload = new TaskCompletionSource();

        var sync = _copy.SyncIfDueAsync(newest, Stop);

        Assert.Empty(before.Except(CopiedFiles));
        upload.SetResult();
        await sync;
        Assert.Empty(before.Intersect(CopiedFiles));
        Assert.Equal(_local.Files, CopiedFiles);
    }

    [Fact]
    public async Task The_copy_keeps_foreign_files_and_those_that_the_repository_has_lost_or_truncated()
    {
        _local.AddLog(1);
        var (lost, truncated) = (_local.AddLog(2), _local.AddLog(3));
        var newest = await SyncAsync(1, minute: 1, "base");
        _target.Files["files/notes.txt"] = _target.Files["other/0000000000000001.log"] = 1;
        var before = _target.Files.ToDictionary();
        File.Delete(lost);
        File.Delete(_local.Repository.GetPath(newest.Base.Header.Files[0]));
        await File.WriteAllTextAsync(truncated, "x", Stop);

        _time.SetUtcNow(TestRepository.At(200));
        await _copy.SyncIfDueAsync(newest, Stop);

        Assert.Equal(before, _target.Files);
    }

    [Fact]
    public async Task A_new_repository_keeps_the_copy_of_its_predecessor_for_the_retention_window()
    {
        string[] earlier = ["ranges/20310630T000000Z/0000000000000007.base", "files/b-1-0123456789abcdef"];
        Array.ForEach(earlier, name => _target.Files[name] = 1);
        _local.AddLog(1);

        var newest = await SyncAsync(1, minute: 1, "base");

        Assert.Empty(earlier.Except(_target.Files.Keys));
        _time.SetUtcNow(TestRepository.At(101));
        await _copy.SyncIfDueAsync(newest, Stop);
        Assert.Equal(_local.Files, CopiedFiles);
    }

    // Each log file has one entry, whose index is its minute.
    private Task CopyLogAsync(int index)
    {
        _copy.AddLog(_local.AddLog(index));
        return _copy.CopyLogAsync(new ArchiveEnd(_range, new LogPosition { Index = index }, 0), Stop);
    }

    private async Task<RestorableBase> SyncAsync(long index, int minute, string content)
    {
        var newest = new RestorableBase(_range, _local.AddBase(index, minute, [content]), 0);
        await _copy.SyncIfDueAsync(newest, Stop);
        return newest;
    }

    private sealed class MemoryTarget(string root) : ICopyTarget
    {
        public Dictionary<string, long> Files { get; } = [];

        public bool IsDown { get; set; }

        /// <summary>If set, the upload of a base waits for it.</summary>
        public TaskCompletionSource? BaseUpload { get; set; }

        public int ListCount { get; private set; }

        public int UploadCount { get; private set; }

        public Task<Dictionary<string, long>> ListAsync(CancellationToken stop)
        {
            ListCount++;
            return Task.FromResult(Files.ToDictionary());
        }

        public async Task UploadAsync(IReadOnlyList<string> names, CancellationToken stop)
        {
            foreach (var name in IsDown ? throw new IOException("The link is down.") : names)
            {
                if (BaseUpload is { } upload && !name.EndsWith(BackupRepository.LogExtension, StringComparison.Ordinal))
                {
                    await upload.Task;
                }

                Files[name] = new FileInfo(Path.Combine(root, name)).Length;
                UploadCount++;
            }
        }

        public Task DeleteAsync(IReadOnlyList<string> names, CancellationToken stop)
        {
            names.ToList().ForEach(name => Files.Remove(name));
            return Task.CompletedTask;
        }
    }
}
