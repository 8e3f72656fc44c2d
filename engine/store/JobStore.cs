using FASTER.core;
using Sched.Engine;
using Sched.Wire.Format;

namespace Sched.Store;

using Faster = FasterKV<RecordKey, SpanByte>;
using Session = ClientSession<RecordKey, SpanByte, Slot, Slot, long, RecordFunctions>;

/// <summary>
/// Stores the engine's records on disk, in one append-only log with a hash index in memory. The methods of <see
/// cref="IJobStore"/> must be called on the apply thread. Other threads use <see cref="OpenReader"/>.
/// </summary>
public sealed partial class JobStore : IJobStore, IDisposable
{
    private readonly FaultLatch _faultLatch;
    private readonly HangDetector _detector;
    private readonly MonitoredDevice _log;
    private readonly Faster _faster;
    private readonly Session _session;
    private readonly RecordBlock _block;
    private readonly SuccessReader _successes;
    private readonly BlockReader _blocks;
    private readonly StoreCheckpointer _checkpoints;

    // Prevents compaction from copying records while a checkpoint is determining its end address. A record copied at
    // that moment could land below the end address, and recovery would then have to modify the log.
    private readonly Lock _boundaryLock = new();

    // Encoding buffer. Grows to fit the largest value.
    private byte[] _value = new byte[1024];

    private JobStore(FaultLatch faultLatch, HangDetector detector, MonitoredDevice log, Faster faster,
        StoreCheckpointer checkpoints)
    {
        _faultLatch = faultLatch;
        _detector = detector;
        _log = log;
        _faster = faster;
        _checkpoints = checkpoints;
        _session = NewSession();
        _block = new RecordBlock(_session, faster, faultLatch);
        _successes = new SuccessReader(_block);
        _blocks = new BlockReader(_block);
    }

    /// <summary>The total number of bytes ever written.</summary>
    public long BytesWritten => _faster.Log.TailAddress;

    public void Put(in JobRecord record)
    {
        var value = GetBuffer(JobRecordLayout.LengthMax(record));
        Put(RecordKey.OfJob(record.Seq), JobRecordLayout.Write(record, value));
    }

    public void Put(in NameRecord record)
    {
        var value = GetBuffer(NameRecordLayout.LengthMax(record));
        Put(RecordKey.OfName(record.Key), NameRecordLayout.Write(record, value));
    }

    public void Put(in BlockRecord record)
    {
        if (!BlockReader.ShouldStoreAsBlock(record.Jobs))
        {
            record.PutEach(this);
            return;
        }

        for (var start = 0; start < record.Count;)
        {
            var (blockKey, jobsMax) = BlockReader.LocationOf(record.FirstSeq + start);
            var part = record.Slice(start, Math.Min(jobsMax, record.Count - start));
            Put(blockKey, BlockRecordLayout.Write(blockKey, in part, GetBuffer(BlockRecordLayout.LengthMax(in part))));
            start += part.Count;
        }

        for (var start = 0; start < record.Count; start += JobBlock.PartJobs)
        {
            var name = record.FirstName.At(record.FirstName.Position + start);
            var series = new SeriesRecord(
                record.FirstSeq + start, name.Position, Math.Min(JobBlock.PartJobs, record.Count - start));
            var key = RecordKey.OfSeries(name);
            Put(key, SeriesRecordLayout.Write(key, in series, GetBuffer(SeriesRecordLayout.Length)));
        }
    }

    public void Put(in OutcomeRecord record)
    {
        var value = GetBuffer(OutcomeRecordLayout.LengthMax(record));
        Put(RecordKey.OfOutcome(record.Seq), OutcomeRecordLayout.Write(record, value));
    }

    public void Put(in SuccessRecord record)
    {
        var groups = _successes.GroupsFor(record.Runs.Span);
        if (groups is null)
        {
            record.PutEach(this);
            return;
        }

        var value = GetBuffer(SuccessRecordLayout.LengthMax(in record));
        Put(RecordKey.OfSuccesses(record.Id), SuccessRecordLayout.Write(in record, value));
        foreach (var group in groups)
        {
            var index = _successes.Add(group, record.Id);
            var key = RecordKey.OfSuccessPlace(group);
            Put(key, SuccessIndexLayout.Write(key, in index, _value));
        }
    }

    public void Put(in AttemptRecord record)
    {
        var value = GetBuffer(AttemptRecordLayout.LengthMax(record));
        Put(RecordKey.OfAttempt(record.Token), AttemptRecordLayout.Write(record, value));
    }

    public void Put(in SessionRecord record)
    {
        var value = GetBuffer(SessionRecordLayout.LengthMax(record));
        Put(RecordKey.OfSession(record.Number), SessionRecordLayout.Write(record, value));
    }

    public void Put(in OutcomePage record)
    {
        var value = GetBuffer(OutcomePageLayout.LengthMax(record));
        Put(RecordKey.OfEnds(record.Number), OutcomePageLayout.Write(record, value));
    }

    public void Put(in PeriodRecord record)
    {
        var value = GetBuffer(PeriodRecordLayout.LengthMax(record));
        Put(RecordKey.OfPeriod(record.Key), PeriodRecordLayout.Write(record, value));
    }

    public void ReadNames(ReadOnlySpan<NameKey> keys, Span<NameRecord> found)
    {
        using var call = _detector.Call();
        _block.Read(keys, found, RecordKey.OfName, NameRecordLayout.TryRead);
        _blocks.FillNames(keys, found);
    }

    public void ReadJobs(ReadOnlySpan<long> seqs, Span<JobRecord> found)
    {
        using var call = _detector.Call();
        _blocks.ReadJobs(seqs, found);
    }

    public void ReadOutcomes(ReadOnlySpan<long> seqs, Span<OutcomeRecord> found)
    {
        using var call = _detector.Call();
        _block.Read(seqs, found, RecordKey.OfOutcome, OutcomeRecordLayout.TryRead);
        _successes.Fill(seqs, found);
    }

    public void ReadAttempts(ReadOnlySpan<FencingToken> tokens, Span<AttemptRecord> found)
    {
        using var call = _detector.Call();
        _block.Read(tokens, found, RecordKey.OfAttempt, AttemptRecordLayout.TryRead);
    }

    /// <summary>Opens a reader for another thread. Dispose it before the store.</summary>
    public JobReader OpenReader() => new(NewSession(), _faster, _faultLatch);

    /// <summary>Opens a log compactor. Dispose it before the store.</summary>
    /// <param name="liveness">Determines which records are still live.</param>
    /// <param name="partBytes">How many bytes of the log to remove at a time; a multiple of the page size.</param>
    public LogCompactor OpenCompactor(IRecordLiveness liveness, long partBytes = LogCompactor.PartBytesDefault) =>
        new(_faster, NewSession(), NewSession(), liveness, _boundaryLock, _faultLatch, partBytes);

    /// <summary>
    /// Begins a checkpoint that contains everything stored so far. Call this on the apply thread, between two entries.
    /// </summary>
    /// <param name="index">The index of the last applied entry.</param>
    /// <param name="withIndex">Also writes the hash index. The first checkpoint of a store always does.</param>
    public void BeginCheckpoint(long index, bool withIndex)
    {
        lock (_boundaryLock)
        {
            using var call = _detector.Call();
            _checkpoints.Begin(index, withIndex, _session);
        }
    }

    /// <summary>
    /// Completes the checkpoint started by <see cref="BeginCheckpoint"/>, syncing and hashing its files. May run on any
    /// thread.
    /// </summary>
    public Task<StoreCheckpoint> CompleteCheckpointAsync(CancellationToken cancellationToken) =>
        _checkpoints.CompleteAsync(cancellationToken);

    /// <summary>
    /// Deletes the files that none of the given checkpoints needs. Call this only once their manifests are durable. The
    /// list must include any checkpoints that other nodes are still downloading.
    /// </summary>
    public void KeepOnly(IReadOnlyCollection<StoreCheckpoint> kept) => _checkpoints.KeepOnly(kept, _log);

    public void Dispose()
    {
        _detector.Dispose();
        _session.Dispose();
        _faster.Dispose();
        _log.Dispose();
    }

    private Session NewSession() => NewSession(_faster);

    private static Session NewSession(Faster faster) =>
        faster.For(new RecordFunctions()).NewSession<RecordFunctions>();

    private Span<byte> GetBuffer(int lengthMax)
    {
        if (_value.Length < lengthMax)
        {
            _value = new byte[lengthMax];
        }

        return _value;
    }

    private unsafe void Put(RecordKey key, int length)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(length, StoreFormat.ValueBytesMax);
        Invariant.Holds(length > 0);
        Invariant.Holds(length <= _value.Length);

        fixed (byte* pointer = _value)
        {
            var value = SpanByte.FromPointer(pointer, length);
            using var call = _detector.Call();
            _session.Upsert(ref key, ref value);
        }

        _faultLatch.ThrowIfTripped();
    }
}
