using Sched.Engine;
using Xunit;
using static Sched.Tests.Engine.KeyedEngine;

namespace Sched.Tests.Engine;

/// <summary>Keys share the starts of a priority in proportion to their weights.</summary>
public sealed class KeyWeightTests : IDisposable
{
    private readonly KeyedEngine _cluster = new();

    // The key of each job, by sequence number minus one.
    private readonly List<string> _keys = [];

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void Starts_are_interleaved_by_weight_and_jobs_without_a_key_count_as_one_key()
    {
        Submit(50, "heavy", "light", "");
        _cluster.Override("heavy", weight: 3);

        for (var i = 0; i < 4; i++)
        {
            var started = Start(10);
            Assert.InRange(started.Count(static key => key == "heavy"), 5, 7);
            Assert.InRange(started.Count(static key => key.Length == 0), 1, 3);
        }
    }

    [Fact]
    public void An_idle_or_paused_key_saves_up_nothing()
    {
        _cluster.Override("idle", weight: 2);
        _cluster.Override("paused", weight: 2);
        _cluster.Override("busy", weight: 4);
        _cluster.Pause("paused");
        Submit(200, "busy", "paused");
        Start(100);

        Submit(50, "idle");
        _cluster.Resume("paused");

        Assert.InRange(Start(40).Count(static key => key == "busy"), 19, 21);
    }

    [Fact]
    public void A_changed_or_removed_weight_applies_to_waiting_jobs()
    {
        _cluster.Override("a", weight: 9);
        Submit(100, "a", "b");
        Assert.InRange(Start(20).Count(static key => key == "a"), 17, 19);

        _cluster.Override("a");

        Assert.InRange(Start(20).Count(static key => key == "a"), 9, 11);
    }

    [Fact]
    public void A_weight_does_not_outrank_a_priority()
    {
        _cluster.Override("heavy", weight: 100);
        _cluster.Submit(Job("heavy"), Job("light") with { Spec = Job("light").Spec with { Priority = 0 } });

        Assert.Equal([2, 1], _cluster.LeaseSeqs());
    }

    // An ordered key leaves its ring with every lease.
    [Fact]
    public void Ordered_keys_share_one_worker_slot_by_weight()
    {
        _cluster.SetQueue(ordering: KeyOrdering.Continue);
        _cluster.Override("heavy", weight: 4);
        Submit(30, "heavy", "light");

        var started = Enumerable.Range(0, 25).SelectMany(_ => Start(1)).ToList();

        Assert.InRange(started.Count(static key => key == "light"), 4, 6);
    }

    [Fact]
    public void Peeking_and_the_oldest_ready_time_cover_all_weights()
    {
        _cluster.Override("heavy", weight: 3);
        Submit(100, "heavy");
        var oldestMs = _cluster.ClockMs;
        _cluster.Advance(5);
        Submit(100, "light");

        var seqs = new long[40];
        Assert.Equal(seqs.Length, _cluster.Engine.Ready.PeekReadyRuns(Queue, seqs, long.MaxValue));

        Assert.InRange(seqs.Count(static seq => seq > 100), 8, 12);
        Assert.Equal(oldestMs, _cluster.Engine.Ready.GetOldestReadyDueMs(Queue));
    }

    [Fact]
    public void Weighted_jobs_survive_a_clock_rewind()
    {
        _cluster.Advance(60_000);
        _cluster.Override("heavy", weight: 3);
        Submit(30, "heavy", "light");

        _cluster.Apply(new RewindTime(60_000, 0));

        Assert.InRange(Start(20).Count(static key => key == "heavy"), 14, 16);
        Assert.Equal(40, Start(100).Length);
    }

    [Fact]
    public void Each_weight_gets_its_share_among_many_keys() => CheckShares(keyCount: 2_000, startCount: 20_000);

    [Fact]
    [Trait("Category", "Scheduled")]
    public void Each_weight_gets_its_share_of_a_million_starts() =>
        CheckShares(keyCount: 100_000, startCount: 1_000_000);

    // A tenth of the keys have a weight.
    private static void CheckShares(int keyCount, int startCount)
    {
        int[] weights = [1, 2, 10, 100];
        using var large = new KeyedEngine(hasTwin: false);
        var (totals, starts, weightBySeq) = (new long[101], new long[101], new List<byte> { 0 });
        int WeightOf(int key) => key % 10 == 0 ? weights[1 + (key / 10 % 3)] : 1;
        var totalWeight = Enumerable.Range(0, keyCount).Sum(WeightOf);
        for (var key = 0; key < keyCount; key++)
        {
            var weight = WeightOf(key);
            totals[weight] += weight;
            if (weight > 1)
            {
                large.Override($"k{key}", weight: weight);
            }

            // Well above the key's share, so that no key runs out of jobs.
            var jobCount = 2 + (int)(5L * startCount * weight / (4L * totalWeight));
            large.Submit(Enumerable.Repeat(Job($"k{key}"), jobCount).ToArray());
            weightBySeq.AddRange(Enumerable.Repeat((byte)weight, jobCount));
        }

        for (var started = 250; started <= startCount; started += 250)
        {
            var leases = large.Lease(250);
            Array.ForEach(leases, run => starts[weightBySeq[(int)run.Seq]]++);
            large.Ack(AckType.Success, leases);

            // The shares are right from the start, not only after a round over all keys.
            if (started == 1_000 || started == startCount)
            {
                foreach (var weight in weights)
                {
                    var due = started * totals[weight] / totalWeight;
                    Assert.InRange(starts[weight], (due * 99 / 100) - 1, (due * 101 / 100) + 2);
                }
            }
        }
    }

    private void Submit(int countPerKey, params string[] keys)
    {
        string[] jobs = [.. keys.SelectMany(key => Enumerable.Repeat(key, countPerKey))];
        _keys.AddRange(jobs);
        _cluster.Submit(jobs);
    }

    /// <summary>Runs jobs, and returns their keys.</summary>
    private string[] Start(int count)
    {
        var leases = _cluster.Lease(count);
        _cluster.Ack(AckType.Success, leases);
        return Array.ConvertAll(leases, run => _keys[(int)run.Seq - 1]);
    }
}
