using System.Text;

namespace Sched.Engine;

/// <summary>Recent changes by users and operators. Schedule changes are in <see cref="ChangeLog"/> instead.</summary>
internal sealed class AuditLog(ApplyContext entry, RunTable runs, AuditSettings settings) : ISnapshotPart
{
    // The maximum number of job IDs recorded per event. A command can list a thousand, but a few are enough to locate
    // the jobs.
    private const int IdsMax = 3;

    private readonly AuditList _changes = new(Limits.AuditRowsMax);
    private readonly AuditList _logins = new(Limits.AuditLoginsMax);
    private long _lastNumber;

    /// <summary>
    /// Captures the current values of the settings that a command is about to change, to be passed to
    /// <see cref="Record"/> afterwards.
    /// </summary>
    public AuditSetting[]? CaptureSettings(Command command) =>
        command.CaptureSettings(settings) is { } all ? [.. all.Where(static each => each.Value.Length > 0)] : null;

    /// <summary>Records what a command changed, if the command is audited.</summary>
    public void Record(Command command, Result result, AuditSetting[]? before)
    {
        _changes.RemoveBefore(entry.SteadyMs - Limits.AuditKeptMs);
        _logins.RemoveBefore(entry.SteadyMs - Limits.AuditKeptMs);
        var isApplied = result.Code is ResultCode.Done or ResultCode.LimitOverridden;
        if (!isApplied || IsLeaderCommand || command.Describe(result, before) is not { } row)
        {
            return;
        }

        var after = CaptureSettings(command);
        AuditSetting[] old = [.. (before ?? []).Except(after ?? [])];
        AuditSetting[] now = [.. (after ?? []).Except(before ?? [])];

        // Without earlier settings, the command either has none or has created its target.
        if (before is null || old.Length > 0 || now.Length > 0)
        {
            Add(row with
            {
                Caller = entry.Caller,
                AtMs = entry.RequestMs,
                SteadyMs = entry.SteadyMs,
                LastSeq = runs.LastSeq,
                Before = old,
                After = [.. row.After, .. now],
            });
        }
    }

    /// <summary>Lists audit events, newest first, except schedule changes.</summary>
    /// <param name="space">The namespace; empty to list all events, including cluster-wide events.</param>
    /// <param name="before">Lists only events with a lower sequence number.</param>
    /// <param name="countMax">How many to list.</param>
    public IReadOnlyList<AuditRow> List(string space, long before, int countMax) =>
    [
        .. _changes.Rows.Concat(_logins.Rows)
            .Where(row => row.Number < before && (space.Length == 0 || row.Namespace == space))
            .OrderByDescending(static row => row.Number).Take(countMax),
    ];

    public void SerializeFields(ref SnapshotFields fields)
    {
        _lastNumber = fields.Serialize(_lastNumber);
        _changes.SerializeFields(ref fields);
        _logins.SerializeFields(ref fields);
    }

    /// <summary>Describes a change to the listed jobs; null if none of them changed.</summary>
    public static AuditRow? DescribeJobs(AuditAction action, string space, JobRef[] jobs, Result result)
    {
        int[] changed = [.. Enumerable.Range(0, jobs.Length).Where(i => result.Items[i].Code == ResultCode.Done)];
        string[] ids = [.. changed.Take(IdsMax).Select(i => Encoding.UTF8.GetString(jobs[i].Id.Span))];
        return changed.Length == 0 ? null : new AuditRow(action, space, ids) { Jobs = changed.Length };
    }

    private bool IsLeaderCommand => entry.Caller == EntryHeader.LeaderName;

    private void Add(AuditRow row)
    {
        var isLogin = IsLoginEvent(row);
        if (isLogin && _logins.Rows.Any(existing => IsRepeated(existing, row)))
        {
            return;
        }

        var list = isLogin ? _logins : _changes;
        if (row.Jobs > 0 && list.Rows.Count > 0 && list.Rows[^1] is var last && CanMerge(last, row))
        {
            row = last with
            {
                Jobs = last.Jobs + row.Jobs,
                Names = [.. last.Names.Concat(row.Names).Take(IdsMax)],
            };
            list.ReplaceLast(row);
        }
        else
        {
            row = row with { Number = ++_lastNumber };
            list.Add(row);
        }

        entry.AddResult(ContentHash.Hash(AuditFields.Encode(row)));
    }

    // Logins, logouts and failed authentications go in a separate list. They are easy to trigger and must not evict
    // change events.
    private static bool IsLoginEvent(AuditRow row) => row.Action is AuditAction.LogIn or AuditAction.AuthFailed
        || (row.Action == AuditAction.RevokeTokens && AuditList.NameOf(row) == row.Names[0].Split(" (")[0]);

    private static bool IsRepeated(AuditRow existing, AuditRow row) =>
        (existing.Action, existing.Caller) == (row.Action, row.Caller) && existing.Names.SequenceEqual(row.Names)
        && row.SteadyMs - existing.SteadyMs < Limits.AuditLoginMergeMs;

    // Whether a new event should be merged into the previous event. One logical action can arrive as many commands,
    // because clients split long job lists and scripts change jobs one by one.
    private static bool CanMerge(AuditRow last, AuditRow row) =>
        (last.Action, last.Caller, last.Namespace) == (row.Action, row.Caller, row.Namespace)
        && last.After.SequenceEqual(row.After)
        && row.SteadyMs - last.SteadyMs < Limits.AuditMergeMs;
}
