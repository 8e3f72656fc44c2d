namespace Sched.Raft;

/// <summary>
/// Reads the log files at startup. After a crash, the last flushed record may be followed by a torn write, which is
/// ignored. Any other error is corruption and fails startup.
/// </summary>
/// <param name="End">The position after the last record.</param>
/// <param name="SyncedUpTo">
/// Each record stores the log's flushed position at the time it was written. This is the highest such value.
/// </param>
internal readonly record struct LogScan(long End, long SyncedUpTo)
{
    /// <summary>Passes each record to <paramref name="onRecord"/>.</summary>
    public static LogScan Read(IReadOnlyList<OpenFile> files, Action<long, LogRecord> onRecord)
    {
        var position = files.Count > 0 ? files[0].Start : 0;
        var syncedUpTo = position;
        for (var i = 0; i < files.Count; i++)
        {
            if (files[i].Start != position)
            {
                throw CorruptionError(files[i], 0, $"earlier records are missing, starting at position {position}");
            }

            position = ReadFile(files[i], i + 1 < files.Count ? files[i + 1].Start : null, Visit);
        }

        return new LogScan(position, syncedUpTo);

        void Visit(long at, LogRecord record)
        {
            syncedUpTo = Math.Max(syncedUpTo, record.Flushed);
            onRecord(at, record);
        }
    }

    private static long ReadFile(OpenFile file, long? nextStart, Action<long, LogRecord> onRecord)
    {
        var bytes = new byte[file.File.Length];
        file.File.Read(bytes, 0);
        var position = file.Start;
        while (position != nextStart)
        {
            var rest = bytes.AsSpan((int)(position - file.Start));
            if (!LogRecord.TryDecode(rest, position, out var record))
            {
                // Only the last file can be incomplete.
                if (nextStart is not null || WasFlushed(rest, position))
                {
                    throw CorruptionError(file, position, "the record at that offset is corrupt");
                }

                return position;
            }

            onRecord(position, record);
            position += record.Size;
        }

        return position;
    }

    // Returns true if a later record shows that this position had already been flushed.
    private static bool WasFlushed(ReadOnlySpan<byte> rest, long position)
    {
        for (var at = sizeof(long); at + LogRecord.HeadBytes <= rest.Length; at += sizeof(long))
        {
            if (LogRecord.FlushedOf(rest[at..]) > position && LogRecord.TryDecode(rest[at..], position + at, out _))
            {
                return true;
            }
        }

        return false;
    }

    private static InvalidDataException CorruptionError(OpenFile file, long position, string reason) => new(
        $"The log file '{file.Path}' is corrupt at byte {Math.Max(position - file.Start, 0)}: {reason}. "
        + "Replace this node.");
}
