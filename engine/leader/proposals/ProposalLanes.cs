using Microsoft.Extensions.Logging;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Wire.Format;

namespace Sched.Leader;

/// <summary>
/// Batches commands from many callers into log entries. Commands wait in two lanes: the bulk lane holds submits and the
/// control lane holds everything else. Control commands go first, and submits fill the rest of the entry. There is no
/// batching timer: commands that arrive while entries are in flight go into the next one. An entry with an unknown
/// outcome is never proposed again; its callers get an error.
/// </summary>
internal sealed partial class ProposalLanes : IDisposable
{
    private readonly IReplicatedLog _log;
    private readonly LeaderClock _clock;
    private readonly LeaderOptions _options;
    private readonly ILogger _logger;
    private readonly BackgroundTasks _tasks;
    private readonly ITimer _resumeTimer;
    private readonly Queue<Proposal> _control = new();
    private long _controlBytes;
    private readonly SubmitBacklog _bulk;

    // Commands that did not fit into the last entry, and the remaining parts of commands that are too large for one
    // entry.
    private readonly Queue<Proposal> _carryOver = new();
    private readonly Stack<EntryWriter> _writers = new();
    private ICommandSource[] _sources = [];
    private ulong _proposalIds;
    private long _term = -1;
    private int _level;
    private bool _isServing;
    private bool _isPaused;
    private bool _isPumpScheduled;

    public ProposalLanes(
        IReplicatedLog log,
        BackgroundTasks tasks,
        LeaderClock clock,
        LeaderOptions options,
        ILogger logger)
    {
        (_log, _tasks, _clock, _options, _logger) = (log, tasks, clock, options, logger);
        _bulk = new SubmitBacklog(options);
        _resumeTimer = tasks.NewTimer(Resume);
        for (var i = 0; i < options.EntriesInFlightMax; i++)
        {
            _writers.Push(new EntryWriter());
        }
    }

    /// <summary>Raised when the log has rejected an entry because the term has ended.</summary>
    public event Action<long>? TermLost;

    /// <inheritdoc cref="IReplicatedLog.QuorumContactAt"/>
    public long QuorumContactAt => _log.QuorumContactAt;

    /// <summary>Sets the sources that add the leader's own commands to each entry, in this order.</summary>
    public void Attach(params ICommandSource[] sources) => _sources = sources;

    /// <summary>
    /// Starts queuing commands for a term. They are not proposed until <see cref="Serve"/> is called.
    /// </summary>
    public void Open(long term)
    {
        Invariant.Holds(_term < 0);
        _term = term;
    }

    /// <summary>Starts proposing. Call this after the first command of the term was applied.</summary>
    public void Serve(int level)
    {
        _level = level;
        _isServing = true;
        Wake();
    }

    /// <summary>The feature level of the next entries.</summary>
    public int Level => _level;

    /// <summary>Raises the feature level of subsequent entries to at least this level.</summary>
    public void RaiseLevel(int level) => _level = Math.Max(_level, level);

    /// <summary>Call this when the term ends. Queued commands fail with <see cref="NotLeaderException"/>.</summary>
    public void Close()
    {
        _term = -1;
        _isServing = false;
        _isPaused = false;
        Proposal[] waiting = [.. _carryOver, .. _control, .. _bulk];
        _carryOver.Clear();
        _control.Clear();
        _controlBytes = 0;
        _bulk.Clear();
        foreach (var proposal in waiting)
        {
            proposal.Fail(new NotLeaderException());
        }
    }

    public Task<AppliedCommand> ProposeAsync(string caller, Command command)
    {
        if (_term < 0)
        {
            throw new NotLeaderException();
        }

        if (!_clock.HasAgreedTime)
        {
            // The members' clocks are otherwise compared only every two seconds.
            _clock.RecordAgreedTime(_options.Clocks?.AgreedTime?.OffsetTicks);
        }

        if (command is SubmitBlock block && NeedsAdjustedTimes(block.Jobs))
        {
            // Split the block into individual jobs, because due times may need adjusting while the clock is being
            // corrected.
            command = block.Split();
        }

        var proposal = new Proposal(++_proposalIds, caller, WithAdjustedTimes(command));
        if (command is SubmitJobs or SubmitBlock)
        {
            _bulk.Add(proposal);
        }
        else
        {
            EnqueueControl(proposal);
        }

        Wake();
        return proposal.Completion;
    }

    public Task<AppliedCommand> ProposeAsync(Command command) => ProposeAsync(EntryHeader.LeaderName, command);

    /// <summary>Proposes commands in a log entry of their own, bypassing all queued commands.</summary>
    public async Task<ProposalOutcome> ProposeAloneAsync(long nowMs, int level, Command[] commands)
    {
        var entry = new PendingEntry(_term, nowMs, new EntryWriter());
        entry.Writer.Begin(_term, nowMs, level, _clock.Rewinds);
        Array.ForEach(commands, command => entry.Add(NewOwnProposal(command)));
        return await ProposeAsync(entry);
    }

    public Proposal NewOwnProposal(Command command) => new(++_proposalIds, EntryHeader.LeaderName, command);

    /// <summary>
    /// Schedules the queued commands to be proposed. This runs after the tasks already waiting on the scheduler, so
    /// that any commands they add share the same log entry.
    /// </summary>
    public void Wake()
    {
        if (!_isPumpScheduled && _isServing)
        {
            _isPumpScheduled = true;
            _tasks.Post(Pump);
        }
    }

    /// <summary>Call this when the entry was applied on this node.</summary>
    public void Complete(PendingEntry entry, AppliedEntry applied)
    {
        entry.Complete(applied);
        Release(entry);
        foreach (var unfinished in entry.Proposals.Where(static proposal => !proposal.Completion.IsCompleted))
        {
            if (entry.Term == _term)
            {
                _carryOver.Enqueue(unfinished);
            }
            else
            {
                unfinished.Fail(new NotLeaderException());
            }
        }
    }

    public void Dispose() => _resumeTimer.Dispose();

    private bool NeedsAdjustedTimes(JobBlock jobs) => jobs.DueIsDelay
        ? _clock.DelayBaseMs is not null && (jobs.DueMs > 0 || !jobs.DueOffsets.IsEmpty)
        : _clock.DueTimeBaseMs is not null;

    // While cluster time is known to be wrong, adjusts due times so that jobs do not run early after the clock is
    // corrected. Content hashes stay unchanged, so retried submits are still deduplicated.
    private Command WithAdjustedTimes(Command command) =>
        _clock.DueTimeBaseMs is { } from ? WithDelays(command, from, _clock.NowMs()) : WithDueTimes(command);

    private static Command WithDelays(Command command, long fromMs, long clockMs) => command switch
    {
        SubmitJobs submit => submit with
        {
            Jobs = Array.ConvertAll(submit.Jobs, job => !job.DueIsDelay && job.DueMs > fromMs && job.DueMs <= clockMs
                ? job with { DueMs = job.DueMs - fromMs, DueIsDelay = true }
                : job),
        },
        RescheduleJobs { DueIsDelay: false } change when change.DueMs > fromMs && change.DueMs <= clockMs =>
            change with { DueMs = change.DueMs - fromMs, DueIsDelay = true },
        _ => command,
    };

    private Command WithDueTimes(Command command) => (command, _clock.DelayBaseMs) switch
    {
        (SubmitJobs submit, { } from) => submit with
        {
            Jobs = Array.ConvertAll(submit.Jobs, job => job is { DueIsDelay: true, DueMs: > 0 }
                ? job with { DueMs = from + job.DueMs, DueIsDelay = false }
                : job),
        },
        (RescheduleJobs { DueIsDelay: true, DueMs: > 0 } change, { } from) =>
            change with { DueMs = from + change.DueMs, DueIsDelay = false },
        (AckRuns ack, { } from) => ack with
        {
            Items = Array.ConvertAll(ack.Items, item => WithLag(item, from - _clock.NowMs())),
        },
        _ => command,
    };

    // Lengthens a snooze or a requested retry delay by the time that the coming jump will skip.
    private static AckItem WithLag(AckItem item, long lagMs)
    {
        var delayMs = item.AckType == AckType.Snooze ? Math.Max(item.DelayMs, Limits.SnoozeMsMin) : item.DelayMs;
        return delayMs > 0 ? item with { DelayMs = Math.Min(delayMs + lagMs, Limits.DueMsMax) } : item;
    }

    private void EnqueueControl(Proposal proposal)
    {
        if (_control.Count >= _options.ControlWaitingMax
            || (proposal.Bytes > 0 && _controlBytes >= _options.ControlBytesWaitingMax))
        {
            throw new OverloadedException();
        }

        _control.Enqueue(proposal);
        _controlBytes += proposal.Bytes;
    }

    private void Pump()
    {
        _isPumpScheduled = false;
        if (_isServing && !_isPaused && _options.Disk.IsHung)
        {
            // The disk is hung, so pause and keep the commands queued. Either the disk recovers, or the callers retry
            // with the next leader.
            Pause();
        }

        while (_isServing && !_isPaused && _writers.Count > 0)
        {
            var entry = Compose();
            if (entry.Proposals.Count == 0)
            {
                _writers.Push(entry.Writer);
                return;
            }

            _tasks.Watch(RunAsync(entry));
        }
    }

    private PendingEntry Compose()
    {
        // The last free in-flight slot is reserved for control commands, so that acks and time advances never wait
        // behind entries full of submits.
        var hasCapacityForBulk = _writers.Count > 1 || _options.EntriesInFlightMax == 1;
        var entry = new PendingEntry(_term, _clock.NowMs(), _writers.Pop());
        try
        {
            Compose(entry, hasCapacityForBulk);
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

            _writers.Push(entry.Writer);
            throw;
        }
    }

    private void Compose(PendingEntry entry, bool hasCapacityForBulk)
    {
        entry.Writer.Begin(entry.Term, _clock.IsPaused ? _clock.RequestMs() : entry.NowMs, _level, _clock.Rewinds);
        foreach (var source in _sources)
        {
            source.AddFirst(entry);
        }

        while (hasCapacityForBulk && _carryOver.TryPeek(out var next) && entry.TryAdd(next))
        {
            _carryOver.Dequeue();
        }

        TakeControl(entry);
        if (hasCapacityForBulk && _bulk.Fill(entry) is { } left)
        {
            _carryOver.Enqueue(left);
        }

        foreach (var source in _sources)
        {
            source.AddLast(entry);
        }
    }

    private void TakeControl(PendingEntry entry)
    {
        var items = 0;
        while (_control.TryPeek(out var next)
            && (items == 0 || items + next.Items <= _options.ControlItemsPerEntry)
            && entry.TryAdd(next))
        {
            items += Math.Max(next.Items, 1);
            _controlBytes -= _control.Dequeue().Bytes;
            Invariant.Holds(_controlBytes >= 0);
        }
    }

    private async Task RunAsync(PendingEntry entry)
    {
        var outcome = await ProposeAsync(entry);
        Invariant.Holds(_writers.Count < _options.EntriesInFlightMax);
        _writers.Push(entry.Writer);
        Release(entry);
        if (outcome != ProposalOutcome.Applied && entry.Term == _term)
        {
            PauseOrEndTerm();
        }

        Wake();
    }

    private async Task<ProposalOutcome> ProposeAsync(PendingEntry entry)
    {
        var outcome = ProposalOutcome.Unknown;
        try
        {
            outcome = await _log.ProposeAsync(entry.Writer.Finish(), entry.Term, entry);
        }
        catch (Exception error)
        {
            Log.ProposeFailed(_logger, entry.Term, error);
        }

        if (outcome != ProposalOutcome.Applied)
        {
            Log.NotApplied(_logger, entry.Term, entry.Proposals.Count, outcome);
            entry.Fail(outcome);
        }

        return outcome;
    }

    // Handles an entry that was not applied: ends the term if this node has lost leadership, and otherwise pauses
    // briefly before proposing again.
    private void PauseOrEndTerm()
    {
        if (_log.LeaderTerm != _term)
        {
            TermLost?.Invoke(_term);
            return;
        }

        Pause();
    }

    private void Pause()
    {
        _isPaused = true;
        _resumeTimer.Change(_options.RetryDelay, Timeout.InfiniteTimeSpan);
    }

    private void Resume()
    {
        _isPaused = false;
        Wake();
    }

    private void Release(PendingEntry entry)
    {
        if (entry.IsReleased)
        {
            return;
        }

        entry.IsReleased = true;
        foreach (var source in _sources)
        {
            source.Release(entry);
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
