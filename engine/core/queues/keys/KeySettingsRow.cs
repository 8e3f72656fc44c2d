using System.Text;

namespace Sched.Engine;

/// <summary>
/// The override and pauses of one fairness key, or the pauses of a whole queue. It is immutable, so that a snapshot can
/// share it.
/// </summary>
/// <param name="KeyHash">See <see cref="JobIds.ComputeKeyHash"/>; 0 for the whole queue.</param>
/// <param name="Key">The key; empty for the whole queue.</param>
internal sealed record KeySettingsRow(long KeyHash, string Key)
{
    /// <summary>A row without settings.</summary>
    public static KeySettingsRow Empty { get; } = new(0, "");

    public KeyOverride Override { get; init; }

    /// <summary>At most one pause per source, ordered by source.</summary>
    public PauseView[] Pauses { get; init; } = [];

    public bool IsWholeQueue => KeyHash == 0;

    public bool IsPaused => Pauses.Length > 0;

    public bool IsEmpty => !IsPaused && !Override.IsSet;

    /// <summary>Whether the row counts toward <see cref="NamespaceLimits.KeyOverrides"/>.</summary>
    public bool UsesQuota =>
        !IsWholeQueue && (Override.IsSet || Array.Exists(Pauses, static pause => pause.Source != PauseSource.Handler));

    /// <summary>Whether the row counts toward <see cref="Limits.MaxHandlerPausedKeys"/>.</summary>
    public bool IsHandlerPausedKey => !IsWholeQueue && !GetPause(PauseSource.Handler).IsNone;

    /// <summary>When the first pause ends; <see cref="long.MaxValue"/> for never.</summary>
    public long NextPauseEndMs => IsPaused ? Pauses.Min(static pause => pause.UntilMs) : long.MaxValue;

    public PauseView GetPause(PauseSource source) =>
        Pauses.FirstOrDefault(pause => pause.Source == source, PauseView.None(source));

    /// <summary>Replaces the pause of one source, or removes it if it is <see cref="PauseView.None"/>.</summary>
    public KeySettingsRow WithPause(PauseView pause) => this with
    {
        Pauses =
        [
            .. Pauses.Where(other => other.Source != pause.Source).Append(pause)
                .Where(static each => !each.IsNone).OrderBy(static each => each.Source),
        ],
    };

    /// <summary>The row's contribution to the state digest.</summary>
    public ulong ComputeStateHash()
    {
        if (IsEmpty)
        {
            return 0;
        }

        var (limit, rate) = (Override.Limit, Override.Limit.Rate);
        var hash = HashMixer.Combine((ulong)KeyHash, ((ulong)(uint)limit.MaxConcurrency << 32) | (uint)Override.Weight);
        hash = HashMixer.Combine(hash, ((ulong)(uint)rate.Count << 32) | (uint)rate.Burst);
        hash = HashMixer.Combine(hash, (ulong)rate.PeriodMs);
        foreach (var pause in Pauses)
        {
            hash = HashMixer.Combine(HashMixer.Combine(hash, (ulong)pause.Source), (ulong)pause.UntilMs);
            hash = HashMixer.Combine(hash, ContentHash.HashBytes(Encoding.UTF8.GetBytes(pause.Note)));
        }

        return hash;
    }

    // Do not reorder the arguments or initializers: their order defines the serialized format.
    public static KeySettingsRow Serialize(ref SnapshotFields fields, KeySettingsRow row) =>
        new(fields.Serialize(row.KeyHash), fields.Serialize(row.Key))
        {
            Override = new KeyOverride(row.Override.Limit.Serialize(ref fields), fields.Serialize(row.Override.Weight)),
            Pauses = fields.SerializeList(row.Pauses, PauseView.None(default), SerializePause),
        };

    private static PauseView SerializePause(ref SnapshotFields fields, PauseView pause) =>
        new(fields.Serialize(pause.Source), fields.Serialize(pause.UntilMs), fields.Serialize(pause.Note));
}
