using Sched.Engine;
using Sched.Tests.Model;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>
/// The same log entries give the same state on every replica, even if one was restored from a snapshot in between.
/// </summary>
public sealed class DeterminismTests
{
    private const int Lists = 8;

    [Theory, Seeds(Lists)]
    public void The_same_entries_give_equal_digests_effects_and_bytes(int seed)
    {
        var entries = RandomList.Run(seed);
        using var first = new Replica();
        using var second = new Replica();

        foreach (var entry in entries)
        {
            Assert.Equal(first.Apply(entry), second.Apply(entry));
        }

        Assert.Null(first.Snapshot.FirstDifference(second.Snapshot));
    }

    [Theory, Seeds(Lists)]
    public void A_replica_restored_at_any_time_stays_equal_to_the_others(int seed)
    {
        var entries = RandomList.Run(seed);
        var random = new Random(seed);
        using var steady = new Replica();
        using var restored = new Replica();

        foreach (var entry in entries)
        {
            Assert.Equal(steady.Apply(entry), restored.Apply(entry));
            if (random.Next(15) == 0)
            {
                restored.Restart();
                Assert.Null(steady.Snapshot.FirstDifference(restored.Snapshot));
            }
        }

        Assert.Null(steady.Snapshot.FirstDifference(restored.Snapshot));
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(Lists, 20, Traits = ["Category", "Slow"])]
    public void Jobs_submitted_as_a_block_give_the_same_state_as_individual_jobs(int lists, int blocksExceeded)
    {
        var blocks = 0;
        for (var seed = 0; seed < lists; seed++)
        {
            using var together = new Replica();
            using var singly = new Replica();
            foreach (var entry in RandomList.Run(seed))
            {
                Command[] singles = [.. entry.Commands.Select(
                    static command => (command as SubmitBlock)?.Split() ?? command)];

                Assert.Equal(together.Apply(entry), singly.Apply(entry with { Commands = singles }));
            }

            Assert.Null(together.Snapshot.FirstDifference(singly.Snapshot));
            blocks += together.Blocks;
        }

        Assert.True(blocks > blocksExceeded, $"Only {blocks} blocks were accepted.");
    }

    [Fact]
    public void A_restart_while_jobs_are_moved_down_changes_nothing()
    {
        using var steady = new Replica();
        using var restored = new Replica();
        foreach (var entry in Spike())
        {
            Assert.Equal(steady.Apply(entry), restored.Apply(entry));
            restored.Restart();
        }

        Assert.Null(steady.Snapshot.FirstDifference(restored.Snapshot));
    }

    [Fact]
    public void A_different_result_gives_a_different_digest()
    {
        using var first = new Replica();
        using var second = new Replica();
        var open = new OpenSession(new SessionId(1, 1), "default", ["a", "b"], 15_000, "worker");
        Command[] bootstrap = [ModelCheckedEngine.Genesis, open];
        first.Apply(new Entry(new EntryHeader(1, 1, 0, 1), bootstrap));
        second.Apply(new Entry(new EntryHeader(1, 1, 0, 1), bootstrap));

        var atOnce = first.Apply(new Entry(new EntryHeader(2, 1, 5, 1), [Submit(dueMs: 5)]));
        var later = second.Apply(new Entry(new EntryHeader(2, 1, 5, 1), [Submit(dueMs: 5), Submit(dueMs: 6)]));

        Assert.NotEqual(atOnce, later);
    }

    private static SubmitJobs Submit(long dueMs, int times = 1) =>
        new("default", ["a"],
            [.. Enumerable.Repeat(new NewJob { DueMs = dueMs, Spec = new JobSpec { Priority = 3 } }, times)]);

    private static IEnumerable<Entry> Spike()
    {
        var index = 0L;
        var open = new OpenSession(new SessionId(1, 1), "default", ["a"], 15_000, "worker");
        yield return new Entry(new EntryHeader(++index, 1, 0, 1), [ModelCheckedEngine.Genesis, open]);
        for (var i = 0; i < 40; i++)
        {
            yield return new Entry(new EntryHeader(++index, 1, i, 1), [Submit(3_600_000, Limits.MaxJobsPerSubmit)]);
        }

        for (var i = 0; i < 12; i++)
        {
            var clockMs = 3_600_000 + (i / 4);
            yield return new Entry(
                new EntryHeader(++index, 1, clockMs, 1),
                [new AdvanceTime(clockMs), new GrantLeases(1, 1_000, 1_000, 1L << 30), Submit(clockMs)]);
        }
    }

    /// <summary>An engine with its own store and no reference model.</summary>
    private sealed class Replica : IDisposable
    {
        private readonly InMemoryJobStore _store = new();
        private readonly Effects _effects = new();
        private JobEngine _engine;

        public Replica() => _engine = new JobEngine(_store);

        public SnapshotBytes Snapshot => SnapshotBytes.Of(_engine);

        public int Blocks => _store.Blocks;

        public ulong Apply(Entry entry)
        {
            _engine.Apply(entry.Header, entry.Commands, new Result[entry.Commands.Length], _effects);
            return _engine.Digest;
        }

        public void Restart()
        {
            var snapshot = Snapshot;
            _engine.Dispose();
            _engine = snapshot.Restore(_store);
        }

        public void Dispose() => _engine.Dispose();
    }
}
