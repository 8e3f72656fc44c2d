namespace Sched.Engine;

/// <summary>
/// A command in a log entry. It is decoded once, is immutable, and points into the entry's buffer. All times are in ms
/// since the cluster epoch.
/// </summary>
/// <remarks>
/// A command's record is its only definition in the engine. <c>CommandDefinitionTests</c> and <c>AuditTests</c> fail
/// for a new command until they confirm which defaults it keeps.
/// </remarks>
public abstract record Command
{
    public Restrictions Restrictions { get; init; }

    /// <summary>Whether a restored cluster rejects the command until an operator resumes the cluster.</summary>
    internal virtual bool IsRejectedWhilePaused => false;

    /// <summary>
    /// The lowest feature level at which every node can decode and apply the command. The leader proposes no command
    /// above the cluster's level.
    /// </summary>
    public virtual int MinFeatureLevel => FeatureLevels.Initial;

    /// <summary>The number of items that the command can be split into if it is too large for one log entry.</summary>
    public virtual int CountItems() => 1;

    /// <summary>Copies the command with only the items in the given range.</summary>
    public virtual Command Slice(Range range) =>
        throw new NotSupportedException($"{GetType().Name} cannot be split.");

    /// <summary>Checks the command's rules and changes the state, usually by calling a handler.</summary>
    internal abstract Result Apply(JobEngine engine);

    /// <summary>Expands compact lease blocks into one row per run, if the command may access single leases.</summary>
    internal virtual void ExpandLeaseBlocks(LeaseTable leases)
    {
    }

    /// <summary>Requests the names, outcomes and attempts that <see cref="Apply"/> reads from the store.</summary>
    internal virtual void Prefetch(RecordPrefetcher prefetcher)
    {
    }

    /// <summary>
    /// Requests the jobs that the records from <see cref="Prefetch"/> lead to. The entry's read budget may not cover
    /// them all, so a command that requests jobs for several items must support <see cref="TakeItems"/>.
    /// </summary>
    internal virtual void PrefetchJobs(RecordPrefetcher prefetcher)
    {
    }

    /// <summary>The command to apply if only the jobs of its first items were read.</summary>
    internal virtual Command TakeItems(int count) => Slice(..count);

    /// <summary>
    /// The current values of the settings that the command changes; null if there are none or its target does not
    /// exist. A command with settings is audited only if a value changes.
    /// </summary>
    internal virtual AuditSetting[]? CaptureSettings(AuditSettings settings) => null;

    /// <summary>The audit event of a command that succeeded; null if it is not audited.</summary>
    /// <param name="result">The command's result.</param>
    /// <param name="before">The settings before the command.</param>
    internal virtual AuditRow? CreateAuditRow(Result result, AuditSetting[]? before) => null;

    /// <summary>
    /// Sorts the queue indexes that a slice uses, without duplicates. A slice carries only those queues' names, because
    /// the full list may be larger than a log entry.
    /// </summary>
    private protected static int[] DistinctQueues(IEnumerable<int> queues) => [.. queues.Distinct().Order()];
}
