namespace Sched.Engine;

/// <summary>
/// A namespace's quotas. The maximum value means unlimited. In <see cref="PutNamespace"/>, 0 leaves a limit unchanged.
/// </summary>
/// <param name="Queues">Maximum number of queues.</param>
/// <param name="Schedules">Maximum number of schedules, including backfills and schedule sets.</param>
/// <param name="Jobs">Maximum number of live jobs.</param>
/// <param name="PayloadBytes">
/// Maximum total bytes of live jobs, batch follow-ups, schedule definitions and versions. Each job is rounded up to a
/// power of two, because tickets store only a size class.
/// </param>
/// <param name="SubmitsPerSecond">Maximum jobs submitted per second.</param>
/// <param name="KeyOverrides">
/// Maximum number of keys with an override, or with a pause by an operator or an application.
/// </param>
public readonly record struct NamespaceLimits(
    long Queues = 0, long Schedules = 0, long Jobs = 0, long PayloadBytes = 0, long SubmitsPerSecond = 0,
    long KeyOverrides = 0)
{
    public static NamespaceLimits Default { get; } = new(
        Limits.DefaultQueueQuota, Limits.DefaultScheduleQuota, Limits.MaxLiveJobs,
        Limits.MaxPayloadBytesPerNamespace, Limits.MaxJobsPerRatePeriod, Limits.DefaultKeyOverrideQuota);

    /// <summary>The maximum number of retained versions of unique keys and schedule names.</summary>
    public long MaxRetainedKeyVersions =>
        Jobs == Limits.MaxLiveJobs ? Limits.DefaultVersionQuota : Jobs * Limits.VersionQuotaPerJob;

    /// <summary>The number of retained batches from which only a schedule's run can open another batch.</summary>
    public long MaxRetainedBatches => Math.Min(
        Jobs * Limits.BatchQuotaPerJob, Math.Max(PayloadBytes / Limits.QuotaBytesPerBatch, Limits.BatchQuotaPerJob));

    public Rate SubmitRate => SubmitsPerSecond == Limits.MaxJobsPerRatePeriod
        ? default
        : new Rate((int)SubmitsPerSecond, 1_000, (int)SubmitsPerSecond);

    /// <summary>
    /// Returns these limits, with each zero replaced by the corresponding value from the given current limits.
    /// </summary>
    public NamespaceLimits WithDefaults(in NamespaceLimits current) => new(
        Queues == 0 ? current.Queues : Queues,
        Schedules == 0 ? current.Schedules : Schedules,
        Jobs == 0 ? current.Jobs : Jobs,
        PayloadBytes == 0 ? current.PayloadBytes : PayloadBytes,
        SubmitsPerSecond == 0 ? current.SubmitsPerSecond : SubmitsPerSecond,
        KeyOverrides == 0 ? current.KeyOverrides : KeyOverrides);

    /// <summary>Serializes the quotas of the first feature level. The others keep their values.</summary>
    internal NamespaceLimits Serialize(ref SnapshotFields fields) => new(
        fields.Serialize(Queues), fields.Serialize(Schedules), fields.Serialize(Jobs), fields.Serialize(PayloadBytes),
        fields.Serialize(SubmitsPerSecond), KeyOverrides);
}
