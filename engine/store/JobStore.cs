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
    // Far more than is written between two checkpoints.
    private const long WriteLimitMarginBytes = 1L << 40;

    private readonly FaultLatch _faultLatch;
    private readonly HangDetector _hangDetector;
    private readonly MonitoredDevice _logDevice;
    private readonly Faster _faster;
    private readonly Session _fasterSession;
    private readonly RecordBatchReader _recordReader;
    private readonly SuccessReader _successReader;
    private readonly BlockReader _blockReader;
    private readonly StoreCheckpointer _checkpointer;
    private readonly FileHasher _fileHasher;
    private readonly WritePacer _checkpointPacer;

    // Prevents compaction from copying records while a checkpoint is determining its end address. A record copied at
    // that moment could land below the end address, and recovery would then have to modify the log.
    private readonly Lock _checkpointStartLock = new();

    // Encoding buffer. Grows to fit the largest value.
    private byte[] _encodeBuffer = new byte[1024];

    private JobStore(FaultLatch faultLatch, HangDetector detector, MonitoredDevice log, Faster faster,
        StoreCheckpointer checkpoints, FileHasher fileHasher, WritePacer checkpointPacer)
    {
        _fileHasher = fileHasher;
        _checkpointPacer = checkpointPacer;
        _faultLatch = faultLatch;
        _hangDetector = detector;
        _logDevice = log;
        _faster = faster;
        _checkpointer = checkpoints;
        _fasterSession = NewFasterSession(faster, detector.ReportCompletedRead);
        _recordReader = new RecordBatchReader(_fasterSession, faster, faultLatch);
        _successReader = new SuccessReader(_recordReader);
        _blockReader = new BlockReader(_recordReader);
    }

    /// <summary>The total number of bytes ever written.</summary>
    public long BytesWritten => _faster.Log.TailAddress;

    /// <summary>The size of the log on disk and in memory, in bytes.</summary>
    public long LogBytes => _faster.Log.TailAddress - _faster.Log.BeginAddress;

    /// <summary>Copies of the jobs of upcoming spikes. It is empty when the store is opened.</summary>
    public required SpikeCache SpikeCache { get; init; }

    public long DiskWaitCount => _recordReader.DiskWaitCount;

    /// <inheritdoc cref="StoreCheckpointer.ShouldSaveIndex"/>
    public bool ShouldSaveIndex(long availableBytes) => _checkpointer.ShouldSaveIndex(availableBytes);

    public void Put(in JobRecord record)
    {
        var value = GetEncodeBuffer(JobRecordLayout.LengthMax(record));
        Put(RecordKey.OfJob(record.Seq), JobRecordLayout.Write(record, value));
        SpikeCache.Invalidate(record.Seq);
    }

    public void Put(in NameRecord record)
    {
        var value = GetEncodeBuffer(NameRecordLayout.LengthMax(record));
        Put(RecordKey.OfName(record.LookupKey), NameRecordLayout.Write(record, value));
    }

    public void Put(in BlockRecord record)
    {
        if (!BlockReader.CanShareRecords(record.Jobs))
        {
            record.StoreEachJob(this);
            return;
        }

        if (BlockReader.AreReadTogether(record.Jobs))
        {
            PutInParts(in record);
        }
        else
        {
            for (var i = 0; i < record.JobCount; i++)
            {
                Put(record.GetJobRecord(i));
            }
        }

        for (var start = 0; start < record.JobCount; start += JobBlock.JobsPerPart)
        {
            var name = record.FirstIdKey.WithPosition(record.FirstIdKey.PositionInSeries + start);
            var series = new SeriesRecord(
                record.FirstSeq + start, name.PositionInSeries,
                Math.Min(JobBlock.JobsPerPart, record.JobCount - start));
            var key = RecordKey.OfSeries(name);
            Put(key, SeriesRecordLayout.Write(key, in series, GetEncodeBuffer(SeriesRecordLayout.Length)));
        }
    }

    public void Put(in OutcomeRecord record)
    {
        var value = GetEncodeBuffer(OutcomeRecordLayout.LengthMax(record));
        Put(RecordKey.OfOutcome(record.Seq), OutcomeRecordLayout.Write(record, value));
    }

    public void Put(in SuccessRecord record)
    {
        var groups = _successReader.GetGroupsIfBatchable(record.RunSeqs.Span);
        if (groups is null)
        {
            record.StoreOutcomesSeparately(this);
            return;
        }

        var value = GetEncodeBuffer(SuccessRecordLayout.LengthMax(in record));
        Put(RecordKey.OfSuccesses(record.Id), SuccessRecordLayout.Write(in record, value));
        foreach (var group in groups)
        {
            var index = _successReader.AddToGroupIndex(group, record.Id);
            var key = RecordKey.OfSuccessPlace(group);
            Put(key, SuccessIndexLayout.Write(key, in index, _encodeBuffer));
        }
    }

    public void Put(in AttemptRecord record)
    {
        var value = GetEncodeBuffer(AttemptRecordLayout.LengthMax(record));
        Put(RecordKey.OfAttempt(record.Token), AttemptRecordLayout.Write(record, value));
    }

    public void Put(in ValueRecord record)
    {
        var value = GetEncodeBuffer(ValueRecordLayout.LengthMax(record));
        Put(RecordKey.OfValue(record.Key), ValueRecordLayout.Write(record, value));
    }

    public void Put(in SessionRecord record)
    {
        var value = GetEncodeBuffer(SessionRecordLayout.LengthMax(record));
        Put(RecordKey.OfSession(record.Number), SessionRecordLayout.Write(record, value));
    }

    public void Put(in OutcomePage record)
    {
        var value = GetEncodeBuffer(OutcomePageLayout.LengthMax(record));
        Put(RecordKey.OfEnds(record.PageNumber), OutcomePageLayout.Write(record, value));
    }

    public void Put(in PeriodRecord record)
    {
        var value = GetEncodeBuffer(PeriodRecordLayout.LengthMax(record));
        Put(RecordKey.OfPeriod(record.Key), PeriodRecordLayout.Write(record, value));
    }

    public void ReadNames(ReadOnlySpan<NameKey> keys, Span<NameRecord> found)
    {
        using var call = _hangDetector.MonitorCall();
        _recordReader.Read(keys, found, RecordKey.OfName, NameRecordLayout.TryRead);
        _blockReader.FillMissingNames(keys, found);
    }

    public void ReadJobs(ReadOnlySpan<long> seqs, Span<JobRecord> found)
    {
        using var call = _hangDetector.MonitorCall();
        _blockReader.ReadJobs(seqs, found);
    }

    public void ReadOutcomes(ReadOnlySpan<long> seqs, Span<OutcomeRecord> found)
    {
        using var call = _hangDetector.MonitorCall();
        _recordReader.Read(seqs, found, RecordKey.OfOutcome, OutcomeRecordLayout.TryRead);
        _successReader.FillMissingOutcomes(seqs, found);
    }

    public void ReadAttempts(ReadOnlySpan<FencingToken> tokens, Span<AttemptRecord> found)
    {
        using var call = _hangDetector.MonitorCall();
        _recordReader.Read(tokens, found, RecordKey.OfAttempt, AttemptRecordLayout.TryRead);
    }

    /// <summary>Opens a reader for another thread. Dispose it before the store.</summary>
    public JobReader OpenReader() => new(NewFasterSession(), _faster, _faultLatch) { SpikeCache = SpikeCache };

    /// <summary>Opens a log compactor. Dispose it before the store.</summary>
    /// <param name="liveness">Determines which records are still live.</param>
    /// <param name="partBytes">How many bytes of the log to remove at a time; a multiple of the page size.</param>
    public LogCompactor OpenCompactor(IRecordLiveness liveness, long partBytes = LogCompactor.DefaultRangeBytes) =>
        new(_faster, NewFasterSession(), NewFasterSession(), liveness, _checkpointStartLock, _faultLatch,
            _fileHasher, partBytes);

    /// <summary>Begins a copy into an empty store. Call this between two entries, and dispose it first.</summary>
    /// <param name="target">The store, which nothing else may use until the copy is complete.</param>
    /// <param name="liveness">Determines which records are still live.</param>
    public StoreCopier OpenCopier(JobStore target, IRecordLiveness liveness) =>
        new(_faster, this, liveness, _faultLatch, _fileHasher, target);

    /// <summary>Returns settings for a copy of this store, whose index is then at least as large.</summary>
    public JobStoreOptions SizeForCopy(JobStoreOptions options) =>
        options.WithIndexBuckets(Math.Max(_faster.IndexSize, _checkpointer.NeededIndexBuckets));

    /// <summary>
    /// Begins a checkpoint that contains everything stored so far. Call this on the apply thread, between two entries.
    /// </summary>
    /// <param name="index">The index of the last applied entry.</param>
    /// <param name="withIndex">Also writes the hash index. A small index is written if none is on disk.</param>
    /// <exception cref="StoreFailedException">The store is about to reach its lifetime write limit.</exception>
    public void BeginCheckpoint(long index, bool withIndex)
    {
        // Nodes compact independently, so a follower can reach the limit while the leader still accepts jobs.
        if (BytesWritten > StoreFormat.MaxBytesWritten - WriteLimitMarginBytes)
        {
            _faultLatch.Trip("It has reached its lifetime write limit. See STORE_WRITE_LIMIT.");
            _faultLatch.ThrowIfTripped();
        }

        lock (_checkpointStartLock)
        {
            using var call = _hangDetector.MonitorCall();
            _checkpointer.BeginCheckpoint(index, withIndex, _fasterSession);
        }
    }

    /// <summary>
    /// Completes the checkpoint started by <see cref="BeginCheckpoint"/>, syncing and hashing its files. A file that
    /// has changed since it was written fails <see cref="VerifyCheckpoint"/>. May run on any thread.
    /// </summary>
    public Task<StoreCheckpoint> CompleteCheckpointAsync(CancellationToken cancellationToken) =>
        _checkpointer.CompleteCheckpointAsync(cancellationToken);

    /// <summary>Waits until an abandoned checkpoint, if any, has ended, so that the store can be closed.</summary>
    public Task WaitForAbandonedCheckpointAsync() => _checkpointer.WaitForFasterAsync(CancellationToken.None);

    /// <summary>
    /// Deletes the files that none of the given checkpoints needs. Call this only once their manifests are durable. The
    /// list must include any checkpoints that other nodes are still downloading.
    /// </summary>
    public void DeleteCheckpointsExcept(IReadOnlyCollection<StoreCheckpoint> kept) =>
        _checkpointer.DeleteCheckpointsExcept(kept, _logDevice);

    /// <inheritdoc cref="StoreCheckpointer.DiscardIndexIfCorrupt"/>
    public void DiscardIndexIfCorrupt() => _checkpointer.DiscardIndexIfCorrupt();

    public void Dispose()
    {
        SpikeCache.Dispose();
        _checkpointPacer.Dispose();
        _hangDetector.Dispose();
        _fasterSession.Dispose();
        _faster.Dispose();
        _logDevice.Dispose();
    }

    internal void PutEncoded(RecordKey key, ReadOnlySpan<byte> value)
    {
        value.CopyTo(GetEncodeBuffer(value.Length));
        Put(key, value.Length);
    }

    private Session NewFasterSession() => NewFasterSession(_faster);

    private static Session NewFasterSession(Faster faster, Action? onDiskRead = null) =>
        faster.For(new RecordFunctions(onDiskRead)).NewSession<RecordFunctions>();

    private void PutInParts(in BlockRecord record)
    {
        for (var start = 0; start < record.JobCount;)
        {
            var (blockKey, maxJobs) = BlockReader.GetBlockKeyAndCapacity(record.FirstSeq + start);
            var part = record.Slice(start, Math.Min(maxJobs, record.JobCount - start));
            Put(
                blockKey,
                BlockRecordLayout.Write(blockKey, in part, GetEncodeBuffer(BlockRecordLayout.LengthMax(in part))));
            start += part.JobCount;
        }
    }

    private Span<byte> GetEncodeBuffer(int minLength)
    {
        if (_encodeBuffer.Length < minLength)
        {
            _encodeBuffer = new byte[minLength];
        }

        return _encodeBuffer;
    }

    private unsafe void Put(RecordKey key, int length)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(length, StoreFormat.MaxValueBytes);
        Invariant.Holds(length > 0);
        Invariant.Holds(length <= _encodeBuffer.Length);

        fixed (byte* pointer = _encodeBuffer)
        {
            var value = SpanByte.FromPointer(pointer, length);
            using var call = _hangDetector.MonitorCall();
            _fasterSession.Upsert(ref key, ref value);
        }

        _faultLatch.ThrowIfTripped();
    }
}
