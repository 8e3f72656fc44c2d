using System.Numerics;
using System.Runtime.InteropServices;

namespace Sched.Engine;

/// <summary>
/// A cache of the store records that one log entry needs. They are read in batches before the entry is applied, and are
/// kept without payloads, results and errors. The entry's own writes are cached too, so that its later commands see
/// them.
/// </summary>
internal sealed class EntryRecordCache(IJobStore store)
{
    // Buffers larger than this shrink when demand drops.
    private const int MaxIdleBufferLength = 1_024;

    // How many outcomes or attempts are in memory at a time with their results and errors.
    private const int SmallRecordsPerChunk = 256;

    private readonly RecordCacheTable<NameRecord> _cachedNames = new();
    private readonly RecordCacheTable<JobRecord> _cachedJobs = new();
    private readonly RecordCacheTable<OutcomeRecord> _cachedOutcomes = new();
    private readonly RecordCacheTable<AttemptRecord> _cachedAttempts = new();
    private readonly List<NameKey> _requestedNameKeys = [];
    private readonly List<long> _requestedJobSeqs = [];
    private readonly List<long> _requestedOutcomeSeqs = [];
    private readonly List<long> _requestedErrorSeqs = [];
    private readonly List<FencingToken> _requestedAttemptTokens = [];
    private NameRecord[] _nameBuffer = [];
    private JobRecord[] _jobBuffer = [];

    // The multi-job records written by this log entry. They are not split into per-job cache entries up front, because
    // later commands in the entry rarely read them.
    private readonly List<SuccessRecord> _writtenSuccesses = [];
    private readonly List<BlockRecord> _writtenBlocks = [];
    private OutcomeRecord[] _outcomeBuffer = [];
    private AttemptRecord[] _attemptBuffer = [];

    /// <summary>Whether any name record was found or written.</summary>
    public bool HasNames => _cachedNames.Count > 0;

    public void Clear()
    {
        _cachedNames.Clear();
        _cachedJobs.Clear();
        _cachedOutcomes.Clear();
        _cachedAttempts.Clear();
        _requestedNameKeys.Clear();
        _requestedJobSeqs.Clear();
        _requestedOutcomeSeqs.Clear();
        _requestedErrorSeqs.Clear();
        _requestedAttemptTokens.Clear();
        _writtenSuccesses.Clear();
        _writtenBlocks.Clear();
    }

    public void RequestName(NameKey key) => _requestedNameKeys.Add(key);

    /// <summary>Requests a job record. All requested job records are in memory at once, with their payloads.</summary>
    public void RequestJob(long seq) => _requestedJobSeqs.Add(seq);

    public void RequestOutcome(long seq) => _requestedOutcomeSeqs.Add(seq);

    /// <summary>Requests an outcome that may be written again. Its run must not be requested later.</summary>
    public void RequestOutcomeWithError(long seq) => _requestedErrorSeqs.Add(seq);

    public void RequestAttempt(FencingToken token) => _requestedAttemptTokens.Add(token);

    public void FetchRequested()
    {
        if (_requestedNameKeys.Count > 0)
        {
            FetchNames();
            _requestedNameKeys.Clear();
        }

        if (_requestedJobSeqs.Count > 0)
        {
            FetchJobs();
            _requestedJobSeqs.Clear();
        }

        if (_requestedOutcomeSeqs.Count > 0)
        {
            FetchOutcomes(_requestedOutcomeSeqs, keepsErrors: false);
            _requestedOutcomeSeqs.Clear();
        }

        if (_requestedErrorSeqs.Count > 0)
        {
            FetchOutcomes(_requestedErrorSeqs, keepsErrors: true);
            _requestedErrorSeqs.Clear();
        }

        if (_requestedAttemptTokens.Count > 0)
        {
            FetchAttempts();
            _requestedAttemptTokens.Clear();
        }
    }

    public bool TryGetName(NameKey key, out NameRecord name)
    {
        foreach (ref readonly var block in CollectionsMarshal.AsSpan(_writtenBlocks))
        {
            if (key.DistanceFrom(block.FirstIdKey) is >= 0 and var position && position < block.JobCount)
            {
                name = block.GetNameRecord(position);
                return true;
            }
        }

        return _cachedNames.TryGet(ToCacheKey(key), out name) && name.JobSeq != 0;
    }

    public bool TryGetJob(long seq, out JobRecord job)
    {
        foreach (ref readonly var block in CollectionsMarshal.AsSpan(_writtenBlocks))
        {
            if (seq >= block.FirstSeq && seq < block.FirstSeq + block.JobCount)
            {
                job = block.GetJobRecord((int)(seq - block.FirstSeq));
                return true;
            }
        }

        return _cachedJobs.TryGet((UInt128)(ulong)seq, out job) && job.Seq != 0;
    }

    public bool TryGetOutcome(long seq, out OutcomeRecord outcome)
    {
        CacheSuccesses();
        return _cachedOutcomes.TryGet((UInt128)(ulong)seq, out outcome) && outcome.Seq != 0;
    }

    /// <summary>Whether the job was requested from the store, found or not.</summary>
    public bool HasReadJob(long seq) => _cachedJobs.TryGet((UInt128)(ulong)seq, out _);

    /// <summary>Whether the job was requested from the store and not found.</summary>
    public bool IsJobMissing(long seq) => !TryGetJob(seq, out _) && HasReadJob(seq);

    /// <summary>Returns a schedule's current revision with its payload, and reads it now if necessary.</summary>
    public JobRecord ReadRevision(long seq)
    {
        if (!TryGetJob(seq, out var revision) || revision.ScheduleTemplate is null)
        {
            store.ReadJobs([seq], new Span<JobRecord>(ref revision));
            _cachedJobs.Set((UInt128)(ulong)seq, in revision);
        }

        return revision.Seq != 0 ? revision : throw CorruptRecordException.ForMissingJob(seq);
    }

    /// <summary>Whether the outcome was requested from the store and not found.</summary>
    public bool IsOutcomeMissing(long seq) =>
        !TryGetOutcome(seq, out _) && _cachedOutcomes.TryGet((UInt128)(ulong)seq, out _);

    public bool TryGetAttempt(FencingToken token, out AttemptRecord attempt) =>
        _cachedAttempts.TryGet((UInt128)(ulong)token.Value, out attempt) && attempt.RunSeq != 0;

    public void Put(in AttemptRecord attempt)
    {
        store.Put(in attempt);
        _cachedAttempts.Set((UInt128)(ulong)attempt.Token.Value, in attempt);
    }

    public void Put(in ValueRecord value) => store.Put(in value);

    public void Put(in SessionRecord session) => store.Put(in session);

    public void Put(in OutcomePage page) => store.Put(in page);

    public void Put(in PeriodRecord period) => store.Put(in period);

    public void Put(in JobRecord job)
    {
        store.Put(in job);
        _cachedJobs.Set((UInt128)(ulong)job.Seq, in job);
    }

    public void Put(in NameRecord name)
    {
        store.Put(in name);
        _cachedNames.Set(ToCacheKey(name.LookupKey), in name);
    }

    public void Put(in BlockRecord block)
    {
        store.Put(in block);
        _writtenBlocks.Add(block);
    }

    public void Put(in SuccessRecord successes)
    {
        store.Put(in successes);
        _writtenSuccesses.Add(successes);
    }

    public void Put(in OutcomeRecord outcome)
    {
        CacheSuccesses();
        store.Put(in outcome);
        _cachedOutcomes.Set((UInt128)(ulong)outcome.Seq, in outcome);
    }

    private void CacheSuccesses()
    {
        foreach (ref readonly var successes in CollectionsMarshal.AsSpan(_writtenSuccesses))
        {
            for (var i = 0; i < successes.RunSeqs.Length; i++)
            {
                var outcome = successes.GetOutcomeAt(i);
                _cachedOutcomes.Set((UInt128)(ulong)outcome.Seq, in outcome);
            }
        }

        _writtenSuccesses.Clear();
    }

    private void FetchNames()
    {
        var found = EnsureBuffer(ref _nameBuffer, _requestedNameKeys.Count);
        store.ReadNames(CollectionsMarshal.AsSpan(_requestedNameKeys), found);
        for (var i = 0; i < found.Length; i++)
        {
            if (found[i].JobSeq != 0)
            {
                _cachedNames.Set(ToCacheKey(_requestedNameKeys[i]), in found[i]);
            }
        }

        found.Clear();
    }

    private void FetchJobs()
    {
        var seqs = Deduplicate(_requestedJobSeqs);
        var jobs = EnsureBuffer(ref _jobBuffer, seqs.Length);
        store.ReadJobs(seqs, jobs);
        for (var i = 0; i < seqs.Length; i++)
        {
            _cachedJobs.Set((UInt128)(ulong)seqs[i], jobs[i].WithoutPayload());
        }

        jobs.Clear();
    }

    private void FetchOutcomes(List<long> requested, bool keepsErrors)
    {
        for (var seqs = Deduplicate(requested); !seqs.IsEmpty;)
        {
            var outcomes = EnsureBuffer(ref _outcomeBuffer, Math.Min(seqs.Length, SmallRecordsPerChunk));
            store.ReadOutcomes(seqs[..outcomes.Length], outcomes);
            for (var i = 0; i < outcomes.Length; i++)
            {
                _cachedOutcomes.Set(
                    (UInt128)(ulong)seqs[i], keepsErrors ? outcomes[i] : outcomes[i] with { ResultOrError = default });
            }

            outcomes.Clear();
            seqs = seqs[outcomes.Length..];
        }
    }

    private void FetchAttempts()
    {
        for (var tokens = CollectionsMarshal.AsSpan(_requestedAttemptTokens); !tokens.IsEmpty;)
        {
            var attempts = EnsureBuffer(ref _attemptBuffer, Math.Min(tokens.Length, SmallRecordsPerChunk));
            store.ReadAttempts(tokens[..attempts.Length], attempts);
            for (var i = 0; i < attempts.Length; i++)
            {
                _cachedAttempts.Set((UInt128)(ulong)tokens[i].Value, attempts[i] with { ErrorMessage = default });
            }

            attempts.Clear();
            tokens = tokens[attempts.Length..];
        }
    }

    // Sorts and deduplicates in place. A request may list the same job a thousand times, and its record can be large.
    private static Span<long> Deduplicate(List<long> seqs)
    {
        seqs.Sort();
        var sorted = CollectionsMarshal.AsSpan(seqs);
        var count = 0;
        foreach (var number in sorted)
        {
            if (count == 0 || sorted[count - 1] != number)
            {
                sorted[count++] = number;
            }
        }

        return sorted[..count];
    }

    // Resizes the buffer if needed. The caller must clear it after use.
    private static Span<TRecord> EnsureBuffer<TRecord>(ref TRecord[] buffer, int count)
    {
        if (buffer.Length < count || (buffer.Length > MaxIdleBufferLength && buffer.Length / 16 > count))
        {
            buffer = new TRecord[BitOperations.RoundUpToPowerOf2((uint)count)];
        }

        return buffer.AsSpan(0, count);
    }

    private static UInt128 ToCacheKey(NameKey key) => new(key.High, key.Low);
}
