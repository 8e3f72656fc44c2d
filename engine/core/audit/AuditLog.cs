using System.Text;

namespace Sched.Engine;

/// <summary>
/// Recent changes by users and operators. Schedule changes are in <see cref="ScheduleChangeLog"/> instead.
/// </summary>
internal sealed class AuditLog(ApplyContext entry, RunTable runs, AuditSettings settings) : ISnapshotPart
{
    // The maximum number of job IDs recorded per event. A command can list a thousand, but a few are enough to locate
    // the jobs.
    private const int MaxJobIdsPerEvent = 3;

    private readonly AuditList _changeEvents = new(entry, Limits.MaxAuditEvents);
    private readonly AuditList _loginEvents = new(entry, Limits.MaxLoginAuditEvents);
    private long _lastEventNumber;

    /// <summary>
    /// Captures the current values of the settings that a command is about to change, to be passed to
    /// <see cref="RecordCommand"/> afterwards.
    /// </summary>
    public AuditSetting[]? CaptureSettings(Command command) =>
        command.CaptureSettings(settings) is { } all ? [.. all.Where(static each => each.Value.Length > 0)] : null;

    /// <summary>Records what a command changed, if the command is audited.</summary>
    public void RecordCommand(Command command, Result result, AuditSetting[]? before)
    {
        _changeEvents.RemoveOlderThan(entry.SteadyMs - Limits.AuditRetentionMs);
        _loginEvents.RemoveOlderThan(entry.SteadyMs - Limits.AuditRetentionMs);
        var isApplied = result.Code is ResultCode.Done or ResultCode.LimitOverridden;
        if (!isApplied || IsLeaderCommand || command.CreateAuditRow(result, before) is not { } row)
        {
            return;
        }

        var after = CaptureSettings(command);
        AuditSetting[] oldSettings = [.. (before ?? []).Except(after ?? [])];
        AuditSetting[] newSettings = [.. (after ?? []).Except(before ?? [])];

        // Without earlier settings, the command either has none or has created its target.
        if (before is null || oldSettings.Length > 0 || newSettings.Length > 0)
        {
            AddOrMergeRow(row with
            {
                Caller = entry.CallerName,
                OccurredAtMs = entry.RequestTimeMs,
                SteadyMs = entry.SteadyMs,
                LastRunSeq = runs.LastSeq,
                OldSettings = oldSettings,
                NewSettings = [.. row.NewSettings, .. newSettings],
            });
        }

        if (row.Action == AuditAction.DeleteNamespace && entry.Rules.RetiresDeletedNamespaces)
        {
            RetireDeletedNamespaces();
        }
    }

    /// <summary>
    /// Relabels the events up to their namespace's deletion, so that only readers of all namespaces see them.
    /// </summary>
    public void RetireDeletedNamespaces()
    {
        var deletions = _changeEvents.Rows.Where(static row => row.Action == AuditAction.DeleteNamespace)
            .ToLookup(static row => row.Namespace, static row => row.EventNumber, StringComparer.Ordinal);
        _changeEvents.ReplaceAll(row => deletions[row.Namespace].Any(number => number >= row.EventNumber)
            && !row.Namespace.EndsWith(AuditRow.DeletedSuffix, StringComparison.Ordinal)
                ? row with { Namespace = row.Namespace + AuditRow.DeletedSuffix }
                : row);
    }

    /// <summary>Lists audit events, newest first, except schedule changes.</summary>
    /// <param name="ns">The namespace; empty to list all events, including cluster-wide events.</param>
    /// <param name="beforeNumber">Lists only events with a lower sequence number.</param>
    /// <param name="maxCount">How many to list.</param>
    public IReadOnlyList<AuditRow> ListEvents(string ns, long beforeNumber, int maxCount) =>
    [
        .. _changeEvents.Rows.Concat(_loginEvents.Rows)
            .Where(row => row.EventNumber < beforeNumber && (ns.Length == 0 || row.Namespace == ns))
            .OrderByDescending(static row => row.EventNumber).Take(maxCount),
    ];

    public void SerializeFields(ref SnapshotFields fields)
    {
        _lastEventNumber = fields.Serialize(_lastEventNumber);
        _changeEvents.SerializeFields(ref fields);
        _loginEvents.SerializeFields(ref fields);
    }

    /// <summary>Describes a change to the listed jobs; null if none of them changed.</summary>
    public static AuditRow? CreateJobActionRow(AuditAction action, string ns, JobRef[] jobs, Result result)
    {
        int[] changed = [.. Enumerable.Range(0, jobs.Length).Where(i => result.Items[i].Code == ResultCode.Done)];
        string[] ids = [.. changed.Take(MaxJobIdsPerEvent).Select(i => Encoding.UTF8.GetString(jobs[i].Id.Span))];
        return changed.Length == 0 ? null : new AuditRow(action, ns, ids) { ChangedJobCount = changed.Length };
    }

    private bool IsLeaderCommand => entry.CallerName == EntryHeader.LeaderCallerName;

    private void AddOrMergeRow(AuditRow row)
    {
        var isLogin = IsLoginEvent(row);
        if (isLogin && _loginEvents.Rows.Any(existing => IsRepeatedLogin(existing, row)))
        {
            return;
        }

        var list = isLogin ? _loginEvents : _changeEvents;
        if (row.ChangedJobCount > 0 && list.Rows.Count > 0 && list.Rows[^1] is var last && CanMerge(last, row))
        {
            row = last with
            {
                ChangedJobCount = last.ChangedJobCount + row.ChangedJobCount,
                ObjectNames = [.. last.ObjectNames.Concat(row.ObjectNames).Take(MaxJobIdsPerEvent)],
            };
            list.ReplaceLast(row);
        }
        else
        {
            row = row with { EventNumber = ++_lastEventNumber };
            list.Add(row);
        }

        entry.AddToResultsHash(ContentHash.HashBytes(AuditFields.EncodeRow(row)));
    }

    // Logins, logouts and failed authentications go in a separate list. They are easy to trigger and must not evict
    // change events.
    private static bool IsLoginEvent(AuditRow row) => row.Action is AuditAction.LogIn or AuditAction.AuthFailed
        || (row.Action == AuditAction.RevokeTokens
            && AuditList.GetCallerName(row) == row.ObjectNames[0].Split(" (")[0]);

    private static bool IsRepeatedLogin(AuditRow existing, AuditRow row) =>
        (existing.Action, existing.Caller) == (row.Action, row.Caller)
        && existing.ObjectNames.SequenceEqual(row.ObjectNames)
        && row.SteadyMs - existing.SteadyMs < Limits.AuditLoginMergeWindowMs;

    // Whether a new event should be merged into the previous event. One logical action can arrive as many commands,
    // because clients split long job lists and scripts change jobs one by one.
    private static bool CanMerge(AuditRow last, AuditRow row) =>
        (last.Action, last.Caller, last.Namespace) == (row.Action, row.Caller, row.Namespace)
        && last.NewSettings.SequenceEqual(row.NewSettings)
        && row.SteadyMs - last.SteadyMs < Limits.AuditMergeWindowMs;
}
