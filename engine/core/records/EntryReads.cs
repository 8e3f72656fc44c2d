using System.Numerics;
using System.Runtime.InteropServices;

namespace Sched.Engine;

/// <summary>
/// A cache of the store records that one log entry needs. They are read in batches (names, then jobs and outcomes, then
/// attempts) before the entry is applied. The entry's own writes are cached too, so that its later commands see them.
/// </summary>
internal sealed class EntryReads(IJobStore store)
{
    // Buffers larger than this shrink when demand drops.
    private const int KeptSize = 1_024;

    private readonly ReadTable<NameRecord> _names = new();
    private readonly ReadTable<JobRecord> _jobs = new();
    private readonly ReadTable<OutcomeRecord> _outcomes = new();
    private readonly ReadTable<AttemptRecord> _attempts = new();
    private readonly List<NameKey> _nameKeys = [];
    private readonly List<long> _seqs = [];
    private readonly List<FencingToken> _tokens = [];
    private NameRecord[] _nameBuffer = [];
    private JobRecord[] _jobBuffer = [];

    // The multi-job records written by this log entry. They are not split into per-job cache entries up front, because
    // later commands in the entry rarely read them.
    private readonly List<SuccessRecord> _successes = [];
    private readonly List<BlockRecord> _blocks = [];
    private OutcomeRecord[] _outcomeBuffer = [];
    private AttemptRecord[] _attemptBuffer = [];

    public void Clear()
    {
        _names.Clear();
        _jobs.Clear();
        _outcomes.Clear();
        _attempts.Clear();
        _nameKeys.Clear();
        _seqs.Clear();
        _tokens.Clear();
        _successes.Clear();
        _blocks.Clear();
    }

    public void RequestName(NameKey key) => _nameKeys.Add(key);

    public void RequestRun(long seq) => _seqs.Add(seq);

    public void RequestAttempt(FencingToken token) => _tokens.Add(token);

    /// <summary>
    /// Reads all records requested so far. Name records are read first, because they point to the jobs and outcomes to
    /// read.
    /// </summary>
    public void Fetch()
    {
        if (_nameKeys.Count > 0)
        {
            FetchNames();
            _nameKeys.Clear();
        }

        if (_seqs.Count > 0)
        {
            FetchRuns();
            _seqs.Clear();
        }

        if (_tokens.Count > 0)
        {
            FetchAttempts();
            _tokens.Clear();
        }
    }

    public bool TryGetName(NameKey key, out NameRecord name)
    {
        foreach (ref readonly var block in CollectionsMarshal.AsSpan(_blocks))
        {
            if (key.DistanceFrom(block.FirstName) is >= 0 and var position && position < block.Count)
            {
                name = block.NameAt(position);
                return true;
            }
        }

        return _names.TryGet(KeyOf(key), out name) && name.Seq != 0;
    }

    public bool TryGetJob(long seq, out JobRecord job)
    {
        foreach (ref readonly var block in CollectionsMarshal.AsSpan(_blocks))
        {
            if (seq >= block.FirstSeq && seq < block.FirstSeq + block.Count)
            {
                job = block.JobAt((int)(seq - block.FirstSeq));
                return true;
            }
        }

        return _jobs.TryGet((UInt128)(ulong)seq, out job) && job.Seq != 0;
    }

    public bool TryGetOutcome(long seq, out OutcomeRecord outcome)
    {
        CacheSuccesses();
        return _outcomes.TryGet((UInt128)(ulong)seq, out outcome) && outcome.Seq != 0;
    }

    /// <summary>Whether the job was requested from the store and not found.</summary>
    public bool IsJobMissing(long seq) => !TryGetJob(seq, out _) && _jobs.TryGet((UInt128)(ulong)seq, out _);

    /// <summary>Whether the outcome was requested from the store and not found.</summary>
    public bool IsOutcomeMissing(long seq) =>
        !TryGetOutcome(seq, out _) && _outcomes.TryGet((UInt128)(ulong)seq, out _);

    public bool TryGetAttempt(FencingToken token, out AttemptRecord attempt) =>
        _attempts.TryGet((UInt128)(ulong)token.Value, out attempt) && attempt.Seq != 0;

    public void Put(in AttemptRecord attempt)
    {
        store.Put(in attempt);
        _attempts.Set((UInt128)(ulong)attempt.Token.Value, in attempt);
    }

    public void Put(in SessionRecord session) => store.Put(in session);

    public void Put(in OutcomePage page) => store.Put(in page);

    public void Put(in PeriodRecord period) => store.Put(in period);

    public void Put(in JobRecord job)
    {
        store.Put(in job);
        _jobs.Set((UInt128)(ulong)job.Seq, in job);
    }

    public void Put(in NameRecord name)
    {
        store.Put(in name);
        _names.Set(KeyOf(name.Key), in name);
    }

    public void Put(in BlockRecord block)
    {
        store.Put(in block);
        _blocks.Add(block);
    }

    public void Put(in SuccessRecord successes)
    {
        store.Put(in successes);
        _successes.Add(successes);
    }

    public void Put(in OutcomeRecord outcome)
    {
        CacheSuccesses();
        store.Put(in outcome);
        _outcomes.Set((UInt128)(ulong)outcome.Seq, in outcome);
    }

    private void CacheSuccesses()
    {
        foreach (ref readonly var successes in CollectionsMarshal.AsSpan(_successes))
        {
            for (var i = 0; i < successes.Runs.Length; i++)
            {
                var end = successes.OutcomeAt(i);
                _outcomes.Set((UInt128)(ulong)end.Seq, in end);
            }
        }

        _successes.Clear();
    }

    private void FetchNames()
    {
        var found = EnsureBuffer(ref _nameBuffer, _nameKeys.Count);
        store.ReadNames(CollectionsMarshal.AsSpan(_nameKeys), found);
        for (var i = 0; i < found.Length; i++)
        {
            if (found[i].Seq != 0)
            {
                _names.Set(KeyOf(_nameKeys[i]), in found[i]);
                _seqs.Add(found[i].Seq);
            }
        }

        found.Clear();
    }

    private void FetchRuns()
    {
        // Deduplicate first: a request may list the same job a thousand times, and its record can be large.
        _seqs.Sort();
        var seqs = CollectionsMarshal.AsSpan(_seqs);
        seqs = seqs[..Deduplicate(seqs)];
        var jobs = EnsureBuffer(ref _jobBuffer, seqs.Length);
        store.ReadJobs(seqs, jobs);
        var outcomes = EnsureBuffer(ref _outcomeBuffer, seqs.Length);
        store.ReadOutcomes(seqs, outcomes);
        for (var i = 0; i < seqs.Length; i++)
        {
            _jobs.Set((UInt128)(ulong)seqs[i], in jobs[i]);
            _outcomes.Set((UInt128)(ulong)seqs[i], in outcomes[i]);
        }

        jobs.Clear();
        outcomes.Clear();
    }

    private void FetchAttempts()
    {
        var tokens = CollectionsMarshal.AsSpan(_tokens);
        var attempts = EnsureBuffer(ref _attemptBuffer, tokens.Length);
        store.ReadAttempts(tokens, attempts);
        for (var i = 0; i < tokens.Length; i++)
        {
            _attempts.Set((UInt128)(ulong)tokens[i].Value, in attempts[i]);
        }

        attempts.Clear();
    }

    /// <summary>Deduplicates a sorted list in place. Returns the number of distinct values.</summary>
    private static int Deduplicate(Span<long> sorted)
    {
        var count = 0;
        foreach (var number in sorted)
        {
            if (count == 0 || sorted[count - 1] != number)
            {
                sorted[count++] = number;
            }
        }

        return count;
    }

    // Resizes the buffer if needed. The caller must clear it after use.
    private static Span<TRecord> EnsureBuffer<TRecord>(ref TRecord[] buffer, int count)
    {
        if (buffer.Length < count || (buffer.Length > KeptSize && buffer.Length / 16 > count))
        {
            buffer = new TRecord[BitOperations.RoundUpToPowerOf2((uint)count)];
        }

        return buffer.AsSpan(0, count);
    }

    private static UInt128 KeyOf(NameKey key) => new(key.High, key.Low);
}
