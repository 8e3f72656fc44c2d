using System.Diagnostics;

namespace Sched.Raft;

/// <summary>
/// Stores log records in append-only files. A record's position is its byte offset in the whole log, and each file is
/// named after the position of its first record. A flush writes all new records in one batch with a single sync.
/// </summary>
internal sealed class LogFiles : IDisposable
{
    private readonly ILogDirectory _directory;
    private readonly int _fileSizeBytes;

    // Allows one flush at a time. Never taken while _recordsLock is held.
    private readonly Lock _flushLock = new();

    // Guards _records and End.
    private readonly Lock _recordsLock = new();
    private List<byte[]> _pendingRecords = [];
    private List<byte[]> _recordsBeingWritten = [];

    // The open log files, oldest first. Each change creates a new array, so that readers need no lock.
    private volatile OpenLogFile[] _files;
    private long _flushedPosition;
    private Exception? _flushFailure;

    // The end of the records found at startup.
    private readonly long _recoveredEndPosition;

    private LogFiles(ILogDirectory directory, int fileBytes, OpenLogFile[] files, LogScan scan)
    {
        _directory = directory;
        _fileSizeBytes = fileBytes;
        _files = files;
        _flushedPosition = scan.SyncedPosition;
        _recoveredEndPosition = scan.EndPosition;
        EndPosition = scan.EndPosition;
    }

    /// <summary>Raised before a new file is written, with <see cref="AllocatedEndPosition"/>.</summary>
    public event Action<long>? FileCreated;

    /// <summary>The position after the last record.</summary>
    public long EndPosition { get; private set; }

    /// <summary>Everything before this position is on the disk.</summary>
    public long FlushedPosition => Volatile.Read(ref _flushedPosition);

    /// <summary>Reads all records in order and passes each to <paramref name="onRecord"/>.</summary>
    /// <exception cref="InvalidDataException">A file is corrupt or missing.</exception>
    public static LogFiles Open(ILogDirectory directory, int fileBytes, Action<long, LogRecord> onRecord)
    {
        var files = directory.FileNames.Order(StringComparer.Ordinal)
            .Select(name => new OpenLogFile(OpenLogFile.ParseStartPosition(name), directory.OpenFile(name))).ToArray();
        return new LogFiles(directory, fileBytes, files, LogScan.ScanFiles(files, onRecord));
    }

    /// <summary>The log position at the end of the newest file's allocated space; 0 if there is no file.</summary>
    public long AllocatedEndPosition => _files is [.., var last] ? last.StartPosition + last.File.Length : 0;

    /// <summary>
    /// Rewrites and syncs the last records found at startup. Call this before acknowledging them, because they may be
    /// only in the page cache if the previous process exited before a successful flush.
    /// </summary>
    public void SyncRecoveredRecords()
    {
        lock (_flushLock)
        {
            if (_files is [.. var older, var last])
            {
                _files = [.. older, ReopenForAppend(last)];
                Volatile.Write(ref _flushedPosition, _recoveredEndPosition);
            }
        }
    }

    /// <summary>Adds a record. Until the next flush it is only in memory.</summary>
    /// <returns>The record's position and its encoded bytes.</returns>
    public (long Position, byte[] Bytes) Append(
        RecordKind kind, long index, long term, long commit, ReadOnlySpan<byte> entry)
    {
        var record = new LogRecord(kind, index, term, FlushedPosition, commit, entry.Length);
        lock (_recordsLock)
        {
            var position = EndPosition;
            var bytes = record.Encode(position, entry);
            _pendingRecords.Add(bytes);
            EndPosition += bytes.Length;
            return (position, bytes);
        }
    }

    /// <summary>
    /// Blocks until all records appended before the call are on disk. After one failure, all later calls fail too,
    /// because a retry could succeed even though data from the failed flush was lost.
    /// </summary>
    public void Flush()
    {
        long targetPosition;
        lock (_recordsLock)
        {
            targetPosition = EndPosition;
        }

        // Return early if there is nothing to flush, so that an empty heartbeat does not wait for another caller's
        // flush.
        if (FlushedPosition >= targetPosition)
        {
            return;
        }

        lock (_flushLock)
        {
            if (FlushedPosition >= targetPosition)
            {
                return;
            }

            if (_flushFailure is not null)
            {
                throw new IOException("The disk holding the log has failed.", _flushFailure);
            }

            try
            {
                var startedAt = Stopwatch.GetTimestamp();
                WritePendingRecords();
                RaftMetrics.FsyncDuration.RecordElapsedSince(startedAt);
            }
            catch (Exception e)
            {
                _flushFailure = e;
                throw;
            }
        }
    }

    /// <summary>Reads a record that is on the disk.</summary>
    /// <exception cref="InvalidDataException">The record is corrupt.</exception>
    /// <exception cref="IOException">The record's file has been deleted.</exception>
    public byte[] ReadRecord(long position, int entryLength)
    {
        var file = Array.FindLast(_files, file => file.StartPosition <= position)
            ?? throw new IOException($"The log no longer contains position {position}.");
        var bytes = new byte[LogRecord.GetEncodedSize(entryLength)];
        try
        {
            file.File.Read(bytes, position - file.StartPosition);
        }
        catch (ObjectDisposedException e)
        {
            throw new IOException($"The log no longer contains position {position}.", e);
        }

        return LogRecord.TryDecode(bytes, position, out _)
            ? bytes
            : throw new InvalidDataException(
                $"The log file '{file.RelativePath}' is corrupt at byte {position - file.StartPosition}. "
                + "Replace this node.");
    }

    /// <summary>Deletes the files whose records are all before a position.</summary>
    public void DeleteFilesBefore(long position)
    {
        lock (_flushLock)
        {
            // Never delete the file that holds the last record, even if a newer empty file exists, because recovery
            // needs that record to find the end of the log.
            while (_files is [var oldest, var next, ..] && next.StartPosition <= position
                && next.StartPosition < FlushedPosition)
            {
                _directory.DeleteFile(oldest.Name);
                _files = _files[1..];
                oldest.File.Dispose();
            }
        }
    }

    public void Dispose()
    {
        foreach (var file in _files)
        {
            file.File.Dispose();
        }

        _directory.Dispose();
    }

    // Reopens the newest file for appending and zeroes any torn write after its last record. Creating a new file on
    // each startup could fill the disk of a node that restarts often.
    private OpenLogFile ReopenForAppend(OpenLogFile last)
    {
        var from = Math.Max(FlushedPosition, last.StartPosition);
        var end = last.StartPosition + last.File.Length;
        var bytes = new byte[end - from];
        last.File.Read(bytes.AsSpan(0, (int)(_recoveredEndPosition - from)), from - last.StartPosition);
        last.File.Write([bytes], from - last.StartPosition);
        last.File.Flush();
        return last with { WritableEndPosition = end };
    }

    private void WritePendingRecords()
    {
        var position = FlushedPosition;
        lock (_recordsLock)
        {
            (_pendingRecords, _recordsBeingWritten) = (_recordsBeingWritten, _pendingRecords);
        }

        for (var next = 0; next < _recordsBeingWritten.Count;)
        {
            var file = GetOrCreateFile(position, _recordsBeingWritten[next].Length);
            var buffers = new List<ReadOnlyMemory<byte>>();
            var end = position;
            while (next < _recordsBeingWritten.Count
                && end + _recordsBeingWritten[next].Length <= file.WritableEndPosition)
            {
                end += _recordsBeingWritten[next].Length;
                buffers.Add(_recordsBeingWritten[next++]);
            }

            Invariant.Holds(buffers.Count > 0);

            // Recovery relies on each file being fully flushed before the next file is created.
            file.File.Write(buffers, position - file.StartPosition);
            file.File.Flush();
            position = end;
        }

        _recordsBeingWritten.Clear();
        Volatile.Write(ref _flushedPosition, position);
    }

    private OpenLogFile GetOrCreateFile(long position, int recordBytes)
    {
        if (_files is [.., var last] && position + recordBytes <= last.WritableEndPosition)
        {
            return last;
        }

        var bytes = Math.Max(_fileSizeBytes, recordBytes);
        var file =
            new OpenLogFile(position, _directory.CreateFile(OpenLogFile.FormatName(position), bytes), position + bytes);

        // The new file replaces any file with the same start position. Such a file was empty but too small for this
        // record.
        _files = [.. _files.Where(old => old.StartPosition != position), file];
        FileCreated?.Invoke(AllocatedEndPosition);
        return file;
    }
}
