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
    private readonly Session _session;
    private readonly RecordBlock _block;
    private readonly SuccessReader _successes;
    private readonly BlockReader _blocks;

    internal JobReader(Session session, Faster faster, FaultLatch faultLatch)
    {
        _session = session;
        _block = new RecordBlock(session, faster, faultLatch);
        _successes = new SuccessReader(_block);
        _blocks = new BlockReader(_block);
    }

    public void ReadJobs(ReadOnlySpan<long> seqs, Span<JobRecord> found) => _blocks.ReadJobs(seqs, found);

    /// <inheritdoc cref="BlockReader.ReadSlices"/>
    public BlockRecord[]? ReadSlices(ReadOnlySpan<long> seqs) => _blocks.ReadSlices(seqs);

    public void ReadNames(ReadOnlySpan<NameKey> keys, Span<NameRecord> found)
    {
        _block.Read(keys, found, RecordKey.OfName, NameRecordLayout.TryRead);
        _blocks.FillNames(keys, found);
    }

    public void ReadOutcomes(ReadOnlySpan<long> seqs, Span<OutcomeRecord> found)
    {
        _block.Read(seqs, found, RecordKey.OfOutcome, OutcomeRecordLayout.TryRead);
        _successes.Fill(seqs, found);
    }

    /// <summary>Whether any of these success records still exists.</summary>
    public bool HasSuccesses(ReadOnlySpan<long> ids) => _successes.HasAny(ids);

    public void ReadAttempts(ReadOnlySpan<FencingToken> tokens, Span<AttemptRecord> found) =>
        _block.Read(tokens, found, RecordKey.OfAttempt, AttemptRecordLayout.TryRead);

    public void ReadSessions(ReadOnlySpan<uint> numbers, Span<SessionRecord> found) =>
        _block.Read(numbers, found, RecordKey.OfSession, SessionRecordLayout.TryRead);

    public void ReadEnds(ReadOnlySpan<long> pages, Span<OutcomePage> found) =>
        _block.Read(pages, found, RecordKey.OfEnds, OutcomePageLayout.TryRead);

    public void ReadPeriods(ReadOnlySpan<PeriodKey> keys, Span<PeriodRecord> found) =>
        _block.Read(keys, found, static key => RecordKey.OfPeriod(in key), PeriodRecordLayout.TryRead);

    public void Dispose() => _session.Dispose();
}
