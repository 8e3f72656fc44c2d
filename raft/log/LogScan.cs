namespace Sched.Raft;

/// <summary>
/// Reads the log files at startup. After a crash, the last flushed record may be followed by a torn write, which is
/// ignored. Any other error is corruption and fails startup.
/// </summary>
/// <param name="EndPosition">The position after the last record.</param>
/// <param name="SyncedPosition">
/// Each record stores the log's flushed position at the time it was written. This is the highest such value.
/// </param>
internal readonly record struct LogScan(long EndPosition, long SyncedPosition)
{
    /// <summary>Passes each record to <paramref name="onRecord"/>.</summary>
    public static LogScan ScanFiles(IReadOnlyList<OpenLogFile> files, Action<long, LogRecord> onRecord)
    {
        var position = files.Count > 0 ? files[0].StartPosition : 0;
        var syncedUpTo = position;
        for (var i = 0; i < files.Count; i++)
        {
            if (files[i].StartPosition != position)
            {
                throw CreateCorruptionError(
                    files[i], 0, $"earlier records are missing, starting at position {position}");
            }

            position = ScanFile(files[i], i + 1 < files.Count ? files[i + 1].StartPosition : null, Visit);
        }

        return new LogScan(position, syncedUpTo);

        void Visit(long at, LogRecord record)
        {
            syncedUpTo = Math.Max(syncedUpTo, record.FlushedPosition);
            onRecord(at, record);
        }
    }

    private static long ScanFile(OpenLogFile file, long? nextStart, Action<long, LogRecord> onRecord)
    {
        var bytes = new byte[file.File.Length];
        file.File.Read(bytes, 0);
        var position = file.StartPosition;
        while (position != nextStart)
        {
            var rest = bytes.AsSpan((int)(position - file.StartPosition));
            if (!LogRecord.TryDecode(rest, position, out var record))
            {
                // Only the last file can be incomplete.
                if (nextStart is not null || WasPositionFlushed(rest, position))
                {
                    throw CreateCorruptionError(file, position, "the record at that offset is corrupt");
                }

                return position;
            }

            onRecord(position, record);
            position += record.EncodedSize;
        }

        return position;
    }

    // Returns true if a later record shows that this position had already been flushed.
    private static bool WasPositionFlushed(ReadOnlySpan<byte> rest, long position)
    {
        for (var offset = sizeof(long); offset + LogRecord.HeaderBytes <= rest.Length; offset += sizeof(long))
        {
            if (LogRecord.ReadFlushedPosition(rest[offset..]) > position
                && LogRecord.TryDecode(rest[offset..], position + offset, out _))
            {
                return true;
            }
        }

        return false;
    }

    private static InvalidDataException CreateCorruptionError(OpenLogFile file, long position, string reason) => new(
        $"The log file '{file.RelativePath}' is corrupt at byte {Math.Max(position - file.StartPosition, 0)}: "
        + $"{reason}. Replace this node.");
}
