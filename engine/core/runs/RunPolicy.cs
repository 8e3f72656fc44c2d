using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// A run's retry, timeout and delivery policy. All times are in ms. Zero values are inherited from the queue.
/// </summary>
/// <param name="MaxAttempts">The attempt limit.</param>
/// <param name="BackoffMs">
/// The delay after the first failure, doubled for each attempt. 0 uses <see cref="Delays"/> or the default delays.
/// </param>
/// <param name="BackoffMaxMs">The maximum delay.</param>
public sealed record RunPolicy(int MaxAttempts, long BackoffMs, long BackoffMaxMs)
{
    /// <summary>The value of <see cref="RunTimeoutMs"/> for no run timeout. Such a lease has no deadline.</summary>
    public const long NoTimeoutMs = Ticket.MaxDue;

    /// <summary>Inherits everything from the queue.</summary>
    public static RunPolicy Unset { get; } = new(0, 0, 0);

    /// <summary>The policy used if neither the job nor its queue sets one.</summary>
    public static RunPolicy Default { get; } =
        new(Limits.DefaultMaxAttempts, 0, 0) { RunTimeoutMs = NoTimeoutMs };

    /// <summary>
    /// The retry delays after the first failure, the second, and so on; empty for exponential backoff.
    /// </summary>
    public RetryDelays Delays { get; init; }

    /// <summary>How long after its first due time a run may start another attempt; 0 for no limit.</summary>
    public long MaxAgeMs { get; init; }

    /// <summary>How long a handler may run; <see cref="NoTimeoutMs"/> for no limit.</summary>
    public long RunTimeoutMs { get; init; }

    /// <summary>
    /// The delivery guarantee. It is never inherited from the queue, because the submitting code depends on it.
    /// </summary>
    public Delivery Delivery { get; init; }

    /// <summary>Whether neither the job nor its queue has a retry policy.</summary>
    public bool HasDefaultRetries =>
        MaxAttempts == Limits.DefaultMaxAttempts && BackoffMs == 0 && Delays.IsEmpty && MaxAgeMs == 0;

    public bool IsAtMostOnce => Delivery == Delivery.AtMostOnce;

    /// <summary>The effective attempt limit. An at-most-once run always has one attempt.</summary>
    public int EffectiveMaxAttempts => IsAtMostOnce ? 1 : MaxAttempts;

    /// <summary>Whether the policy has delays or a backoff. They exclude each other, so they are one setting.</summary>
    public bool HasDelays => BackoffMs > 0 || !Delays.IsEmpty;

    /// <summary>A queue's policy, with the built-in defaults for what it omits.</summary>
    public RunPolicy WithDefaults() => WithQueueDefaults(Default, Rules.Rc2);

    /// <summary>This policy, with unset fields inherited from the queue.</summary>
    public RunPolicy WithQueueDefaults(RunPolicy queue, Rules rules)
    {
        var whole = MaxAttempts > 0 ? this : queue;
        var byField = rules.InheritsRetriesByField;
        return (byField ? (HasDelays ? this : queue) : whole) with
        {
            MaxAttempts = whole.MaxAttempts,
            MaxAgeMs = byField ? (MaxAgeMs > 0 ? MaxAgeMs : queue.MaxAgeMs) : whole.MaxAgeMs,
            RunTimeoutMs = RunTimeoutMs > 0 ? RunTimeoutMs : queue.RunTimeoutMs,
            Delivery = Delivery,
        };
    }

    // Writes or reads the policy in a snapshot. Do not reorder the arguments or initializers, because their order
    // defines the serialized format.
    internal RunPolicy Serialize(ref SnapshotFields fields) =>
        new(fields.Serialize(MaxAttempts), fields.Serialize(BackoffMs), fields.Serialize(BackoffMaxMs))
        {
            MaxAgeMs = fields.Serialize(MaxAgeMs),
            RunTimeoutMs = fields.Serialize(RunTimeoutMs),
            Delivery = fields.Serialize(Delivery),
            Delays = new RetryDelays(fields.Serialize(Delays.DelaysMs.ToArray())),
        };

    /// <summary>An arbitrary total order, used only for lookups.</summary>
    public static int Compare(RunPolicy left, RunPolicy right)
    {
        var order =
            (left.MaxAttempts, left.BackoffMs, left.BackoffMaxMs, left.MaxAgeMs, left.RunTimeoutMs, left.Delivery)
            .CompareTo((
                right.MaxAttempts, right.BackoffMs, right.BackoffMaxMs, right.MaxAgeMs, right.RunTimeoutMs,
                right.Delivery));
        return order != 0 ? order : left.Delays.DelaysMs.SequenceCompareTo(right.Delays.DelaysMs);
    }
}

/// <summary>What happens to a run whose worker is lost. The values are persisted.</summary>
public enum Delivery : byte
{
    /// <summary>The run starts again. Its handler may have run before.</summary>
    AtLeastOnce = 0,

    /// <summary>The run is never restarted automatically, even if it may not have finished.</summary>
    AtMostOnce = 1,
}

/// <summary>Retry delays after the first failure, the second, and so on. The last delay repeats.</summary>
public readonly struct RetryDelays(params long[] ms) : IEquatable<RetryDelays>
{
    private const long SecondMs = 1_000;
    private const long MinuteMs = 60 * SecondMs;
    private const long HourMs = 60 * MinuteMs;

    /// <summary>
    /// Short delays for transient errors, then long delays for outages that need an operator: 22 hours in total.
    /// </summary>
    public static readonly RetryDelays Default = new(
        10 * SecondMs, 30 * SecondMs, 2 * MinuteMs, 5 * MinuteMs, 15 * MinuteMs, 30 * MinuteMs,
        1 * HourMs, 2 * HourMs, 4 * HourMs, 6 * HourMs, 8 * HourMs);

    private readonly long[]? _delaysMs = ms;

    public ReadOnlySpan<long> DelaysMs => _delaysMs;

    public bool IsEmpty => DelaysMs.IsEmpty;

    /// <param name="attempt">The number of the failed attempt, starting at 1.</param>
    public long GetDelayAfterAttempt(int attempt) => DelaysMs[Math.Min(attempt, DelaysMs.Length) - 1];

    public bool Equals(RetryDelays other) => DelaysMs.SequenceEqual(other.DelaysMs);

    public override bool Equals(object? obj) => obj is RetryDelays other && Equals(other);

    public override int GetHashCode() => DelaysMs.Length;

    public override string ToString() => $"[{string.Join(", ", _delaysMs ?? [])}]";

    public static bool operator ==(RetryDelays left, RetryDelays right) => left.Equals(right);
    public static bool operator !=(RetryDelays left, RetryDelays right) => !left.Equals(right);
}
