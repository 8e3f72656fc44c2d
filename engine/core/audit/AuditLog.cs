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
    public AuditSetting[]? CaptureSettings(Command command) => settings.Capture(command);

    /// <summary>Records what a command changed, if the command is audited.</summary>
    public void Record(Command command, Result result, AuditSetting[]? before)
    {
        _changes.RemoveBefore(entry.SteadyMs - Limits.AuditKeptMs);
        _logins.RemoveBefore(entry.SteadyMs - Limits.AuditKeptMs);
        var isApplied = result.Code is ResultCode.Done or ResultCode.LimitOverridden;
        if (!isApplied || IsLeaderCommand || Describe(command, result, before) is not { } row)
        {
            return;
        }

        var after = settings.Capture(command);
        AuditSetting[] old = [.. (before ?? []).Except(after ?? [])];
        AuditSetting[] now = [.. (after ?? []).Except(before ?? [])];
        var hasChanged = (before is null && after is not null) || old.Length > 0 || now.Length > 0;
        if (row.Jobs > 0 || hasChanged || HasNoSettings(command))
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

    /// <summary>Returns null for a command that is not audited.</summary>
    internal static AuditRow? Describe(Command command, Result result, AuditSetting[]? before) => command switch
    {
        PutNamespace put => new AuditRow(
            before is null ? AuditAction.CreateNamespace : AuditAction.ChangeNamespace, put.Name, []),
        PutQueue put => new AuditRow(
            before is null ? AuditAction.CreateQueue : AuditAction.ChangeQueue, put.Namespace, [put.Name]),
        PauseQueue pause => new AuditRow(
            pause.IsPaused ? AuditAction.PauseQueue : AuditAction.ResumeQueue, pause.Namespace, [pause.Name]),
        CreateToken create => new AuditRow(
            create.OpenedBy is null ? AuditAction.CreateToken : AuditAction.LogIn, "", [create.Name]),
        PutSetting put => new AuditRow(AuditAction.ChangeSetting, "", [put.Name]),
        RevokeTokens revoke => new AuditRow(
            AuditAction.RevokeTokens, "", [revoke.Number == 0 ? revoke.Name : $"{revoke.Name} ({revoke.Number})"]),
        DeleteQueue delete => new AuditRow(AuditAction.DeleteQueue, delete.Namespace, [delete.Name]),
        DeleteNamespace delete => new AuditRow(AuditAction.DeleteNamespace, delete.Name, []),
        SilenceAlert silence => new AuditRow(
            AuditAction.SilenceAlert, silence.Key.Namespace, [silence.Key.Name, silence.Key.Object]),
        CancelJobs { IsByOwner: true } or RescheduleJobs { IsByOwner: true } or CancelByKey { Owner: not 0 } => null,
        CancelByKey cancel => new AuditRow(AuditAction.CancelJobs, cancel.Namespace, [$"unique-key={Utf8(cancel.Key)}"])
        {
            Jobs = result.Items.Length,
        },
        CancelJobs cancel => DescribeJobs(AuditAction.CancelJobs, cancel.Namespace, cancel.Jobs, result),
        RequeueJobs requeue => DescribeJobs(AuditAction.RequeueJobs, requeue.Namespace, requeue.Jobs, result),
        RescheduleJobs change => DescribeJobs(AuditAction.RescheduleJobs, change.Namespace, change.Jobs, result),
        MoveJobs move => DescribeJobs(AuditAction.MoveJobs, move.Namespace, move.Jobs, result) with
        {
            After = [new AuditSetting("to", move.Queue)],
        },
        DeleteJobs delete => DescribeJobs(AuditAction.DeleteJobs, delete.Namespace, delete.Jobs, result),
        StartBulkOperation start => new AuditRow(AuditAction.StartBulkOperation, start.Namespace, [start.Id]),
        CloseBatch { Cancel: { } cancel } =>
            new AuditRow(AuditAction.StartBulkOperation, cancel.Namespace, [cancel.Id]),
        AcceptBatch accept => new AuditRow(AuditAction.AcceptBatch, accept.Namespace, [accept.Name]),
        StopBulkOperation stop => new AuditRow(AuditAction.StopBulkOperation, stop.Namespace, [stop.Id]),
        PutCalendar put => new AuditRow(AuditAction.PutCalendar, put.Namespace, [put.Name]),
        DeleteCalendar delete => new AuditRow(AuditAction.DeleteCalendar, delete.Namespace, [delete.Name]),
        InstallTimeZoneData install => new AuditRow(AuditAction.InstallTimeZoneData, "", [install.Version]),
        StepTime or RewindTime => new AuditRow(AuditAction.CorrectTime, "", []),
        ResumeCluster => new AuditRow(AuditAction.ResumeCluster, "", []),
        RecordAuditEvent audit => new AuditRow(audit.Action, "", [audit.Name]),

        SubmitJobs { Jobs: [{ Schedule.IsEmpty: false } run] } submit =>
            DescribeJobs(AuditAction.TriggerSchedule, submit.Namespace, [new JobRef(run.Id)], result) with
            {
                After = run.ContentHash == ContentHash.OfTrigger(null) ? [] : [new("payload", "overridden")],
            },

        // Schedule changes are recorded in the ChangeLog instead.
        PutSchedules or ChangeSchedules => null,

        // Routine application and worker traffic is not audited.
        SubmitJobs or SubmitBlock or OpenBatch or CloseBatch or ClaimScheduleSet or OpenSession or AckRuns
            or ReleaseRuns =>
            null,

        // Only the leader proposes these.
        Genesis or NewTerm or AdvanceTime or GrantLeases or ExpireSession or PlanOccurrences or BulkStep
            or ChangeAlerts or AckNotifications => null,

        _ => throw new ArgumentOutOfRangeException(
            nameof(command), command, "The command is not classified for auditing."),
    };

    private static AuditRow DescribeJobs(AuditAction action, string space, JobRef[] jobs, Result result)
    {
        int[] changed = [.. Enumerable.Range(0, jobs.Length).Where(i => result.Items[i].Code == ResultCode.Done)];
        return new AuditRow(action, space, [.. changed.Take(IdsMax).Select(i => Utf8(jobs[i].Id))])
        {
            Jobs = changed.Length,
        };
    }

    private static string Utf8(ReadOnlyMemory<byte> id) => Encoding.UTF8.GetString(id.Span);

    private static bool HasNoSettings(Command command) =>
        command is RecordAuditEvent or CreateToken or RevokeTokens or PutSetting or DeleteQueue or DeleteNamespace
            or SilenceAlert or AcceptBatch or CloseBatch { Cancel: not null } or PutCalendar or DeleteCalendar;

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
