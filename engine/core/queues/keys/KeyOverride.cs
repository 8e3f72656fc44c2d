namespace Sched.Engine;

/// <summary>One fairness key's own limits and weight. A field that is zero inherits the queue's setting.</summary>
/// <param name="Limit">Each limit that is set replaces the queue's per-key limit, upward or downward.</param>
/// <param name="Weight">The key's share of starts within a priority, up to <see cref="Limits.MaxKeyWeight"/>.</param>
public readonly record struct KeyOverride(RunLimit Limit, int Weight)
{
    public bool IsSet => this != default;

    internal int EffectiveWeight => Math.Max(1, Weight);

    internal RunLimit GetEffectiveLimit(in RunLimit perKey) => new(
        Limit.MaxConcurrency > 0 ? Limit.MaxConcurrency : perKey.MaxConcurrency,
        Limit.Rate.IsSet ? Limit.Rate : perKey.Rate);
}

/// <summary>The settings of one fairness key in one queue.</summary>
/// <param name="Key">The key.</param>
/// <param name="Override">The key's override; the default value for none.</param>
/// <param name="EffectiveLimit">The override's limits, completed from the queue's per-key limits.</param>
/// <param name="EffectiveWeight">At least 1.</param>
/// <param name="Pauses">The key's own pauses, ordered by source.</param>
public sealed record KeyView(
    string Key, KeyOverride Override, RunLimit EffectiveLimit, int EffectiveWeight, PauseView[] Pauses);
