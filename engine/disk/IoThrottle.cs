using System.Diagnostics;

namespace Sched.Store.Disk;

/// <summary>
/// Rate-limits background file I/O, because the Raft log shares the disk and stalling its writes can cost the node its
/// leadership.
/// </summary>
/// <param name="bytesPerSecond">The maximum average rate, measured from this object's creation.</param>
public sealed class IoThrottle(long bytesPerSecond)
{
    private static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(1);

    private readonly long _startTimestamp = Stopwatch.GetTimestamp();

    /// <summary>The bytes counted so far.</summary>
    public long TotalBytes { get; private set; }

    /// <summary>How long to wait before the next read or write.</summary>
    public TimeSpan RequiredDelay
    {
        get
        {
            var ahead = TimeSpan.FromSeconds((double)TotalBytes / bytesPerSecond)
                - Stopwatch.GetElapsedTime(_startTimestamp);
            return ahead > MinDelay ? ahead : TimeSpan.Zero;
        }
    }

    /// <summary>Counts bytes that were read or written.</summary>
    public void AddBytes(long bytes) => TotalBytes += bytes;
}
