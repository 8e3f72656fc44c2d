using Sched.Engine;
using Sched.Store;
using Sched.Tests.Fakes;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Integration.Store;

/// <summary>
/// Tests disk failures. FASTER hangs after a failed write and reports "not found" after a failed read. The store must
/// fail-stop instead.
/// </summary>
public sealed class FaultTests : IDisposable
{
    private const int Entries = 30_000;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly TestDirectory _directory = new();
    private readonly FaultPlan _plan = new();
    private readonly TaskCompletionSource<string> _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private JobStoreOptions Options => JobStoreOptions.SmallPreset with
    {
        OpenFile = path => new FaultyDevice(new JobStoreOptions().OpenFile(path), _plan),
    };

    public void Dispose()
    {
        _plan.Heal();
        _directory.Dispose();
    }

    [Theory]
    [InlineData(Fault.Error, 1)]
    [InlineData(Fault.Error, 2)]
    [InlineData(Fault.Short, 1)]
    [InlineData(Fault.Empty, 1)]
    public async Task A_failed_write_stops_the_store_and_its_checkpoint(Fault fault, int number)
    {
        var store = Open(from: null);
        store.Apply(0, 2_000);
        _plan.FailWrites(number, fault);

        // The write error may be thrown by either BeginCheckpoint or CompleteCheckpointAsync, depending on timing.
        await Assert.ThrowsAsync<StoreFailedException>(async () =>
        {
            store.BeginCheckpoint(2_000, withIndex: true);
            await store.CompleteCheckpointAsync(Token);
        });

        MessageAssert.Has(await _failed.Task, "write");
        Assert.Throws<StoreFailedException>(() => store.Put(StoreModel.JobOf(2_001)));
        Assert.Throws<StoreFailedException>(() => ReadJob(store, 1));
    }

    [Theory]
    [InlineData(Fault.Error)]
    [InlineData(Fault.Empty)]
    public async Task A_failed_read_stops_the_store_instead_of_returning_a_result(Fault fault)
    {
        using var store = Open(await FilledAsync());
        _plan.FailReads(1, fault);

        Assert.Throws<StoreFailedException>(() => ReadJob(store, 1));

        MessageAssert.Has(await _failed.Task, "read");
        Assert.Throws<StoreFailedException>(() => ReadJob(store, 2));
    }

    [Fact]
    public async Task A_read_that_may_not_wait_reports_a_slow_disk_instead_of_a_missing_record()
    {
        using var store = Open(await FilledAsync());
        using var reader = store.OpenReader();
        _plan.FailReads(1, Fault.Silent);

        Assert.False(reader.TryReadWithoutWaiting(ReadSeq, out _));

        _plan.Heal();
        Assert.Equal(100, await Stores.OnOwnThread(() =>
        {
            reader.FinishPendingReads();
            return ReadSeq(reader);
        }));

        static long ReadSeq(JobReader reader)
        {
            var jobs = new JobRecord[1];
            reader.ReadJobs([100], jobs);
            return jobs[0].Seq;
        }
    }

    [Theory]
    [InlineData(Fault.Error)]
    [InlineData(Fault.Empty)]
    [InlineData(Fault.Silent)]
    public async Task A_failed_block_read_fails_all_waiting_readers(Fault fault)
    {
        using var store = Open(await FilledAsync(), Options with { CallTimeout = TimeSpan.FromMilliseconds(500) });
        ReadJob(store, 1);
        _plan.FailReads(1, fault);

        var found = new JobRecord[20];
        var reader = Stores.OnOwnThread(
            () => Record.Exception(() => store.ReadJobs([.. Enumerable.Range(2, found.Length)], found)));

        Assert.NotEmpty(await _failed.Task.WaitAsync(Timeout, Token));
        _plan.Heal();
        Assert.IsType<StoreFailedException>(await reader.WaitAsync(Timeout, Token));
    }

    [Fact]
    public async Task A_short_read_is_continued()
    {
        using var store = Open(await FilledAsync());
        _plan.FailReads(1, Fault.Short);

        store.MustMatchModel(Entries);

        Assert.False(_failed.Task.IsCompleted);
    }

    [Fact]
    public async Task A_failed_read_also_throws_on_a_reader_thread()
    {
        using var store = Open(await FilledAsync());
        using var reader = store.OpenReader();
        _plan.FailReads(1, Fault.Error);

        Assert.Throws<StoreFailedException>(() => reader.ReadNames([StoreModel.NameKeyOf(1)], new NameRecord[1]));
    }

    [Theory]
    [InlineData(Fault.Error)]
    [InlineData(Fault.Empty)]
    public async Task A_read_error_while_opening_is_thrown(Fault fault)
    {
        var checkpoint = await FilledAsync();
        _plan.FailReads(1, fault);

        Assert.Throws<StoreFailedException>(() => Open(checkpoint));

        Assert.False(_failed.Task.IsCompleted);
    }

    [Fact]
    public async Task A_hung_disk_is_detected_although_the_writer_is_blocked()
    {
        var store = Open(from: null, Options with { CallTimeout = TimeSpan.FromMilliseconds(500) });
        _plan.FailWrites(1, Fault.Silent);
        var job = StoreModel.JobOf(1);
        var big = job with { Spec = job.Spec with { Body = new byte[Limits.MaxPayloadBytes] } };
        var writer = Stores.OnOwnThread(() => WriteUntilItThrows(store, big));

        MessageAssert.Has(await _failed.Task.WaitAsync(Timeout, Token), $"{TimeSpan.FromMilliseconds(500)}");

        _plan.Heal();
        Assert.IsType<StoreFailedException>(await writer.WaitAsync(Timeout, Token));
    }

    [Fact]
    public async Task A_flipped_bit_in_a_value_fails_each_read_of_that_record_only()
    {
        var checkpoint = await FilledAsync();
        FlipBitOf(StoreModel.JobOf(1).Spec.Body.Span);
        using var store = Open(checkpoint);

        var error = Assert.Throws<CorruptRecordException>(() => ReadJob(store, 1));

        // The error includes the key of the corrupt record.
        Assert.Matches("[0-9a-f]{16}:[0-9a-f]{16}", error.Message);
        Assert.Throws<CorruptRecordException>(() => ReadJob(store, 1));
        Assert.Equal(2, ReadJob(store, 2).Seq);
        Assert.False(_failed.Task.IsCompleted);
    }

    [Fact]
    public async Task A_flipped_bit_in_a_key_fails_each_read_of_that_record_only()
    {
        // Flipping the lowest bit turns job 34's key into job 35's key.
        const long Seq = 34;
        var name = new NameRecord { LookupKey = StoreModel.NameKeyOf(-1), JobSeq = Seq };
        var outcome = new OutcomeRecord { Seq = 2 * Entries, State = RunState.Dead };
        var checkpoint = await FilledAsync(store =>
        {
            store.Put(name);
            store.Put(outcome);
            store.Put(outcome with { State = RunState.Succeeded });
        });
        FlipKey(RecordKey.OfJob(Seq), before: StoreModel.JobOf(Seq).Spec.Body.Span);
        FlipKey(RecordKey.OfName(name.LookupKey), before: StoreModel.JobOf(1).Spec.Body.Span);
        FlipKey(RecordKey.OfOutcome(outcome.Seq), before: StoreModel.JobOf(1).Spec.Body.Span);
        using var store = Open(checkpoint);
        using var reader = store.OpenReader();

        Assert.Throws<CorruptRecordException>(() => ReadJob(store, Seq));
        Assert.Throws<CorruptRecordException>(() => reader.ReadJobs([Seq], new JobRecord[1]));
        Assert.Throws<CorruptRecordException>(() => reader.ReadNames([name.LookupKey], new NameRecord[1]));

        // The read must not fall back to the older outcome.
        Assert.Throws<CorruptRecordException>(() => reader.ReadOutcomes([outcome.Seq], new OutcomeRecord[1]));
        Assert.True(StoreModel.IsSame(StoreModel.JobOf(Seq + 1), ReadJob(store, Seq + 1)));

        using var compactor = store.OpenCompactor(
            new ModelRecordLiveness(static () => Entries), 1L << StoreFormat.PageSizeBits);
        Assert.Throws<CorruptRecordException>(() => compactor.TryCompact(isSpaceShort: true));
        Assert.Equal(1, ReadJob(store, 1).Seq);
        Assert.False(_failed.Task.IsCompleted);
    }

    private static JobRecord ReadJob(JobStore store, long seq)
    {
        var found = new JobRecord[1];
        store.ReadJobs([seq], found);
        return found[0];
    }

    // Writes large jobs until the store throws, which happens at the latest when its 64 MB write buffer is full.
    // Returns the exception.
    private static Exception? WriteUntilItThrows(JobStore store, JobRecord big)
    {
        for (var seq = 1; seq < 4_000; seq++)
        {
            if (Record.Exception(() => store.Put(big with { Seq = seq })) is { } thrown)
            {
                return thrown;
            }
        }

        return null;
    }

    private JobStore Open(StoreCheckpoint? from, JobStoreOptions? options = null) =>
        JobStore.Open(options ?? Options, _directory.Path, from, reason => _failed.TrySetResult(reason));

    // Writes enough records that the earliest ones must be read from disk, because opening a store loads only the last
    // log page.
    private async Task<StoreCheckpoint> FilledAsync(Action<JobStore>? putFirst = null)
    {
        using var store = Stores.Open(_directory.Path);
        putFirst?.Invoke(store);
        store.Apply(0, Entries);

        // Checkpoint twice, because only the second checkpoint includes the hash index. Without the index, opening the
        // store would read all records into memory.
        await store.CheckpointAsync(Entries);
        return await store.CheckpointAsync(Entries);
    }

    // Finds the given bytes in the log file, and flips a bit in the nearest preceding copy of the key.
    private void FlipKey(RecordKey key, ReadOnlySpan<byte> before)
    {
        var path = Path.Combine(_directory.Path, "hlog.0");
        var (bytes, keyBytes) = (File.ReadAllBytes(path), new byte[RecordKey.Bytes]);
        key.Write(keyBytes);
        var at = bytes.AsSpan(0, bytes.AsSpan().IndexOf(before)).LastIndexOf(keyBytes);
        Assert.True(at > 0);
        bytes[at + sizeof(ulong)] ^= 1;
        File.WriteAllBytes(path, bytes);
    }

    private void FlipBitOf(ReadOnlySpan<byte> content)
    {
        var path = Path.Combine(_directory.Path, "hlog.0");
        var bytes = File.ReadAllBytes(path);
        var at = bytes.AsSpan().IndexOf(content);
        Assert.True(at > 0);
        bytes[at + (content.Length / 2)] ^= 4;
        File.WriteAllBytes(path, bytes);
    }
}
