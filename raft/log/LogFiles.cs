using System.Diagnostics;

namespace Sched.Raft;

/// <summary>
/// Stores log records in append-only files. A record's position is its byte offset in the whole log, and each file is
/// named after the position of its first record. A flush writes all new records in one batch with a single sync.
/// </summary>
internal sealed class LogFiles : IDisposable
{
    private readonly ILogDirectory _directory;
    private readonly int _fileBytes;

    // Allows one flush at a time. Never taken while _recordsLock is held.
    private readonly Lock _flushLock = new();

    // Guards _records and End.
    private readonly Lock _recordsLock = new();
    private List<byte[]> _records = [];
    private List<byte[]> _writing = [];

    // The open log files, oldest first. Each change creates a new array, so that readers need no lock.
    private volatile OpenFile[] _files;
    private long _flushed;
    private Exception? _failure;

    // The end of the records found at startup.
    private readonly long _recoveredEnd;

    private LogFiles(ILogDirectory directory, int fileBytes, OpenFile[] files, LogScan scan)
    {
        _directory = directory;
        _fileBytes = fileBytes;
        _files = files;
        _flushed = scan.SyncedUpTo;
        _recoveredEnd = scan.End;
        End = scan.End;
    }

    /// <summary>Raised before a new file is written, with <see cref="FilesEnd"/>.</summary>
    public event Action<long>? FileCreated;

    /// <summary>The position after the last record.</summary>
    public long End { get; private set; }

    /// <summary>Everything before this position is on the disk.</summary>
    public long Flushed => Volatile.Read(ref _flushed);

    /// <summary>Reads all records in order and passes each to <paramref name="onRecord"/>.</summary>
    /// <exception cref="InvalidDataException">A file is corrupt or missing.</exception>
    public static LogFiles Open(ILogDirectory directory, int fileBytes, Action<long, LogRecord> onRecord)
    {
        var files = directory.Names.Order(StringComparer.Ordinal)
            .Select(name => new OpenFile(OpenFile.StartOf(name), directory.Open(name))).ToArray();
        return new LogFiles(directory, fileBytes, files, LogScan.Read(files, onRecord));
    }

    /// <summary>The log position at the end of the newest file's allocated space; 0 if there is no file.</summary>
    public long FilesEnd => _files is [.., var last] ? last.Start + last.File.Length : 0;

    /// <summary>
    /// Rewrites and syncs the last records found at startup. Call this before acknowledging them, because they may be
    /// only in the page cache if the previous process exited before a successful flush.
    /// </summary>
    public void SyncRecovered()
    {
        lock (_flushLock)
        {
            if (_files is [.. var older, var last])
            {
                _files = [.. older, ReopenForAppend(last)];
                Volatile.Write(ref _flushed, _recoveredEnd);
            }
        }
    }

    /// <summary>Adds a record. Until the next flush it is only in memory.</summary>
    /// <returns>The record's position and its encoded bytes.</returns>
    public (long Position, byte[] Bytes) Append(
        RecordKind kind, long index, long term, long commit, ReadOnlySpan<byte> entry)
    {
        var record = new LogRecord(kind, index, term, Flushed, commit, entry.Length);
        lock (_recordsLock)
        {
            var position = End;
            var bytes = record.Encode(position, entry);
            _records.Add(bytes);
            End += bytes.Length;
            return (position, bytes);
        }
    }

    /// <summary>
    /// Blocks until all records appended before the call are on disk. After one failure, all later calls fail too,
    /// because a retry could succeed even though data from the failed flush was lost.
    /// </summary>
    public void Flush()
    {
        long needed;
        lock (_recordsLock)
        {
            needed = End;
        }

        // Return early if there is nothing to flush, so that an empty heartbeat does not wait for another caller's
        // flush.
        if (Flushed >= needed)
        {
            return;
        }

        lock (_flushLock)
        {
            if (Flushed >= needed)
            {
                return;
            }

            if (_failure is not null)
            {
                throw new IOException("The disk holding the log has failed.", _failure);
            }

            try
            {
                var startedAt = Stopwatch.GetTimestamp();
                WriteRecords();
                RaftMetrics.Fsync.RecordSince(startedAt);
            }
            catch (Exception e)
            {
                _failure = e;
                throw;
            }
        }
    }

    /// <summary>Reads a record that is on the disk.</summary>
    /// <exception cref="InvalidDataException">The record is corrupt.</exception>
    /// <exception cref="IOException">The record's file has been deleted.</exception>
    public byte[] Read(long position, int entryLength)
    {
        var file = Array.FindLast(_files, file => file.Start <= position)
            ?? throw new IOException($"The log no longer contains position {position}.");
        var bytes = new byte[LogRecord.SizeOf(entryLength)];
        try
        {
            file.File.Read(bytes, position - file.Start);
        }
        catch (ObjectDisposedException e)
        {
            throw new IOException($"The log no longer contains position {position}.", e);
        }

        return LogRecord.TryDecode(bytes, position, out _)
            ? bytes
            : throw new InvalidDataException(
                $"The log file '{file.Path}' is corrupt at byte {position - file.Start}. Replace this node.");
    }

    /// <summary>Deletes the files whose records are all before a position.</summary>
    public void DeleteBefore(long position)
    {
        lock (_flushLock)
        {
            // Never delete the file that holds the last record, even if a newer empty file exists, because recovery
            // needs that record to find the end of the log.
            while (_files is [var oldest, var next, ..] && next.Start <= position && next.Start < Flushed)
            {
                _directory.Delete(oldest.Name);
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
    private OpenFile ReopenForAppend(OpenFile last)
    {
        var from = Math.Max(Flushed, last.Start);
        var end = last.Start + last.File.Length;
        var bytes = new byte[end - from];
        last.File.Read(bytes.AsSpan(0, (int)(_recoveredEnd - from)), from - last.Start);
        last.File.Write([bytes], from - last.Start);
        last.File.Flush();
        return last with { WritableUntil = end };
    }

    private void WriteRecords()
    {
        var position = Flushed;
        lock (_recordsLock)
        {
            (_records, _writing) = (_writing, _records);
        }

        for (var next = 0; next < _writing.Count;)
        {
            var file = FileFor(position, _writing[next].Length);
            var buffers = new List<ReadOnlyMemory<byte>>();
            var end = position;
            while (next < _writing.Count && end + _writing[next].Length <= file.WritableUntil)
            {
                end += _writing[next].Length;
                buffers.Add(_writing[next++]);
            }

            Invariant.Holds(buffers.Count > 0);

            // Recovery relies on each file being fully flushed before the next file is created.
            file.File.Write(buffers, position - file.Start);
            file.File.Flush();
            position = end;
        }

        _writing.Clear();
        Volatile.Write(ref _flushed, position);
    }

    private OpenFile FileFor(long position, int recordBytes)
    {
        if (_files is [.., var last] && position + recordBytes <= last.WritableUntil)
        {
            return last;
        }

        var bytes = Math.Max(_fileBytes, recordBytes);
        var file = new OpenFile(position, _directory.Create(OpenFile.NameOf(position), bytes), position + bytes);

        // The new file replaces any file with the same start position. Such a file was empty but too small for this
        // record.
        _files = [.. _files.Where(old => old.Start != position), file];
        FileCreated?.Invoke(FilesEnd);
        return file;
    }
}
