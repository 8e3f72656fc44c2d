using System.Buffers.Binary;

namespace Sched.Engine;

/// <summary>
/// Hashes the content of a submission. A second submission with the same ID is a duplicate if the hashes match, and is
/// rejected if they differ. The low four bits of a hash hold the version of the field layout.
/// </summary>
public static class ContentHash
{
    /// <summary>The hash of a job with this due time and body.</summary>
    public delegate ulong JobHasher(long dueMs, ReadOnlySpan<byte> body);

    private const ulong Version = 1;
    private const int HeadBytes = 55;

    // This key need not be secret, because the hash is only used to compare content. Job IDs, which must resist
    // collision attacks, are hashed with the cluster's secret key instead.
    private static readonly HashKey Key = new(0x5363686564436f6eUL, 0x74656e7448617368UL);

    public static ulong Of(in NewJob job, string queue) => CreateHasher(in job, queue)(job.DueMs, job.Spec.Body.Span);

    /// <summary>Returns a hash function for jobs that match the given job except for due time and body.</summary>
    public static JobHasher CreateHasher(in NewJob job, string queue)
    {
        var policy = job.Spec.Policy ?? RunPolicy.Unset;
        var hasRare = HasRareOptions(in job);
        var head = new byte[hasRare ? HeadBytes + sizeof(ulong) : HeadBytes];
        head[8] = job.DueIsDelay ? (byte)1 : (byte)0;
        head[9] = job.Spec.Priority;
        head[10] = job.Spec.Policy is null ? (byte)0 : (byte)1;
        BinaryPrimitives.WriteInt32LittleEndian(head.AsSpan(11), policy.MaxAttempts);
        BinaryPrimitives.WriteInt64LittleEndian(head.AsSpan(15), policy.BackoffMs);
        BinaryPrimitives.WriteInt64LittleEndian(head.AsSpan(23), policy.BackoffMaxMs);
        BinaryPrimitives.WriteUInt64LittleEndian(head.AsSpan(31), Hash(System.Text.Encoding.UTF8.GetBytes(queue)));
        BinaryPrimitives.WriteUInt64LittleEndian(head.AsSpan(39), Hash(job.Spec.Key.Span));
        if (hasRare)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(head.AsSpan(HeadBytes), HashRareOptions(in job));
        }

        return (dueMs, body) =>
        {
            BinaryPrimitives.WriteInt64LittleEndian(head, dueMs);
            BinaryPrimitives.WriteUInt64LittleEndian(head.AsSpan(47), Hash(body));
            return (Hash(head) & ~0xFUL) | Version;
        };
    }

    /// <summary>
    /// Makes a job's hash differ between owners. Otherwise a caller could guess another caller's payload, and learn
    /// from the response whether its submission was a duplicate.
    /// </summary>
    /// <param name="owner">The submitter; 0 for all callers that may read every job.</param>
    /// <param name="hash">The hash of the job's content.</param>
    public static ulong WithOwner(long owner, ulong hash) => hash ^ ((ulong)owner << 4);

    /// <summary>
    /// Hashes a batch job. Only the type and queue are hashed, so re-adding the job with a different payload is treated
    /// as a duplicate.
    /// </summary>
    public static ulong OfBatchJob(string type, string queue) =>
        (Hash(System.Text.Encoding.UTF8.GetBytes($"{type}\0{queue}")) & ~0xFUL) | Version;

    /// <summary>
    /// Hashes a triggered run by its payload override alone, so that a retry is a duplicate even if the schedule has
    /// changed in between.
    /// </summary>
    /// <param name="payload">Null if the run has the schedule's payload.</param>
    public static ulong OfTrigger(byte[]? payload) => (payload is null ? 0 : Hash(payload) & ~0xFUL) | Version;

    /// <summary>Hashes a schedule: its job, policy and times.</summary>
    public static ulong Of(in ScheduleSpec schedule, string queue)
    {
        var rules = schedule.Rules;
        ReadOnlySpan<long> fields =
        [
            (long)Of(schedule.Job, queue), (long)Hash(schedule.Definition.Span), (long)rules.Overlap,
            rules.ConcurrentMax, (long)rules.Misfire, rules.MisfireThresholdMs, rules.WindowMs, rules.MissedMax,
            rules.MissedIntervalMs, rules.LateAfterMs, rules.JitterMs, rules.RunsMax, rules.PauseAfterFailures,
            rules.CatchesUp ? 1 : 0, rules.FixedDelayMs, schedule.BackfillAfterMs ?? -1,
            rules.MovesOccurrences ? 1 : 0, (long)Hash(System.Text.Encoding.UTF8.GetBytes(rules.Calendar ?? "")),
        ];
        Span<byte> bytes = stackalloc byte[fields.Length * sizeof(long)];
        for (var i = 0; i < fields.Length; i++)
        {
            BinaryPrimitives.WriteInt64LittleEndian(bytes[(i * sizeof(long))..], fields[i]);
        }

        return (Hash(bytes) & ~0xFUL) | Version;
    }

    // Whether the job sets any rarely used option. These options are hashed separately, so that most jobs avoid the
    // cost.
    private static bool HasRareOptions(in NewJob job) =>
        job.Spec.StartDeadlineMs != 0 || job.Spec.Unique is not null
        || !job.Spec.OnSuccess.IsEmpty || !job.Spec.OnDead.IsEmpty
        || job.Spec.Policy is { } policy
            && (policy.MaxAgeMs != 0 || policy.RunTimeoutMs != 0 || policy.IsAtMostOnce || !policy.Delays.IsEmpty);

    private static ulong HashRareOptions(in NewJob job)
    {
        var policy = job.Spec.Policy ?? RunPolicy.Unset;
        Span<byte> rare = stackalloc byte[51 + (sizeof(long) * (Limits.DelaysMax + 1))];
        BinaryPrimitives.WriteInt64LittleEndian(rare, policy.MaxAgeMs);
        BinaryPrimitives.WriteInt64LittleEndian(rare[8..], policy.RunTimeoutMs);
        BinaryPrimitives.WriteInt64LittleEndian(rare[16..], job.Spec.StartDeadlineMs);
        BinaryPrimitives.WriteUInt64LittleEndian(
            rare[24..], Hash(job.Spec.Unique is { } unique ? unique.Key.Span : []));
        BinaryPrimitives.WriteUInt64LittleEndian(rare[32..], Hash(job.Spec.OnSuccess.Span));
        BinaryPrimitives.WriteUInt64LittleEndian(rare[40..], Hash(job.Spec.OnDead.Span));
        rare[48] = (byte)policy.Delivery;
        rare[49] = (byte)(job.Spec.Unique?.Scope ?? 0);
        rare[50] = (byte)(job.Spec.Unique?.OnConflict ?? 0);
        var length = 51;
        foreach (var ms in policy.Delays.Ms)
        {
            BinaryPrimitives.WriteInt64LittleEndian(rare[length..], ms);
            length += sizeof(long);
        }

        // A higher version under an old ID must not be taken for a duplicate, because that would silently drop it. The
        // version is negated to distinguish it from a retry delay.
        if (job.Spec.Unique is { Version: not 0 and var version })
        {
            BinaryPrimitives.WriteInt64LittleEndian(rare[length..], -version);
            length += sizeof(long);
        }

        return Hash(rare[..length]);
    }

    public static ulong Hash(ReadOnlySpan<byte> bytes) => SipHash.Hash128(Key, bytes).Low;
}
