using System.Text;

namespace Sched.Engine;

/// <summary>Checks and applies the commands that change overrides and pauses, and ends pauses on time.</summary>
internal sealed class KeySettingsHandler(
    ApplyContext entry,
    RunTable runs,
    QueueTable queues,
    LimitUpdater updater,
    VersionTable keyVersions,
    KeySettingsTable keySettings) : ITimedPart
{
    // Ending a pause updates several search trees.
    private const int WorkUnitsPerResume = 16;

    // An override has its own versions, and so has each source's pause, under the number of its source.
    private const byte OverrideKind = 0;

    // Always false, because pauses that were not ended remain due and are reported through NextDueMs.
    public bool HasLeftoverWork => false;

    public long NextDueMs => keySettings.NextPauseEndMs;

    public ResultCode Set(SetKeyOverride set)
    {
        if (!queues.TryFindNamespace(set.Namespace, out var ns))
        {
            return ResultCode.NamespaceNotFound;
        }

        if (!CommandBounds.IsValid(set))
        {
            return ResultCode.OutOfBounds;
        }

        var change = new Change(set.Queue, set.Key, OverrideKind, set.Version, IsRemoval: !set.Override.IsSet);
        var code = Admit(ns, change, out var queue);
        if (queue is not null)
        {
            updater.SetKeyOverride(queue, keySettings.Get(queue, set.Key), set.Override);
        }

        return code;
    }

    public ResultCode Set(SetPause set)
    {
        if (!queues.TryFindNamespace(set.Namespace, out var ns))
        {
            return ResultCode.NamespaceNotFound;
        }

        var isResume = set.UntilMs <= entry.RequestTimeMs;
        if (!CommandBounds.IsValid(set) || (set.Source == PauseSource.Handler && !isResume))
        {
            return ResultCode.OutOfBounds;
        }

        var code = Admit(ns, new Change(set.Queue, set.Key, (byte)set.Source, set.Version, isResume), out var queue);
        if (queue is not null)
        {
            var pause = isResume ? PauseView.None(set.Source) : new PauseView(set.Source, set.UntilMs, set.Note);
            updater.SetPause(queue, keySettings.Get(queue, set.Key), pause);
        }

        return code;
    }

    /// <summary>Ends the pauses that are over. Returns false if this log entry's work budget ran out first.</summary>
    public bool DoDueWork()
    {
        while (NextDueMs <= runs.TimingWheel.Time)
        {
            if (!entry.TrySpendWorkUnits(WorkUnitsPerResume))
            {
                return false;
            }

            var queue = keySettings.NextResumingQueue;
            var row = queue.KeySettings!.RowsByPauseEnd.First();
            updater.SetPause(queue, row, PauseView.None(row.Pauses.MinBy(static pause => pause.UntilMs).Source));
        }

        return true;
    }

    // A version belongs to the queue's name, so that it also orders the operations around a deletion of the queue.
    private VersionStamp CreateStamp(NamespaceState ns, Change change) => keyVersions.CreateKeySettingStamp(
        ns, change.Kind, Encoding.UTF8.GetBytes($"{change.Queue}\0{change.Key}"), change.Version);

    /// <summary>
    /// Checks a change against its version and the quotas. If it is accepted, records the version and creates the
    /// queue. A versioned removal in a missing queue only records its version, so that a delayed older change cannot
    /// create the queue and add the setting.
    /// </summary>
    /// <param name="queue">The queue to change; null if there is nothing to change.</param>
    private ResultCode Admit(NamespaceState ns, Change change, out QueueState? queue)
    {
        queue = null;
        var version = CreateStamp(ns, change);
        if (keyVersions.IsSuperseded(in version))
        {
            return ResultCode.Superseded;
        }

        var exists = ns.QueueNumbersByName.TryGetValue(change.Queue, out var number);
        var mayAddKey = change is { IsRemoval: false, Key.Length: > 0 };
        var recordsOnlyVersion = !exists && change is { IsRemoval: true, Key.Length: > 0, Version: > 0 };
        if (!exists && !recordsOnlyVersion && !(mayAddKey && ns.AutoCreatesQueues))
        {
            return ResultCode.QueueNotFound;
        }

        var row = exists ? keySettings.Get(queues[number], change.Key) : KeySettingsRow.Empty;
        if (mayAddKey && !row.UsesQuota
            && !keySettings.HasQuotaForKey(ns, isOperatorPause: change.Kind == (byte)PauseSource.Operator))
        {
            return ResultCode.KeyOverrideQuotaExceeded;
        }

        var removesSetting = change.IsRemoval && !row.IsEmpty;
        var code = removesSetting
            ? keyVersions.CheckRowQuota(ns, in version, isRemoval: true)
            : keyVersions.CheckQuotas(ns, in version);
        if (code == ResultCode.Done && !recordsOnlyVersion)
        {
            code = queues.FindOrCreateQueue(ns, change.Queue, out number);
        }

        if (code == ResultCode.Done)
        {
            keyVersions.RecordVersion(ns, in version, isSubmission: !removesSetting);
            queue = recordsOnlyVersion ? null : queues[number];
        }

        return code;
    }

    private readonly record struct Change(string Queue, string Key, byte Kind, long Version, bool IsRemoval);
}
