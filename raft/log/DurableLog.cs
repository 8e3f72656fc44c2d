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
    private static readonly TimeSpan MarkerDelay = TimeSpan.FromMilliseconds(100);

    private readonly EntryLog _entries;
    private readonly VoteFile _votes;
    private readonly ILogStateMachine _machine;
    private readonly ILogApplier _applier;
    private readonly TimeProvider _time;
    private readonly LogHooks _hooks;
    private readonly EndPoint _self;
    private readonly ITimer _markerTimer;
    private int _isMarkerScheduled;
    private volatile bool _isStopping;

    /// <param name="dataDirectory">The node's directory.</param>
    /// <param name="machine">
    /// The state machine that applies committed entries, with its latest checkpoint already loaded.
    /// </param>
    /// <param name="checkpoints">The current checkpoints. The log must be contiguous with them.</param>
    /// <param name="node">The node's options.</param>
    protected DurableLog(
        string dataDirectory, ILogStateMachine machine, CurrentCheckpoints checkpoints, RaftOptions node)
    {
        (_entries, _votes) = LogRecovery.Open(dataDirectory, checkpoints, node);
        LogRecovery.CheckTerm(_entries, _votes);
        _entries.FileCreated += _votes.WriteFilesEnd;
        _entries.SyncRecovered();
        if (!checkpoints.Previous.IsNone)
        {
            RemoveThrough(checkpoints.Previous);
        }

        _machine = machine;
        _applier = node.Applier;
        _time = node.Time;
        _hooks = node.Hooks;
        _self = node.Self;
        _term = _votes.Term;
        _appliedIndex = checkpoints.Previous.Index;
        _lastMembersIndex = _entries.Last.Index;
        _offers = new SnapshotOffers(_time);
        _sizes = new BlockSizes(node.RequestTimeout);
        _markerTimer = _time.CreateTimer(_ => Mark(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _flusher = new Thread(FlushAsLeader) { IsBackground = true, Name = "log" };
        _flusher.Start();
    }

    /// <summary>Raised when the disk has failed or an entry could not be applied. The process must exit.</summary>
    public event Action<Exception>? Failed;

    /// <summary>The voting members.</summary>
    public Func<IReadOnlyCollection<EndPoint>> Members { get; set; } = static () => [];

    public virtual long LastEntryIndex => _entries.Last.Index;

    /// <summary>All entries up to this index are on this node's disk.</summary>
    public long FlushedIndex => _entries.FlushedIndex;

    /// <summary>The size of the entries that are not on the disk yet, in bytes.</summary>
    public long UnflushedBytes => _entries.UnflushedBytes;

    public virtual long LastCommittedEntryIndex => _entries.CommitIndex;

    bool IAuditTrail.IsLogEntryLengthAlwaysPresented => true;

    public virtual IClusterConfigurationStorage? ConfigurationStorage { get; set; }

    /// <summary>The term of an entry, or of the checkpoint that covers it.</summary>
    public long TermAt(long index) => _entries.TermAt(index)
        ?? throw new ArgumentOutOfRangeException(nameof(index), index, $"The log ends at {LastEntryIndex}.");

    /// <summary>Blocks until the whole log is on disk.</summary>
    public void Flush()
    {
        try
        {
            _entries.Flush();
            ScheduleMarker();
        }
        catch (Exception e)
        {
            // Do not retry: the on-disk state is now unknown.
            Failed?.Invoke(e);
            throw;
        }
    }

    /// <summary>The skip records in this log.</summary>
    public IReadOnlyList<SkipEntryRecord> Skips => _entries.Skips;

    /// <summary>Removes the log entries covered by the given checkpoint.</summary>
    public void RemoveThrough(CheckpointId checkpoint) => _entries.RemoveThrough(checkpoint.Index, checkpoint.Term);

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

        var head = new LogEntry(RecordKind.Commands, startIndex, TermAt(startIndex), default);
        return await reader.ReadAsync<RaftLogEntryAdapter, RaftLogEntryAdapter[]>(
            [new RaftLogEntryAdapter(head)], null, token)
            .ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        _isStopping = true;
        _appended.Set();
        _flusher.Join();
        await _markerTimer.DisposeAsync().ConfigureAwait(false);
        await _applying.WaitAsync().ConfigureAwait(false);
        CloseFiles();
        _appended.Dispose();
        _applying.Dispose();
    }

    private void CloseFiles()
    {
        try
        {
            _entries.Flush();
            _entries.Mark();
            _votes.WriteLogEnd(_entries.End);
        }
        catch (IOException)
        {
            // The disk has already failed, and the process is about to exit.
        }

        _entries.Dispose();
        _votes.Dispose();
    }

    private void ScheduleMarker()
    {
        if (Interlocked.Exchange(ref _isMarkerScheduled, 1) == 0)
        {
            _markerTimer.Change(MarkerDelay, Timeout.InfiniteTimeSpan);
        }
    }

    private void Mark()
    {
        Interlocked.Exchange(ref _isMarkerScheduled, 0);
        try
        {
            if (!_isStopping && _entries.Mark())
            {
                ScheduleMarker();
            }
        }
        catch (Exception e)
        {
            Failed?.Invoke(e);
        }
    }
}
