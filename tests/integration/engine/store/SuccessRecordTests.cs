using Sched.Engine;
using Sched.Store;
using Xunit;

namespace Sched.Tests.Integration.Store;

/// <summary>
/// Successful runs that are stored together in one record must be readable as if each run had its own outcome record.
/// </summary>
public sealed class SuccessRecordTests : IDisposable
{
    private readonly TestDirectory _directory = new();
    private readonly Random _random = new(7);

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Successes_stored_together_can_be_read_individually()
    {
        var expected = new Dictionary<long, OutcomeRecord>();
        var runs = Enumerable.Range(1, 20_000).Select(static seq => (long)seq).ToArray();

        // Shuffle the runs only slightly, with a few outliers, to mimic the order in which jobs finish during a load
        // spike.
        for (var i = 0; i < runs.Length; i++)
        {
            var other = _random.Next(20) == 0
                ? _random.Next(runs.Length)
                : Math.Min(runs.Length - 1, i + _random.Next(600));
            (runs[i], runs[other]) = (runs[other], runs[i]);
        }

        StoreCheckpoint checkpoint;
        using (var store = Stores.Open(_directory.Path))
        {
            var token = 1L;
            for (var next = 0; next < runs.Length - 300;)
            {
                var count = _random.Next(1, 257);
                var successes = new SuccessRecord
                {
                    FirstToken = new FencingToken(token),
                    QueueNumber = 3,
                    SessionNumber = 9,
                    LeasedAtMs = next,
                    FinishedAtMs = next + 5,
                    ExpiresAtMs = next + 1_000,
                    RetentionHours = 24,
                    FirstOutcomeInCluster = next + 1,
                    FirstOutcomeInQueue = next + 1,
                    RunSeqs = runs.AsMemory(next, count).ToArray(),
                    BlockPositions = Enumerable.Range(0, count).Select(static i => (byte)i).ToArray(),
                };
                store.Put(successes);
                for (var i = 0; i < count; i++)
                {
                    expected.Add(successes.RunSeqs.Span[i], successes.GetOutcomeAt(i));
                }

                (next, token) = (next + count, token + 256);
            }

            Compare(store, expected, runs);
            checkpoint = await store.CheckpointAsync(1);
        }

        using var opened = Stores.Open(_directory.Path, checkpoint);
        Compare(opened, expected, runs);
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task Successes_take_no_space_after_their_retention_expires()
    {
        const int count = 64;
        const int records = 40_000;
        using var store = Stores.Open(_directory.Path);
        for (var i = 0; i < records; i++)
        {
            store.Put(new SuccessRecord
            {
                FirstToken = new FencingToken((i * count) + 1),
                RunSeqs = Enumerable.Range((i * count) + 1, count).Select(static run => (long)run).ToArray(),
                BlockPositions = Enumerable.Range(0, count).Select(static position => (byte)position).ToArray(),
            });
        }

        await store.CheckpointAsync(1);
        using var compactor = store.OpenCompactor(new EveryThousandth(), 1L << StoreFormat.PageSizeBits);
        var before = compactor.LogBytes;

        while (compactor.TryCompact(isSpaceShort: true) is not null)
        {
        }

        Assert.True(compactor.LogBytes < before * 0.7, $"{before} bytes became {compactor.LogBytes}");
        var found = new OutcomeRecord[records];
        store.ReadOutcomes([.. Enumerable.Range(1, records).Select(static i => i * EveryThousandth.Distance)], found);
        Assert.All(found.Take(records * count / (int)EveryThousandth.Distance), static end => Assert.True(end.Seq > 0));
    }

    private static void Compare(JobStore store, Dictionary<long, OutcomeRecord> expected, long[] runs)
    {
        foreach (var some in runs.Chunk(777))
        {
            var found = new OutcomeRecord[some.Length];
            store.ReadOutcomes(some, found);
            for (var i = 0; i < some.Length; i++)
            {
                Assert.Equal(expected.GetValueOrDefault(some[i]), found[i] with { ResultOrError = default });
            }
        }
    }

    private sealed class EveryThousandth : IRecordLiveness
    {
        public const long Distance = 1_000;

        public bool[] AreRunsNeeded(ReadOnlyMemory<long> runs) => new bool[runs.Length];

        public bool[] AreOutcomesRetained(ReadOnlyMemory<OutcomeRecord> ends) =>
            [.. ends.ToArray().Select(static end => end.Seq > 0 && end.Seq % Distance == 0)];

        public bool IsRetained(in SessionRecord session) => true;

        public bool IsRetained(in OutcomePage page) => true;

        public bool IsRetained(in PeriodRecord period) => true;
    }
}
