using Sched.Engine;
using Sched.Store;
using Sched.Tests.Checker.Rules;
using Sched.Tests.Model;
using Sched.Tests.Simulator.Checks;

namespace Sched.Tests.Simulator.Store;

/// <summary>
/// An in-memory job store: an indexed list of records. Reads do not see writes from the current log entry, because the
/// real store does not guarantee that. Writing a key twice in one entry is an error, unless one outcome replaces
/// another.
/// </summary>
internal sealed class ListStore : IJobStore
{
    private readonly List<object> _records = [];
    private readonly List<object> _entry = [];

    // Index over the record list. It shares the record objects instead of copying them, because they are large.
    private readonly InMemoryRecordTables _tables = new();
    private readonly Dictionary<uint, SessionRecord> _sessions = [];
    private readonly List<BlockRecord> _blocks = [];
    private readonly Dictionary<long, OutcomePage> _pages = [];
    private readonly Dictionary<PeriodKey, PeriodRecord> _periods = [];

    /// <summary>Number of records. The list is append-only, so a checkpoint only needs to store this count.</summary>
    public int Length => _records.Count;

    public EntryCost Cost { get; } = new();

    /// <summary>A copy of the store as it was when it had this number of records.</summary>
    public ListStore Copy(int length)
    {
        var copy = new ListStore();
        for (var i = 0; i < length; i++)
        {
            copy.Take(_records[i]);
        }

        return copy;
    }

    /// <summary>Deletes records that the engine no longer needs. See <see cref="Compaction.Forget"/>.</summary>
    public void Forget(JobEngine engine) => _tables.Forget(engine);

    /// <summary>Completes a log entry, making its records visible.</summary>
    public void EndEntry()
    {
        foreach (var record in _entry)
        {
            Take(record);
        }

        _entry.Clear();
    }

    public void Put(in JobRecord record) => _entry.Add(record.DeepCopy());

    public void Put(in BlockRecord record)
    {
        record.StoreEachJob(this);
        var jobs = record.Jobs;
        var copy = new JobBlock
        {
            UuidHighBits = jobs.UuidHighBits,
            FirstUuidLowBits = jobs.FirstUuidLowBits,
            DueMs = jobs.DueMs,
            DueIsDelay = jobs.DueIsDelay,
            SharedSpec = new JobRecord { Spec = jobs.SharedSpec }.DeepCopy().Spec,
            ContentHashes = Own(jobs.ContentHashes),
            DueOffsets = Own(jobs.DueOffsets),
            Lengths = Own(jobs.Lengths),
            BodySuffixes = Own(jobs.BodySuffixes),
            KeyLengths = Own(jobs.KeyLengths),
            Keys = Own(jobs.Keys),
        };
        _entry.Add(record with { Jobs = copy });
    }

    public void Put(in NameRecord record) => _entry.Add(record with { FullJobId = Own(record.FullJobId) });

    public void Put(in OutcomeRecord record) => _entry.Add(record with { ResultOrError = Own(record.ResultOrError) });

    public void Put(in AttemptRecord record) => _entry.Add(record with { ErrorMessage = Own(record.ErrorMessage) });

    public void Put(in ValueRecord record) => _entry.Add(record with { Value = Own(record.Value) });

    public void Put(in SessionRecord record) => _entry.Add(record);

    public void Put(in OutcomePage record) => _entry.Add(record);

    public void Put(in PeriodRecord record) =>
        _entry.Add(record with { SerializedStats = Own(record.SerializedStats) });

    public void ReadNames(ReadOnlySpan<NameKey> keys, Span<NameRecord> found) => _tables.ReadNames(keys, found);

    public void ReadJobs(ReadOnlySpan<long> seqs, Span<JobRecord> found)
    {
        _tables.ReadJobs(seqs, found);
        Cost.CountRead(found[..seqs.Length]);
    }

    public void ReadOutcomes(ReadOnlySpan<long> seqs, Span<OutcomeRecord> found) => _tables.ReadOutcomes(seqs, found);

    public void ReadAttempts(ReadOnlySpan<FencingToken> tokens, Span<AttemptRecord> found) =>
        _tables.ReadAttempts(tokens, found);

    /// <summary>
    /// Returns a one-job slice of each job's block record; null if any job is missing or was not submitted in a block.
    /// </summary>
    public BlockRecord[]? SlicesOf(long[] seqs)
    {
        var slices = new List<BlockRecord>();
        foreach (var seq in seqs)
        {
            var block = _blocks.FindLast(each => each.FirstSeq <= seq);
            if (block.Jobs is null || seq >= block.FirstSeq + block.JobCount || !_tables.Jobs.ContainsKey(seq))
            {
                return null;
            }

            slices.Add(block.Slice((int)(seq - block.FirstSeq), 1));
        }

        return [.. slices];
    }

    public ValueRecord ValueOf(ValueKey key) => (ValueRecord?)_tables.Values.GetValueOrDefault(key) ?? default;

    public SessionRecord SessionOf(uint number) => _sessions.GetValueOrDefault(number);

    public OutcomePage PageOf(long number) => _pages.GetValueOrDefault(number);

    public PeriodRecord PeriodOf(PeriodKey key) => _periods.GetValueOrDefault(key);

    private void Take(object record)
    {
        _records.Add(record);
        switch (record)
        {
            case JobRecord job:
                Once(_tables.Jobs.TryAdd(job.Seq, record), record);
                break;
            case BlockRecord block:
                _blocks.Add(block);
                break;
            case NameRecord name:
                Once(!_tables.Names.TryGetValue(name.LookupKey, out var known) || IsFree(in name, known), record);
                _tables.Names[name.LookupKey] = record;
                break;
            case AttemptRecord attempt:
                _tables.Attempts[attempt.Token] = record;
                break;
            case ValueRecord value:
                _tables.Values[value.Key] = record;
                break;
            case OutcomePage page:
                Once(_pages.TryAdd(page.PageNumber, page), record);
                break;
            case PeriodRecord period:
                _periods[period.Key] = period;
                break;
            case SessionRecord session:
                Once(_sessions.TryAdd(session.Number, session), record);
                break;
            case OutcomeRecord outcome:
                Once(!_tables.Outcomes.TryGetValue(outcome.Seq, out var old) || Replaces(outcome, old), record);
                _tables.Outcomes[outcome.Seq] = record;
                break;
        }
    }

    // Returns whether a name record may replace an existing one. A unique key can always be reused; a job ID only after
    // the previous job has finished. ContentHash distinguishes the two: for a unique key it holds a UniqueScope value
    // instead of a hash.
    private bool IsFree(in NameRecord name, object known) => name.ContentHash <= (ulong)UniqueScope.WhilePending
        || (known is NameRecord { JobSeq: var last } && last < name.JobSeq && _tables.Outcomes.ContainsKey(last));

    // A failure can be followed by a newer outcome, and so can the cancellation of a job that an undo may restore. A
    // deletion rewrites an outcome in its place.
    private static bool Replaces(in OutcomeRecord outcome, object old) => old is OutcomeRecord last
        && (outcome.ClusterOutcomeSeq == last.ClusterOutcomeSeq
            ? outcome.IsDeleted && outcome.State == last.State
            : outcome.ClusterOutcomeSeq > last.ClusterOutcomeSeq
                && last is { State: RunState.Dead or RunState.Unknown }
                    or { State: RunState.Cancelled, IsDeleted: false, LeasedMs: 0, ReplacedBySeq: 0 });

    private static void Once(bool isFirst, object record) =>
        Rule.Hold("store", isFirst, $"The store was given this a second time: {record}.");

    // Copies the bytes, because the caller reuses its buffer.
    private static ReadOnlyMemory<byte> Own(ReadOnlyMemory<byte> bytes) => bytes.ToArray();
}
