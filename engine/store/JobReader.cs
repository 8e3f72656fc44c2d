using System.Runtime.InteropServices;
using FASTER.core;
using Sched.Engine;
using Sched.Wire.Format;

namespace Sched.Store;

using Faster = FasterKV<RecordKey, SpanByte>;
using Session = ClientSession<RecordKey, SpanByte, Slot, Slot, long, RecordFunctions>;

/// <summary>
/// Reads the store concurrently with the apply thread, and sees the latest applied records. Not thread-safe. A missing
/// record is not treated as an error here; the caller must decide whether the record should have existed.
/// </summary>
public sealed class JobReader : IDisposable
{
    private readonly Session _fasterSession;
    private readonly RecordBatchReader _recordReader;
    private readonly SuccessReader _successReader;
    private readonly BlockReader _blockReader;

    internal JobReader(Session session, Faster faster, FaultLatch faultLatch)
    {
        _fasterSession = session;
        _recordReader = new RecordBatchReader(session, faster, faultLatch);
        _successReader = new SuccessReader(_recordReader);
        _blockReader = new BlockReader(_recordReader);
    }

    internal SpikeCache? SpikeCache { private get; init; }

    /// <summary>
    /// Reads only what is in memory or in the page cache. If that is not enough, it returns false and leaves a disk
    /// read running: call <see cref="FinishPendingReads"/> before anything else.
    /// </summary>
    public bool TryReadWithoutWaiting<T>(Func<JobReader, T> read, out T result)
    {
        _recordReader.MayWait = false;
        try
        {
            result = read(this);
            return !_recordReader.HasPendingReads;
        }
        finally
        {
            _recordReader.MayWait = true;
        }
    }

    /// <summary>Waits for the disk read that <see cref="TryReadWithoutWaiting"/> has started, if any.</summary>
    public void FinishPendingReads() => _recordReader.FinishPendingReads();

    public void ReadJobs(ReadOnlySpan<long> seqs, Span<JobRecord> found) => _blockReader.ReadJobs(seqs, found);

    /// <summary>
    /// Like <see cref="ReadJobs"/>, but prefers the copies in the spike cache. Fastest with ascending sequence numbers.
    /// </summary>
    public void ReadJobsOrCopies(ReadOnlySpan<long> seqs, Span<JobRecord> found)
    {
        if (SpikeCache?.ReadCopies(seqs, found) is null or 0)
        {
            ReadJobs(seqs, found);
            return;
        }

        var missing = new List<long>();
        for (var i = 0; i < seqs.Length; i++)
        {
            if (found[i].Seq == 0)
            {
                missing.Add(seqs[i]);
            }
        }

        var originals = new JobRecord[missing.Count];
        ReadJobs(CollectionsMarshal.AsSpan(missing), originals);
        for (int i = 0, next = 0; next < originals.Length; i++)
        {
            if (found[i].Seq == 0)
            {
                found[i] = originals[next++];
            }
        }
    }

    /// <inheritdoc cref="BlockReader.ReadBlockSlices"/>
    public BlockRecord[]? ReadBlockSlices(ReadOnlySpan<long> seqs) => _blockReader.ReadBlockSlices(seqs);

    public void ReadNames(ReadOnlySpan<NameKey> keys, Span<NameRecord> found)
    {
        _recordReader.Read(keys, found, RecordKey.OfName, NameRecordLayout.TryRead);
        _blockReader.FillMissingNames(keys, found);
    }

    public void ReadOutcomes(ReadOnlySpan<long> seqs, Span<OutcomeRecord> found)
    {
        _recordReader.Read(seqs, found, RecordKey.OfOutcome, OutcomeRecordLayout.TryRead);
        _successReader.FillMissingOutcomes(seqs, found);
    }

    /// <summary>Whether any of these success records still exists.</summary>
    public bool HasAnySuccessRecord(ReadOnlySpan<long> ids) => _successReader.HasAnyRecord(ids);

    public void ReadAttempts(ReadOnlySpan<FencingToken> tokens, Span<AttemptRecord> found) =>
        _recordReader.Read(tokens, found, RecordKey.OfAttempt, AttemptRecordLayout.TryRead);

    public void ReadValues(ReadOnlySpan<ValueKey> keys, Span<ValueRecord> found, int maxBytes = int.MaxValue) =>
        _recordReader.Read(keys, found, RecordKey.OfValue, (RecordKey key, ReadOnlySpan<byte> value, out ValueRecord it)
            => ValueRecordLayout.TryRead(key, value, maxBytes, out it));

    public void ReadSessions(ReadOnlySpan<uint> numbers, Span<SessionRecord> found) =>
        _recordReader.Read(numbers, found, RecordKey.OfSession, SessionRecordLayout.TryRead);

    public void ReadOutcomePages(ReadOnlySpan<long> pages, Span<OutcomePage> found) =>
        _recordReader.Read(pages, found, RecordKey.OfEnds, OutcomePageLayout.TryRead);

    public void ReadPeriodStats(ReadOnlySpan<PeriodKey> keys, Span<PeriodRecord> found) =>
        _recordReader.Read(keys, found, static key => RecordKey.OfPeriod(in key), PeriodRecordLayout.TryRead);

    /// <summary>Returns the stored value of each key; empty if there is none.</summary>
    internal ReadOnlyMemory<byte>[] ReadEncoded(RecordKey[] keys)
    {
        var values = new ReadOnlyMemory<byte>[keys.Length];
        _recordReader.Read<RecordKey, ReadOnlyMemory<byte>>(keys, values, static key => key, Copy);
        return values;

        static bool Copy(RecordKey key, ReadOnlySpan<byte> value, out ReadOnlyMemory<byte> copy)
        {
            copy = value.ToArray();
            return RecordChecksum.Holds(key, value);
        }
    }

    public void Dispose() => _fasterSession.Dispose();
}
