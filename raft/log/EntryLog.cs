namespace Sched.Raft;

/// <summary>
/// This node's log entries, by index. It is independent of Raft roles: callers append entries, replace conflicting
/// ones, and flush.
/// </summary>
internal sealed class EntryLog : IDisposable
{
    // Guards the table and the order of the records. Never held while waiting for the disk.
    private readonly Lock _lock = new();
    private readonly EntryTable _entryTable;
    private readonly LogFiles _files;
    private long _commitIndex;
    private long _flushedIndex;
    private long _lastFlushMarkerPosition;

    // The skip records in the log. Almost always empty.
    private volatile SkipEntryRecord[] _skipRecords = [];

    /// <summary>Opens the log from the files in a directory.</summary>
    /// <exception cref="InvalidDataException">A file was corrupt or is missing.</exception>
    public EntryLog(ILogDirectory directory, int fileBytes, long maxCachedBytes = RaftOptions.DefaultMaxCachedLogBytes)
    {
        _entryTable = new EntryTable(maxCachedBytes);
        _files = LogFiles.Open(directory, fileBytes, ReplayRecord);
        _lastFlushMarkerPosition = _files.EndPosition;
        for (var index = 0L;
            (index = FindNextMatchingIndex(index, static (kind, _) => kind == RecordKind.SkipEntry)) > 0;)
        {
            _skipRecords = [.. _skipRecords, SkipEntryRecord.DecodeAtIndex(index, Read(index).Bytes.Span)];
        }
    }

    /// <summary>Raised when a new file is started, with <see cref="AllocatedEndPosition"/>.</summary>
    public event Action<long>? FileCreated
    {
        add => _files.FileCreated += value;
        remove => _files.FileCreated -= value;
    }

    /// <summary>The index and term of the entry just before the first retained entry.</summary>
    public (long Index, long Term) LastCompacted
    {
        get
        {
            lock (_lock)
            {
                return (_entryTable.IndexBeforeFirstEntry, _entryTable.BaseTerm);
            }
        }
    }

    /// <summary>The last entry. It may not be on the disk yet.</summary>
    public (long Index, long Term) LastEntry
    {
        get
        {
            lock (_lock)
            {
                return (_entryTable.LastIndex, _entryTable.LastTerm);
            }
        }
    }

    /// <summary>All entries up to this index are on the disk.</summary>
    public long FlushedIndex => Volatile.Read(ref _flushedIndex);

    /// <summary>The size of everything that was added since the last flush, in bytes.</summary>
    public long UnflushedBytes => _files.EndPosition - _files.FlushedPosition;

    /// <summary>The greatest index that is known to be committed.</summary>
    public long CommitIndex => Volatile.Read(ref _commitIndex);

    /// <summary>The skip records in this log, in order.</summary>
    public IReadOnlyList<SkipEntryRecord> SkipRecords => _skipRecords;

    /// <summary>The skip record for the entry at an index, if any.</summary>
    public SkipEntryRecord? FindSkipRecord(long index)
    {
        foreach (var record in _skipRecords)
        {
            if (record.SkippedIndex == index)
            {
                return record;
            }
        }

        return null;
    }

    /// <summary>The position after the last record.</summary>
    public long EndPosition => _files.EndPosition;

    /// <summary>The log position at the end of the newest file's allocated space.</summary>
    public long AllocatedEndPosition => _files.AllocatedEndPosition;

    /// <summary>
    /// Ensures that entries written by an earlier process are on disk. Call this before acknowledging them.
    /// </summary>
    public void SyncRecoveredEntries()
    {
        var (last, _) = LastEntry;
        _files.SyncRecoveredRecords();
        Volatile.Write(ref _flushedIndex, last);
    }

    /// <summary>Adds an entry at the end, in memory. Returns its index.</summary>
    public long Append(RecordKind kind, long term, ReadOnlySpan<byte> entry)
    {
        lock (_lock)
        {
            AppendRecord(kind, _entryTable.LastIndex + 1, term, entry);
            return _entryTable.LastIndex;
        }
    }

    /// <summary>
    /// Adds any new entries to the log, in memory. An entry with the same index but a different term is a conflict
    /// (Raft, section 5.3), and replaces the existing entry and all later entries. Duplicates are ignored, so that a
    /// delayed message cannot truncate newer entries.
    /// </summary>
    /// <exception cref="InvalidDataException">An entry conflicts with a committed entry.</exception>
    public void StoreReplicatedEntries(IReadOnlyList<LogEntry> entries)
    {
        lock (_lock)
        {
            foreach (var (kind, index, term, bytes) in entries)
            {
                if (index > _entryTable.LastIndex + 1)
                {
                    throw new InvalidDataException(
                        $"Received entry {index}, but the log ends at {_entryTable.LastIndex}.");
                }

                if (index <= _entryTable.IndexBeforeFirstEntry
                    || (index <= _entryTable.LastIndex && _entryTable[index].Term == term))
                {
                    continue;
                }

                if (index <= _commitIndex)
                {
                    throw new InvalidDataException(
                        $"Received entry {index} with term {term}, but it is committed here with term "
                        + $"{_entryTable[index].Term}.");
                }

                _entryTable.TruncateAfter(index - 1);
                RetainSkipRecords(0, index - 1);
                Volatile.Write(ref _flushedIndex, Math.Min(_flushedIndex, index - 1));
                AppendRecord(kind, index, term, bytes.Span);
            }
        }
    }

    /// <summary>Advances the commit index, capped at the last entry. Returns false if it did not change.</summary>
    public bool TryCommit(long index)
    {
        lock (_lock)
        {
            index = Math.Min(index, _entryTable.LastIndex);
            if (index <= _commitIndex)
            {
                return false;
            }

            Volatile.Write(ref _commitIndex, index);
            return true;
        }
    }

    /// <summary>The term of the entry at an index; null when the index is after the last entry.</summary>
    public long? GetTermAt(long index)
    {
        lock (_lock)
        {
            return index <= _entryTable.LastIndex ? _entryTable.GetTermAt(index) : null;
        }
    }

    /// <summary>Reads an entry.</summary>
    /// <exception cref="IOException">The entry was removed because a checkpoint contains it.</exception>
    public LogEntry Read(long index)
    {
        EntrySlot slot;
        lock (_lock)
        {
            if (index <= _entryTable.IndexBeforeFirstEntry || index > _entryTable.LastIndex)
            {
                throw new IOException(
                    $"The log contains entries {_entryTable.IndexBeforeFirstEntry + 1} "
                    + $"to {_entryTable.LastIndex}, not {index}.");
            }

            slot = _entryTable[index];
        }

        // Read without the lock, so that reading old entries does not delay appending.
        var record = slot.CachedRecord ?? _files.ReadRecord(slot.LogPosition, slot.PayloadLength);
        return new LogEntry(slot.Kind, index, slot.Term, record.AsMemory(LogRecord.HeaderBytes, slot.PayloadLength));
    }

    /// <summary>Finds the first command entry after an index. Returns 0 when there is none.</summary>
    public long FindNextCommandsIndex(long index) =>
        FindNextMatchingIndex(index, static (kind, _) => kind == RecordKind.Commands);

    /// <summary>Finds the first entry after an index whose kind and term match. Returns 0 when there is none.</summary>
    public long FindNextMatchingIndex(long index, Func<RecordKind, long, bool> matches)
    {
        lock (_lock)
        {
            for (index = Math.Max(index, _entryTable.IndexBeforeFirstEntry) + 1;
                index <= _entryTable.LastIndex;
                index++)
            {
                if (matches(_entryTable[index].Kind, _entryTable[index].Term))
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
    public LogEntry[] Read(long first, long last, int maxEntries, int maxBytes)
    {
        var entries = new LogEntry[CountEntriesThatFit(first, Math.Min(last, first + maxEntries - 1), maxBytes)];
        for (var i = 0; i < entries.Length; i++)
        {
            entries[i] = Read(first + i);
        }

        return entries;
    }

    /// <summary>Blocks until all current entries are on disk.</summary>
    public void Flush()
    {
        var (index, term) = LastEntry;
        _files.Flush();
        lock (_lock)
        {
            // Check that the entry was not overwritten by another leader during the flush.
            if (index <= _entryTable.LastIndex && _entryTable.GetTermAt(index) == term)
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
    public bool TryWriteFlushMarker()
    {
        lock (_lock)
        {
            if (_lastFlushMarkerPosition == _files.EndPosition)
            {
                return false;
            }

            if (_files.FlushedPosition == _files.EndPosition)
            {
                _files.Append(
                    RecordKind.FlushMarker, _entryTable.LastIndex, _entryTable.LastTerm, _commitIndex, default);
                _lastFlushMarkerPosition = _files.EndPosition;
            }
        }

        _files.Flush();
        return true;
    }

    /// <summary>
    /// Removes the entries covered by a checkpoint, and deletes files that contain only those entries.
    /// </summary>
    public void CompactThrough(long index, long term)
    {
        long keepFrom;
        lock (_lock)
        {
            if (index > _entryTable.LastIndex)
            {
                throw new ArgumentOutOfRangeException(
                    nameof(index), index, $"The log ends at {_entryTable.LastIndex}.");
            }

            if (index >= _entryTable.IndexBeforeFirstEntry)
            {
                _entryTable.RemoveThrough(index, term);
                RetainSkipRecords(index + 1, long.MaxValue);
            }

            Volatile.Write(ref _commitIndex, Math.Max(_commitIndex, index));
            keepFrom = _entryTable.LastIndex > _entryTable.IndexBeforeFirstEntry
                ? _entryTable[_entryTable.IndexBeforeFirstEntry + 1].LogPosition
                : _files.FlushedPosition;
        }

        _files.DeleteFilesBefore(Math.Min(keepFrom, _files.FlushedPosition));
    }

    /// <summary>Discards all entries. Used after installing a checkpoint whose last entry is not in the log.</summary>
    public void ResetToCheckpoint(long index, long term)
    {
        lock (_lock)
        {
            // A checkpoint never rolls back committed entries.
            Invariant.Holds(index >= _commitIndex);
            _files.Append(RecordKind.CheckpointInstalled, index, term, index, default);
            _entryTable.ResetToIndex(index, term);
            _skipRecords = [];
            Volatile.Write(ref _commitIndex, index);
            Volatile.Write(ref _flushedIndex, 0);
        }
    }

    public void Dispose() => _files.Dispose();

    private void AppendRecord(RecordKind kind, long index, long term, ReadOnlySpan<byte> entry)
    {
        Invariant.Holds(_lock.IsHeldByCurrentThread);
        Invariant.Holds(index == _entryTable.LastIndex + 1);
        Invariant.Holds(term >= _entryTable.LastTerm);
        Invariant.Holds(index > _commitIndex);
        Invariant.Holds(index > _flushedIndex);
        var (position, record) = _files.Append(kind, index, term, _commitIndex, entry);
        _entryTable.Add(new EntrySlot
        {
            Term = term,
            LogPosition = position,
            CachedRecord = record,
            PayloadLength = entry.Length,
            Kind = kind,
        });
        _entryTable.EvictFlushedRecords(_files.FlushedPosition);
        if (kind == RecordKind.SkipEntry)
        {
            _skipRecords = [.. _skipRecords, SkipEntryRecord.DecodeAtIndex(index, entry)];
        }
    }

    private int CountEntriesThatFit(long first, long last, int maxBytes)
    {
        lock (_lock)
        {
            last = Math.Min(last, _entryTable.LastIndex);
            if (first <= last && _entryTable[first].Kind == RecordKind.MemberList)
            {
                return 1;
            }

            var (count, bytes) = (0, 0L);
            for (; first + count <= last && _entryTable[first + count].Kind != RecordKind.MemberList; count++)
            {
                bytes += LogRecord.GetEncodedSize(_entryTable[first + count].PayloadLength);
                if (count > 0 && bytes > maxBytes)
                {
                    break;
                }
            }

            return count;
        }
    }

    private void RetainSkipRecords(long first, long last)
    {
        if (_skipRecords.Length > 0)
        {
            _skipRecords = [.. _skipRecords.Where(skip => skip.OwnLogIndex >= first && skip.OwnLogIndex <= last)];
        }
    }

    private void ReplayRecord(long position, LogRecord record)
    {
        _commitIndex = Math.Max(_commitIndex, record.CommitIndex);
        switch (record.Kind)
        {
            case RecordKind.FlushMarker when _entryTable.LastIndex > 0:
                return;
            case RecordKind.FlushMarker or RecordKind.CheckpointInstalled:
                _entryTable.ResetToIndex(record.Index, record.Term);
                return;
        }

        // Start the table at the first record found. Earlier entries were compacted into a checkpoint.
        if (record.Index <= _entryTable.IndexBeforeFirstEntry || _entryTable.LastIndex == 0)
        {
            _entryTable.ResetToIndex(record.Index - 1, 0);
        }

        _entryTable.TruncateAfter(record.Index - 1);
        Invariant.Holds(_entryTable.LastIndex == record.Index - 1);
        _entryTable.Add(new EntrySlot
        {
            Term = record.Term,
            LogPosition = position,
            PayloadLength = record.PayloadLength,
            Kind = record.Kind,
        });
    }
}
