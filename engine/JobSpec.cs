using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// What a job does and how it is treated. It is the same in a submit, in the job's record, and in a schedule.
/// </summary>
public readonly record struct JobSpec
{
    /// <summary>0 is the most urgent, 7 the least.</summary>
    public byte Priority { get; init; }

    /// <summary>Null if the queue's defaults hold.</summary>
    public RunPolicy? Policy { get; init; }

    /// <summary>Unit of fair share and of limits inside the queue; empty for none.</summary>
    public ReadOnlyMemory<byte> Key { get; init; }

    /// <summary>How long after its due the job may still start, in ms; 0 for any time.</summary>
    public long StartDeadlineMs { get; init; }

    /// <summary>Null if several live jobs may do the same.</summary>
    public UniqueRule? Unique { get; init; }

    /// <summary>Template of the job that follows a success; empty for none. The engine never reads it.</summary>
    public ReadOnlyMemory<byte> OnSuccess { get; init; }

    /// <summary>Template of the job that follows if this one is dead; empty for none.</summary>
    public ReadOnlyMemory<byte> OnDead { get; init; }

    /// <summary>Type, headers, labels and payload as one opaque blob. The engine never reads it.</summary>
    public ReadOnlyMemory<byte> Body { get; init; }

    /// <summary>Whether a ticket can hold everything that the engine must know about the run.</summary>
    public bool IsPlain =>
        Policy is null && Unique is null && Key.IsEmpty && StartDeadlineMs == 0 && OnSuccess.IsEmpty && OnDead.IsEmpty;

    /// <summary>Memory of all its texts.</summary>
    public int Bytes => Key.Length + (Unique?.Key.Length ?? 0) + OnSuccess.Length + OnDead.Length + Body.Length;

    /// <summary>Bytes of the body that are not in <see cref="Body"/>, in a job of a <see cref="JobBlock"/>.</summary>
    internal int BodyBytesLeft { get; init; }

    /// <summary>⌈log₂ of the job's bytes⌉, including its follow-ups, which are stored and read with it.</summary>
    internal int SizeClass => Ticket.SizeClassOf(Bytes + BodyBytesLeft);

    /// <summary>The same with memory of its own, if this one refers to a larger buffer.</summary>
    public JobSpec Copy() => this with
    {
        Key = Key.ToArray(),
        Unique = Unique is { } unique ? unique with { Key = unique.Key.ToArray() } : null,
        OnSuccess = OnSuccess.ToArray(),
        OnDead = OnDead.ToArray(),
        Body = Body.ToArray(),
    };
}
