using Sched.Engine;
using Sched.Store;
using Sched.Tests.Fakes;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Integration.Store;

/// <summary>Compaction removes exactly the records that are no longer needed.</summary>
public sealed class CompactionTests : IDisposable
{
    private const long PartBytes = 1L << StoreFormat.PageSizeBits;
    private const long Entries = 60_000;
    private const int Block = 64;
    private const int LargeJobs = 40_000;
    private const int LargeBytes = 4_096;

    private readonly TestDirectory _directory = new();
    private long _applied;

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Needed_records_survive_compaction_and_reopening()
    {
        StoreCheckpoint last;
        using (var store = Stores.Open(_directory.Path))
        {
            await FillAsync(store);
            using (var compactor = store.OpenCompactor(new ModelRecordLiveness(() => _applied), PartBytes))
            {
                var before = compactor.LogBytes;
                Assert.True(Shorten(compactor) > 0);
                Assert.True(compactor.LogBytes < before * 0.7, $"{before} bytes became {compactor.LogBytes}");
            }

            store.MustMatchModel(_applied);
            last = await store.CheckpointAsync(_applied, withIndex: true);
        }

        using var opened = Stores.Open(_directory.Path, last);
        opened.MustMatchModel(_applied);
    }

    [Fact]
    public async Task An_older_checkpoint_stays_complete_during_compaction()
    {
        using var store = Stores.Open(_directory.Path);
        await FillAsync(store);
        var before = await store.CheckpointAsync(_applied);
        using var compactor = store.OpenCompactor(new ModelRecordLiveness(() => _applied), PartBytes);

        Assert.True(Shorten(compactor) > 0);

        Assert.Empty(JobStore.VerifyCheckpoint(_directory.Path, before));
        var after = await store.CheckpointAsync(_applied);
        Assert.True(after.LogBeginAddress > before.LogBeginAddress);
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_reader_finds_records_that_are_moved_while_it_reads_the_disk()
    {
        using var store = Stores.Open(_directory.Path);
        PutLarge(store);
        await store.CheckpointAsync(_applied);
        using var stop = new CancellationTokenSource();
        var reading = Stores.OnOwnThread(() => FindMissing(store, stop.Token));
        using var compactor = store.OpenCompactor(new ModelRecordLiveness(() => _applied), PartBytes);

        var parts = Shorten(compactor);

        await stop.CancelAsync();
        Assert.Empty(await reading);
        Assert.True(parts > 20, $"{parts} parts were given up");
    }

    [Fact]
    public async Task A_large_payload_is_deleted_when_its_job_cannot_run_again()
    {
        using var store = Stores.Open(_directory.Path);
        PutLarge(store);
        store.Put(new OutcomeRecord { Seq = 1, State = RunState.Succeeded });
        await store.CheckpointAsync(LargeJobs);
        using var compactor = store.OpenCompactor(new ModelRecordLiveness(static () => 10_000), PartBytes);

        Assert.True(Shorten(compactor) > 0);

        var found = new JobRecord[2];
        store.ReadJobs([1, 4], found);
        Assert.Empty(JobBody.Read(found[0].Spec.Body).Payload.ToArray());
        Assert.True(JobBody.Read(found[0].Spec.Body).IsPayloadDropped);
        Assert.Equal(LargeBytes, JobBody.Read(found[1].Spec.Body).Payload.Length);
    }

    [Fact]
    public async Task A_restored_job_is_kept_for_its_newest_outcome_after_its_cancellation_has_expired()
    {
        using var store = Stores.Open(_directory.Path);
        store.Put(new OutcomeRecord { Seq = 1, State = RunState.Cancelled });
        PutLarge(store);
        store.Put(new OutcomeRecord { Seq = 1, State = RunState.Succeeded });
        await store.CheckpointAsync(LargeJobs);
        using var compactor = store.OpenCompactor(new OnlySeen(), PartBytes);

        Assert.NotNull(compactor.TryCompact(isSpaceShort: true));

        var found = new JobRecord[1];
        store.ReadJobs([1], found);
        Assert.Equal(1, found[0].Seq);
    }

    [Fact]
    public async Task Records_of_finished_jobs_are_not_copied_repeatedly()
    {
        using var store = Stores.Open(_directory.Path);
        for (var seq = 1; seq <= LargeJobs / 2; seq++)
        {
            store.Put(new JobRecord
            {
                Seq = seq,
                Spec = new JobSpec { Body = StoreModel.BodyOf(seq, JobBody.MaxKeptPayload) },
            });
            store.Put(new OutcomeRecord { Seq = seq, State = RunState.Succeeded });
        }

        await store.CheckpointAsync(1);
        using var compactor = store.OpenCompactor(new OnlySeen(), PartBytes);

        Assert.Null(compactor.TryCompact(isSpaceShort: true));
    }

    [Fact]
    public async Task Expired_jobs_are_compacted_although_the_first_jobs_and_a_third_of_the_rest_are_retained()
    {
        const int First = 2_000;
        const int FirstRecent = 65_000;
        using var store = Stores.Open(_directory.Path);
        var spec = new JobSpec { Body = StoreModel.BodyOf(1, 1_000) };
        for (var seq = 1; seq < FirstRecent + 10_000; seq++)
        {
            store.Put(new JobRecord { Seq = seq, Spec = spec });
            if (seq is < First or >= FirstRecent || seq % 3 == 0)
            {
                store.Put(new OutcomeRecord { Seq = seq, State = RunState.Succeeded });
            }
        }

        await store.CheckpointAsync(1);
        using var compactor = store.OpenCompactor(new OnlySeen());

        var range = Assert.NotNull(compactor.TryCompact(isSpaceShort: false));
        Assert.InRange(range.LiveBytes, range.TotalBytes / 3, range.TotalBytes / 2);
    }

    [Theory]
    [InlineData(45_000, 80_000, false)]
    [InlineData(70_000, 80_000, true)]
    [InlineData(45_000, 64_000, true)]
    public async Task A_range_waits_only_while_its_jobs_expire_in_order(int retainedFrom, int until, bool isCompacted)
    {
        using var store = Stores.Open(_directory.Path);
        var spec = new JobSpec { Body = StoreModel.BodyOf(1, 1_000) };
        for (var seq = 1; seq < 80_000; seq++)
        {
            store.Put(new JobRecord { Seq = seq, Spec = spec });
            if (seq >= retainedFrom && seq < until)
            {
                store.Put(new OutcomeRecord { Seq = seq, State = RunState.Succeeded });
            }
        }

        await store.CheckpointAsync(1);
        using var compactor = store.OpenCompactor(new OnlySeen());

        Assert.Equal(isCompacted, compactor.TryCompact(isSpaceShort: false) is not null);
    }

    [Fact]
    public async Task A_log_without_unneeded_entries_is_not_compacted()
    {
        using var store = Stores.Open(_directory.Path);
        await FillAsync(store);
        using var compactor = store.OpenCompactor(new ModelRecordLiveness(static () => 0), PartBytes);

        Assert.Null(compactor.TryCompact(isSpaceShort: true));
    }

    [Fact]
    public async Task A_period_that_is_written_again_replaces_the_expired_one()
    {
        var expired = new PeriodRecord(new PeriodKey(PeriodOwner.Queue, 1, PeriodLength.Hour, 7), 1, default);
        var (again, gone) =
            (expired with { ExpiresMs = 2 }, expired with { Key = expired.Key with { PeriodIndex = 8 } });
        using var store = Stores.Open(_directory.Path);
        store.Put(expired);
        store.Put(again);
        store.Put(gone);
        PutLarge(store);
        await store.CheckpointAsync(_applied);
        using var compactor = store.OpenCompactor(new OnlySeen(), PartBytes);

        Assert.NotNull(compactor.TryCompact(isSpaceShort: true));

        using var reader = store.OpenReader();
        var found = new PeriodRecord[2];
        reader.ReadPeriodStats([again.Key, gone.Key], found);
        Assert.Equal([2, 0], found.Select(static period => period.ExpiresMs));
    }

    private static int Shorten(LogCompactor compactor)
    {
        var parts = 0;
        for (; compactor.TryCompact(isSpaceShort: true) is not null; parts++)
        {
        }

        return parts;
    }

    // Applies a series of entries and then takes a checkpoint, which flushes the newest records to disk so that all
    // records can be compacted.
    private async Task FillAsync(JobStore store)
    {
        var upTo = _applied + Entries;
        while (_applied < upTo)
        {
            StoreModel.Apply(store, _applied + 1);
            Volatile.Write(ref _applied, _applied + 1);
        }

        await store.CheckpointAsync(_applied);
    }

    // Writes more than the store keeps in memory.
    private void PutLarge(JobStore store)
    {
        for (_applied = 0; _applied < LargeJobs; _applied++)
        {
            store.Put(new JobRecord
            {
                Seq = _applied + 1,
                Spec = new JobSpec { Body = StoreModel.BodyOf(_applied, LargeBytes) },
            });
        }
    }

    private static List<string> FindMissing(JobStore store, CancellationToken stop)
    {
        using var reader = store.OpenReader();
        var random = new Random(1);
        var found = new JobRecord[Block];
        var missing = new List<string>();
        while (!stop.IsCancellationRequested && missing.Count < 5)
        {
            // Read only sequence numbers that are multiples of four, because compaction must always keep those jobs.
            long[] seqs = [.. Enumerable.Range(0, Block).Select(_ => (random.NextInt64(LargeJobs / 4) + 1) * 4)];
            reader.ReadJobs(seqs, found);
            missing.AddRange(seqs.Where((seq, i) => found[i].Seq != seq).Select(seq => $"job {seq} is not found"));
        }

        return missing;
    }

    private sealed class OnlySeen : IRecordLiveness
    {
        public bool[] AreRunsNeeded(ReadOnlyMemory<long> runs) => new bool[runs.Length];

        public bool[] AreOutcomesRetained(ReadOnlyMemory<OutcomeRecord> ends) =>
            [.. ends.ToArray().Select(static end => end.State == RunState.Succeeded)];

        public bool IsRetained(in SessionRecord session) => true;

        public bool IsRetained(in OutcomePage page) => true;

        public bool IsRetained(in PeriodRecord period) => period.ExpiresMs > 1;
    }
}
