using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// Checks an engine after every log entry. Where the engine has a choice (how far to advance, which runs to grant, how
/// many leases to expire), the model checks that the choice was allowed and adopts it. All other results are recomputed
/// with simple dictionaries and lists, then compared.
/// </summary>
public sealed class ReferenceModel
{
    private readonly ModelState _state = new();
    private readonly BootstrapRules _bootstrap;
    private readonly SubmitRules _submits;
    private readonly CancelRules _cancels;
    private readonly ChangeRules _changes;
    private readonly BulkRules _bulk;
    private readonly BatchRules _batches;
    private readonly AdvanceRules _advances;
    private readonly RewindRules _rewinds;
    private readonly CalendarRules _calendars;
    private readonly KeySettingsRules _keySettings;
    private readonly BuildRules _builds;
    private readonly TokenRules _tokens = new();
    private readonly AlertRules _alerts = new();
    private readonly ScheduleCommandRules _schedules;
    private readonly SessionRules _sessions;
    private readonly GrantRules _grants;
    private readonly AckRules _acks;
    private readonly SaveRules _saves;
    private readonly SignalRules _signals;
    private readonly ChildrenRules _children;
    private readonly SettleRules _waits;
    private readonly RecordRules _records;
    private readonly AuditRules _audit;

    /// <param name="store">The engine's store. The model reads it after each entry.</param>
    public ReferenceModel(IJobStore store)
    {
        _bootstrap = new BootstrapRules(_state);
        var admission = new AdmissionRules(_state);
        _submits = new SubmitRules(_state, admission);
        _cancels = new CancelRules(_state);
        _changes = new ChangeRules(_state);
        Undo = new UndoRules(_state, _cancels);
        _schedules = new ScheduleCommandRules(_state);
        _bulk = new BulkRules(_state, _changes, _cancels, Undo, new ErasureRules(_state, _changes, _schedules));
        _batches = new BatchRules(_state, _bulk);
        _state.StartCancel = _bulk.Insist;
        _records = new RecordRules(_state, store);
        _advances = new AdvanceRules(_state, _schedules, _bulk, _records);
        _rewinds = new RewindRules(_state);
        _builds = new BuildRules(_state);
        _calendars = new CalendarRules(_state);
        _keySettings = new KeySettingsRules(_state);
        _sessions = new SessionRules(_state);
        _grants = new GrantRules(_state);
        _acks = new AckRules(_state);
        (_saves, _signals) = (new SaveRules(_state, admission), new SignalRules(_state));
        _children = new ChildrenRules(_state, admission, _changes, _cancels);
        _waits = new SettleRules(_state, store, _children, admission);
        _audit = new AuditRules(_state, _bulk);
    }

    internal ModelState State => _state;

    internal BulkRules Bulk => _bulk;

    internal UndoRules Undo { get; }

    /// <summary>Throws a <see cref="ModelMismatchException"/> if the engine violated a rule.</summary>
    public void Check(
        in EntryHeader header, ReadOnlySpan<Command> commands, ReadOnlySpan<Result> results, Effects effects,
        in EngineFacts facts)
    {
        ArgumentNullException.ThrowIfNull(effects);
        _state.FeatureLevel = Math.Max(_state.FeatureLevel, header.FeatureLevel);
        if (header.ClockRewindCount == _state.Rewinds % 256)
        {
            _state.ClockMs = Math.Min(Math.Max(_state.ClockMs, header.ClockMs), (1L << 40) - 2);
        }

        _state.RemoveBatches(
            batch => batch.HasExpired(_state.SteadyMs) && !_state.OwedBy(batch).Any() && !_state.Waits.Keeps(batch));
        foreach (var space in _state.Namespaces.Values)
        {
            space.Versions.RemoveExpired(_state.SteadyMs);
        }

        _state.Changed.Clear();
        _state.GoneSchedules.Clear();
        _schedules.BeginEntry();
        var reader = new EffectsReader(effects);
        for (var i = 0; i < commands.Length; i++)
        {
            try
            {
                if (GetAppliedPart(commands[i], results[i], isFirst: i == 0) is { } command)
                {
                    _state.IsCancelById = command is CancelJobs;
                    var before = _audit.Look(command);
                    Check(command, results[i], reader, facts);
                    _audit.Note(command, results[i], header.Callers?[i] ?? "", before);
                }
            }
            catch (ModelMismatchException fault)
            {
                throw new ModelMismatchException($"Command {i} ({commands[i].GetType().Name}): {fault.Message}", fault);
            }
        }

        _waits.Settle(facts);
        _records.NumberOutcomes();
        reader.ExpectEnd();
        _records.CheckEntry(facts, reader);
        _audit.Check(facts.ListAudit);
        CheckFacts(facts);
    }

    // The engine chooses where its read budget ends. Returns null if it has applied no item.
    private Command? GetAppliedPart(Command command, Result result, bool isFirst)
    {
        if (!result.IsCutShort)
        {
            return command;
        }

        var whole = command is SubmitBlock block ? block.Split() : command;
        var count = result.Items.Length;
        var isAllowed = _state.FeatureLevel >= FeatureLevels.Version1
            && whole is SubmitJobs or JobListCommand or CancelByKey or BulkStep or ChildStep
            && count < whole.CountItems() && (count > 0 || !isFirst);
        return !isAllowed ? throw new ModelMismatchException($"It must not be cut short after {count} items.")
            : count > 0 ? whole.Slice(..count)
            : null;
    }

    // Lets the rule sets drop their per-namespace state when a namespace is deleted.
    private void Note(Command command, Result result)
    {
        _builds.Note(command, result);
        _tokens.Note(command, result);
        _bulk.Note(command, result);
    }

    private void Check(Command command, Result result, EffectsReader effects, in EngineFacts facts)
    {
        _state.BeginCommand(command);
        _waits.BeginCommand(result, facts);
        if (_bootstrap.Permits(command, result))
        {
            Dispatch(command, result, effects, in facts);
            _waits.EndCommand(command, facts);
            _records.NumberOutcomes();
        }
    }

    private void Dispatch(Command command, Result result, EffectsReader effects, in EngineFacts facts)
    {
        switch (command)
        {
            case Genesis or NewTerm or ResumeCluster or RecordAuditEvent or PutNamespace or DeleteNamespace or PutQueue
                or PauseQueue or DeleteQueue:
                _bootstrap.Check(command, result, effects);
                if (command is DeleteNamespace delete && result.Code == ResultCode.Done && _state.FeatureLevel >= 3)
                {
                    _alerts.Retire(delete.Name);
                }

                Note(command, result);
                break;
            case RequeueJobs or RescheduleJobs or MoveJobs or DeleteJobs:
                _changes.Check(command, result);
                break;
            case StartBulkOperation or BulkStep or StopBulkOperation or OpenBatch or CloseBatch or AcceptBatch:
                _bulk.Check(command, result, effects);
                _batches.Check(command, result);
                break;
            case SubmitJobs or SubmitBlock:
                _submits.Check(command, result, _records);
                break;
            case CancelJobs cancel:
                _cancels.Check(cancel, result, effects);
                break;
            case CancelByKey cancel:
                _cancels.Check(cancel, result, effects);
                break;
            case StepTime step:
                _advances.Check(step, result);
                break;
            case RewindTime back:
                _rewinds.Check(back, result);
                break;
            case AdvanceTime advance:
                _advances.Check(advance, result, effects, facts);
                break;
            case CreateToken or RevokeTokens or PutSetting:
                _tokens.Check(command, result);
                break;
            case ChangeAlerts or SilenceAlert or AckNotifications:
                _alerts.Check(command, result);
                break;
            case PutCalendar or DeleteCalendar:
                _calendars.Check(command, result);
                break;
            case ClaimScheduleSet claim:
                _builds.Check(claim, result);
                break;
            case PutSchedules or ChangeSchedules or PlanOccurrences or InstallTimeZoneData:
                _schedules.Check(command, result, effects, _records, facts.FindSchedule);
                break;
            case SetKeyOverride set:
                _keySettings.Check(set, result);
                break;
            case SetPause pause:
                _keySettings.Check(pause, result, effects);
                break;
            default:
                DispatchWorkerCommand(command, result, effects, in facts);
                break;
        }
    }

    private void DispatchWorkerCommand(Command command, Result result, EffectsReader effects, in EngineFacts facts)
    {
        switch (command)
        {
            case OpenSession open:
                _sessions.Check(open, result);
                break;
            case ExpireSession expire:
                _sessions.Check(expire, result, effects, facts);
                break;
            case DrainSession drain:
                _sessions.Check(drain, result);
                break;
            case RecordCaughtInterruption report:
                _sessions.Check(report, result);
                break;
            case GrantLeases grant:
                _grants.Check(grant, result, effects);
                break;
            case SetMaintenancePause set:
                _grants.Check(set, result);
                break;
            case AckRuns ack:
                _acks.Check(ack, result, effects);
                break;
            case ReleaseRuns release:
                _acks.Check(release, result);
                break;
            case SaveCommand save:
                _saves.Check(save, result);
                break;
            case DeferRun defer:
                _saves.Check(defer, result);
                break;
            case SendSignal signal:
                _signals.Check(signal, result);
                break;
            case RunChildren group:
                _children.Check(group, result);
                break;
            case ChildStep step:
                _children.Check(step, result, effects);
                break;
            default:
                throw new ModelMismatchException("The reference model does not support this command.");
        }
    }

    private void CheckFacts(in EngineFacts facts)
    {
        if (!_state.IsBootstrapped)
        {
            return;
        }

        Expect.Number(facts.ClockMs, _state.ClockMs, "The clock");
        Expect.Number(facts.WheelTimeMs, _state.WheelTimeMs, "The wheel's time");
        if (_state.EarliestDueMs is { } dueMs && facts.NextDueMs > dueMs)
        {
            throw new ModelMismatchException(
                $"NextDue is {facts.NextDueMs}, but a run is due at {dueMs}.");
        }

        if (facts.NextDueMs <= _state.WheelTimeMs)
        {
            throw new ModelMismatchException(
                $"NextDue is {facts.NextDueMs}, which the wheel has passed ({_state.WheelTimeMs}).");
        }
    }
}
