using System.Diagnostics;

namespace Sched.Store.Disk;

/// <summary>
/// Rate-limits background file I/O, because the Raft log shares the disk and stalling its writes can cost the node its
/// leadership.
/// </summary>
/// <param name="bytesPerSecond">The maximum average rate, measured from this object's creation.</param>
public sealed class IoThrottle(long bytesPerSecond)
{
    private static readonly TimeSpan WaitMin = TimeSpan.FromMilliseconds(1);

    private readonly long _startedAt = Stopwatch.GetTimestamp();

    /// <summary>The bytes counted so far.</summary>
    public long Bytes { get; private set; }

    /// <summary>How long to wait before the next read or write.</summary>
    public TimeSpan Wait
    {
        get
        {
            var ahead = TimeSpan.FromSeconds((double)Bytes / bytesPerSecond) - Stopwatch.GetElapsedTime(_startedAt);
            return ahead > WaitMin ? ahead : TimeSpan.Zero;
        }
    }

    /// <summary>Counts bytes that were read or written.</summary>
    public void Add(long bytes) => Bytes += bytes;
}
