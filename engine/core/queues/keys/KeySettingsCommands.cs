namespace Sched.Engine;

/// <summary>
/// Replaces a fairness key's override, creating the queue if the namespace allows that. The default value removes the
/// override, and creates no queue.
/// </summary>
public sealed record SetKeyOverride(string Namespace, string Queue, string Key, KeyOverride Override) : Command
{
    /// <summary>Orders the changes of this key's override: see <see cref="UniqueRule.Version"/>.</summary>
    public long Version { get; init; }

    public override int MinFeatureLevel => FeatureLevels.Version1;

    internal override Result Apply(JobEngine engine) => Result.FromCode(engine.KeySettingsHandler.Set(this));

    internal override AuditSetting[]? CaptureSettings(AuditSettings settings) =>
        settings.CaptureKey(Namespace, Queue, Key);

    internal override AuditRow CreateAuditRow(Result result, AuditSetting[]? before) =>
        new(Override.IsSet ? AuditAction.PutKeyOverride : AuditAction.DeleteKeyOverride, Namespace, [Queue, Key]);
}

/// <summary>
/// Replaces or ends one source's pause of a key or a queue. Only pausing a key creates a missing queue.
/// </summary>
/// <param name="Namespace">The namespace.</param>
/// <param name="Queue">The queue.</param>
/// <param name="Key">The fairness key; empty for the whole queue.</param>
/// <param name="Source">Whose pause changes. A handler's pause can only be ended.</param>
/// <param name="UntilMs">
/// When the pause ends, in cluster time; <see cref="long.MaxValue"/> for no end. A time that is not in the future ends
/// the pause.
/// </param>
public sealed record SetPause(string Namespace, string Queue, string Key, PauseSource Source, long UntilMs) : Command
{
    /// <summary>A human-readable reason for the pause.</summary>
    public string Note { get; init; } = "";

    /// <summary>Orders this source's pauses and resumes: see <see cref="UniqueRule.Version"/>.</summary>
    public long Version { get; init; }

    public override int MinFeatureLevel => FeatureLevels.Version1;

    internal override Result Apply(JobEngine engine) => Result.FromCode(engine.KeySettingsHandler.Set(this));

    internal override AuditSetting[]? CaptureSettings(AuditSettings settings) =>
        Key.Length == 0 ? settings.CaptureQueue(Namespace, Queue) : settings.CaptureKey(Namespace, Queue, Key);

    internal override AuditRow CreateAuditRow(Result result, AuditSetting[]? before) => Key.Length == 0
        ? new AuditRow(UntilMs > 0 ? AuditAction.PauseQueue : AuditAction.ResumeQueue, Namespace, [Queue])
        : new AuditRow(UntilMs > 0 ? AuditAction.PauseKey : AuditAction.ResumeKey, Namespace, [Queue, Key]);
}
