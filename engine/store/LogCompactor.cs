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
    public const long PartBytesDefault = 64L << 20;

    // Added to the compaction threshold, so that small logs are not compacted.
    private const long SmallLogBytes = 128L << 20;

    private const long PageBytes = 1L << StoreFormat.PageBits;

    // The number of pages sampled to estimate how much data is live. Kept low, because each sample reads a whole page.
    private const int SamplesPerPart = 2;
    private const int SamplesPerLog = 8;
    private const int RunsPerSample = 1_024;

    // The number of jobs read per batch. Kept low because payloads may be large.
    private const int RunsPerBatch = 64;

    private readonly Faster _faster;
    private readonly Session _session;
    private readonly JobReader _reader;
    private readonly IRecordLiveness _liveness;
    private readonly Lock _boundary;
    private readonly FaultLatch _faultLatch;
    private readonly long _partBytes;

    internal LogCompactor(
        Faster faster, Session session, Session readSession, IRecordLiveness liveness, Lock boundary,
        FaultLatch faultLatch, long partBytes)
    {
        (_faster, _session, _liveness, _boundary) = (faster, session, liveness, boundary);
        (_faultLatch, _partBytes) = (faultLatch, partBytes);
        _reader = new JobReader(readSession, faster, faultLatch);
    }

    public long LogBytes => _faster.Log.TailAddress - _faster.Log.BeginAddress;

    private static long PageOf(long address) => address & ~(PageBytes - 1);

    /// <summary>
    /// Compacts the oldest part of the log if worthwhile; otherwise returns null. It is worthwhile if at most a quarter
    /// of that part is live, or if half of the whole log is obsolete. These thresholds ensure that, in the long run,
    /// compaction copies no more bytes than were originally written.
    /// </summary>
    /// <param name="isSpaceShort">
    /// True if the disk is almost full. Compaction then starts once an eighth of the log is obsolete, rather than half.
    /// </param>
    public CompactedRange? TryCompact(bool isSpaceShort)
    {
        // End the range on a page boundary. Records never cross pages, so no record is split.
        var begin = _faster.Log.BeginAddress;
        var until = PageOf(begin) + _partBytes;
        Invariant.Holds(until == PageOf(until));
        if (until > _faster.Log.SafeReadOnlyAddress || !ShouldCompact(begin, until, isSpaceShort))
        {
            return null;
        }

        var scan = new LivenessScan(_faster, _reader, _liveness, _faultLatch);
        scan.Add(begin, until);
        scan.Check();
        Rewrite(scan.Separated, static job => job);
        Rewrite(scan.WithoutPayload, static job => job with
        {
            Spec = job.Spec with { Body = JobBody.Kept(job.Spec.Body) },
        });
        CompactUntil(until, scan.Obsolete);
        return new CompactedRange(until - begin, scan.NeededBytes);
    }

    public void Dispose()
    {
        _session.Dispose();
        _reader.Dispose();
    }

    private bool ShouldCompact(long begin, long until, bool isSpaceShort)
    {
        if (EstimateLiveBytes(begin, until, SamplesPerPart) <= (until - begin) / 4)
        {
            return true;
        }

        // The newest records are not sampled and count as live.
        var end = _faster.Log.SafeReadOnlyAddress;
        var obsoleteBytesMin = isSpaceShort ? LogBytes / 8 : (LogBytes / 2) + SmallLogBytes;
        return end - begin > obsoleteBytesMin
            && end - begin - EstimateLiveBytes(begin, end, SamplesPerLog) > obsoleteBytesMin;
    }

    /// <summary>Estimates the live bytes between two addresses by sampling across the range.</summary>
    private long EstimateLiveBytes(long begin, long end, int samplesMax)
    {
        var pages = (PageOf(end) - PageOf(begin)) / PageBytes;
        var samples = Math.Min(pages, samplesMax);
        var scan = new LivenessScan(_faster, _reader, _liveness, _faultLatch);
        for (var i = 0; i < samples; i++)
        {
            var page = PageOf(begin) + (pages * i / samples * PageBytes);
            scan.Add(Math.Max(begin, page), page + PageBytes, RunsPerSample);
        }

        scan.Check();
        return (long)((double)scan.NeededBytes / scan.Bytes * (end - begin));
    }

    // Rewrites the jobs as new records, so that compaction skips their old records.
    private void Rewrite(List<long> runs, Func<JobRecord, JobRecord> change)
    {
        foreach (var batch in runs.Chunk(RunsPerBatch))
        {
            var jobs = new JobRecord[batch.Length];
            _reader.ReadJobs(batch, jobs);
            foreach (var job in jobs.Where(static job => job.Seq != 0))
            {
                Put(change(job));
            }
        }
    }

    private unsafe void Put(in JobRecord job)
    {
        var key = RecordKey.OfJob(job.Seq);
        var bytes = new byte[JobRecordLayout.LengthMax(in job)];
        var length = JobRecordLayout.Write(in job, bytes);
        fixed (byte* pointer = bytes)
        {
            var value = SpanByte.FromPointer(pointer, length);
            lock (_boundary)
            {
                _session.Upsert(ref key, ref value);
            }
        }
    }

    private void CompactUntil(long until, ObsoleteRecords obsolete)
    {
        // Compact one page at a time to hold the lock only briefly, because the apply thread blocks on this lock when
        // it starts a checkpoint.
        for (var begin = _faster.Log.BeginAddress; begin < until; begin = _faster.Log.BeginAddress)
        {
            lock (_boundary)
            {
                _session.Compact(PageOf(begin) + PageBytes, CompactionType.Lookup, obsolete);
            }

            _faultLatch.ThrowIfTripped();
        }
    }
}

/// <summary>The size of a compacted part of the log, and how much of it was live.</summary>
public readonly record struct CompactedRange(long Bytes, long NeededBytes);
