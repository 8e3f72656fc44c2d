using Sched.Engine;
using Sched.Store;
using Sched.Store.Disk;
using Sched.Tests.Fakes;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Integration.Store;

/// <summary>A byte that changes in an open store never gets a valid hash, whenever it changes.</summary>
public sealed class HashTests : IDisposable
{
    private const string Segment = "hlog.0";
    private const long PageBytes = 1L << StoreFormat.PageSizeBits;

    // The offsets in a record. Its checksum does not cover the link and the flags, which are in FASTER's header.
    private const int Link = 0;
    private const int Flags = 7;
    private const int Key = 8;
    private const int Length = 24;
    private const int Value = 32;
    private const int FirstRecord = 64;

    private readonly TestDirectory _directory = new();

    public static TheoryData<int> RecordBytes => [Link, Flags, Key, Length, Value];

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("hlog", FirstRecord + Link)]
    [InlineData("hlog", FirstRecord + Flags)]
    [InlineData("hlog", FirstRecord + Value)]
    [InlineData("ht.dat", 1_000)]
    [InlineData("info.dat", 511)]
    public async Task A_change_between_a_write_and_its_first_hash_is_found(string name, int offset)
    {
        var (plan, changed) = (new FaultPlan(), new TaskCompletionSource<string>());
        plan.AfterWrite = device =>
        {
            if (Path.GetFileName(device) == name && new FileInfo($"{device}.0").Length > offset
                && changed.TrySetResult($"{device}.0"))
            {
                FileDamage.Flip($"{device}.0", offset);
            }
        };
        using var store = Stores.Open(_directory.Path, options: JobStoreOptions.SmallPreset with
        {
            OpenFile = path => new FaultyDevice(new JobStoreOptions().OpenFile(path), plan),
        });
        store.Apply(0, 100);

        // Only the second checkpoint uses the index that the first one has written.
        var first = await store.CheckpointAsync(100, withIndex: true);
        var checkpoint = name == "ht.dat" ? await store.CheckpointAsync(100) : first;

        Assert.True(changed.Task.IsCompleted);
        AssertCorrupt(checkpoint, await changed.Task);
    }

    [Theory, MemberData(nameof(RecordBytes))]
    public async Task A_change_in_the_growing_segment_fails_all_later_checkpoints(int offset)
    {
        using var store = Stores.Open(_directory.Path);
        store.Apply(0, 100);
        await store.CheckpointAsync(100);

        FileDamage.Flip(PathOf(Segment), FirstRecord + offset);

        for (var index = 200; index <= 300; index += 100)
        {
            store.Apply(index - 100, index);
            AssertCorrupt(await store.CheckpointAsync(index), Segment);
        }
    }

    [Fact]
    public async Task A_checkpoint_is_intact_again_after_a_transient_read_error()
    {
        using var store = Stores.Open(_directory.Path);
        store.Apply(0, 100);
        await store.CheckpointAsync(100);
        FileDamage.Flip(PathOf(Segment), FirstRecord + Value);
        store.Apply(100, 200);
        var corrupt = await store.CheckpointAsync(200);

        FileDamage.Flip(PathOf(Segment), FirstRecord + Value);

        Assert.Empty(FindCorruptFiles(_directory.Path, await store.CheckpointAsync(200)));
        Assert.Throws<StoreFailedException>(() => Stores.Open(_directory.Path, corrupt));
    }

    [Theory]
    [InlineData(10_000)]
    [InlineData(2_000_000)]
    public async Task Neither_opening_nor_an_index_rebuild_hides_a_change(int expectedJobs)
    {
        StoreCheckpoint first;
        using (var store = Stores.Open(_directory.Path))
        {
            store.Apply(0, 100);
            first = await store.CheckpointAsync(100);
        }

        // FASTER writes the last sector again.
        FileDamage.Flip(PathOf(Segment), first.LogEndAddress - 1);
        using var opened = Stores.Open(_directory.Path, first, new JobStoreOptions { ExpectedJobs = expectedJobs });
        opened.Apply(100, 200);

        AssertCorrupt(await opened.CheckpointAsync(200), Segment);
        AssertCorrupt(first, Segment);
    }

    [Fact]
    public async Task A_corrupt_index_is_replaced()
    {
        using var store = Stores.Open(_directory.Path);
        store.Apply(0, 100);
        await store.CheckpointAsync(100, withIndex: true);
        var index = (await store.CheckpointAsync(100)).Files
            .Single(static file => Path.GetFileName(file.Path) == "ht.dat.0");
        FileDamage.Flip(PathOf(index.Path), 0);
        AssertCorrupt(await store.CheckpointAsync(100), index.Path);

        store.DiscardIndexIfCorrupt();

        Assert.Empty(FindCorruptFiles(_directory.Path, await store.CheckpointAsync(100)));
    }

    [Theory]
    [InlineData(Flags)]
    [InlineData(Length + 3)]
    public async Task Compaction_keeps_a_complete_segment_in_which_FASTER_skips_a_record(int offset)
    {
        // Larger than the memory, so that compaction reads the disk.
        const long Begin = StoreFormat.SegmentBytes - PageBytes;
        using var store = Stores.Open(_directory.Path);
        store.MoveLog(Begin);
        await FillAsync(store, pages: 18);
        using var compactor = store.OpenCompactor(new ModelRecordLiveness(static () => 100_000), 2 * PageBytes);

        FileDamage.Flip(PathOf(Segment), Begin + offset);

        Assert.Throws<CorruptRecordException>(() => compactor.TryCompact(isSpaceShort: true));
        AssertCorrupt(await store.CheckpointAsync(1), Segment);
        FileDamage.Flip(PathOf(Segment), Begin + offset);
        Assert.NotNull(compactor.TryCompact(isSpaceShort: true));
        Assert.DoesNotContain((await store.CheckpointAsync(1)).Files, static file => file.Path == Segment);
    }

    [Fact]
    public async Task A_change_in_a_copy_that_compaction_has_made_is_found()
    {
        using var store = Stores.Open(_directory.Path);
        var before = await FillAsync(store, pages: 2);
        using var compactor = store.OpenCompactor(new ModelRecordLiveness(static () => 100_000), PageBytes);
        Assert.NotNull(compactor.TryCompact(isSpaceShort: true));
        var after = await store.CheckpointAsync(1);
        Assert.Empty(FindCorruptFiles(_directory.Path, after));

        FileDamage.Flip(PathOf(Segment), before.LogEndAddress + Value);
        store.Apply(0, 10);

        AssertCorrupt(after, Segment);
        AssertCorrupt(await store.CheckpointAsync(10), Segment);
    }

    [Fact]
    public async Task The_record_check_finds_every_change_of_a_key_or_value_that_a_hash_includes()
    {
        using var store = Stores.Open(_directory.Path);
        store.Apply(0, 3);
        var end = (int)(await store.CheckpointAsync(3)).LogEndAddress;
        var (log, records) = (FileDamage.Read(PathOf(Segment), end), 0);

        for (var start = FirstRecord; start < end; records++)
        {
            Assert.True(LogPageLayout.TryRead(log.AsSpan(start), out var size, out _, out var value));
            foreach (var offset in (int[])[Key, Key + 15, Length, Length + 3, Value, value.End.Value - 1])
            {
                FileDamage.Flip(PathOf(Segment), start + offset);
                var rehashed = HashedFile.FromFile(_directory.Path, PathOf(Segment), end);
                Assert.NotNull(CheckpointFileCheck.FindProblem(rehashed, _directory.Path));
                FileDamage.Flip(PathOf(Segment), start + offset);
            }

            start += size;
        }

        Assert.InRange(records, 3, 100);
    }

    // The model needs every fourth job, and the first job here is one of them.
    private static Task<StoreCheckpoint> FillAsync(JobStore store, int pages)
    {
        var (start, spec) = (store.BytesWritten, new JobSpec { Body = StoreModel.BodyOf(1, 60_000) });
        for (var seq = 4; store.BytesWritten - start < pages * PageBytes; seq++)
        {
            store.Put(new JobRecord { Seq = seq, Spec = spec });
        }

        return store.CheckpointAsync(1);
    }

    private string PathOf(string name) => Path.Combine(_directory.Path, name);

    // The quick verification of a start and the full one must both fail.
    private void AssertCorrupt(StoreCheckpoint checkpoint, string name)
    {
        MessageAssert.Has(Assert.Single(JobStore.VerifyCheckpoint(_directory.Path, checkpoint)), name);
        MessageAssert.Has(Assert.Single(FindCorruptFiles(_directory.Path, checkpoint)), name);
    }

    private static IEnumerable<string> FindCorruptFiles(string directory, StoreCheckpoint checkpoint) =>
        checkpoint.Files.Select(file => CheckpointFileCheck.FindProblem(file, directory)).OfType<string>();
}
