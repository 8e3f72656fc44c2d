using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using Sched.Wire.Format;

namespace Sched.Engine.Applier;

/// <summary>
/// Owns the engine and its lock. Decodes committed entries, applies them, and raises <see cref="EntryApplied"/>. Other
/// threads can read the engine between two entries. The thread that holds the lock is called the apply thread.
/// </summary>
[SuppressMessage("Reliability", "CA2000", Justification = "An engine lives until it is replaced.")]
public sealed class EngineHost : ILogApplier, IDisposable
{
    // Guards the engine and the store's write session.
    private readonly Lock _engineLock = new();
    private readonly CachingStore _store;
    private readonly EntryReadAhead _readAhead;
    private JobEngine _engine;

    // False while an entry is being applied, and after a failed entry, which may be partially applied.
    private bool _isConsistent = true;

    // The ID of the pinned snapshot; 0 for none.
    private long _pinnedSnapshotId;
    private long _lastSnapshotId;
    private long _appliedIndex;
    private long _liveRunCount;
    private long _appliedTerm;
    private volatile bool _reportsStateChanges;
    private volatile bool _isLevel2Rc1;

    public EngineHost(IJobStore store, long maxJobCacheBytes = JobCache.DefaultMaxBytes)
    {
        JobCache = new JobCache(maxJobCacheBytes);
        _store = new CachingStore(store, JobCache);
        _readAhead = new EntryReadAhead(_store);
        _engine = new JobEngine(_store);
    }

    /// <summary>
    /// Raised after each entry, in order, on the apply thread, outside the lock. Handlers must return quickly.
    /// </summary>
    public event Action<AppliedEntry>? EntryApplied;

    public long AppliedIndex => Volatile.Read(ref _appliedIndex);

    public long AppliedTerm => Volatile.Read(ref _appliedTerm);

    /// <summary>The number of unfinished jobs after the last applied entry. Never waits for the apply thread.</summary>
    public long LiveRunCount => Volatile.Read(ref _liveRunCount);

    /// <summary>
    /// Identifies the compiled engine binaries. The version number is not enough, because two builds of the same
    /// version may apply an entry differently.
    /// </summary>
    public static string BuildId { get; } = TestHooks.BuildIdOverride ?? string.Concat(
        new[] { typeof(JobEngine), typeof(EntryReader) }.Select(
            static type => $"{type.Module.ModuleVersionId:N}"[..8]));

    /// <summary>Recent state digests, which nodes compare to detect divergence.</summary>
    public DigestHistory Digests { get; } = new();

    /// <summary>Jobs that will soon be leased. The leader starts and stops this cache.</summary>
    public JobCache JobCache { get; }

    /// <summary>
    /// Whether entries fill <see cref="Effects.StateChanges"/>. After this is set, each change is either reported or
    /// visible to the next <see cref="Read"/>.
    /// </summary>
    public bool ReportsStateChanges
    {
        get => _reportsStateChanges;
        set => _reportsStateChanges = value;
    }

    /// <summary>
    /// See <see cref="EntryHeader.IsLevel2Rc1"/>. Set it before the first such entry. A snapshot of 1.0.0-rc.1 sets it
    /// too.
    /// </summary>
    public bool IsLevel2Rc1
    {
        get => _isLevel2Rc1;
        set => _isLevel2Rc1 = value;
    }

    public string? ValidateEntry(long term, ReadOnlyMemory<byte> entry) =>
        EntryReader.ErrorOf(entry.Span) ?? (EntryReader.TermOf(entry.Span) == term
            ? null
            : $"Term mismatch: the log has term {term}, but the entry has {EntryReader.TermOf(entry.Span)}.");

    public void Apply(long index, long term, in ReadOnlySequence<byte> entry, object? context)
    {
        if (index <= AppliedIndex)
        {
            return;
        }

        // Copy the entry: the log's buffer is valid only during this call, but records and callers keep slices of it.
        var bytes = entry.ToArray();
        UnsupportedFormatException.ThrowIfUnsupported(EntryReader.LevelOf(bytes));
        var applied = Apply(index, DecodeEntry(index, term, bytes), context);
        EntryApplied?.Invoke(applied);
    }

    public void ReadAhead(IEnumerable<(long Index, ReadOnlyMemory<byte> Bytes)> entries)
    {
        if (!_readAhead.IsUseful(AppliedIndex))
        {
            return;
        }

        lock (_engineLock)
        {
            ThrowIfInconsistent();
            try
            {
                _readAhead.Read(_engine, entries, IsLevel2Rc1);
            }
            catch (Exception e) when (IsCausedByEntry(e))
            {
                // If the fault is real, applying the entry reports it, after the entries before it have been applied.
            }
        }
    }

    /// <summary>Reads the engine between entries. Must be short, because it blocks the apply thread.</summary>
    public T Read<T>(Func<JobEngine, T> read)
    {
        lock (_engineLock)
        {
            ThrowIfInconsistent();
            return read(_engine);
        }
    }

    /// <summary>Runs an action between entries. Must be short, because it blocks the apply thread.</summary>
    public void RunLocked(Action<JobEngine> action)
    {
        lock (_engineLock)
        {
            ThrowIfInconsistent();
            action(_engine);
        }
    }

    /// <summary>
    /// Takes a snapshot of the whole state, which costs about as much as applying a few entries. Releases the previous
    /// snapshot.
    /// </summary>
    public HostSnapshot TakeSnapshot()
    {
        lock (_engineLock)
        {
            ThrowIfInconsistent();
            ReleaseSnapshot(_pinnedSnapshotId);
            var snapshotId = _pinnedSnapshotId = ++_lastSnapshotId;
            return new HostSnapshot(() => ReleaseSnapshot(snapshotId), _engine, _appliedIndex, _appliedTerm);
        }
    }

    /// <summary>Writes a snapshot of the current state.</summary>
    public void WriteSnapshot(Stream output)
    {
        using var snapshot = TakeSnapshot();
        snapshot.WriteTo(output);
    }

    /// <summary>Replaces the state with a snapshot. If this throws, the state is empty.</summary>
    public void RestoreSnapshot(Stream input)
    {
        lock (_engineLock)
        {
            // Free the old state first: there may not be enough memory for both.
            ResetToEmpty();
            SwapInState(LoadState(input));
        }
    }

    /// <summary>
    /// Loads a snapshot into a second engine, on any thread. <see cref="SwapInState"/> then swaps it in.
    /// </summary>
    /// <param name="input">The snapshot.</param>
    /// <param name="readExtent">See <see cref="SnapshotReader.ReadExtent"/>.</param>
    public LoadedState LoadState(Stream input, Func<ExtentReference, ReadOnlySpan<byte>>? readExtent = null)
    {
        var engine = new JobEngine(_store);
        try
        {
            var (index, term) = ReadSnapshotSections(input, readExtent, engine, verifyOnly: false);
            return new LoadedState(engine, index, term);
        }
        catch
        {
            engine.Dispose();
            throw;
        }
    }

    /// <summary>Replaces the current state with a loaded state.</summary>
    public void SwapInState(LoadedState loaded)
    {
        lock (_engineLock)
        {
            ReplaceEngine(loaded);
        }
    }

    /// <summary>
    /// Verifies a snapshot by reading it as startup does, but discards the data. Uses little memory and does not block
    /// applying. Extents do not affect the layout, so they are not read.
    /// </summary>
    /// <param name="input">The snapshot.</param>
    /// <param name="lastSection">Where to stop; null to read all sections.</param>
    /// <returns>The rules under which the snapshot was taken.</returns>
    /// <exception cref="InvalidDataException">Startup could not read this snapshot.</exception>
    /// <exception cref="UnsupportedFormatException">Its feature level is too high.</exception>
    public Rules VerifySnapshot(Stream input, EngineSection? lastSection = null)
    {
        using var engine = new JobEngine(_store);
        var blank = new byte[ExtentReference.MaxLength];
        ReadSnapshotSections(input, extent => blank.AsSpan(0, extent.Length), engine, verifyOnly: true, lastSection);
        return engine.Rules;
    }

    /// <summary>
    /// Replaces the state with another checkpoint's store and snapshot. If this throws, the state is empty.
    /// </summary>
    public void ReloadFromCheckpoint(IJobStore store, Stream snapshot)
    {
        lock (_engineLock)
        {
            _store.ReplaceStore(store);
            RestoreSnapshot(snapshot);
        }
    }

    /// <summary>Resets to an empty engine with another store.</summary>
    public void ResetWithStore(IJobStore store)
    {
        lock (_engineLock)
        {
            _store.ReplaceStore(store);
            ResetToEmpty();
        }
    }

    /// <summary>Continues with another store, which has all the records that the engine needs.</summary>
    /// <param name="copy">The other store.</param>
    /// <param name="complete">Adds the last records to it. No entry is applied from then until the switch.</param>
    public void SwitchToCopy(IJobStore copy, Action complete) => RunLocked(_ =>
    {
        complete();
        _store.SwitchToCopy(copy);
    });

    public void Dispose()
    {
        lock (_engineLock)
        {
            _engine.Dispose();
        }
    }

    // Does nothing if a newer snapshot has replaced this one.
    private void ReleaseSnapshot(long snapshotId)
    {
        lock (_engineLock)
        {
            if (snapshotId > 0 && snapshotId == _pinnedSnapshotId)
            {
                _pinnedSnapshotId = 0;
                _engine.ReleaseSnapshot();
            }
        }
    }

    private Entry DecodeEntry(long index, long term, byte[] bytes)
    {
        try
        {
            var entry = EntryReader.Read(bytes, IsLevel2Rc1);
            return entry.Term == term
                ? entry
                : throw new FormatException(
                    $"Term mismatch in entry {index}: the log has term {term}, but the entry has {entry.Term}.");
        }
        catch (Exception e) when (IsCausedByEntry(e))
        {
            throw new EntryFailedException($"Entry {index} cannot be decoded: {e.Message}", e)
            {
                EntryUnixMs = Read(static engine => engine.EpochUnixMs + engine.Clock.NowMs),
            };
        }
    }

    private AppliedEntry Apply(long index, Entry entry, object? context)
    {
        var results = new Result[entry.Commands.Length];
        var effects = new Effects();
        lock (_engineLock)
        {
            ThrowIfInconsistent();
            Digests.RecordUpToIndex(index, () => _engine.Digest);
            var header = new EntryHeader(index, entry.Term, entry.ClockMs, entry.Level)
            {
                ClockRewindCount = entry.Rewinds,
                Callers = entry.Callers,
                IsLevel2Rc1 = IsLevel2Rc1,
            };
            effects.SetChangeTracking(_reportsStateChanges);
            _isConsistent = false;
            Apply(header, entry, results, effects);
            _isConsistent = true;
            Volatile.Write(ref _appliedTerm, entry.Term);
            Volatile.Write(ref _liveRunCount, _engine.Runs.LiveCount);
            Volatile.Write(ref _appliedIndex, index);
            var fullSessions = context is null ? [] : FindFullSessions(entry, results);
            return new AppliedEntry(
                index, entry.Term, context, entry, results, effects, fullSessions, _engine.Clock.NowMs)
            {
                NextDueMs = _engine.DueRunQueries.NextDueMs,
                ClockRewindCount = _engine.Clock.RewindCount,
            };
        }
    }

    private void Apply(in EntryHeader header, Entry entry, Result[] results, Effects effects)
    {
        try
        {
            _engine.Apply(header, entry.Commands, results, effects);
        }
        catch (Exception e) when (IsCausedByEntry(e))
        {
            // The command that failed is the first one without a result. If every command has a result, the failure
            // came afterwards and is attributed to the first command.
            var isReadFailure = e is CorruptRecordException && results[0] is null;
            var failedIndex = Math.Max(
                0, isReadFailure ? _engine.FindUnreadableCommandIndex(entry.Commands) : Array.IndexOf(results, null));
            var (command, caller) = (entry.Commands[failedIndex], entry.Callers[failedIndex]);
            throw new EntryFailedException($"Entry {header.Index} failed on {command.GetType().Name}: {e.Message}", e)
            {
                CommandType = command.GetType().Name,
                Caller = caller,
                EntryUnixMs = _engine.EpochUnixMs + header.ClockMs,
                IsLeaderCommand = caller == EntryHeader.LeaderCallerName,
                RequestHash = command is SubmitJobs submit
                    ? RequestFingerprint.Compute(
                        submit.Namespace, submit.Jobs[Math.Min(_engine.CurrentSubmitItemIndex, submit.Jobs.Length - 1)])
                    : RequestFingerprint.Compute(command),
            };
        }
    }

    // Disk and out-of-memory errors are local to this node, so they are not the entry's fault.
    private static bool IsCausedByEntry(Exception error) => error is not (IOException or OutOfMemoryException);

    // Finds the sessions whose grant was empty because they had no free slot. Other empty grants only hit the entry's
    // work budget and can be retried. Must run before the next entry is applied.
    private List<uint> FindFullSessions(Entry entry, Result[] results)
    {
        var full = new List<uint>();
        for (var i = 0; i < results.Length; i++)
        {
            if (entry.Commands[i] is GrantLeases grant
                && results[i] is { Code: ResultCode.Done, ReturnValue: 0 }
                && _engine.Sessions.Find(grant.Session) is { } session
                && session.LeasedCount >= grant.Slots
                && session.QueueNumbers.Any(queue => _engine.Queues.CountLeasableRuns(queue) > 0))
            {
                full.Add(grant.Session);
            }
        }

        return full;
    }

    // Reads all sections of a snapshot. Also validates their order, because checksums do not catch writer bugs such as
    // a duplicated section. New section kinds must therefore be added at the end.
    private static (long Index, long Term) ReadSnapshotSections(
        Stream input, Func<ExtentReference, ReadOnlySpan<byte>>? readExtent, JobEngine engine, bool verifyOnly,
        EngineSection? lastSection = null)
    {
        SectionKind[] kinds =
            [HostSnapshot.HostSectionKind, .. EngineSnapshot.Sections.Select(HostSnapshot.GetSectionKind)];
        var reader = new SnapshotReader(input, kinds) { ReadExtent = readExtent };
        var (next, index, term) = (0, 0L, 0L);
        for (; reader.TryRead(out var section); next++)
        {
            if (next == kinds.Length || section.Id != kinds[next].Id)
            {
                throw new InvalidDataException($"Snapshot is corrupt: section '{section.Name}' is out of order.");
            }

            try
            {
                if (section.Id == HostSnapshot.HostSectionKind.Id)
                {
                    var content = reader.ReadBlock();
                    index = BinaryPrimitives.ReadInt64LittleEndian(content);
                    term = BinaryPrimitives.ReadInt64LittleEndian(content[sizeof(long)..]);
                }
                else
                {
                    var id = (EngineSection)section.Id;
                    engine.ReadSnapshotSection(id, reader.ReadBlock, verifyOnly, section.Version);
                    if (id == lastSection)
                    {
                        break;
                    }
                }
            }
            catch (Exception e) when (e is not (InvalidDataException or IOException or OutOfMemoryException
                or OperationCanceledException or UnsupportedFormatException))
            {
                throw new InvalidDataException(
                    $"Snapshot section '{section.Name}' cannot be decoded: {e.Message}", e);
            }
        }

        return (index, term);
    }

    private void ThrowIfInconsistent()
    {
        if (!_isConsistent)
        {
            throw new CorruptStateException(
                $"The entry after {_appliedIndex} was partially applied, so this state is unusable. "
                + "Restart this node.");
        }
    }

    private void ResetToEmpty() => ReplaceEngine(new LoadedState(new JobEngine(_store), 0, 0));

    private void ReplaceEngine(LoadedState state)
    {
        ReleaseSnapshot(_pinnedSnapshotId);
        _engine.Dispose();
        _engine = state.Engine;
        _isLevel2Rc1 |= _engine.Rules == Rules.Rc1;
        _isConsistent = true;
        Digests.ResetAtIndex(state.AppliedIndex);
        Volatile.Write(ref _liveRunCount, _engine.Runs.LiveCount);
        Volatile.Write(ref _appliedIndex, state.AppliedIndex);
        Volatile.Write(ref _appliedTerm, state.AppliedTerm);
    }
}
