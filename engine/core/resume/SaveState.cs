namespace Sched.Engine;

/// <summary>
/// Saves the progress of a leased run, which every later attempt receives, and optionally suspends the run. The result
/// has no items. Its <see cref="Result.ReturnValue"/> is 1 if the run was asked to stop, and otherwise 0.
/// </summary>
/// <remarks>
/// A first save or a suspension must be admitted, which is the last check. Otherwise the result is
/// <see cref="ResultCode.WaitsForCapacity"/>: the lease ends, and the run waits, or is cancelled if it was asked to
/// stop. While it waits, a save with that lease gets the same result.
/// </remarks>
/// <param name="Lease">The lease, which must not have ended.</param>
/// <param name="Number">Orders the saves of one lease, from 1. A retry repeats its number.</param>
/// <param name="Step">The current step; at most <see cref="Limits.MaxNameChars"/>.</param>
public abstract record SaveCommand(LeaseRef Lease, long Number, string Step) : Command
{
    /// <summary>If set, the save also ends the lease, and the run waits without using an attempt.</summary>
    public Suspension? Suspension { get; init; }

    public ResumeLimits ResumeLimits { get; init; } = ResumeLimits.Default;

    /// <summary>Whether a result of this command means that it has ended the lease.</summary>
    public abstract bool EndsLease(ResultCode code);

    internal override Result Apply(JobEngine engine) => engine.SaveHandler.Save(this);

    internal override void ExpandLeaseBlocks(LeaseTable leases) => leases.CreateRunRows(Lease);

    internal override void Prefetch(RecordPrefetcher prefetcher) =>
        prefetcher.RequestTargets(Suspension?.Targets ?? []);
}

/// <summary>Replaces a run's raw state.</summary>
/// <param name="State">Opaque to the engine; at most <see cref="Limits.MaxSavedStateBytes"/>.</param>
public sealed record SaveState(LeaseRef Lease, long Number, ReadOnlyMemory<byte> State, string Step)
    : SaveCommand(Lease, Number, Step)
{
    /// <summary>Otherwise, a save that changes the state's bytes and does not suspend the run is progress.</summary>
    public bool WithoutProgress { get; init; }

    public override int MinFeatureLevel => FeatureLevels.Version1;

    public override bool EndsLease(ResultCode code) => code == ResultCode.WaitsForCapacity
        || (Suspension is not null && code is ResultCode.Done or ResultCode.Duplicate);
}

/// <summary>
/// Saves one step of a run. The result is <see cref="ResultCode.Suspended"/> if that has suspended the run. A wait for
/// a signal does not suspend a run that has the signal, or has waited for it before.
/// </summary>
/// <param name="Step">The step's name. If it is empty, the command only records that the run has begun.</param>
/// <param name="Status">
/// A waiting step has a suspension with targets, or none if it only saves its cursor. A wait for a signal needs one
/// without targets. A finished step may have one without targets, which is a sleep.
/// </param>
/// <param name="Value">Opaque to the engine; at most <see cref="Limits.MaxValueBytes"/>.</param>
public sealed record SaveStep(LeaseRef Lease, long Number, string Step, StepStatus Status, ReadOnlyMemory<byte> Value)
    : SaveCommand(Lease, Number, Step)
{
    public override int MinFeatureLevel => FeatureLevels.Version1Rc3;

    public override bool EndsLease(ResultCode code) => code is ResultCode.WaitsForCapacity or ResultCode.Suspended;
}

/// <summary>
/// Ends a lease before its next step, because space is short. The run starts again like a parent after
/// <see cref="ChildrenAction.RetryLater"/>. The result is that of a save that was not admitted.
/// </summary>
public sealed record DeferRun(LeaseRef Lease) : Command
{
    public override int MinFeatureLevel => FeatureLevels.Version1Rc3;

    internal override Result Apply(JobEngine engine) => engine.SaveHandler.Defer(Lease);

    internal override void ExpandLeaseBlocks(LeaseTable leases) => leases.CreateRunRows(Lease);
}

/// <summary>What a suspended run waits for.</summary>
/// <param name="Targets">
/// Up to <see cref="Limits.MaxWaitTargets"/> jobs and batches, jobs first. None for a sleep or a wait for a signal.
/// </param>
/// <param name="TimeoutMs">
/// When the run starts again at the latest, from <see cref="Limits.MinSuspensionMs"/> to <see cref="MaxTimeoutMs"/>.
/// </param>
public sealed record Suspension(WaitTarget[] Targets, long TimeoutMs)
{
    /// <summary>The timeout that never comes.</summary>
    public const long Forever = Limits.MaxDueMs + 1;

    /// <summary>
    /// When targets can start the run again at the earliest, from <see cref="Limits.MinSuspensionMs"/> to the timeout.
    /// The leader raises it while cluster time lags.
    /// </summary>
    public long MinMs { get; init; } = Limits.MinSuspensionMs;

    /// <summary>A wait for other jobs must end, because it may be part of a cycle.</summary>
    public long MaxTimeoutMs => Targets.Length > 0 ? Limits.MaxSuspensionMs : Forever;
}
