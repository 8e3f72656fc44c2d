namespace Sched.Engine;

/// <summary>
/// Saves the state of a leased run, which every later attempt receives, and optionally suspends the run. The result has
/// no items. Its <see cref="Result.ReturnValue"/> is 1 if the run was asked to stop, and otherwise 0.
/// </summary>
/// <remarks>
/// A first save or a suspension must be admitted, which is the last check. Otherwise the result is
/// <see cref="ResultCode.WaitsForCapacity"/>: the lease ends, and the run waits, or is cancelled if it was asked to
/// stop. While it waits, a save with that lease gets the same result.
/// </remarks>
/// <param name="Lease">The lease, which must not have ended.</param>
/// <param name="Number">Orders the saves of one lease, from 1. A retry repeats its number.</param>
/// <param name="State">Opaque to the engine; at most <see cref="Limits.MaxSavedStateBytes"/>.</param>
/// <param name="Step">The current step, for display; at most <see cref="Limits.MaxNameChars"/>.</param>
public sealed record SaveState(LeaseRef Lease, long Number, ReadOnlyMemory<byte> State, string Step) : Command
{
    /// <summary>If set, the save also ends the lease, and the run waits without using an attempt.</summary>
    public Suspension? Suspension { get; init; }

    /// <summary>Otherwise, a save that changes the state's bytes and does not suspend the run is progress.</summary>
    public bool WithoutProgress { get; init; }

    public ResumeLimits ResumeLimits { get; init; } = ResumeLimits.Default;

    public override int MinFeatureLevel => FeatureLevels.Version1;

    internal override Result Apply(JobEngine engine) => engine.SaveHandler.Save(this);

    internal override void ExpandLeaseBlocks(LeaseTable leases) => leases.CreateRunRows(Lease);

    internal override void Prefetch(RecordPrefetcher prefetcher) =>
        prefetcher.RequestTargets(Suspension?.Targets ?? []);
}

/// <summary>What a suspended run waits for.</summary>
/// <param name="Targets">1 to <see cref="Limits.MaxWaitTargets"/> jobs and batches, jobs first.</param>
/// <param name="TimeoutMs">
/// When the run starts again at the latest, from <see cref="Limits.MinSuspensionMs"/> to
/// <see cref="Limits.MaxSuspensionMs"/>.
/// </param>
public sealed record Suspension(WaitTarget[] Targets, long TimeoutMs)
{
    /// <summary>
    /// When the run starts again at the earliest, from <see cref="Limits.MinSuspensionMs"/> to the timeout. The leader
    /// raises it while cluster time lags.
    /// </summary>
    public long MinMs { get; init; } = Limits.MinSuspensionMs;
}
