using Sched.Calendar;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;
using Sched.Server.Health;
using Sched.Server.Platform;
using Sched.Server.Settings;
using Sched.Server.Storage;
using Sched.Server.Tls;

namespace Sched.Server.Membership;

/// <summary>
/// Reads this node's copy of the cluster state, and changes it while the node is leader. Most RPCs need nothing else.
/// </summary>
internal sealed class Replica(LocalNode node, NodeStatus status)
{
    private readonly InstalledTimeZones _installedTimeZones = new();
    private long _epochUnixMs;

    public NodeSettings Settings { get; } = node.Settings;
    public TimeProvider Time { get; } = node.Time;
    public NodeStatus Status => status;
    public required SerialScheduler Scheduler { get; init; }

    /// <summary>The scheduler for calendar calculations, which can be slow. Defaults to the main scheduler.</summary>
    public SerialScheduler CalendarScheduler { get => field ?? Scheduler; init; }

    /// <summary>Times long polls and watch streams. Default: <see cref="Time"/>.</summary>
    public TimeProvider WaitTimeProvider { get => field ?? Time; init; }

    public required EngineHost Host { get; init; }

    /// <summary>Set once, after construction, because the runtime's dependencies read this replica.</summary>
    public LeaderRuntime Runtime
    {
        get => field ?? throw new InvalidOperationException("The replica's leader runtime is not set.");
        set;
    }

    public required IRecordReader RecordReader { get; init; }

    /// <summary>Keeps a queue's settings unchanged between a put's read and its write.</summary>
    public RequestLocks QueueLocks { get; } = new();

    /// <summary>Takes the cluster time. Returns null if the store fits in memory, so the disk is no limit.</summary>
    public Func<long, DiskReadEstimator?> CreateDiskReadEstimator { get; init; } = static _ => null;

    /// <summary>The keys for the secrets in the cluster state; null to store them unencrypted.</summary>
    public Keyring? Keyring { private get; init; }

    public SecretEncryptor Encryptor => Keyring?.Encryptor ?? new([]);

    /// <summary>This node's dashboard URL; empty if it does not serve one.</summary>
    public string DashboardUrl { get; init; } = "";

    /// <summary>The time zone data that the cluster uses now. Call this on the scheduler.</summary>
    public ZoneData TimeZones =>
        _installedTimeZones.GetZoneData(Host.Read(static engine => engine.SchedulePlanning.TimeZoneData));

    /// <summary>True when this node is the leader and its disk is responsive.</summary>
    public bool IsLeading => Runtime.IsLeading && !status.Disk.IsHung;

    /// <summary>The feature level of the next entries. A new leader knows it even before it serves.</summary>
    public int FeatureLevel => Math.Max(Runtime.FeatureLevel, Host.Read(static engine => engine.FeatureLevel));

    /// <summary>Why the cluster is currently rejecting a namespace's new work; null if it is not.</summary>
    /// <param name="ns">The namespace.</param>
    /// <param name="isForChildren">Whether the work is the children of a running job.</param>
    public ApiError? GetNewWorkRejection(string ns, bool isForChildren = false) => status.Alerts.SubmitRejectionError
        ?? (status.RejectedNamespaces.GetValueOrDefault(ns) is { } own && (own.StopsDerivedWork || !isForChildren)
            ? own.Error
            : null);

    /// <summary>True when this node has found a corrupt record in its store.</summary>
    public bool IsStoreCorrupt => status.Alerts.IsFiring(NodeAlerts.RecordCorrupt);

    /// <summary>
    /// Tells why a read of many records has omitted one, by reading that record alone. Returns null unless it is
    /// corrupt. Costs nothing on a healthy node, because the first read raises the alert.
    /// </summary>
    public async Task<CorruptRecordException?> FindCorruptionAsync(Func<IRecordReader, Task> readOne)
    {
        try
        {
            await (IsStoreCorrupt ? readOne(RecordReader) : Task.CompletedTask);
            return null;
        }
        catch (CorruptRecordException error)
        {
            return error;
        }
    }

    /// <summary>Scales limits to this node's memory. By default they have their full sizes.</summary>
    public MemoryBudget MemoryBudget { get; init; } = new(limitBytes: 0);

    public AdmissionController Admission { get; } = new(node.Time);

    public ResumeLimiter ResumeLimiter => field ??= new ResumeLimiter(Host, MemoryBudget);

    public ExpansionLimiter ExpansionLimiter => field ??= new ExpansionLimiter(MemoryBudget);

    /// <summary>Jobs that workers keep releasing or snoozing.</summary>
    public ReleasedJobTracker ReleasedJobs => field ??= new ReleasedJobTracker(Host, Time);

    /// <summary>
    /// Read this before authorizing a change: see <see cref="Restrictions.MaxAuthorizedSeq"/>.
    /// </summary>
    public long LastJobSeq => Host.Read(static engine => engine.Runs.LastSeq);

    /// <summary>
    /// Waits, without the request's seat, until this node has applied every write that was acknowledged before the
    /// request arrived. Call this on the scheduler. See <see cref="LeaderRuntime.ReadBarrierAsync"/>.
    /// </summary>
    public Task<long> ReadBarrierAsync(Caller caller, CancellationToken token)
    {
        var barrier = caller.MulticallBarrier is { } shared
            ? shared.Started ??= Runtime.ReadBarrierAsync(token)
            : Runtime.ReadBarrierAsync(token);
        return barrier.IsCompleted ? barrier : caller.Seat.WaitWithoutSeatAsync(barrier);
    }

    /// <summary>
    /// Proposes a request's command in its namespace's turn. The request holds no seat until the command is applied.
    /// Call this on the scheduler. See <see cref="LeaderRuntime.ProposeAsync"/> for the exceptions.
    /// </summary>
    public Task<AppliedCommand> ProposeAsync(Caller caller, Command command) =>
        caller.Seat.WaitWithoutSeatAsync(Runtime.ProposeAsync(caller.DisplayName, command, caller.Seat.CommandOwner));

    /// <summary>
    /// Like <see cref="ProposeAsync"/>, for the independent commands of one request. If only some of them fail, it
    /// throws <see cref="CommitUnknownException"/>, because any other error would imply that nothing has changed.
    /// </summary>
    public async Task<AppliedCommand[]> ProposeAllAsync(Caller caller, IEnumerable<Command> commands)
    {
        Task<AppliedCommand>[] proposals =
        [
            .. commands.Select(async each =>
                await Runtime.ProposeAsync(caller.DisplayName, each, caller.Seat.CommandOwner)),
        ];
        try
        {
            return await caller.Seat.WaitWithoutSeatAsync(Task.WhenAll(proposals));
        }
        catch (Exception error) when (error is NotLeaderException or OverloadedException && !Array.TrueForAll(
            proposals, static each => each.Exception?.InnerException is NotLeaderException or OverloadedException))
        {
            throw new CommitUnknownException();
        }
    }

    public NamespaceErrors CreateNamespaceErrors(string ns) =>
        new(ns, () => Host.Read(engine => engine.Namespaces.GetLimits(ns)));

    /// <summary>The epoch of cluster time, in Unix milliseconds. Call this on the scheduler.</summary>
    public async Task<long> GetEpochUnixMsAsync(CancellationToken token)
    {
        if (_epochUnixMs == 0)
        {
            // The barrier completes only after the cluster has been bootstrapped.
            await Runtime.ReadBarrierAsync(token);
            _epochUnixMs = Host.Read(static engine => engine.EpochUnixMs);
        }

        return _epochUnixMs;
    }
}
