using System.Text;

namespace Sched.Engine;

/// <summary>Checks and applies the commands that change overrides and pauses, and ends pauses on time.</summary>
internal sealed class KeySettingsHandler(ApplyContext entry, RunTable runs, QueueTable queues, ReadyRuns ready)
    : ITimedPart
{
    // Ending a pause updates several search trees.
    private const int WorkUnitsPerResume = 16;

    // An override has its own versions, and so has each source's pause, under the number of its source.
    private const byte OverrideVersionKind = 0;

    // Always false, because pauses that were not ended remain due and are reported through NextDueMs.
    public bool HasLeftoverWork => false;

    public long NextDueMs => queues.KeySettings.NextPauseEndMs;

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

        var version = CreateStamp(ns, set.Queue, set.Key, OverrideVersionKind, set.Version);
        var code = Admit(ns, set.Queue, set.Key, isRemoval: !set.Override.IsSet, in version, out var number);
        if (code == ResultCode.Done)
        {
            var queue = queues[number];
            ready.SetKeyOverride(queue, queues.KeySettings.Get(queue, set.Key), set.Override);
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

        var version = CreateStamp(ns, set.Queue, set.Key, (byte)set.Source, set.Version);
        var code = Admit(ns, set.Queue, set.Key, isResume, in version, out var number);
        if (code == ResultCode.Done)
        {
            var queue = queues[number];
            var pause = isResume ? PauseView.None(set.Source) : new PauseView(set.Source, set.UntilMs, set.Note);
            ready.SetPause(queue, queues.KeySettings.Get(queue, set.Key), pause);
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

            var queue = queues.KeySettings.NextResumingQueue;
            var row = queue.KeySettings!.RowsByPauseEnd.First();
            ready.SetPause(queue, row, PauseView.None(row.Pauses.MinBy(static pause => pause.UntilMs).Source));
        }

        return true;
    }

    // A version belongs to the queue's name, so that it also orders the operations around a deletion of the queue.
    private VersionStamp CreateStamp(NamespaceState ns, string queue, string key, byte kind, long version) =>
        queues.KeyVersions.CreateKeySettingStamp(ns, kind, Encoding.UTF8.GetBytes($"{queue}\0{key}"), version);

    /// <summary>
    /// Checks a change against its version and the quotas. If it is accepted, records the version and creates the
    /// queue.
    /// </summary>
    private ResultCode Admit(
        NamespaceState ns, string queueName, string key, bool isRemoval, in VersionStamp version, out uint queue)
    {
        var exists = ns.QueueNumbersByName.TryGetValue(queueName, out queue);
        var mayAddKey = !isRemoval && key.Length > 0;
        if (queues.KeyVersions.IsSuperseded(in version))
        {
            return ResultCode.Superseded;
        }

        if (!exists && !(mayAddKey && ns.AutoCreatesQueues))
        {
            return ResultCode.QueueNotFound;
        }

        var row = exists ? queues.KeySettings.Get(queues[queue], key) : KeySettingsRow.Empty;
        if (mayAddKey && !row.UsesQuota && !queues.KeySettings.HasQuotaForKey(ns))
        {
            return ResultCode.KeyOverrideQuotaExceeded;
        }

        var removesSetting = isRemoval && !row.IsEmpty;
        var code = removesSetting
            ? queues.KeyVersions.CheckRowQuota(ns, in version, isRemoval: true)
            : queues.KeyVersions.CheckQuotas(ns, in version);
        code = code == ResultCode.Done ? queues.FindOrCreateQueue(ns, queueName, out queue) : code;
        if (code == ResultCode.Done)
        {
            queues.KeyVersions.RecordVersion(ns, in version, isSubmission: !removesSetting);
        }

        return code;
    }
}
