using Sched.Engine;

namespace Sched.Server.Jobs;

/// <summary>An entry of the outcome history, with its sequence number.</summary>
internal readonly record struct SampledOutcome(long OutcomeNumber, OutcomeRef Outcome, OutcomeSample.Stratum Stratum);

/// <summary>
/// A stratified random sample of outcomes, taken in one pass. The strata share the sample equally, and a stratum that
/// is smaller than its share is kept whole. A spike therefore cannot crowd out other queues, dead jobs or quiet times.
/// </summary>
internal sealed class OutcomeSample(int maxSize)
{
    // Further strata are merged into one, so that each stratum keeps a useful number of outcomes.
    private const int MaxStrata = 128;

    private readonly Dictionary<(uint Queue, RunState State, int Pace), Stratum> _strata = [];
    private (uint Queue, RunState State, int Pace) _cachedStratumKey;
    private Stratum? _cachedStratum;
    private int _sampledCount;

    /// <summary>The number of outcomes offered to the sample.</summary>
    public long OfferedCount { get; private set; }

    /// <param name="number">The outcome's sequence number.</param>
    /// <param name="outcome">The outcome.</param>
    /// <param name="pace">Classifies how quickly jobs were finishing at the time.</param>
    public void OfferOutcome(long number, OutcomeRef outcome, int pace)
    {
        var stratum = GetOrAddStratum((outcome.QueueNumber, outcome.State, pace));
        OfferedCount++;
        stratum.OfferedCount++;

        // Each stratum keeps the outcomes with the lowest hashes. Taking every nth outcome instead would be biased if
        // job types alternate.
        var hash = (long)(HashMixer.Mix((ulong)number) >> 1);
        if (hash > stratum.MaxAcceptedHash)
        {
            return;
        }

        stratum.SampledOutcomes.Enqueue(new SampledOutcome(number, outcome, stratum), -hash);
        if (++_sampledCount > maxSize)
        {
            var largest = _strata.Values.MaxBy(static each => each.SampledOutcomes.Count)!;
            largest.SampledOutcomes.TryDequeue(out _, out var priority);
            largest.MaxAcceptedHash = -priority;
            _sampledCount--;
        }
    }

    /// <summary>Lists the sample in an order in which every prefix is also a stratified random sample.</summary>
    public IEnumerable<SampledOutcome> ListSampledOutcomes() => _strata.Values
        .SelectMany(static stratum => stratum.SampledOutcomes.UnorderedItems
            .OrderByDescending(static item => item.Priority)
            .Select(static (item, rank) => (item.Element, Rank: rank)))
        .OrderBy(static item => item.Rank)
        .Select(static item => item.Element);

    private Stratum GetOrAddStratum((uint Queue, RunState State, int Pace) key)
    {
        // Adjacent outcomes usually share a stratum, and dictionary lookups would dominate the scan.
        if (_cachedStratum is not null && key == _cachedStratumKey)
        {
            return _cachedStratum;
        }

        _cachedStratumKey = key;
        key = _strata.Count < MaxStrata || _strata.ContainsKey(key) ? key : (0, key.State, 0);
        if (!_strata.TryGetValue(key, out _cachedStratum))
        {
            _strata[key] = _cachedStratum = new Stratum();
        }

        return _cachedStratum;
    }

    /// <summary>Outcomes that have the same chance of being sampled.</summary>
    internal sealed class Stratum
    {
        public long OfferedCount { get; set; }

        public long MaxAcceptedHash { get; set; } = long.MaxValue;

        public PriorityQueue<SampledOutcome, long> SampledOutcomes { get; } = new();
    }
}
