namespace Sched.Raft;

/// <summary>
/// This node's log entries, by index. It is independent of Raft roles: callers append entries, replace conflicting
/// ones, and flush.
/// </summary>
internal sealed class EntryLog : IDisposable
{
    // Guards the table and the order of the records. Never held while waiting for the disk.
    private readonly Lock _lock = new();
    private readonly EntryTable _table;
    private readonly LogFiles _files;
    private long _commitIndex;
    private long _flushedIndex;
    private long _markedAt;

    // The skip records in the log. Almost always empty.
    private volatile SkipEntryRecord[] _skips = [];

    /// <summary>Opens the log from the files in a directory.</summary>
    /// <exception cref="InvalidDataException">A file was corrupt or is missing.</exception>
    public EntryLog(ILogDirectory directory, int fileBytes, long cachedBytesMax = RaftOptions.CachedLogBytesDefault)
    {
        _table = new EntryTable(cachedBytesMax);
        _files = LogFiles.Open(directory, fileBytes, Replay);
        _markedAt = _files.End;
        for (var index = 0L; (index = FindAfter(index, static (kind, _) => kind == RecordKind.SkipEntry)) > 0;)
        {
            _skips = [.. _skips, SkipEntryRecord.DecodeEntry(index, Read(index).Bytes.Span)];
        }
    }

    /// <summary>Raised when a new file is started, with <see cref="FilesEnd"/>.</summary>
    public event Action<long>? FileCreated
    {
        add => _files.FileCreated += value;
        remove => _files.FileCreated -= value;
    }

    /// <summary>The index and term of the entry just before the first retained entry.</summary>
    public (long Index, long Term) Base
    {
        get
        {
            lock (_lock)
            {
                return (_table.Base, _table.BaseTerm);
            }
        }
    }

    /// <summary>The last entry. It may not be on the disk yet.</summary>
    public (long Index, long Term) Last
    {
        get
        {
            lock (_lock)
            {
                return (_table.Last, _table.LastTerm);
            }
        }
    }

    /// <summary>All entries up to this index are on the disk.</summary>
    public long FlushedIndex => Volatile.Read(ref _flushedIndex);

    /// <summary>The size of everything that was added since the last flush, in bytes.</summary>
    public long UnflushedBytes => _files.End - _files.Flushed;

    /// <summary>The greatest index that is known to be committed.</summary>
    public long CommitIndex => Volatile.Read(ref _commitIndex);

    /// <summary>The skip records in this log, in order.</summary>
    public IReadOnlyList<SkipEntryRecord> Skips => _skips;

    /// <summary>The skip record for the entry at an index, if any.</summary>
    public SkipEntryRecord? SkipEntryOf(long index)
    {
        foreach (var record in _skips)
        {
            if (record.Index == index)
            {
                return record;
            }
        }

        return null;
    }

    /// <summary>The position after the last record.</summary>
    public long End => _files.End;

    /// <summary>The log position at the end of the newest file's allocated space.</summary>
    public long FilesEnd => _files.FilesEnd;

    /// <summary>
    /// Ensures that entries written by an earlier process are on disk. Call this before acknowledging them.
    /// </summary>
    public void SyncRecovered()
    {
        var (last, _) = Last;
        _files.SyncRecovered();
        Volatile.Write(ref _flushedIndex, last);
    }

    /// <summary>Adds an entry at the end, in memory. Returns its index.</summary>
    public long Append(RecordKind kind, long term, ReadOnlySpan<byte> entry)
    {
        lock (_lock)
        {
            Add(kind, _table.Last + 1, term, entry);
            return _table.Last;
        }
    }

    /// <summary>
    /// Adds any new entries to the log, in memory. An entry with the same index but a different term is a conflict
    /// (Raft, section 5.3), and replaces the existing entry and all later entries. Duplicates are ignored, so that a
    /// delayed message cannot truncate newer entries.
    /// </summary>
    /// <exception cref="InvalidDataException">An entry conflicts with a committed entry.</exception>
    public void Store(IReadOnlyList<LogEntry> entries)
    {
        lock (_lock)
        {
            foreach (var (kind, index, term, bytes) in entries)
            {
                if (index > _table.Last + 1)
                {
                    throw new InvalidDataException($"Received entry {index}, but the log ends at {_table.Last}.");
                }

                if (index <= _table.Base || (index <= _table.Last && _table[index].Term == term))
                {
                    continue;
                }

                if (index <= _commitIndex)
                {
                    throw new InvalidDataException(
                        $"Received entry {index} with term {term}, but it is committed here with term "
                        + $"{_table[index].Term}.");
                }

                _table.TruncateAfter(index - 1);
                RetainSkips(0, index - 1);
                Volatile.Write(ref _flushedIndex, Math.Min(_flushedIndex, index - 1));
                Add(kind, index, term, bytes.Span);
            }
        }
    }

    /// <summary>Advances the commit index, capped at the last entry. Returns false if it did not change.</summary>
    public bool TryCommit(long index)
    {
        lock (_lock)
        {
            index = Math.Min(index, _table.Last);
            if (index <= _commitIndex)
            {
                return false;
            }

            Volatile.Write(ref _commitIndex, index);
            return true;
        }
    }

    /// <summary>The term of the entry at an index; null when the index is after the last entry.</summary>
    public long? TermAt(long index)
    {
        lock (_lock)
        {
            return index <= _table.Last ? _table.TermOf(index) : null;
        }
    }

    /// <summary>Reads an entry.</summary>
    /// <exception cref="IOException">The entry was removed because a checkpoint contains it.</exception>
    public LogEntry Read(long index)
    {
        EntrySlot slot;
        lock (_lock)
        {
            if (index <= _table.Base || index > _table.Last)
            {
                throw new IOException($"The log contains entries {_table.Base + 1} to {_table.Last}, not {index}.");
            }

            slot = _table[index];
        }

        // Read without the lock, so that reading old entries does not delay appending.
        var record = slot.Record ?? _files.Read(slot.Position, slot.Length);
        return new LogEntry(slot.Kind, index, slot.Term, record.AsMemory(LogRecord.HeadBytes, slot.Length));
    }

    /// <summary>Finds the first entry after an index whose kind and term match. Returns 0 when there is none.</summary>
    public long FindAfter(long index, Func<RecordKind, long, bool> matches)
    {
        lock (_lock)
        {
            for (index = Math.Max(index, _table.Base) + 1; index <= _table.Last; index++)
            {
                if (matches(_table[index].Kind, _table[index].Term))
                {
                    return index;
                }
            }

            return 0;
        }
    }

    /// <summary>
    /// Reads consecutive entries up to a size limit, but always at least one entry. An entry with a member list is
    /// returned alone, so that the follower can commit the previous member list before it stores the new one.
    /// </summary>
    public LogEntry[] Read(long first, long last, int entriesMax, int bytesMax)
    {
        var entries = new LogEntry[CountOf(first, Math.Min(last, first + entriesMax - 1), bytesMax)];
        for (var i = 0; i < entries.Length; i++)
        {
            entries[i] = Read(first + i);
        }

        return entries;
    }

    /// <summary>Blocks until all current entries are on disk.</summary>
    public void Flush()
    {
        var (index, term) = Last;
        _files.Flush();
        lock (_lock)
        {
            // Check that the entry was not overwritten by another leader during the flush.
            if (index <= _table.Last && _table.TermOf(index) == term)
            {
                Volatile.Write(ref _flushedIndex, Math.Max(_flushedIndex, index));
            }
        }
    }

    /// <summary>
    /// Appends a marker that says all earlier records are flushed, so that recovery can tell corruption from a torn
    /// write. Every record stores the flushed position, so a marker is needed only at the tail of the log. Returns
    /// false if nothing was appended since the last marker.
    /// </summary>
    public bool Mark()
    {
        lock (_lock)
        {
            if (_markedAt == _files.End)
            {
                return false;
            }

            if (_files.Flushed == _files.End)
            {
                _files.Append(RecordKind.Mark, _table.Last, _table.LastTerm, _commitIndex, default);
                _markedAt = _files.End;
            }
        }

        _files.Flush();
        return true;
    }

    /// <summary>
    /// Removes the entries covered by a checkpoint, and deletes files that contain only those entries.
    /// </summary>
    public void RemoveThrough(long index, long term)
    {
        long needed;
        lock (_lock)
        {
            if (index > _table.Last)
            {
                throw new ArgumentOutOfRangeException(nameof(index), index, $"The log ends at {_table.Last}.");
            }

            if (index >= _table.Base)
            {
                _table.RemoveThrough(index, term);
                RetainSkips(index + 1, long.MaxValue);
            }

            Volatile.Write(ref _commitIndex, Math.Max(_commitIndex, index));
            needed = _table.Last > _table.Base ? _table[_table.Base + 1].Position : _files.Flushed;
        }

        _files.DeleteBefore(Math.Min(needed, _files.Flushed));
    }

    /// <summary>Discards all entries. Used after installing a checkpoint whose last entry is not in the log.</summary>
    public void Restart(long index, long term)
    {
        lock (_lock)
        {
            // A checkpoint never rolls back committed entries.
            Invariant.Holds(index >= _commitIndex);
            _files.Append(RecordKind.Restart, index, term, index, default);
            _table.Restart(index, term);
            _skips = [];
            Volatile.Write(ref _commitIndex, index);
            Volatile.Write(ref _flushedIndex, 0);
        }
    }

    public void Dispose() => _files.Dispose();

    private void Add(RecordKind kind, long index, long term, ReadOnlySpan<byte> entry)
    {
        Invariant.Holds(index == _table.Last + 1);
        Invariant.Holds(term >= _table.LastTerm);
        var (position, record) = _files.Append(kind, index, term, _commitIndex, entry);
        _table.Add(new EntrySlot
        {
            Term = term,
            Position = position,
            Record = record,
            Length = entry.Length,
            Kind = kind,
        });
        _table.Evict(_files.Flushed);
        if (kind == RecordKind.SkipEntry)
        {
            _skips = [.. _skips, SkipEntryRecord.DecodeEntry(index, entry)];
        }
    }

    private int CountOf(long first, long last, int bytesMax)
    {
        lock (_lock)
        {
            last = Math.Min(last, _table.Last);
            if (first <= last && _table[first].Kind == RecordKind.Members)
            {
                return 1;
            }

            var (count, bytes) = (0, 0L);
            for (; first + count <= last && _table[first + count].Kind != RecordKind.Members; count++)
            {
                bytes += LogRecord.SizeOf(_table[first + count].Length);
                if (count > 0 && bytes > bytesMax)
                {
                    break;
                }
            }

            return count;
        }
    }

    private void RetainSkips(long first, long last)
    {
        if (_skips.Length > 0)
        {
            _skips = [.. _skips.Where(skip => skip.RecordIndex >= first && skip.RecordIndex <= last)];
        }
    }

    private void Replay(long position, LogRecord record)
    {
        _commitIndex = Math.Max(_commitIndex, record.Commit);
        switch (record.Kind)
        {
            case RecordKind.Mark when _table.Last > 0:
                return;
            case RecordKind.Mark or RecordKind.Restart:
                _table.Restart(record.Index, record.Term);
                return;
        }

        // Start the table at the first record found. Earlier entries were compacted into a checkpoint.
        if (record.Index <= _table.Base || _table.Last == 0)
        {
            _table.Restart(record.Index - 1, 0);
        }

        _table.TruncateAfter(record.Index - 1);
        Invariant.Holds(_table.Last == record.Index - 1);
        _table.Add(new EntrySlot
        {
            Term = record.Term,
            Position = position,
            Length = record.Length,
            Kind = record.Kind,
        });
    }
}
