using Sched.Wheel;

namespace Sched.Engine;

/// <summary>A job's content and options. Shared by submissions, job records and schedules.</summary>
public readonly record struct JobSpec
{
    /// <summary>0 is the most urgent, 7 the least.</summary>
    public byte Priority { get; init; }

    /// <summary>Null to use the queue's defaults.</summary>
    public RunPolicy? Policy { get; init; }

    /// <summary>The fairness key, for fair scheduling and per-key limits; empty for none.</summary>
    public ReadOnlyMemory<byte> Key { get; init; }

    /// <summary>How long after its due time the job may still start, in ms; 0 for no limit.</summary>
    public long StartDeadlineMs { get; init; }

    /// <summary>Null if the job is not unique.</summary>
    public UniqueRule? Unique { get; init; }

    /// <summary>Template of the on-success follow-up; empty for none. Opaque to the engine.</summary>
    public ReadOnlyMemory<byte> OnSuccess { get; init; }

    /// <summary>Template of the on-dead follow-up; empty for none.</summary>
    public ReadOnlyMemory<byte> OnDead { get; init; }

    /// <summary>
    /// The job's dependencies as the client named them; empty for none. Opaque to the engine, which uses
    /// <see cref="NewJob.Dependencies"/>.
    /// </summary>
    public ReadOnlyMemory<byte> After { get; init; }

    /// <summary>Type, headers, labels and payload as one opaque blob. The engine never reads it.</summary>
    public ReadOnlyMemory<byte> Body { get; init; }

    /// <summary>Whether the job uses no options beyond those that fit in a ticket.</summary>
    public bool HasOnlyBasicOptions =>
        Policy is null && Unique is null && Key.IsEmpty && StartDeadlineMs == 0 && OnSuccess.IsEmpty && OnDead.IsEmpty
        && After.IsEmpty;

    /// <summary>Total size of the variable-length fields.</summary>
    public int VariableFieldBytes =>
        Key.Length + (Unique?.Key.Length ?? 0) + OnSuccess.Length + OnDead.Length + After.Length + Body.Length;

    /// <summary>
    /// The job's bytes that this value omits: those in its <see cref="JobBlock"/>, or those that
    /// <see cref="WithoutPayload"/> has removed.
    /// </summary>
    internal int ExternalBodyBytes { get; init; }

    /// <summary>The job's size as submitted.</summary>
    internal int SizeBytes => VariableFieldBytes + ExternalBodyBytes;

    /// <summary>
    /// The base-2 logarithm of the job's size in bytes, rounded up. The size includes the follow-up templates, because
    /// they are stored and read with the job.
    /// </summary>
    public int SizeBytesLog2 => Ticket.SizeClassOf(SizeBytes);

    /// <summary>
    /// Removes the opaque fields, but keeps the job's size, and the first byte of each field whose presence matters.
    /// </summary>
    internal JobSpec WithoutPayload()
    {
        var kept =
            this with { OnSuccess = Mark(OnSuccess), OnDead = Mark(OnDead), After = Mark(After), Body = default };
        return kept with { ExternalBodyBytes = SizeBytes - kept.VariableFieldBytes };

        static ReadOnlyMemory<byte> Mark(ReadOnlyMemory<byte> bytes) => bytes[..Math.Min(1, bytes.Length)];
    }

    /// <summary>A deep copy, so that a larger shared buffer is not kept alive.</summary>
    public JobSpec DeepCopy() => this with
    {
        Key = Key.ToArray(),
        Unique = Unique is { } unique ? unique with { Key = unique.Key.ToArray() } : null,
        OnSuccess = OnSuccess.ToArray(),
        OnDead = OnDead.ToArray(),
        After = After.ToArray(),
        Body = Body.ToArray(),
    };
}
