using FASTER.core;
using Sched.Engine;
using Sched.Wire.Format;

namespace Sched.Store;

using Faster = FasterKV<RecordKey, SpanByte>;

/// <summary>
/// Copies a store that is in use into a new one, whose addresses start again. Of the records that exist at first, it
/// copies only the live ones. It copies all later records, in their order, so a key's newest record is also the newest
/// in the copy. The source must not be compacted meanwhile. Not thread-safe.
/// </summary>
public sealed class StoreCopier : IDisposable
{
    private const long StepBytes = 16L << 20;

    // Kept low because payloads may be large.
    private const int RecordsPerBatch = 64;

    private readonly Faster _source;
    private readonly JobReader _reader;
    private readonly IRecordLiveness _liveness;
    private readonly FaultLatch _faultLatch;
    private readonly FileHasher _fileHasher;
    private readonly JobStore _target;
    private readonly long _firstEndAddress;

    // The segment whose file has been read since it was last verified.
    private string? _unverifiedSegment;

    internal StoreCopier(
        Faster source, JobStore store, IRecordLiveness liveness, FaultLatch faultLatch, FileHasher fileHasher,
        JobStore target)
    {
        (_source, _liveness, _faultLatch, _fileHasher) = (source, liveness, faultLatch, fileHasher);
        _reader = store.OpenReader();
        (_target, Address, _firstEndAddress) = (target, source.Log.BeginAddress, source.Log.TailAddress);
    }

    /// <summary>Whether every block with an obsolete job is split, even if that takes more space.</summary>
    public bool SplitsBlocks { get; set; }

    /// <summary>The source's address up to which the copy is complete.</summary>
    public long Address { get; private set; }

    /// <summary>Whether all further records are copied without asking the engine.</summary>
    public bool HasCopiedOldRecords => Address >= _firstEndAddress;

    /// <summary>Copies the next few megabytes.</summary>
    /// <param name="endAddress">The limit: a <see cref="JobStore.BytesWritten"/> from between two entries.</param>
    /// <exception cref="CorruptRecordException">The source is corrupt, so the copy may be incomplete.</exception>
    public void CopyNext(long endAddress)
    {
        // A step lies within one segment, and records never cross pages.
        var end = Math.Min(Address - (Address % StepBytes) + StepBytes, endAddress);
        if (HasCopiedOldRecords)
        {
            foreach (var (key, value) in ReadRecords(end))
            {
                _target.PutEncoded(key, value.Span);
            }
        }
        else
        {
            CopyLiveRecords(end = Math.Min(end, _firstEndAddress));
        }

        VerifyFile(end);
        Address = end;
    }

    public void Dispose() => _reader.Dispose();

    private void CopyLiveRecords(long end)
    {
        var scan = new LivenessScan(_source, _reader, _liveness, _faultLatch)
        {
            SplitsBlocks = SplitsBlocks,
        };
        scan.AddRecords(Address, end);
        scan.MarkObsolete();
        var shortened = scan.RunsToDropPayload.Select(RecordKey.OfJob).ToHashSet();
        var live = ReadRecords(end).Where(record =>
            !scan.ObsoleteRecords.Contains(record.Key, record.Value.Span) && !shortened.Contains(record.Key));
        foreach (var batch in live.Chunk(RecordsPerBatch))
        {
            // A replaced record must not be copied, because its successor may be obsolete.
            var newest = _reader.ReadEncoded(Array.ConvertAll(batch, static record => record.Key));
            foreach (var ((key, value), newestValue) in batch.Zip(newest))
            {
                if (newestValue.IsEmpty || newestValue.Span.SequenceEqual(value.Span))
                {
                    _target.PutEncoded(key, value.Span);
                }
            }
        }

        foreach (var job in scan.ReadJobsToRewrite())
        {
            _target.Put(job);
        }
    }

    private IEnumerable<(RecordKey Key, ReadOnlyMemory<byte> Value)> ReadRecords(long end)
    {
        using var records = _source.Log.Scan(Address, end, ScanBufferingMode.SinglePageBuffering);
        while (records.GetNext(out _))
        {
            var (key, value) = (records.GetKey(), records.GetValue().ToByteArray());
            if (key.IsOpening)
            {
                continue;
            }

            // A record with a corrupt key would be copied to another hash chain, where no read would notice it.
            if (!RecordChecksum.Holds(key, value))
            {
                _faultLatch.ThrowIfTripped();
                throw RecordBatchReader.CorruptRecordError(key);
            }

            yield return (key, value);
        }

        _faultLatch.ThrowIfTripped();
    }

    // FASTER's scan skips a record with a corrupt header, and the copy's new hashes would hide that loss. So a file is
    // verified after the last step that reads it. The records from the head address on are in memory.
    private void VerifyFile(long end)
    {
        var head = _source.Log.HeadAddress;
        if (Address < head)
        {
            _unverifiedSegment = StoreDirectory.GetSegmentFileName(Address >> StoreFormat.SegmentSizeBits);
        }

        if (_unverifiedSegment is not null && (end >= head || end % StoreFormat.SegmentBytes == 0))
        {
            _fileHasher.VerifySegment(_unverifiedSegment);
            _unverifiedSegment = null;
        }
    }
}
