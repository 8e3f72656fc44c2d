using Microsoft.Extensions.Logging;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Wire.Format;

namespace Sched.Leader;

/// <summary>
/// Batches commands from many callers into log entries. Commands wait in two lanes: the bulk lane holds submits and the
/// control lane holds everything else. Control commands go first, and submits fill the rest of the entry. Commands that
/// arrive while entries are in flight go into the next one, and only acks wait longer. An entry with an unknown outcome
/// is never proposed again; its callers get an error.
/// </summary>
internal sealed partial class ProposalLanes : IDisposable
{
    private readonly IReplicatedLog _replicatedLog;
    private readonly LeaderClock _clock;
    private readonly LeaderOptions _options;
    private readonly ILogger _logger;
    private readonly BackgroundTasks _backgroundTasks;
    private readonly ITimer _resumeTimer;
    private readonly ControlBacklog _controlBacklog;
    private readonly SubmitBacklog _submitBacklog;
    private readonly AckDelay _ackDelay;

    // What goes first in the next entry: submits that did not fit into the last entry, the remaining parts of submits
    // that are too large for one, and commands that the read budget passed over.
    private readonly Queue<Proposal> _carryOverQueue = new();
    private readonly Stack<EntryWriter> _freeEntryWriters = new();
    private ICommandSource[] _commandSources = [];
    private Proposal? _lastTimeStep;
    private ulong _lastProposalId;
    private long _term = -1;
    private int _featureLevel;
    private bool _hasRc1Rules;
    private bool _isServing;
    private bool _isPaused;
    private bool _isFlushScheduled;

    public ProposalLanes(
        IReplicatedLog log,
        BackgroundTasks tasks,
        LeaderClock clock,
        LeaderOptions options,
        ILogger logger)
    {
        (_replicatedLog, _backgroundTasks, _clock, _options, _logger) = (log, tasks, clock, options, logger);
        (_controlBacklog, _submitBacklog) = (new ControlBacklog(options), new SubmitBacklog(options));
        _ackDelay = new AckDelay(options, tasks, ScheduleFlush);
        _resumeTimer = tasks.CreateTimer(ResumeProposing);
        for (var i = 0; i < options.MaxEntriesInFlight; i++)
        {
            _freeEntryWriters.Push(new EntryWriter());
        }
    }

    /// <summary>Raised when the log has rejected an entry because the term has ended.</summary>
    public event Action<long>? TermLost;

    /// <inheritdoc cref="IReplicatedLog.LastQuorumTimestamp"/>
    public long LastQuorumTimestamp => _replicatedLog.LastQuorumTimestamp;

    public required RecentWrites RecentWrites { get; init; }

    /// <summary>Completes or fails when the last proposed rewind of cluster time does.</summary>
    public Task LastRewind { get; private set; } = Task.CompletedTask;

    /// <summary>Sets the sources that add the leader's own commands to each entry, in this order.</summary>
    public void SetCommandSources(params ICommandSource[] sources) => _commandSources = sources;

    /// <summary>
    /// Starts queuing commands for a term. They are not proposed until <see cref="StartProposing"/> is called.
    /// </summary>
    public void OpenTerm(long term)
    {
        Invariant.Holds(_term < 0);
        Invariant.Holds(_controlBacklog.Count + _carryOverQueue.Count == 0);
        Invariant.Holds(_submitBacklog.IsEmpty);
        _term = term;
    }

    /// <summary>Starts proposing. Call this after the first command of the term was applied.</summary>
    public void StartProposing(int level, Rules rules)
    {
        Invariant.Holds(_term >= 0);
        Invariant.Holds(!_isServing);
        (_featureLevel, _hasRc1Rules) = (level, rules == Rules.Rc1);
        _isServing = true;
        ScheduleFlush();
    }

    /// <summary>The feature level of the next entries.</summary>
    public int FeatureLevel => _featureLevel;

    /// <summary>Raises the feature level of subsequent entries to at least this level.</summary>
    public void RaiseFeatureLevel(int level) => _featureLevel = Math.Max(_featureLevel, level);

    /// <summary>Call this when the term ends. Queued commands fail with <see cref="NotLeaderException"/>.</summary>
    public void CloseTerm()
    {
        _term = -1;
        _isServing = false;
        _isPaused = false;
        _lastTimeStep = null;
        Proposal[] waiting = [.. _carryOverQueue, .. _controlBacklog, .. _submitBacklog];
        _carryOverQueue.Clear();
        _controlBacklog.Clear();
        _submitBacklog.Clear();
        _ackDelay.Clear();
        foreach (var proposal in waiting)
        {
            proposal.Fail(new NotLeaderException());
        }
    }

    /// <param name="owner">See <see cref="Proposal.Owner"/>.</param>
    public Task<AppliedCommand> ProposeAsync(string caller, Command command, string owner = "")
    {
        if (_term < 0)
        {
            throw new NotLeaderException();
        }

        // The term's feature level is known only after its first command was applied.
        if (command.MinFeatureLevel > (_isServing ? _featureLevel : FeatureLevels.Initial))
        {
            throw _isServing
                ? new FeatureNotEnabledException(command.MinFeatureLevel, _featureLevel)
                : new NotLeaderException();
        }

        // So is its time.
        if (!_isServing && (HasDelay(command) || LatenessCorrection.AppliesTo(command)))
        {
            throw new NotLeaderException();
        }

        if (!_clock.HasAgreedTime)
        {
            // The members' clocks are otherwise compared only every two seconds.
            _clock.RecordAgreedTime(_options.MemberClocks?.AgreedTime?.OffsetTicks);
        }

        if (command is SubmitBlock block && NeedsAdjustedDueTimes(block))
        {
            // Split the block into individual jobs, because due times may need adjusting while the clock is being
            // corrected.
            command = block.Split();
        }

        command = CorrectLateness(AdjustDueTimesForSkew(command));
        var proposal = new Proposal(++_lastProposalId, caller, command) { Owner = owner };
        if (command is SubmitJobs or SubmitBlock)
        {
            _submitBacklog.Add(proposal);
        }
        else
        {
            _controlBacklog.Add(proposal);
        }

        LastRewind = command is RewindTime ? proposal.Completion : LastRewind;
        ScheduleFlush();
        return proposal.Completion;
    }

    public Task<AppliedCommand> ProposeAsync(Command command) => ProposeAsync(EntryHeader.LeaderCallerName, command);

    /// <summary>Proposes acks that may wait for the next entry while they are not urgent.</summary>
    public Task<AppliedCommand> ProposeDelayableAsync(AckRuns ack, string owner, Func<bool> isUrgent)
    {
        var applied = ProposeAsync(EntryHeader.LeaderCallerName, ack, owner);
        _ackDelay.Add(isUrgent);
        return applied;
    }

    /// <summary>Proposes commands in a log entry of their own, bypassing all queued commands.</summary>
    public async Task<ProposalOutcome> ProposeInOwnEntryAsync(long nowMs, int level, Command[] commands)
    {
        var entry = new PendingEntry(_term, nowMs, new EntryWriter());
        entry.Writer.Begin(_term, nowMs, level, _clock.RewindCount);
        Array.ForEach(commands, command => entry.AddLeaderProposal(CreateLeaderProposal(command)));
        return await ProposeAsync(entry);
    }

    public Proposal CreateLeaderProposal(Command command) =>
        new(++_lastProposalId, EntryHeader.LeaderCallerName, command);

    /// <summary>
    /// Schedules the queued commands to be proposed. This runs after the tasks already waiting on the scheduler, so
    /// that any commands they add share the same log entry.
    /// </summary>
    public void ScheduleFlush()
    {
        if (!_isFlushScheduled && _isServing)
        {
            _isFlushScheduled = true;
            _backgroundTasks.Post(FlushQueuedCommands);
        }
    }

    /// <summary>Call this when the entry was applied on this node.</summary>
    public void CompleteEntry(PendingEntry entry, AppliedEntry applied)
    {
        Invariant.Holds(applied.Term == entry.Term);
        Invariant.Holds(applied.Results.Length == entry.Proposals.Count);
        foreach (var proposal in entry.Proposals)
        {
            if (proposal.Payer.Length > 0)
            {
                RecentWrites.Add(proposal.Payer, proposal.EncodedBytes);
            }
        }

        entry.CompleteProposals(applied);
        NotifyEntryFinished(entry);
        foreach (var unfinished in entry.Proposals.Where(static proposal => !proposal.Completion.IsCompleted))
        {
            if (entry.Term == _term)
            {
                EnqueueRemainder(unfinished);
            }
            else
            {
                unfinished.Fail(new NotLeaderException());
            }
        }
    }

    public void Dispose()
    {
        _resumeTimer.Dispose();
        _ackDelay.Dispose();
    }

    // What a cluster without clients and workers writes.
    private static bool IsHousekeeping(Command command) => command
        is AdvanceTime or ExpireSession or PlanOccurrences or InstallTimeZoneData or ChangeAlerts or AckNotifications
        or PutSetting or RecordAuditEvent;

    private static bool HasDelay(Command command) => command switch
    {
        SubmitJobs submit => Array.Exists(submit.Jobs, static job => job is { DueIsDelay: true, DueMs: > 0 }),
        SubmitBlock { Jobs: var jobs } => jobs.DueIsDelay && (jobs.DueMs > 0 || !jobs.DueOffsets.IsEmpty),
        _ => command is RescheduleJobs { DueIsDelay: true, DueMs: > 0 },
    };

    private bool NeedsAdjustedDueTimes(SubmitBlock block) => block.Jobs.DueIsDelay
        ? HasDelay(block) && _clock.DelayStartMsIfBehind is not null
        : _clock.AgreedMsIfFarAhead is not null;

    // While cluster time is known to be wrong, adjusts due times so that jobs do not run early after the clock is
    // corrected. Content hashes stay unchanged, so retried submits are still deduplicated.
    private Command AdjustDueTimesForSkew(Command command) =>
        _clock.AgreedMsIfFarAhead is { } baseMs
            ? ConvertDueTimesToDelays(command, baseMs, _clock.NowMs())
            : MeasureDelaysFromAgreedTime(command);

    private Command CorrectLateness(Command command) =>
        _featureLevel >= FeatureLevels.Version1 && LatenessCorrection.AppliesTo(command)
            ? LatenessCorrection.Apply(command, _clock.NowMs(), _clock.LeadMs)
            : command;

    private static Command ConvertDueTimesToDelays(Command command, long baseMs, long clockMs) => command switch
    {
        SubmitJobs submit => submit with
        {
            Jobs = Array.ConvertAll(submit.Jobs, job => !job.DueIsDelay && job.DueMs > baseMs && job.DueMs <= clockMs
                ? job with { DueMs = job.DueMs - baseMs, DueIsDelay = true }
                : job),
        },
        RescheduleJobs { DueIsDelay: false } change when change.DueMs > baseMs && change.DueMs <= clockMs =>
            change with { DueMs = change.DueMs - baseMs, DueIsDelay = true },
        _ => command,
    };

    private Command MeasureDelaysFromAgreedTime(Command command) => (command, _clock.DelayStartMsIfBehind) switch
    {
        (SubmitJobs submit, { } baseMs) => submit with
        {
            Jobs = Array.ConvertAll(submit.Jobs, job => job is { DueIsDelay: true, DueMs: > 0 }
                && MeasureDelayFrom(baseMs, job.DueMs) is var (dueMs, isDelay)
                    ? job with { DueMs = dueMs, DueIsDelay = isDelay }
                    : job),
        },
        (RescheduleJobs { DueIsDelay: true, DueMs: > 0 } change, { } baseMs)
            when MeasureDelayFrom(baseMs, change.DueMs) is var (dueMs, isDelay) =>
            change with { DueMs = dueMs, DueIsDelay = isDelay },
        _ => command,
    };

    // A small lag is slewed, which takes up to half an hour. The delay then stays a delay, so that a rewind moves it. A
    // larger lag ends in a jump, which may already be in the log, so only a due time is right before and after it.
    private (long DueMs, bool IsDelay) MeasureDelayFrom(long baseMs, long delayMs)
    {
        var lagMs = Math.Max(0, baseMs - _clock.NowMs());
        return !_clock.IsPaused && lagMs <= ClusterTime.SkewTolerance.TotalMilliseconds
            ? (Math.Min(delayMs + lagMs, Limits.MaxDueMs), true)
            : (baseMs + delayMs, false);
    }

    // Owners take turns at the read budget: of the commands that got none of it, one per owner goes first next time.
    private void EnqueueRemainder(Proposal proposal)
    {
        var isSubmit = proposal.Command is SubmitJobs or SubmitBlock;
        if (proposal.WasCutShort
            ? proposal.WasPassedOver && !_carryOverQueue.Any(each => each.Owner == proposal.Owner)
            : isSubmit)
        {
            _carryOverQueue.Enqueue(proposal);
        }
        else if (isSubmit)
        {
            _submitBacklog.AddRemainder(proposal);
        }
        else
        {
            _controlBacklog.AddRemainder(proposal);
        }
    }

    private void FlushQueuedCommands()
    {
        _isFlushScheduled = false;
        if (_isServing && !_isPaused && _options.DiskStatus.IsHung)
        {
            // The disk is hung, so pause and keep the commands queued. Either the disk recovers, or the callers retry
            // with the next leader.
            PauseProposing();
        }

        // The delays in an entry depend on whether a preceding jump of cluster time is applied, so wait for its result.
        while (_isServing && !_isPaused && _freeEntryWriters.Count > 0
            && _lastTimeStep is not { Completion.IsCompleted: false })
        {
            var entry = BuildEntry();
            _lastTimeStep = entry.TimeStep;
            if (entry.Proposals.Count == 0)
            {
                _freeEntryWriters.Push(entry.Writer);
                return;
            }

            _backgroundTasks.ObserveFailure(ReplicateEntryAsync(entry));
        }
    }

    private PendingEntry BuildEntry()
    {
        // The last free in-flight slot is reserved for control commands, so that acks and time advances never wait
        // behind entries full of submits.
        var canAddSubmits = _freeEntryWriters.Count > 1 || _options.MaxEntriesInFlight == 1;
        var entry = new PendingEntry(_term, _clock.NowMs(), _freeEntryWriters.Pop(), _clock.DelayStartMsIfBehind);
        try
        {
            BuildEntry(entry, canAddSubmits);
            return entry;
        }
        catch (Exception error)
        {
            // Fail the entry's callers with a non-retryable error. One of their requests may have caused the exception,
            // and retrying it would cause the same failure on the next leader.
            foreach (var proposal in entry.Proposals)
            {
                proposal.Fail(error);
            }

            _freeEntryWriters.Push(entry.Writer);
            throw;
        }
    }

    private void BuildEntry(PendingEntry entry, bool canAddSubmits)
    {
        entry.Writer.Begin(
            entry.Term, _clock.IsPaused ? _clock.GetEntryTimeMs() : entry.NowMs, _featureLevel, _clock.RewindCount);
        foreach (var source in _commandSources)
        {
            source.AddLeadingCommands(entry);
        }

        while (canAddSubmits && _carryOverQueue.TryPeek(out var next) && entry.TryAddClientProposal(next))
        {
            _carryOverQueue.Dequeue();
        }

        if (!_ackDelay.KeepsWaiting(_controlBacklog.Count, entry.Proposals.Count > 0 || !_submitBacklog.IsEmpty))
        {
            _controlBacklog.FillEntry(entry);
        }

        if (canAddSubmits && _submitBacklog.FillEntry(entry, _carryOverQueue) is { } overflow)
        {
            _carryOverQueue.Enqueue(overflow);
        }

        foreach (var source in _commandSources)
        {
            source.AddTrailingCommands(entry);
        }

        // No work is accepted or leased under the rules of 1.0.0-rc.1. Until there is some, that release can go on.
        if (_hasRc1Rules && !entry.Proposals.All(static proposal => IsHousekeeping(proposal.Command)))
        {
            _hasRc1Rules = false;
            RaiseFeatureLevel(FeatureLevels.Version1Rc3);
            entry.Writer.SetLevel(_featureLevel);
        }
    }

    private async Task ReplicateEntryAsync(PendingEntry entry)
    {
        var outcome = await ProposeAsync(entry);
        Invariant.Holds(_freeEntryWriters.Count < _options.MaxEntriesInFlight);
        Invariant.Holds(!_freeEntryWriters.Contains(entry.Writer));
        _freeEntryWriters.Push(entry.Writer);
        NotifyEntryFinished(entry);
        if (outcome != ProposalOutcome.Applied && entry.Term == _term)
        {
            PauseOrEndTerm();
        }

        ScheduleFlush();
    }

    private async Task<ProposalOutcome> ProposeAsync(PendingEntry entry)
    {
        Invariant.Holds(entry.Term >= 0);
        Invariant.Holds(entry.Term == _term);
        var outcome = ProposalOutcome.Unknown;
        try
        {
            outcome = await _replicatedLog.ProposeAsync(entry.Writer.Finish(), entry.Term, entry);
        }
        catch (Exception error)
        {
            Log.ProposeFailed(_logger, entry.Term, error);
        }

        if (outcome != ProposalOutcome.Applied)
        {
            Log.NotApplied(_logger, entry.Term, entry.Proposals.Count, outcome);
            entry.FailProposals(outcome);
        }

        return outcome;
    }

    // Handles an entry that was not applied: ends the term if this node has lost leadership, and otherwise pauses
    // briefly before proposing again.
    private void PauseOrEndTerm()
    {
        if (_replicatedLog.LeaderTerm != _term)
        {
            TermLost?.Invoke(_term);
            return;
        }

        PauseProposing();
    }

    private void PauseProposing()
    {
        _isPaused = true;
        _resumeTimer.Change(_options.RetryDelay, Timeout.InfiniteTimeSpan);
    }

    private void ResumeProposing()
    {
        _isPaused = false;
        ScheduleFlush();
    }

    private void NotifyEntryFinished(PendingEntry entry)
    {
        if (entry.AreSourcesNotifiedOfFinish)
        {
            return;
        }

        entry.AreSourcesNotifiedOfFinish = true;
        foreach (var source in _commandSources)
        {
            source.OnEntryFinished(entry);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Error, "Failed to append to the replicated log in term {Term}.")]
        public static partial void ProposeFailed(ILogger logger, long term, Exception error);

        [LoggerMessage(2, LogLevel.Debug, "An entry of term {Term} with {Count} commands was not applied: {Fate}.")]
        public static partial void NotApplied(ILogger logger, long term, int count, ProposalOutcome fate);
    }
}
