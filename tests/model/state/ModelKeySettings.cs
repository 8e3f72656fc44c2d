using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>The override and pauses of one fairness key, or the pauses of a whole queue.</summary>
internal sealed class ModelKeySettings
{
    public KeyOverride Override { get; set; }

    public SortedDictionary<PauseSource, PauseView> Pauses { get; } = [];

    public bool IsPaused => Pauses.Count > 0;

    public bool IsEmpty => !IsPaused && Override == default;

    /// <summary>Whether a key with these settings counts toward its namespace's quota.</summary>
    public bool UsesQuota => Override != default || Pauses.Keys.Any(static source => source != PauseSource.Handler);

    public override string ToString() => $"{Override} [{string.Join(", ", Pauses.Values)}]";
}
