namespace Sched.Engine;

/// <summary>
/// Admits a group of a leased run's children, and suspends the run once they all exist. The children arrive in between,
/// in <see cref="SubmitJobs"/> commands: see <see cref="ChildRef"/>. The command is idempotent, and its result has no
/// items.
/// </summary>
/// <remarks>
/// The first case that applies decides the result:
/// <list type="number">
/// <item>A field is out of range: <see cref="ResultCode.OutOfBounds"/>.</item>
/// <item>The lease has ended: <see cref="ResultCode.Suspended"/> if it was the run's last lease and the run still has a
/// <see cref="FamilyWait"/>, and otherwise <see cref="ResultCode.LeaseLost"/>.</item>
/// <item>The run has one attempt: <see cref="ResultCode.SingleAttempt"/>.</item>
/// <item>The group has another count or hash: <see cref="ResultCode.ChildrenChanged"/>.</item>
/// <item>The group has finished: <see cref="ResultCode.Done"/>, with its count.</item>
/// <item>The group does not exist, and the action is Resume or ReportUncaught: <see cref="ResultCode.GroupNotFound"/>.
/// </item>
/// <item>The action is ReportUncaught: <see cref="ResultCode.InvalidState"/>.</item>
/// <item>The run or an ancestor is being cancelled: the run is cancelled. <see cref="ResultCode.Suspended"/>, with 1.
/// </item>
/// <item>All children exist: the run waits for them. <see cref="ResultCode.Suspended"/>.</item>
/// <item>The action is RetryLater: the run waits for its next try. <see cref="ResultCode.Suspended"/>.</item>
/// <item>A new group is too large: <see cref="ResultCode.FamilyTooLarge"/>, with the first <see cref="FamilyLimit"/>
/// that it exceeds.</item>
/// <item>The missing children have no reservation and are not admitted: the run waits for capacity.
/// <see cref="ResultCode.Suspended"/>.</item>
/// <item>The group is empty, and so finishes at once: <see cref="ResultCode.Done"/>.</item>
/// <item>Otherwise <see cref="ResultCode.ChildrenMissing"/>, with the index of the next child.</item>
/// </list>
/// </remarks>
/// <param name="Lease">The parent's lease.</param>
/// <param name="Name">The group's name: 1 to <see cref="Limits.MaxNameChars"/> characters.</param>
/// <param name="Count">The group's size: 0 to <see cref="Limits.MaxChildrenPerGroup"/>.</param>
/// <param name="Hash">
/// Opaque to the engine: a hash of at most <see cref="MaxHashBytes"/>, and from feature level 3 a fingerprint of at
/// most <see cref="MaxFingerprintBytes"/> after it.
/// </param>
/// <param name="Action">What the worker asks for.</param>
public sealed record RunChildren(
    LeaseRef Lease, string Name, int Count, ReadOnlyMemory<byte> Hash, ChildrenAction Action) : Command
{
    public const int MaxHashBytes = 32;
    public const int MaxFingerprintBytes = 385;

    /// <summary>
    /// The sum of <see cref="GetQuotaBytes"/> over all children, up to
    /// <see cref="Limits.MaxPayloadBytesPerNamespace"/>. It is ignored if the group exists.
    /// </summary>
    public long QuotaBytes { get; init; }

    public ResumeLimits ResumeLimits { get; init; } = ResumeLimits.Default;

    public override int MinFeatureLevel =>
        Hash.Length > MaxHashBytes ? FeatureLevels.Version1Rc3 : FeatureLevels.Version1;

    /// <summary>
    /// The most that a child adds to the byte quota: its size class, its result and its dependencies.
    /// </summary>
    /// <param name="child">The child's content.</param>
    /// <param name="dependencyCount">The number of jobs and batches in its <see cref="JobSpec.After"/>.</param>
    public static long GetQuotaBytes(in JobSpec child, int dependencyCount) =>
        (1L << child.SizeBytesLog2) + Limits.MaxInlineResultBytes
        + ((long)dependencyCount * (Limits.QuotaBytesPerWaitTarget + Limits.MaxInlineResultBytes));

    internal override Result Apply(JobEngine engine) => engine.ChildrenHandler.Run(this);

    internal override void ExpandLeaseBlocks(LeaseTable leases) => leases.CreateRunRows(Lease);
}

/// <summary>What a <see cref="RunChildren"/> command asks for. The values are persisted.</summary>
public enum ChildrenAction : byte
{
    /// <summary>Continues the group, and creates it if necessary.</summary>
    Start = 1,

    /// <summary>Continues the group only if it exists.</summary>
    Resume = 2,

    /// <summary>
    /// Reports that the handler has not caught the failure of a finished group, so that a requeue reopens it. From
    /// feature level 3, a requeue needs no report.
    /// </summary>
    ReportUncaught = 3,

    /// <summary>
    /// The cluster cannot accept children now. The run starts again after <see cref="Limits.MinChildRetryMs"/>, which
    /// doubles up to <see cref="Limits.MaxChildRetryMs"/> until the run makes progress. No group is created.
    /// </summary>
    RetryLater = 4,
}

/// <summary>A limit that rejects a group, or for which a job waits. The values are in the digest.</summary>
public enum FamilyLimit : byte
{
    None = 0,

    /// <summary><see cref="Limits.MaxFamilyDepth"/>.</summary>
    Depth = 1,

    /// <summary><see cref="Limits.MaxGroupsPerJob"/>.</summary>
    Groups = 2,

    /// <summary><see cref="Limits.MaxChildrenPerJob"/>.</summary>
    Children = 3,

    /// <summary>The namespace's job quota.</summary>
    Jobs = 4,

    /// <summary>The namespace's byte quota.</summary>
    Bytes = 5,

    /// <summary>The namespace's share of <see cref="ResumeLimits.SavedStates"/>.</summary>
    SavedStates = 6,

    /// <summary>The namespace's share of <see cref="ResumeLimits.WaitReferences"/>.</summary>
    WaitReferences = 7,

    /// <summary>The namespace's share of <see cref="Limits.MaxLiveJobs"/>, which not even precedence exceeds.</summary>
    ClusterJobs = 8,
}
