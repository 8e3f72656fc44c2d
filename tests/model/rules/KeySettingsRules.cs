using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// Rules for key overrides, and for the pauses of keys and queues. Each source has its own pause, which ends when time
/// advances past its end.
/// </summary>
internal sealed class KeySettingsRules(ModelState state)
{
    public void Check(SetKeyOverride set, Result result)
    {
        var isValid = set.Key.Length > 0 && set.Override.Weight is >= 0 and <= 100;
        var version = new ModelVersion($"override: {set.Queue}\0{set.Key}", set.Version);
        var change = new Change(set.Queue, set.Key, version, IsRemoval: set.Override == default, isValid);
        Admit(set.Namespace, change, result)?.SetOverride(set.Key, set.Override);
    }

    public void Check(SetPause set, Result result, EffectsReader effects)
    {
        var isResume = set.UntilMs <= state.ClockMs;
        var version = new ModelVersion($"pause by {set.Source}: {set.Queue}\0{set.Key}", set.Version);
        var change = new Change(set.Queue, set.Key, version, isResume, isResume || set.Source != PauseSource.Handler)
        {
            IsByOperator = set.Source == PauseSource.Operator,
        };
        if (Admit(set.Namespace, change, result) is not { } queue)
        {
            return;
        }

        if (isResume)
        {
            queue.SettingsOf(set.Key).Pauses.Remove(set.Source);
        }
        else
        {
            Pause(queue, set.Key, new PauseView(set.Source, set.UntilMs, set.Note), effects);
        }
    }

    /// <summary>Replaces one source's pause. Prefetched runs are recalled unless they were paused already.</summary>
    /// <param name="key">The fairness key; empty for the whole queue.</param>
    public static void Pause(ModelQueue queue, string key, PauseView pause, EffectsReader effects)
    {
        var settings = queue.EditSettings(key);
        if (!settings.IsPaused && key.Length == 0)
        {
            effects.ExpectRecalled(queue.Number);
        }
        else if (!settings.IsPaused)
        {
            effects.ExpectKeyRecalled(queue.Number);
        }

        settings.Pauses[pause.Source] = pause;
    }

    /// <summary>Of several handlers' pauses, the latest end wins.</summary>
    public void PauseForHandler(ModelQueue queue, string key, long delayMs, EffectsReader effects)
    {
        var untilMs = Math.Max(
            state.ClockMs + delayMs, queue.SettingsOf(key).Pauses.GetValueOrDefault(PauseSource.Handler).UntilMs);
        Pause(queue, key, new PauseView(PauseSource.Handler, untilMs, ""), effects);
    }

    /// <summary>
    /// Ends the pauses that are over. If the engine hit the entry's work limit, the model ends only the pauses that the
    /// engine ended.
    /// </summary>
    public void EndPauses(long nowMs, bool isDone, Func<string, string, string, PauseView[]> findPauses)
    {
        foreach (var (queue, key, pause) in ListPauses().Where(each => each.Pause.UntilMs <= nowMs).ToList())
        {
            if (isDone || !findPauses(queue.Namespace, queue.Name, key).Contains(pause))
            {
                queue.SettingsOf(key).Pauses.Remove(pause.Source);
            }
        }
    }

    /// <summary>After a clock rewind, no handler's pause is longer than its queue allows.</summary>
    public void CapHandlerPauses()
    {
        foreach (var (queue, key, pause) in ListPauses().ToList())
        {
            var latestMs = state.ClockMs + queue.EffectiveMaxHandlerPauseMs;
            if (pause.Source == PauseSource.Handler && pause.UntilMs > latestMs)
            {
                queue.SettingsOf(key).Pauses[pause.Source] = pause with { UntilMs = latestMs };
            }
        }
    }

    private IEnumerable<(ModelQueue Queue, string Key, PauseView Pause)> ListPauses() =>
        from queue in state.Queues
        from settings in queue.Settings
        from pause in settings.Value.Pauses.Values
        select (queue, settings.Key, pause);

    // Checks the result code. Returns the queue if the change was accepted and the queue exists.
    private ModelQueue? Admit(string name, Change change, Result result)
    {
        if (!state.Namespaces.TryGetValue(name, out var space))
        {
            Expect.Code(result, ResultCode.NamespaceNotFound);
            return null;
        }

        var queue = space.Queues.GetValueOrDefault(change.Queue);
        var settings = queue?.SettingsOf(change.Key) ?? new ModelKeySettings();
        var mayAddKey = !change.IsRemoval && change.Key.Length > 0;
        var removesSetting = change.IsRemoval && !settings.IsEmpty;
        var recordsOnlyVersion = queue is null && change is { IsRemoval: true, IsVersioned: true, Key.Length: > 0 };
        var isOverQuota = !change.IsByOperator && space.KeyOverrideCount >= space.Limits.KeyOverrides;
        var code = !change.IsValid ? ResultCode.OutOfBounds
            : space.Versions.IsSuperseded(change.Version) ? ResultCode.Superseded
            : queue is null && !recordsOnlyVersion && !(mayAddKey && space.CreateQueues) ? ResultCode.QueueNotFound
            : mayAddKey && !settings.UsesQuota && isOverQuota ? ResultCode.KeyOverrideQuotaExceeded
            : removesSetting ? space.CapacityForRemoval(change.Version)
            : space.CapacityFor(change.Version, state, result.Code);
        if (code != ResultCode.Done)
        {
            Expect.Code(result, code);
            return null;
        }

        queue = recordsOnlyVersion ? null : space.FindOrCreate(change.Queue, state);
        var isAccepted = recordsOnlyVersion || queue is not null;
        Expect.Code(result, isAccepted ? ResultCode.Done : ResultCode.QueueQuota);
        if (isAccepted)
        {
            space.Record(change.Version, removesSetting, state.SteadyMs);
        }

        return queue;
    }

    private sealed record Change(string Queue, string Key, ModelVersion Version, bool IsRemoval, bool IsValid)
    {
        public bool IsByOperator { get; init; }

        public bool IsVersioned => Version.Number > 0;
    }
}
