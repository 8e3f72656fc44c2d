namespace Sched.Sdk;

/// <summary>The limits and pauses of one fairness key in one queue.</summary>
/// <param name="message">The response message. Do not modify it afterwards.</param>
public sealed class KeySettings(V1.KeySettings message)
{
    /// <summary>The raw protobuf message, including fields unknown to this version.</summary>
    public V1.KeySettings Proto { get; } = message;

    /// <summary>The queue's name.</summary>
    public string Queue => Proto.Queue;

    /// <summary>The fairness key.</summary>
    public string Key => Proto.Key;

    /// <summary>The key's override; null if it has none.</summary>
    public KeyLimits? Override => Proto.Override is { } limits ? Messages.ToKeyLimits(limits) : null;

    /// <summary>The override, completed from the queue's per-key limits. A null limit means unlimited.</summary>
    public KeyLimits EffectiveLimits => Messages.ToKeyLimits(Proto.EffectiveLimits ?? new V1.KeyLimits());

    /// <summary>The pauses of the key, then the pauses of its queue.</summary>
    public IReadOnlyList<PauseInfo> Pauses => Messages.ToPauses(Proto.Pauses);

    /// <summary>True if the key or its queue is paused.</summary>
    public bool IsPaused => Proto.Pauses.Count > 0;
}
