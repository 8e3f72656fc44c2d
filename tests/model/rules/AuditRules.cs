using System.Text;
using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// Rules for the audit log, which records operator commands that actually changed a setting, and changes to jobs
/// selected by ID. Repeating a change on more jobs within a minute extends the existing audit row.
/// </summary>
internal sealed class AuditRules(ModelState state, BulkRules bulk)
{
    private const int RowsCompared = 5;

    private readonly List<Row> _rows = [];
    private readonly Dictionary<(string Caller, string Name), long> _logins = [];

    // The settings as they were last submitted. They are kept here because the rest of the model stores settings only
    // with the defaults filled in.
    private readonly Dictionary<(string Space, string Name), string> _rules = [];

    /// <summary>Returns a snapshot of the settings that the command may change; null if it changes none.</summary>
    public string? Look(Command command) => command switch
    {
        PutNamespace put => state.Namespaces.TryGetValue(put.Name, out var space)
            ? $"{space.CreateQueues} {LimitsOf(space)} {_rules.GetValueOrDefault((put.Name, ""))}"
            : "none",
        PutQueue put => OfQueue(put.Namespace, put.Name),
        PauseQueue pause => OfQueue(pause.Namespace, pause.Name),
        SetKeyOverride set => OfKey(set.Namespace, set.Queue, set.Key),
        SetPause pause => OfKey(pause.Namespace, pause.Queue, pause.Key),
        SetMaintenancePause => state.MaintenanceNote is { } note ? $"paused {note}" : "none",
        StartBulkOperation start => bulk.Describe(start.Namespace, start.Id),
        StopBulkOperation stop => bulk.Describe(stop.Namespace, stop.Id),
        InstallTimeZoneData => $"{state.Zones.Count}",
        StepTime or RewindTime => $"{state.SteppedMs}",
        _ => null,
    };

    public void Note(Command command, Result result, string caller, string? before)
    {
        if (result.Code is not (ResultCode.Done or ResultCode.LimitOverridden))
        {
            return;
        }

        Remember(command);
        var ids = ChangedIds(command, result);
        var isNoted = command is RecordAuditEvent or CreateToken or RevokeTokens or PutSetting or DeleteQueue
            or DeleteNamespace or SilenceAlert or AcceptBatch or CloseBatch { Cancel: not null } or PutCalendar
            or DeleteCalendar;
        if (command is CreateToken { OpenedBy: not null } login && IsRepeated(caller, login.Name))
        {
            return;
        }

        if (caller != "leader" && (isNoted || ids.Length > 0 || Look(command) != before))
        {
            // A cancel by key is recorded like a cancel by ID, but names its key once instead of each job.
            var (action, names) = command is CancelByKey byKey
                ? (nameof(CancelJobs), new[] { $"unique-key={Encoding.UTF8.GetString(byKey.Key.Span)}" })
                : (command.GetType().Name, ids);
            Add(new Row(action, caller, string.Join(' ', names.Take(3)), ids.Length, state.SteadyMs)
            {
                Target = command is SubmitJobs { Jobs: [var run] }
                    && run.ContentHash != ContentHash.ComputeForTrigger(null)
                    ? "override"
                    : command is RequeueJobs { StartsOver: true } ? "start over"
                    : (command as MoveJobs)?.Queue ?? "",
                Namespace = NamespaceOf(command),
                IsOfLogin = command is CreateToken { OpenedBy: not null }
                    || (command is RevokeTokens revoke && revoke.Name == caller.Split(" (")[0]),
            });
        }
    }

    /// <summary>Compares the engine's newest audit rows with the expected rows.</summary>
    public void Check(Func<string, long, int, IReadOnlyList<AuditRow>> listAudit)
    {
        _rows.RemoveAll(row => state.SteadyMs - row.AtMs >= TimeSpan.FromDays(90).TotalMilliseconds);
        var shown = listAudit("", long.MaxValue, RowsCompared)
            .Select(static row =>
                (row.Caller, row.ChangedJobCount, row.ChangedJobCount > 0 ? string.Join(' ', row.ObjectNames) : ""))
            .ToArray();
        var expected = Enumerable.Reverse(_rows).Take(RowsCompared)
            .Select(static row => (row.Caller, row.Jobs, row.Ids)).ToArray();
        if (!shown.SequenceEqual(expected))
        {
            throw new ModelMismatchException(
                $"The audit shows {string.Join(", ", shown)} instead of {string.Join(", ", expected)}.");
        }
    }

    // Repeated logins by one user are audited once an hour.
    private bool IsRepeated(string caller, string name)
    {
        var isKnown = _logins.TryGetValue((caller, name), out var atMs) && state.SteadyMs - atMs < 3_600_000;
        if (isKnown || caller == "leader")
        {
            return true;
        }

        _logins[(caller, name)] = state.SteadyMs;
        return false;
    }

    private void Remember(Command command)
    {
        switch (command)
        {
            case PutNamespace { ScheduleIntervalMs: > 0 } put:
                _rules[(put.Name, "")] = $"{put.ScheduleIntervalMs}";
                break;
            case PutQueue { Application: 0 } put:
                var defaults = put.Defaults with { Delivery = Delivery.AtLeastOnce };
                _rules[(put.Namespace, put.Name)] = $"{defaults} {put.History} {put.AgingMs}";
                break;
        }
    }

    private void Add(Row row)
    {
        var place = _rows.FindLastIndex(known => known.IsOfLogin == row.IsOfLogin);
        if (place >= 0 && _rows[place] is var last && row.Jobs > 0 && row.AtMs - last.AtMs < 60_000
            && row with { Ids = last.Ids, Jobs = last.Jobs, AtMs = last.AtMs } == last)
        {
            var ids = $"{last.Ids} {row.Ids}".Split(' ').Take(3);
            _rows[place] = last with { Jobs = last.Jobs + row.Jobs, Ids = string.Join(' ', ids) };
        }
        else
        {
            _rows.Add(row);
        }
    }

    private string OfQueue(string space, string name) =>
        state.Namespaces.GetValueOrDefault(space)?.Queues.GetValueOrDefault(name) is { } queue
            ? $"{OfKey(space, name, "")} {queue.Limits} {_rules.GetValueOrDefault((space, name), NoRules)} "
                + $"{queue.Order.Ordering} {string.Join(',', queue.Declared.Keys.Order())} {queue.MaxHandlerPauseMs} "
                + $"{queue.History}"
            : "none";

    // The log shows the remaining length of a pause in whole seconds, so a smaller change is not audited.
    private string OfKey(string space, string name, string key)
    {
        var settings =
            state.Namespaces.GetValueOrDefault(space)?.Queues.GetValueOrDefault(name)?.SettingsOf(key) ?? new();
        var pauses = settings.Pauses.Values.Select(pause => (pause.Source, pause.Note, SecondsLeft(pause)));
        return $"{settings.Override} {string.Join(", ", pauses)}";
    }

    private long SecondsLeft(PauseView pause) =>
        pause.UntilMs == long.MaxValue ? -1 : Math.Max(1, (pause.UntilMs - state.ClockMs + 500) / 1_000);

    private static string NoRules => $"{RunPolicy.Unset} {default(RetentionPolicy)} 0";

    private static string[] ChangedIds(Command command, Result result)
    {
        var jobs = command switch
        {
            CancelJobs { IsByOwner: true } or RescheduleJobs { IsByOwner: true } => [],
            CancelByKey { Owner: 0 } =>
                [.. result.Items.Select(static job => new JobRef(JobIds.FormatFromSeq(job.RunSeq)))],
            SubmitJobs { Jobs: [{ TriggeredScheduleName.IsEmpty: false } run] } => [new JobRef(run.Id)],
            CancelJobs cancel => cancel.Jobs,
            RequeueJobs requeue => requeue.Jobs,
            RescheduleJobs change => change.Jobs,
            MoveJobs move => move.Jobs,
            DeleteJobs delete => delete.Jobs,
            _ => [],
        };
        return
        [
            .. jobs.Zip(result.Items).Where(static pair => pair.Second.Code == ResultCode.Done)
                .Select(static pair => Encoding.UTF8.GetString(pair.First.Id.Span)),
        ];
    }

    // Returns a namespace's limits with the submit rate normalized, because 0 and the maximum rate both mean unlimited.
    private static NamespaceLimits LimitsOf(ModelNamespace space) => space.Limits.SubmitsPerSecond == 1_000_000
        ? space.Limits with { SubmitsPerSecond = 0 }
        : space.Limits;

    private static string NamespaceOf(Command command) => command switch
    {
        SubmitJobs submit => submit.Namespace,
        CancelJobs cancel => cancel.Namespace,
        CancelByKey cancel => cancel.Namespace,
        RequeueJobs requeue => requeue.Namespace,
        RescheduleJobs change => change.Namespace,
        MoveJobs move => move.Namespace,
        DeleteJobs delete => delete.Namespace,
        _ => "",
    };

    private sealed record Row(string Command, string Caller, string Ids, long Jobs, long AtMs)
    {
        public string Target { get; init; } = "";
        public string Namespace { get; init; } = "";

        /// <summary>True if the row records a login. Such rows are merged only with other login rows.</summary>
        public bool IsOfLogin { get; init; }
    }
}
