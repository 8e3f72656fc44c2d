namespace Sched.Server.Storage;

/// <summary>The last observed state of the data directory's disk. Reading it never blocks on the disk.</summary>
internal sealed class DiskState(TimeProvider time)
{
    /// <summary>The disk counts as hung when this many consecutive checks find the same request pending.</summary>
    public const int PendingChecksUntilHung = 5;

    private const long NeverWrittenTimestamp = long.MinValue;

    // Incremented before and after each disk request, so it is odd while a request is pending.
    private long _probeSequence;
    private long _hungProbeSequence = -1;
    private long _lastCheckedSequence;
    private int _pendingCheckCount;
    private long _lastWriteTimestamp = NeverWrittenTimestamp;
    private long _freeBytes = -1;
    private long _logBytes;
    private volatile object? _lastCheckpointAt;
    private volatile object? _lastBackupAt;

    /// <summary>True when the disk has not responded for over a second.</summary>
    public bool IsHung => Volatile.Read(ref _probeSequence) == Volatile.Read(ref _hungProbeSequence);

    /// <summary>The time since the last write reached the disk; zero when nothing is being written.</summary>
    public TimeSpan TimeSinceLastWrite =>
        Volatile.Read(ref _lastWriteTimestamp) is not NeverWrittenTimestamp and var at
            ? time.GetElapsedTime(at)
            : TimeSpan.Zero;

    /// <summary>The free space in bytes; null when it is unknown.</summary>
    public long? FreeBytes
    {
        get => Volatile.Read(ref _freeBytes) is >= 0 and var bytes ? bytes : null;
        set => Volatile.Write(ref _freeBytes, value ?? -1);
    }

    /// <summary>True when free space is below the reserve. Set by <c>DiskMonitor</c>.</summary>
    public bool IsLowOnSpace { get; set; }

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
    public DateTimeOffset? LastCheckpointAt
    {
        get => (DateTimeOffset?)_lastCheckpointAt;
        set => _lastCheckpointAt = value;
    }

    /// <summary>When this node last sent a complete backup; null if it never has.</summary>
    public DateTimeOffset? LastBackupAt
    {
        get => (DateTimeOffset?)_lastBackupAt;
        set => _lastBackupAt = value;
    }

    /// <summary>Call this before a request to the disk.</summary>
    public void BeginProbe() => Interlocked.Increment(ref _probeSequence);

    /// <summary>Call this when the disk has responded.</summary>
    /// <param name="hasWritten">True if the completed disk operation was a write.</param>
    public void CompleteProbe(bool hasWritten)
    {
        if (hasWritten)
        {
            Volatile.Write(ref _lastWriteTimestamp, time.GetTimestamp());
        }

        Interlocked.Increment(ref _probeSequence);
    }

    /// <summary>
    /// Detects a hung disk request. Call this five times a second. It counts calls rather than elapsed time, so that a
    /// suspended or CPU-starved process is not mistaken for a hung disk.
    /// </summary>
    public void CheckForHang()
    {
        var request = Volatile.Read(ref _probeSequence);
        _pendingCheckCount = request == _lastCheckedSequence && (request & 1) == 1 ? _pendingCheckCount + 1 : 0;
        _lastCheckedSequence = request;
        if (_pendingCheckCount == PendingChecksUntilHung)
        {
            Volatile.Write(ref _hungProbeSequence, request);
        }
    }
}
