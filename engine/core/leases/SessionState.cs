namespace Sched.Engine;

/// <summary>A worker session. The rows of its leased runs form a linked list in fencing token order.</summary>
internal sealed class SessionState(uint number, SessionId id, uint namespaceNumber, uint[] queues)
{
    public uint Number { get; } = number;
    public SessionId Id { get; } = id;
    public uint NamespaceNumber { get; } = namespaceNumber;
    public uint[] QueueNumbers { get; } = queues;

    /// <summary>The session expires after this long without a keep-alive, in ms.</summary>
    public long TtlMs { get; set; }

    public long OpenedAtMs { get; set; }
    public string WorkerName { get; set; } = "";
    public string WorkerVersion { get; set; } = "";

    /// <summary>See <see cref="SessionView.CallerName"/>.</summary>
    public string CallerName { get; set; } = "";

    /// <summary>See <see cref="OpenSession.IsInOrder"/>.</summary>
    public bool HasStrictQueueOrder { get; set; }

    public int LeasedCount { get; set; }
    public long LeasedBytes { get; set; }

    /// <summary>Whether the session ever held a lease. If so, a job's history may refer to it.</summary>
    public bool HasHadLease { get; set; }

    /// <summary>Whether the session is expiring, which can take several log entries. It gets no new leases.</summary>
    public bool IsExpiring { get; set; }

    /// <summary>See <see cref="DrainSession"/>.</summary>
    public bool IsDrained { get; set; }

    /// <summary>
    /// Whether prefetching is suspended because the next run needs a free worker slot. Otherwise prefetched runs would
    /// take every slot as it frees up and starve that run.
    /// </summary>
    public bool IsPrefetchSuspended { get; set; }

    /// <summary>The next round-robin position in <see cref="QueueNumbers"/>.</summary>
    public int NextQueueIndex { get; set; }

    /// <summary>The row slot of the session's leased run with the lowest fencing token; -1 for none.</summary>
    public int FirstLeaseSlot { get; set; } = -1;

    public int LastLeaseSlot { get; set; } = -1;

    public WorkerQuarantine WorkerQuarantine { get; } = new(number);

    /// <summary>Serializes all fields except the constructor arguments.</summary>
    public void SerializeFields(ref SnapshotFields fields)
    {
        TtlMs = fields.Serialize(TtlMs);
        OpenedAtMs = fields.Serialize(OpenedAtMs);
        WorkerName = fields.Serialize(WorkerName);
        WorkerVersion = fields.Serialize(WorkerVersion);
        CallerName = fields.Serialize(CallerName);
        HasStrictQueueOrder = fields.Serialize(HasStrictQueueOrder);
        LeasedCount = fields.Serialize(LeasedCount);
        LeasedBytes = fields.Serialize(LeasedBytes);
        HasHadLease = fields.Serialize(HasHadLease);
        IsExpiring = fields.Serialize(IsExpiring);
        IsPrefetchSuspended = fields.Serialize(IsPrefetchSuspended);
        NextQueueIndex = fields.Serialize(NextQueueIndex);
        FirstLeaseSlot = fields.Serialize(FirstLeaseSlot);
        LastLeaseSlot = fields.Serialize(LastLeaseSlot);
        WorkerQuarantine.SerializeFields(ref fields);
        IsDrained = fields.Version >= 3 && fields.Serialize(IsDrained);
    }

    public SessionView ToView() => new(
        Number, Id, NamespaceNumber, QueueNumbers, TtlMs, WorkerName, LeasedCount, LeasedBytes)
    {
        IsExpiring = IsExpiring,
        IsDrained = IsDrained,
        OpenedAtMs = OpenedAtMs,
        WorkerVersion = WorkerVersion,
        CallerName = CallerName,
    };
}
