using Sched.Engine;

namespace Sched.Server.Jobs;

/// <summary>An entry of the outcome history, with its sequence number.</summary>
internal readonly record struct SampledOutcome(long Number, OutcomeRef Outcome, OutcomeSample.Stratum Stratum);

/// <summary>
/// A stratified random sample of outcomes, taken in one pass. The strata share the sample equally, and a stratum that
/// is smaller than its share is kept whole. A spike therefore cannot crowd out other queues, dead jobs or quiet times.
/// </summary>
internal sealed class OutcomeSample(int sizeMax)
{
    // Further strata are merged into one, so that each stratum keeps a useful number of outcomes.
    private const int StrataMax = 128;

    private readonly Dictionary<(uint Queue, RunState State, int Pace), Stratum> _strata = [];
    private (uint Queue, RunState State, int Pace) _lastKey;
    private Stratum? _last;
    private int _size;

    /// <summary>The number of outcomes offered to the sample.</summary>
    public long Population { get; private set; }

    /// <param name="number">The outcome's sequence number.</param>
    /// <param name="outcome">The outcome.</param>
    /// <param name="pace">Classifies how quickly jobs were finishing at the time.</param>
    public void Offer(long number, OutcomeRef outcome, int pace)
    {
        var stratum = StratumOf((outcome.Queue, outcome.State, pace));
        Population++;
        stratum.Population++;

        // Each stratum keeps the outcomes with the lowest hashes. Taking every nth outcome instead would be biased if
        // job types alternate.
        var hash = (long)(HashMixer.Mix((ulong)number) >> 1);
        if (hash > stratum.HashMax)
        {
            return;
        }

        stratum.Kept.Enqueue(new SampledOutcome(number, outcome, stratum), -hash);
        if (++_size > sizeMax)
        {
            var largest = _strata.Values.MaxBy(static each => each.Kept.Count)!;
            largest.Kept.TryDequeue(out _, out var priority);
            largest.HashMax = -priority;
            _size--;
        }
    }

    /// <summary>Lists the sample in an order in which every prefix is also a stratified random sample.</summary>
    public IEnumerable<SampledOutcome> List() => _strata.Values
        .SelectMany(static stratum => stratum.Kept.UnorderedItems.OrderByDescending(static item => item.Priority)
            .Select(static (item, rank) => (item.Element, Rank: rank)))
        .OrderBy(static item => item.Rank)
        .Select(static item => item.Element);

    private Stratum StratumOf((uint Queue, RunState State, int Pace) key)
    {
        // Adjacent outcomes usually share a stratum, and dictionary lookups would dominate the scan.
        if (_last is not null && key == _lastKey)
        {
            return _last;
        }

        _lastKey = key;
        key = _strata.Count < StrataMax || _strata.ContainsKey(key) ? key : (0, key.State, 0);
        if (!_strata.TryGetValue(key, out _last))
        {
            _strata[key] = _last = new Stratum();
        }

        return _last;
    }

    /// <summary>Outcomes that have the same chance of being sampled.</summary>
    internal sealed class Stratum
    {
        public long Population { get; set; }

        public long HashMax { get; set; } = long.MaxValue;

        public PriorityQueue<SampledOutcome, long> Kept { get; } = new();
    }
}
