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
    /// The job's parents as the client named them; empty for none. Opaque to the engine, which uses
    /// <see cref="NewJob.Parents"/>.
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
    /// For a job in a <see cref="JobBlock"/>, the number of body bytes stored outside <see cref="Body"/>.
    /// </summary>
    internal int ExternalBodyBytes { get; init; }

    /// <summary>
    /// The base-2 logarithm of the job's size in bytes, rounded up. The size includes the follow-up templates, because
    /// they are stored and read with the job.
    /// </summary>
    internal int SizeBytesLog2 => Ticket.SizeClassOf(VariableFieldBytes + ExternalBodyBytes);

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
