using System.Buffers;
using System.Text;
using Sched.Engine.Applier;

namespace Sched.Tests.Contract;

/// <summary>A cluster of real or modeled replicated logs. Tests wait for conditions, not for fixed times.</summary>
internal interface ILogCluster : IAsyncDisposable
{
    int Size { get; }

    /// <summary>A node's current log.</summary>
    IReplicatedLog LogOf(int node);

    /// <summary>The entries that a node has applied since its last start.</summary>
    RecordingApplier ReplicaOf(int node);

    bool IsUp(int node);

    /// <summary>
    /// The current time on the clock used by the node's <see cref="IReplicatedLog.LastQuorumTimestamp"/>.
    /// </summary>
    long TimestampOf(int node);

    Task StartAsync(int node);

    Task StopAsync(int node);

    Task UntilAsync(Func<bool> holds, string what);

    /// <summary>Runs the cluster until the task completes.</summary>
    Task<T> EndOf<T>(Task<T> task);
}

/// <summary>An entry as received by a replica.</summary>
internal sealed record AppliedRecord(long Index, long Term, string Text, object? Context);

/// <summary>A replica that only records its entries.</summary>
internal sealed class RecordingApplier : ILogApplier
{
    private readonly Lock _recordsLock = new();
    private readonly List<AppliedRecord> _records = [];
    private readonly List<(bool IsBegin, long Term, long AtIndex)> _events = [];
    private long _appliedIndex;

    public long AppliedIndex => Volatile.Read(ref _appliedIndex);

    public AppliedRecord[] Records
    {
        get
        {
            lock (_recordsLock)
            {
                return [.. _records];
            }
        }
    }

    /// <summary>The start and end events of this node's terms as leader, each with the last applied index.</summary>
    public (bool IsBegin, long Term, long AtIndex)[] Events
    {
        get
        {
            lock (_recordsLock)
            {
                return [.. _events];
            }
        }
    }

    public string? ValidateEntry(long term, ReadOnlyMemory<byte> entry) => null;

    public void Apply(long index, long term, in ReadOnlySequence<byte> entry, object? context)
    {
        lock (_recordsLock)
        {
            _records.Add(new AppliedRecord(index, term, Encoding.UTF8.GetString(entry), context));
            Volatile.Write(ref _appliedIndex, index);
        }
    }

    public void Follow(IReplicatedLog log)
    {
        log.LeadershipAcquired += term => Note(true, term);
        log.LeadershipLost += term => Note(false, term);
    }

    private void Note(bool isBegin, long term)
    {
        lock (_recordsLock)
        {
            _events.Add((isBegin, term, _appliedIndex));
        }
    }
}
