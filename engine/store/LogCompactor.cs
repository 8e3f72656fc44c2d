using FASTER.core;
using Sched.Engine;
using Sched.Wire.Format;

namespace Sched.Store;

using Faster = FasterKV<RecordKey, SpanByte>;
using Session = ClientSession<RecordKey, SpanByte, Slot, Slot, long, RecordFunctions>;

/// <summary>
/// Compacts the store's log by copying live records from its oldest part to the tail. Not thread-safe. The disk space
/// is freed later, once no retained checkpoint needs the compacted part.
/// </summary>
public sealed class LogCompactor : IDisposable
{
    public const long DefaultRangeBytes = 64L << 20;

    // Added to the compaction threshold, so that small logs are not compacted.
    private const long ThresholdSlackBytes = 128L << 20;

    private const long PageBytes = 1L << StoreFormat.PageSizeBits;

    // The number of pages sampled to estimate how much data is live. Kept low, because each sample reads a whole page.
    private const int SamplePagesPerRange = 4;
    private const int SamplePagesPerLog = 8;
    private const int RunsPerSampleBatch = 1_024;

    private readonly Faster _faster;
    private readonly Session _fasterSession;
    private readonly JobReader _reader;
    private readonly IRecordLiveness _recordLiveness;
    private readonly Lock _checkpointStartLock;
    private readonly FaultLatch _faultLatch;
    private readonly FileHasher _fileHasher;
    private readonly long _compactionRangeBytes;

    internal LogCompactor(
        Faster faster, Session session, Session readSession, IRecordLiveness liveness, Lock checkpointStartLock,
        FaultLatch faultLatch, FileHasher fileHasher, long partBytes)
    {
        (_faster, _fasterSession, _recordLiveness, _checkpointStartLock) =
            (faster, session, liveness, checkpointStartLock);
        (_faultLatch, _fileHasher, _compactionRangeBytes) = (faultLatch, fileHasher, partBytes);
        _reader = new JobReader(readSession, faster, faultLatch);
    }

    public long LogBytes => _faster.Log.TailAddress - _faster.Log.BeginAddress;

    private static long AlignDownToPage(long address) => address & ~(PageBytes - 1);

    /// <summary>
    /// Compacts the oldest part of the log if worthwhile; otherwise returns null. It is worthwhile if half of that part
    /// or of the whole log is obsolete. So in the long run, compaction copies no more bytes than were originally
    /// written.
    /// </summary>
    /// <param name="isSpaceShort">
    /// True if the disk is almost full. Compaction then starts once an eighth of the log is obsolete, rather than half.
    /// </param>
    /// <exception cref="CorruptRecordException">That part is corrupt, so it stays in the log.</exception>
    public CompactedRange? TryCompact(bool isSpaceShort)
    {
        // End the range on a page boundary. Records never cross pages, so no record is split.
        var begin = _faster.Log.BeginAddress;
        var until = AlignDownToPage(begin) + _compactionRangeBytes;
        Invariant.Holds(until == AlignDownToPage(until));
        if (until > _faster.Log.SafeReadOnlyAddress || !ShouldCompact(begin, until, isSpaceShort))
        {
            return null;
        }

        var scan = new LivenessScan(_faster, _reader, _recordLiveness, _faultLatch);
        scan.AddRecords(begin, until);
        scan.MarkObsolete();
        VerifySegmentsThatEnd(begin, until);

        // With new records for these jobs, compaction skips their old records.
        foreach (var job in scan.ReadJobsToRewrite())
        {
            WriteJobRecord(job);
        }

        CompactUntil(until, scan.ObsoleteRecords);
        return new CompactedRange(until - begin, scan.LiveBytes);
    }

    public void Dispose()
    {
        _fasterSession.Dispose();
        _reader.Dispose();
    }

    private bool ShouldCompact(long begin, long until, bool isSpaceShort)
    {
        if (IsHalfObsolete(begin, until) && !IsExpiringInOrder(begin, until))
        {
            return true;
        }

        // The newest records are not sampled and count as live.
        var end = _faster.Log.SafeReadOnlyAddress;
        var minObsoleteBytes = isSpaceShort ? LogBytes / 8 : (LogBytes / 2) + ThresholdSlackBytes;
        return end - begin > minObsoleteBytes
            && end - begin - EstimateLiveBytes(begin, end, SamplePagesPerLog) > minObsoleteBytes;
    }

    // Records mostly expire in the order of the log. If a range's last page and the next range are still live, the rest
    // of the range is about to expire too, and its copies would occupy the disk for another retention period.
    private bool IsExpiringInOrder(long begin, long until)
    {
        var nextUntil = Math.Min(until + _compactionRangeBytes, AlignDownToPage(_faster.Log.SafeReadOnlyAddress));
        return nextUntil > until
            && !IsHalfObsolete(Math.Max(begin, until - PageBytes), until) && !IsHalfObsolete(until, nextUntil);
    }

    private bool IsHalfObsolete(long begin, long end) =>
        EstimateLiveBytes(begin, end, SamplePagesPerRange) <= (end - begin) / 2;

    /// <summary>Estimates the live bytes between two addresses by sampling the middles of equal parts.</summary>
    private long EstimateLiveBytes(long begin, long end, int maxSamples)
    {
        var pages = (AlignDownToPage(end) - AlignDownToPage(begin)) / PageBytes;
        var samples = Math.Min(pages, maxSamples);
        var scan = new LivenessScan(_faster, _reader, _recordLiveness, _faultLatch);
        for (var i = 0; i < samples; i++)
        {
            var page = AlignDownToPage(begin) + (pages * ((2 * i) + 1) / (2 * samples) * PageBytes);
            scan.AddRecords(Math.Max(begin, page), page + PageBytes, RunsPerSampleBatch);
        }

        scan.MarkObsolete();
        return (long)((double)scan.LiveBytes / scan.ScannedBytes * (end - begin));
    }

    // FASTER's scan silently skips a record with a corrupt header. The segment's hash is the only evidence of that
    // loss, and checkpoints drop the hash once the log begins after the segment.
    private void VerifySegmentsThatEnd(long begin, long until)
    {
        foreach (var (name, start) in StoreDirectory.ListSegments(begin, until))
        {
            if (start + StoreFormat.SegmentBytes <= until)
            {
                _fileHasher.VerifySegment(name);
            }
        }
    }

    private unsafe void WriteJobRecord(in JobRecord job)
    {
        var key = RecordKey.OfJob(job.Seq);
        var bytes = new byte[JobRecordLayout.LengthMax(in job)];
        var length = JobRecordLayout.Write(in job, bytes);
        fixed (byte* pointer = bytes)
        {
            var value = SpanByte.FromPointer(pointer, length);
            lock (_checkpointStartLock)
            {
                _fasterSession.Upsert(ref key, ref value);
            }
        }
    }

    private void CompactUntil(long until, ObsoleteRecords obsolete)
    {
        // Compact one page at a time to hold the lock only briefly, because the apply thread blocks on this lock when
        // it starts a checkpoint.
        for (var begin = _faster.Log.BeginAddress; begin < until; begin = _faster.Log.BeginAddress)
        {
            lock (_checkpointStartLock)
            {
                _fasterSession.Compact(AlignDownToPage(begin) + PageBytes, CompactionType.Lookup, obsolete);
            }

            _faultLatch.ThrowIfTripped();
        }
    }
}

/// <summary>The size of a compacted part of the log, and how much of it was live.</summary>
public readonly record struct CompactedRange(long TotalBytes, long LiveBytes);
