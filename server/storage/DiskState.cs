namespace Sched.Server.Storage;

/// <summary>The last observed state of the data directory's disk. Reading it never blocks on the disk.</summary>
internal sealed class DiskState(TimeProvider time)
{
    /// <summary>The disk counts as hung when this many consecutive checks find the same request pending.</summary>
    public const int LooksMax = 5;

    private const long Never = long.MinValue;

    // Incremented before and after each disk request, so it is odd while a request is pending.
    private long _requests;
    private long _hungRequest = -1;
    private long _seenRequest;
    private int _looks;
    private long _writtenAt = Never;
    private long _freeBytes = -1;
    private long _logBytes;
    private volatile object? _checkpointAt;
    private volatile object? _backupAt;

    /// <summary>True when the disk has not responded for over a second.</summary>
    public bool IsHung => Volatile.Read(ref _requests) == Volatile.Read(ref _hungRequest);

    /// <summary>The time since the last write reached the disk; zero when nothing is being written.</summary>
    public TimeSpan SilentFor =>
        Volatile.Read(ref _writtenAt) is not Never and var at ? time.GetElapsedTime(at) : TimeSpan.Zero;

    /// <summary>The free space in bytes; null when it is unknown.</summary>
    public long? FreeBytes
    {
        get => Volatile.Read(ref _freeBytes) is >= 0 and var bytes ? bytes : null;
        set => Volatile.Write(ref _freeBytes, value ?? -1);
    }

    /// <summary>True when free space is below the reserve. Set by <c>DiskMonitor</c>.</summary>
    public bool IsLow { get; set; }

    /// <summary>
    /// True while this node has suspended replication because its disk is almost full. It still responds to requests.
    /// Set by <c>DiskMonitor</c>.
    /// </summary>
    public bool IsOutOfSpace { get; set; }

    /// <summary>The size of the log's files, in bytes.</summary>
    public long LogBytes
    {
        get => Volatile.Read(ref _logBytes);
        set => Volatile.Write(ref _logBytes, value);
    }

    /// <summary>When the latest checkpoint was completed; null if there is none.</summary>
    public DateTimeOffset? CheckpointAt
    {
        get => (DateTimeOffset?)_checkpointAt;
        set => _checkpointAt = value;
    }

    /// <summary>When this node last sent a complete backup; null if it never has.</summary>
    public DateTimeOffset? BackupAt
    {
        get => (DateTimeOffset?)_backupAt;
        set => _backupAt = value;
    }

    /// <summary>Call this before a request to the disk.</summary>
    public void Ask() => Interlocked.Increment(ref _requests);

    /// <summary>Call this when the disk has responded.</summary>
    /// <param name="hasWritten">True if the completed disk operation was a write.</param>
    public void CompleteProbe(bool hasWritten)
    {
        if (hasWritten)
        {
            Volatile.Write(ref _writtenAt, time.GetTimestamp());
        }

        Interlocked.Increment(ref _requests);
    }

    /// <summary>
    /// Detects a hung disk request. Call this five times a second. It counts calls rather than elapsed time, so that a
    /// suspended or CPU-starved process is not mistaken for a hung disk.
    /// </summary>
    public void Look()
    {
        var request = Volatile.Read(ref _requests);
        _looks = request == _seenRequest && (request & 1) == 1 ? _looks + 1 : 0;
        _seenRequest = request;
        if (_looks == LooksMax)
        {
            Volatile.Write(ref _hungRequest, request);
        }
    }
}
