namespace Sched.Engine;

/// <summary>A worker session. The rows of its leased runs form a linked list in fencing token order.</summary>
internal sealed class SessionState(uint number, SessionId id, uint namespaceNumber, uint[] queues)
{
    public uint Number { get; } = number;
    public SessionId Id { get; } = id;
    public uint Namespace { get; } = namespaceNumber;
    public uint[] Queues { get; } = queues;

    /// <summary>The session expires after this long without a keep-alive, in ms.</summary>
    public long TtlMs { get; set; }

    public long OpenedMs { get; set; }
    public string WorkerName { get; set; } = "";
    public string WorkerVersion { get; set; } = "";

    /// <summary>See <see cref="SessionView.Client"/>.</summary>
    public string Client { get; set; } = "";

    /// <summary>See <see cref="OpenSession.IsInOrder"/>.</summary>
    public bool IsInOrder { get; set; }

    public int Leased { get; set; }
    public long LeasedBytes { get; set; }

    /// <summary>Whether the session ever held a lease. If so, a job's history may refer to it.</summary>
    public bool HasHadLease { get; set; }

    /// <summary>Whether the session is expiring, which can take several log entries. It gets no new leases.</summary>
    public bool IsExpiring { get; set; }

    /// <summary>
    /// Whether prefetching is suspended because the next run needs a free worker slot. Otherwise prefetched runs would
    /// take every slot as it frees up and starve that run.
    /// </summary>
    public bool IsSlotsOnly { get; set; }

    /// <summary>The next round-robin position in <see cref="Queues"/>.</summary>
    public int Turn { get; set; }

    /// <summary>The row slot of the session's leased run with the lowest fencing token; -1 for none.</summary>
    public int FirstLease { get; set; } = -1;

    public int LastLease { get; set; } = -1;

    public WorkerQuarantine WorkerQuarantine { get; } = new(number);

    /// <summary>Serializes all fields except the constructor arguments.</summary>
    public void SerializeFields(ref SnapshotFields fields)
    {
        TtlMs = fields.Serialize(TtlMs);
        OpenedMs = fields.Serialize(OpenedMs);
        WorkerName = fields.Serialize(WorkerName);
        WorkerVersion = fields.Serialize(WorkerVersion);
        Client = fields.Serialize(Client);
        IsInOrder = fields.Serialize(IsInOrder);
        Leased = fields.Serialize(Leased);
        LeasedBytes = fields.Serialize(LeasedBytes);
        HasHadLease = fields.Serialize(HasHadLease);
        IsExpiring = fields.Serialize(IsExpiring);
        IsSlotsOnly = fields.Serialize(IsSlotsOnly);
        Turn = fields.Serialize(Turn);
        FirstLease = fields.Serialize(FirstLease);
        LastLease = fields.Serialize(LastLease);
        WorkerQuarantine.SerializeFields(ref fields);
    }

    public SessionView ToView() => new(
        Number, Id, Namespace, Queues, TtlMs, WorkerName, Leased, LeasedBytes)
    {
        IsExpiring = IsExpiring,
        OpenedMs = OpenedMs,
        WorkerVersion = WorkerVersion,
        Client = Client,
    };
}
