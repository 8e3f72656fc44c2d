using System.Runtime.InteropServices;
using System.Text;
using Sched.Engine;
using Sched.Store;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Integration.Store;

/// <summary>A copy of a store in use has the live records, and addresses that start again.</summary>
public sealed class StoreCopierTests : IDisposable
{
    private const int HeaderBytes = 8;
    private const long NearLimit = StoreFormat.MaxBytesWritten - (1L << 42);

    private readonly TestDirectory _directory = new();

    private string SourcePath => Path.Combine(_directory.Path, "source");

    private string CopyPath => Path.Combine(_directory.Path, "copy");

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task A_copy_has_what_is_written_meanwhile_and_is_smaller()
    {
        var applied = 100_000L;
        StoreCheckpoint checkpoint;
        using (var source = Stores.Open(SourcePath))
        using (var copy = Stores.Open(CopyPath))
        {
            source.MoveLog(NearLimit);
            source.Apply(0, applied);
            using var copier = source.OpenCopier(copy, new ModelRecordLiveness(() => applied));
            for (var step = 0; step < 2; step++)
            {
                await Stores.OnOwnThread(() => CopyNext(copier, source));
                source.Apply(applied, applied += 5_000);
            }

            await CopyRestAsync(copier, source);
            Assert.InRange(copy.BytesWritten, 1, source.LogBytes * 7 / 10);
            copy.Apply(applied, applied += 100);
            checkpoint = await copy.CheckpointAsync(applied);
        }

        using var reopened = Stores.Open(CopyPath, checkpoint);
        reopened.MustMatchModel(applied);
    }

    [Fact]
    public async Task A_replaced_record_does_not_return_when_its_successor_is_obsolete()
    {
        using var source = Stores.Open(SourcePath);
        var key = StoreModel.NameKeyOf(1);
        source.Put(new NameRecord { LookupKey = key, JobSeq = 2 });
        source.Put(new NameRecord { LookupKey = key, JobSeq = 3 });

        using var copy = await CopyAsync(source, static run => run == 2);

        var found = new NameRecord[1];
        copy.ReadNames([key], found);
        Assert.Equal(0, found[0].JobSeq);
    }

    [Fact]
    public async Task One_obsolete_job_of_a_block_leaves_the_disk()
    {
        using var source = Stores.Open(SourcePath);
        source.Put(new BlockRecord
        {
            FirstSeq = 64,
            FirstIdKey = new NameKey(3UL << 62, 1 << 10),
            Jobs = new JobBlock
            {
                UuidHighBits = 1,
                FirstUuidLowBits = 1 << 10,
                DueMs = 0,
                SharedSpec = default,
                ContentHashes = new byte[64 * sizeof(ulong)],
                Lengths = MemoryMarshal.AsBytes(Enumerable.Repeat((ushort)9, 64).ToArray().AsSpan()).ToArray(),
                BodySuffixes = Encoding.UTF8.GetBytes(string.Concat(Enumerable.Range(0, 64).Select(SecretOf))),
            },
        });

        using var copy = await CopyAsync(source, static run => run != 64 + 17);

        var checkpoint = await copy.CheckpointAsync(1);
        var path = Path.Combine(CopyPath, checkpoint.Files[0].Path);
        using var file = new StreamReader(File.Open(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        var text = await file.ReadToEndAsync(TestContext.Current.CancellationToken);
        Assert.Equal([17], Enumerable.Range(0, 64).Where(i => !text.Contains(SecretOf(i), StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(HeaderBytes - 1)]
    [InlineData(HeaderBytes)]
    public async Task A_corrupt_header_or_key_fails_the_copy(int offset)
    {
        const long Entries = 50_000;
        StoreCheckpoint checkpoint;
        using (var store = Stores.Open(SourcePath))
        {
            store.MoveLog(1L << 46);
            store.Apply(0, Entries);

            // With an index, the store is opened without loading the first page into memory.
            await store.CheckpointAsync(Entries, withIndex: true);
            checkpoint = await store.CheckpointAsync(Entries);
        }

        using var source = Stores.Open(SourcePath, checkpoint);
        FileDamage.Flip(Path.Combine(SourcePath, checkpoint.Files[0].Path), offset);

        await Assert.ThrowsAsync<CorruptRecordException>(() => CopyAsync(source, static _ => true));
    }

    private static string SecretOf(int number) => $"secret-{number:00}";

    private static long CopyNext(StoreCopier copier, JobStore source)
    {
        copier.CopyNext(source.BytesWritten);
        return source.BytesWritten - copier.Address;
    }

    private static async Task CopyRestAsync(StoreCopier copier, JobStore source)
    {
        while (await Stores.OnOwnThread(() => CopyNext(copier, source)) > 0)
        {
        }
    }

    private async Task<JobStore> CopyAsync(JobStore source, Func<long, bool> isNeeded)
    {
        var copy = Stores.Open(CopyPath);
        try
        {
            using var copier = source.OpenCopier(copy, new NeededRuns(isNeeded));
            copier.SplitsBlocks = true;
            await CopyRestAsync(copier, source);
            return copy;
        }
        catch
        {
            copy.Dispose();
            throw;
        }
    }

    private sealed class NeededRuns(Func<long, bool> isNeeded) : IRecordLiveness
    {
        public bool[] AreRunsNeeded(ReadOnlyMemory<long> runs) => [.. runs.ToArray().Select(isNeeded)];

        public bool[] AreOutcomesRetained(ReadOnlyMemory<OutcomeRecord> ends) => new bool[ends.Length];

        public bool IsRetained(in SessionRecord session) => true;

        public bool IsRetained(in OutcomePage page) => true;

        public bool IsRetained(in PeriodRecord period) => true;
    }
}
