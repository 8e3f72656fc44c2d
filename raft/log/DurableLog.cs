using System.Net;
using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using Sched.Engine.Applier;

namespace Sched.Raft;

/// <summary>
/// This node's replicated log. <see cref="DotNextAdapter"/> exposes it to the Raft library as an
/// <see cref="IPersistentState"/>.
/// </summary>
internal abstract partial class DurableLog : IAuditTrail<IRaftLogEntry>, IAsyncDisposable
{
    private static readonly TimeSpan FlushMarkerDelay = TimeSpan.FromMilliseconds(100);

    private readonly EntryLog _entries;
    private readonly VoteFile _voteFile;
    private readonly ILogStateMachine _stateMachine;
    private readonly ILogApplier _applier;
    private readonly TimeProvider _timeProvider;
    private readonly LogTestHooks _hooks;
    private readonly EndPoint _ownEndPoint;
    private readonly ITimer _flushMarkerTimer;
    private int _isFlushMarkerScheduled;
    private volatile bool _isStopping;

    /// <param name="dataDirectory">The node's directory.</param>
    /// <param name="machine">
    /// The state machine that applies committed entries, with its latest checkpoint already loaded.
    /// </param>
    /// <param name="checkpoints">The current checkpoints. The log must be contiguous with them.</param>
    /// <param name="options">The node's options.</param>
    protected DurableLog(
        string dataDirectory, ILogStateMachine machine, CurrentCheckpoints checkpoints, RaftOptions options)
    {
        (_entries, _voteFile) = LogRecovery.OpenLogAndVoteFile(dataDirectory, checkpoints, options);
        LogRecovery.ThrowIfTermImplausible(_entries, _voteFile);
        _entries.FileCreated += _voteFile.WriteAllocatedEnd;
        _entries.SyncRecoveredEntries();
        if (!checkpoints.Previous.IsNone)
        {
            CompactThrough(checkpoints.Previous);
        }

        _stateMachine = machine;
        _applier = options.Applier;
        _timeProvider = options.TimeProvider;
        _hooks = options.TestHooks;
        _ownEndPoint = options.Self;
        _term = _voteFile.Term;
        _appliedIndex = checkpoints.Previous.Index;
        _lastMemberListIndex = _entries.LastEntry.Index;
        _offerLimiter = new SnapshotOfferLimiter(_timeProvider);
        _blockSizer = new ReplicationBlockSizer(options.RequestTimeout);
        _flushMarkerTimer =
            _timeProvider.CreateTimer(
                _ => WriteFlushMarker(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _flushThread = new Thread(RunLeaderFlushLoop) { IsBackground = true, Name = "log" };
        _flushThread.Start();
    }

    /// <summary>Raised when the disk has failed or an entry could not be applied. The process must exit.</summary>
    public event Action<Exception>? Failed;

    /// <summary>The voting members.</summary>
    public Func<IReadOnlyCollection<EndPoint>> GetMembers { get; set; } = static () => [];

    public virtual long LastEntryIndex => _entries.LastEntry.Index;

    /// <summary>All entries up to this index are on this node's disk.</summary>
    public long FlushedIndex => _entries.FlushedIndex;

    /// <summary>The size of the entries that are not on the disk yet, in bytes.</summary>
    public long UnflushedBytes => _entries.UnflushedBytes;

    public virtual long LastCommittedEntryIndex => _entries.CommitIndex;

    bool IAuditTrail.IsLogEntryLengthAlwaysPresented => true;

    public virtual IClusterConfigurationStorage? ConfigurationStorage { get; set; }

    /// <summary>The term of an entry, or of the checkpoint that covers it.</summary>
    public long GetTermAt(long index) => _entries.GetTermAt(index)
        ?? throw new ArgumentOutOfRangeException(nameof(index), index, $"The log ends at {LastEntryIndex}.");

    /// <summary>Blocks until the whole log is on disk.</summary>
    public void Flush()
    {
        try
        {
            _entries.Flush();
            ScheduleFlushMarker();
        }
        catch (Exception e)
        {
            // Do not retry: the on-disk state is now unknown.
            Failed?.Invoke(e);
            throw;
        }
    }

    /// <summary>The skip records in this log.</summary>
    public IReadOnlyList<SkipEntryRecord> SkipRecords => _entries.SkipRecords;

    /// <inheritdoc cref="RaftNode.ReadAppliedEntries"/>
    public IReadOnlyList<(long Index, ReadOnlyMemory<byte> Bytes)>? ReadAppliedEntries(
        (long Index, long Term, long? ClockMs) after, long lastIndex, int maxBytes) =>
        AppliedEntryReader.Read(_entries, after, lastIndex, maxBytes);

    /// <summary>The first command entry after an index; null if there is none. Blocks on the disk.</summary>
    public LogEntry? FindNextCommands(long index) =>
        _entries.FindNextCommandsIndex(index) is > 0 and var next ? _entries.Read(next) : null;

    /// <summary>Removes the log entries covered by the given checkpoint.</summary>
    public void CompactThrough(CheckpointId checkpoint) => _entries.CompactThrough(checkpoint.Index, checkpoint.Term);

    // Reads entries for the Raft library, which calls this either to find the term of an entry or to send entries to a
    // peer.
    public virtual async ValueTask<TResult> ReadAsync<TResult>(
        ILogEntryConsumer<IRaftLogEntry, TResult> reader, long startIndex, long endIndex,
        CancellationToken token = default)
    {
        if (reader is ILogEntryConsumer<IRaftLogEntry, Result<ReplicationStatus>> peer)
        {
            var response = await ReplicateAsync(peer, startIndex, endIndex, token).ConfigureAwait(false);
            return (TResult)(object)response;
        }

        var head = new LogEntry(RecordKind.Commands, startIndex, GetTermAt(startIndex), default);
        return await reader.ReadAsync<RaftLogEntryAdapter, RaftLogEntryAdapter[]>(
            [new RaftLogEntryAdapter(head)], null, token)
            .ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        _isStopping = true;
        _flushSignal.Set();
        _flushThread.Join();
        await _flushMarkerTimer.DisposeAsync().ConfigureAwait(false);
        await _applyLock.WaitAsync().ConfigureAwait(false);
        CloseFiles();
        _flushSignal.Dispose();
        _applyLock.Dispose();
    }

    private void CloseFiles()
    {
        try
        {
            _entries.Flush();
            _entries.TryWriteFlushMarker();
            _voteFile.WriteLogEnd(_entries.EndPosition);
        }
        catch (IOException)
        {
            // The disk has already failed, and the process is about to exit.
        }

        _entries.Dispose();
        _voteFile.Dispose();
    }

    private void ScheduleFlushMarker()
    {
        if (Interlocked.Exchange(ref _isFlushMarkerScheduled, 1) == 0)
        {
            _flushMarkerTimer.Change(FlushMarkerDelay, Timeout.InfiniteTimeSpan);
        }
    }

    private void WriteFlushMarker()
    {
        Interlocked.Exchange(ref _isFlushMarkerScheduled, 0);
        try
        {
            if (!_isStopping && _entries.TryWriteFlushMarker())
            {
                ScheduleFlushMarker();
            }
        }
        catch (Exception e)
        {
            Failed?.Invoke(e);
        }
    }
}
