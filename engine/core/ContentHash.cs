using System.Buffers.Binary;

namespace Sched.Engine;

/// <summary>
/// Hashes the content of a submission. A second submission with the same ID is a duplicate if the hashes match, and is
/// rejected if they differ. The low four bits of a hash hold the version of the field layout.
/// </summary>
public static class ContentHash
{
    /// <summary>The hash of a job with this due time, fairness key and body.</summary>
    public delegate ulong JobHasher(long dueMs, ReadOnlySpan<byte> key, ReadOnlySpan<byte> body);

    private const ulong LayoutVersion = 1;
    private const int HeaderBytes = 55;

    // This key need not be secret, because the hash is only used to compare content. Job IDs, which must resist
    // collision attacks, are hashed with the cluster's secret key instead.
    private static readonly HashKey FixedHashKey = new(0x5363686564436f6eUL, 0x74656e7448617368UL);
    private static readonly ulong EmptyHash = HashBytes([]);

    public static ulong Compute(in NewJob job, string queue) =>
        CreateJobHasher(in job, queue)(job.DueMs, job.Spec.Key.Span, job.Spec.Body.Span);

    /// <summary>Returns a hash function for jobs that match the given job except for due time, key and body.</summary>
    public static JobHasher CreateJobHasher(in NewJob job, string queue)
    {
        var policy = job.Spec.Policy ?? RunPolicy.Unset;
        var hasRareOptions = HasRareOptions(in job);
        var header = new byte[hasRareOptions ? HeaderBytes + sizeof(ulong) : HeaderBytes];
        header[8] = job.DueIsDelay ? (byte)1 : (byte)0;
        header[9] = job.Spec.Priority;
        header[10] = job.Spec.Policy is null ? (byte)0 : (byte)1;
        BinaryPrimitives.WriteInt32LittleEndian(header.AsSpan(11), policy.MaxAttempts);
        BinaryPrimitives.WriteInt64LittleEndian(header.AsSpan(15), policy.BackoffMs);
        BinaryPrimitives.WriteInt64LittleEndian(header.AsSpan(23), policy.BackoffMaxMs);
        BinaryPrimitives.WriteUInt64LittleEndian(
            header.AsSpan(31), HashBytes(System.Text.Encoding.UTF8.GetBytes(queue)));
        if (hasRareOptions)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(header.AsSpan(HeaderBytes), HashRareOptions(in job));
        }

        return (dueMs, key, body) =>
        {
            BinaryPrimitives.WriteInt64LittleEndian(header, dueMs);
            BinaryPrimitives.WriteUInt64LittleEndian(header.AsSpan(39), key.IsEmpty ? EmptyHash : HashBytes(key));
            BinaryPrimitives.WriteUInt64LittleEndian(header.AsSpan(47), HashBytes(body));
            return (HashBytes(header) & ~0xFUL) | LayoutVersion;
        };
    }

    /// <summary>
    /// Makes a job's hash differ between owners. Otherwise a caller could guess another caller's payload, and learn
    /// from the response whether its submission was a duplicate.
    /// </summary>
    /// <param name="owner">The submitter; 0 for all callers that may read every job.</param>
    /// <param name="hash">The hash of the job's content.</param>
    public static ulong MixInOwner(long owner, ulong hash) => hash ^ ((ulong)owner << 4);

    /// <summary>
    /// Hashes a batch job. Only the type and queue are hashed, so re-adding the job with a different payload is treated
    /// as a duplicate.
    /// </summary>
    public static ulong ComputeForBatchJob(string type, string queue) =>
        (HashBytes(System.Text.Encoding.UTF8.GetBytes($"{type}\0{queue}")) & ~0xFUL) | LayoutVersion;

    /// <summary>
    /// Hashes a triggered run by its payload override alone, so that a retry is a duplicate even if the schedule has
    /// changed in between.
    /// </summary>
    /// <param name="payload">Null if the run has the schedule's payload.</param>
    public static ulong ComputeForTrigger(byte[]? payload) =>
        (payload is null ? 0 : HashBytes(EncodedValue.GetIdentity(payload)) & ~0xFUL) | LayoutVersion;

    /// <summary>Hashes a schedule: its job, policy and times.</summary>
    public static ulong Compute(in ScheduleSpec schedule, string queue)
    {
        var schedulePolicy = schedule.Rules;
        ReadOnlySpan<long> fields =
        [
            (long)Compute(schedule.Job, queue), (long)HashBytes(schedule.Definition.Span), (long)schedulePolicy.Overlap,
            schedulePolicy.MaxConcurrent, (long)schedulePolicy.Misfire, schedulePolicy.MisfireThresholdMs,
            schedulePolicy.CatchUpWindowMs, schedulePolicy.MaxMissed, schedulePolicy.CatchUpIntervalMs,
            schedulePolicy.LateAfterMs, schedulePolicy.JitterMs, schedulePolicy.MaxRuns,
            schedulePolicy.PauseAfterFailures, schedulePolicy.CatchesUpOnResume ? 1 : 0, schedulePolicy.FixedDelayMs,
            schedule.BackfillAfterMs ?? -1, schedulePolicy.MovesOccurrences ? 1 : 0,
            (long)HashBytes(System.Text.Encoding.UTF8.GetBytes(schedulePolicy.CalendarName ?? "")),
        ];
        Span<byte> bytes = stackalloc byte[fields.Length * sizeof(long)];
        for (var i = 0; i < fields.Length; i++)
        {
            BinaryPrimitives.WriteInt64LittleEndian(bytes[(i * sizeof(long))..], fields[i]);
        }

        return (HashBytes(bytes) & ~0xFUL) | LayoutVersion;
    }

    // Whether the job sets any rarely used option. These options are hashed separately, so that most jobs avoid the
    // cost.
    private static bool HasRareOptions(in NewJob job) =>
        job.Spec.StartDeadlineMs != 0 || job.Spec.Unique is not null
        || !job.Spec.OnSuccess.IsEmpty || !job.Spec.OnDead.IsEmpty || !job.Spec.After.IsEmpty
        || job.Spec.Policy is { } policy
            && (policy.MaxAgeMs != 0 || policy.RunTimeoutMs != 0 || policy.IsAtMostOnce || !policy.Delays.IsEmpty);

    private static ulong HashRareOptions(in NewJob job)
    {
        var policy = job.Spec.Policy ?? RunPolicy.Unset;
        Span<byte> buffer = stackalloc byte[51 + (sizeof(long) * (Limits.MaxRetryDelayCount + 1))];
        BinaryPrimitives.WriteInt64LittleEndian(buffer, policy.MaxAgeMs);
        BinaryPrimitives.WriteInt64LittleEndian(buffer[8..], policy.RunTimeoutMs);
        BinaryPrimitives.WriteInt64LittleEndian(buffer[16..], job.Spec.StartDeadlineMs);
        BinaryPrimitives.WriteUInt64LittleEndian(
            buffer[24..], HashBytes(job.Spec.Unique is { } unique ? unique.Key.Span : []));
        BinaryPrimitives.WriteUInt64LittleEndian(buffer[32..], HashBytes(job.Spec.OnSuccess.Span));
        BinaryPrimitives.WriteUInt64LittleEndian(buffer[40..], HashBytes(job.Spec.OnDead.Span));
        buffer[48] = (byte)policy.Delivery;
        buffer[49] = (byte)(job.Spec.Unique?.Scope ?? 0);
        buffer[50] = (byte)(job.Spec.Unique?.OnConflict ?? 0);
        var length = 51;
        foreach (var ms in policy.Delays.DelaysMs)
        {
            BinaryPrimitives.WriteInt64LittleEndian(buffer[length..], ms);
            length += sizeof(long);
        }

        // A higher version under an old ID must not be taken for a duplicate, because that would silently drop it. The
        // version is negated to distinguish it from a retry delay.
        if (job.Spec.Unique is { Version: not 0 and var version })
        {
            BinaryPrimitives.WriteInt64LittleEndian(buffer[length..], -version);
            length += sizeof(long);
        }

        var hash = HashBytes(buffer[..length]);
        return job.Spec.After.IsEmpty ? hash : HashMixer.Combine(hash, HashBytes(job.Spec.After.Span));
    }

    public static ulong HashBytes(ReadOnlySpan<byte> bytes) => SipHash.Hash128(FixedHashKey, bytes).Low;
}
