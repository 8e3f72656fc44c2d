using Microsoft.Extensions.Logging;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Wire.Format;

namespace Sched.Leader;

/// <summary>
/// Plans the next occurrences of schedules. The engine tracks which schedules need planning, so a new leader resumes
/// where the previous leader stopped. Fire times are computed on a separate scheduler. Schedules that are expensive to
/// compute are planned one at a time, and namespaces take turns, so that none waits for another's whole backlog.
/// </summary>
internal sealed partial class ScheduleDriver(
    EngineHost host,
    ProposalLanes lanes,
    Dispatcher dispatcher,
    BlockPlanner planner,
    BackgroundTasks tasks,
    TimeProvider time,
    LeaderOptions options,
    ILogger logger) : ILeaderComponent
{
    // The maximum number of schedules planned together as one block. Each schedule writes one or two store records, so
    // a block is about as much work as one log entry should hold. The limit also keeps the block's arrays off the large
    // object heap.
    private const int MaxSchedulesPerBlock = 350;

    // The maximum number of schedule blocks in progress at a time. Several are allowed so that computing one block
    // overlaps with replicating another.
    private const int MaxConcurrentBlocks = 8;

    private static readonly TimeSpan DiskFullRetryDelay = TimeSpan.FromSeconds(1);

    // How long schedules with an armed occurrence wait for a spike to end. A backlog may last for hours, and schedules
    // that were never topped up would have to be planned in the middle of their next spike, perhaps a minute later.
    private static readonly TimeSpan MaxTopUpDelay = TimeSpan.FromSeconds(45);

    private readonly HashSet<long> _scheduleIdsInProgress = [];
    private readonly RoundRobinQueue<uint, PlanningBlock> _expensiveBlocks = new();
    private bool _isPlanningExpensiveBlocks;
    private bool _isLeading;
    private bool _isScanScheduled;
    private bool _awaitsDispatcherIdle;
    private bool _isWaitingForDiskSpace;
    private int _runningBlockCount;
    private int _timeZoneDataInstallCount;

    // Since when a busy leader has had schedules to top up; null if it is idle or has none.
    private long? _topUpsWaitingSince;

    // The cursor of the scan for occurrences planned with older time zone data; -1 when the scan is done.
    private int _outdatedTimeZoneScanCursor = -1;
    private TaskCompletionSource _blockCompletion = new();

    public void OnTermStarted(in TermStart start)
    {
        _isLeading = true;
        _timeZoneDataInstallCount = host.Read(static engine => engine.SchedulePlanning.TimeZoneData.InstallCount);
        _outdatedTimeZoneScanCursor = 0;
        if (_timeZoneDataInstallCount == 0 && options.FireTimeCalculator?.DefaultTimeZoneData is { } zones)
        {
            tasks.ObserveFailure(InstallTimeZoneDataAsync(zones));
        }

        ScheduleScan();
    }

    public void OnTermEnded()
    {
        _isLeading = false;
        _topUpsWaitingSince = null;
        foreach (var block in _expensiveBlocks)
        {
            ClearInProgress(block);
        }

        _expensiveBlocks.Clear();
        SignalBlockCompleted();
    }

    public void OnApplied(AppliedEntry applied)
    {
        if (applied.Effects.NeedsSchedulePlanning || _topUpsWaitingSince is not null)
        {
            ScheduleScan();
        }
    }

    /// <summary>
    /// Completes when the next block of schedules is planned, or immediately if none needs planning. Schedules with no
    /// armed occurrence are planned first.
    /// </summary>
    public Task WhenNextBlockPlannedAsync() =>
        _runningBlockCount > 0 || _isScanScheduled ? _blockCompletion.Task : Task.CompletedTask;

    // Schedules a scan for schedules that need planning. The scan is posted rather than run inline, because the async
    // methods that it starts call Wake again, sometimes synchronously, and could recurse until the stack overflows.
    private void ScheduleScan()
    {
        if (!_isScanScheduled)
        {
            _isScanScheduled = true;
            tasks.Post(StartPlanningBlocks);
        }
    }

    private void StartPlanningBlocks()
    {
        _isScanScheduled = false;
        if (_isLeading && options.DiskStatus.IsFull)
        {
            tasks.ObserveFailure(RescanAfterDelayAsync());
        }
        else
        {
            while (_isLeading && _runningBlockCount < MaxConcurrentBlocks
                && options.FireTimeCalculator is not null && SelectNextBlock() is { Requests.Count: > 0 } block)
            {
                _runningBlockCount++;
                tasks.ObserveFailure(ProcessBlockAsync(options.FireTimeCalculator, block));
            }
        }

        if (_runningBlockCount == 0)
        {
            SignalBlockCompleted();
        }
    }

    private void SignalBlockCompleted()
    {
        var ended = _blockCompletion;
        _blockCompletion = new TaskCompletionSource();
        ended.TrySetResult();
    }

    /// <summary>
    /// Selects the most urgent schedules that are not already being planned. While schedules are firing or the
    /// dispatcher is busy, selects only schedules that have run out of planned occurrences, so that planning does not
    /// delay the runs that are due. After <see cref="MaxTopUpDelay"/>, the others follow, one block at a time.
    /// </summary>
    private PlanningBlock SelectNextBlock()
    {
        var (isFiring, hasTopUps) = host.Read(
            static engine => (engine.SchedulePlanning.IsFiring, engine.SchedulePlanning.HasSchedulesToTopUp));
        var isBusy = isFiring || dispatcher.HasCandidateQueues;
        _topUpsWaitingSince = isBusy && hasTopUps ? _topUpsWaitingSince ?? time.GetTimestamp() : null;
        var defersTopUps = _topUpsWaitingSince is { } since
            && (time.GetElapsedTime(since) < MaxTopUpDelay || _runningBlockCount > 0);
        var block = host.Read(engine => new PlanningBlock(
            engine.SchedulePlanning.ListUnplanned(
                MaxSchedulesPerBlock, _scheduleIdsInProgress, unarmedOnly: defersTopUps, EntryWriter.MaxBytes),
            engine.EpochUnixMs, engine.SchedulePlanning.TimeZoneData));
        _outdatedTimeZoneScanCursor =
            block.TimeZoneData.InstallCount == _timeZoneDataInstallCount ? _outdatedTimeZoneScanCursor : 0;
        _timeZoneDataInstallCount = block.TimeZoneData.InstallCount;
        if (block.Requests.Count == 0 && _runningBlockCount == 0)
        {
            block = block with { Requests = SelectOutdatedSchedules() };
        }

        if (dispatcher.HasCandidateQueues)
        {
            tasks.ObserveFailure(RescanWhenIdleAsync());
        }

        _scheduleIdsInProgress.UnionWith(block.Requests.Select(static schedule => schedule.ScheduleSeq));
        return block;
    }

    private async Task RescanAfterDelayAsync()
    {
        if (!_isWaitingForDiskSpace)
        {
            _isWaitingForDiskSpace = true;
            await Task.Delay(DiskFullRetryDelay, time);
            _isWaitingForDiskSpace = false;
            ScheduleScan();
        }
    }

    private async Task RescanWhenIdleAsync()
    {
        if (!_awaitsDispatcherIdle)
        {
            _awaitsDispatcherIdle = true;
            await dispatcher.WhenIdleAsync();
            _awaitsDispatcherIdle = false;
            ScheduleScan();
        }
    }

    // Selects schedules whose occurrences were planned with older time zone data. They are replanned last, because they
    // already have upcoming occurrences. Each call scans one slice, because every new leader scans all schedules.
    private IReadOnlyList<PlanningRequest> SelectOutdatedSchedules()
    {
        if (_outdatedTimeZoneScanCursor < 0)
        {
            return [];
        }

        (var outdated, _outdatedTimeZoneScanCursor) = host.Read(engine =>
            engine.SchedulePlanning.ListWithStaleTimeZoneData(_outdatedTimeZoneScanCursor, MaxSchedulesPerBlock));
        if (outdated.Count == 0 && _outdatedTimeZoneScanCursor >= 0)
        {
            ScheduleScan();
        }

        return outdated;
    }

    private async Task InstallTimeZoneDataAsync(InstallTimeZoneData zones)
    {
        try
        {
            await lanes.ProposeAsync(zones);
        }
        catch (Exception error)
        {
            // The next leader retries the installation.
            Log.CannotInstall(logger, zones.Version, error);
        }
    }

    private async Task ProcessBlockAsync(ICalendar calendar, PlanningBlock block)
    {
        var requests = block.Requests;
        List<PlanningRequest> expensive = [];
        try
        {
            expensive = await PlanAndProposeAsync(calendar, block);
        }
        catch (Exception error)
        {
            // Retrying is safe after any error, because the engine still lists these schedules as unplanned. If they
            // came from the scan for outdated time zone data, restart the scan to find them again.
            if (error is not (NotLeaderException or CommitUnknownException))
            {
                Log.CannotPlan(logger, requests.Count, error);
            }

            _outdatedTimeZoneScanCursor = requests[0].ReplacedFireTimeMs is null ? _outdatedTimeZoneScanCursor : 0;
            await Task.Delay(options.RetryDelay, time);
        }

        ClearInProgress(block);
        DeferExpensiveSchedules(calendar, block, expensive);
        _runningBlockCount--;
        Invariant.Holds(_runningBlockCount >= 0);
        SignalBlockCompleted();
        ScheduleScan();
    }

    private void ClearInProgress(PlanningBlock block) =>
        _scheduleIdsInProgress.ExceptWith(block.Requests.Select(static schedule => schedule.ScheduleSeq));

    private void DeferExpensiveSchedules(ICalendar calendar, PlanningBlock block, List<PlanningRequest> expensive)
    {
        foreach (var schedule in expensive.Where(_ => _isLeading))
        {
            _scheduleIdsInProgress.Add(schedule.ScheduleSeq);
            _expensiveBlocks.Enqueue(
                schedule.NamespaceNumber, block with { Requests = [schedule], IsRetryWithLargerBudget = true });
        }

        if (!_isPlanningExpensiveBlocks)
        {
            tasks.ObserveFailure(PlanExpensiveBlocksAsync(calendar));
        }
    }

    private async Task PlanExpensiveBlocksAsync(ICalendar calendar)
    {
        _isPlanningExpensiveBlocks = true;
        while (_expensiveBlocks.Count > 0)
        {
            _runningBlockCount++;
            await ProcessBlockAsync(calendar, _expensiveBlocks.Dequeue());
        }

        _isPlanningExpensiveBlocks = false;
    }

    /// <returns>The schedules skipped as too expensive to compute.</returns>
    private async Task<List<PlanningRequest>> PlanAndProposeAsync(ICalendar calendar, PlanningBlock block)
    {
        var (requests, _, zones) = block;
        var (steps, expensive) = await planner.PlanAsync(calendar, block);
        var isDone = expensive.Count > 0;
        if (steps.Length > 0)
        {
            var applied = await lanes.ProposeAsync(new PlanOccurrences(steps) { Zones = zones.InstallCount });
            if (requests[0].ReplacedFireTimeMs is not null
                && Array.Exists(applied.Result.Items, static item => item.Code == ResultCode.RevisionConflict))
            {
                // A schedule changed while it was being replanned, so restart the scan for occurrences planned with
                // older time zone data.
                _outdatedTimeZoneScanCursor = 0;
            }

            await StopRejectedSchedulesAsync(steps, applied.Result.Items, zones.InstallCount);
            isDone = Array.TrueForAll(applied.Result.Items, static item => item.Code == ResultCode.Done);
        }

        if (!isDone)
        {
            // These schedules are still on the planning list. Back off, or they could be proposed and rejected in a
            // tight loop.
            await Task.Delay(options.RetryDelay, time);
        }

        return expensive;
    }

    // The engine would reject an out-of-bounds step on every retry, and the retries would fill the log and displace
    // other schedules. So planning ends for its schedule. A rejected replacement is not retried in the first place.
    private async Task StopRejectedSchedulesAsync(ScheduleStep[] steps, ItemResult[] results, int zones)
    {
        List<ScheduleStep> finalSteps = [];
        foreach (var (step, result) in steps.Zip(results))
        {
            if (result.Code == ResultCode.OutOfBounds && step.ReplacedFireTimeMs is null)
            {
                Log.Rejected(logger, step.Schedule);
                finalSteps.Add(new ScheduleStep(step.Schedule, step.Revision, step.AfterMs, null, [], IsLast: true)
                {
                    Calendar = step.Calendar is { } plan ? new CalendarPlan(plan.CalendarRevision) : null,
                });
            }
        }

        if (finalSteps.Count > 0)
        {
            await lanes.ProposeAsync(new PlanOccurrences([.. finalSteps]) { Zones = zones });
        }
    }

    private static partial class Log
    {
        [LoggerMessage(
            1, LogLevel.Warning, "{Count} schedules could not be planned. Retrying.")]
        public static partial void CannotPlan(ILogger logger, int count, Exception error);

        [LoggerMessage(3, LogLevel.Warning, "The time zone data {Version} could not be installed. The next leader "
            + "will try again.")]
        public static partial void CannotInstall(ILogger logger, string version, Exception error);

        [LoggerMessage(4, LogLevel.Error, "The next occurrences of schedule {Schedule} are outside the supported "
            + "range, so it will no longer fire. Change the schedule's times.")]
        public static partial void Rejected(ILogger logger, long schedule);
    }
}
