using Microsoft.Extensions.Logging;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Wire.Format;

namespace Sched.Leader;

/// <summary>
/// Plans the next occurrences of schedules. The engine tracks which schedules need planning, so a new leader resumes
/// where the previous leader stopped. Fire times are computed on a separate scheduler. A schedule that cannot be
/// planned stays on that list, and is left out of the next blocks so that it does not hold up the others.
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
    private static readonly TimeSpan FailureRetryDelay = TimeSpan.FromSeconds(10);

    // How long schedules with an armed occurrence wait for a spike to end. A backlog may last for hours, and schedules
    // that were never topped up would have to be planned in the middle of their next spike, perhaps a minute later.
    private static readonly TimeSpan MaxTopUpDelay = TimeSpan.FromSeconds(45);

    private readonly Dictionary<long, PlanningFailure> _failuresById = [];

    // The schedules that no block may select: those in progress, and those in the next two lists.
    private readonly HashSet<long> _excludedIds = [];
    private readonly List<long> _postponedIds = [];
    private readonly HashSet<long> _recentlyFailedIds = [];

    // The schedules that a pause waits for.
    private readonly HashSet<long> _awaitedIds = [];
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
        var installed = host.Read(static engine => engine.SchedulePlanning.TimeZoneData);
        _timeZoneDataInstallCount = installed.InstallCount;
        _outdatedTimeZoneScanCursor = 0;
        if (options.FireTimeCalculator?.FindTimeZoneUpdate(in installed) is { } zones)
        {
            tasks.ObserveFailure(InstallTimeZoneDataAsync(zones));
        }

        ScheduleScan();
    }

    public void OnTermEnded()
    {
        _isLeading = false;
        _topUpsWaitingSince = null;
        _failuresById.Clear();
        Release(_postponedIds);
        Release(_recentlyFailedIds);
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

    /// <summary>Plans a schedule once more even if the disk is full, so that it can be paused.</summary>
    public void PlanForPause(long scheduleId)
    {
        _awaitedIds.Add(scheduleId);
        ScheduleScan();
    }

    /// <summary>Lists the schedules whose current definition failed to be planned at the last attempt.</summary>
    public PlanningFailure[] ListFailures()
    {
        foreach (var id in _failuresById.Keys.Where(id => FindFailure(id) is null).ToArray())
        {
            _failuresById.Remove(id);
        }

        return [.. _failuresById.Values];
    }

    public PlanningFailure? FindFailure(long scheduleId) =>
        _failuresById.TryGetValue(scheduleId, out var failure)
        && host.Read(engine => engine.Schedules.Find(scheduleId)) is { IsPaused: false } schedule
        && schedule.Revision == failure.Request.Revision
            ? failure
            : null;

    /// <summary>
    /// Ends the planning of a failed definition, for a put that is about to replace it. The engine accepts a put only
    /// once the old definition's due occurrences are known, which they would never be.
    /// </summary>
    public async Task AbandonDefinitionAsync(PlanningFailure failure)
    {
        var request = failure.Request;
        var last = new ScheduleStep(request.ScheduleSeq, request.Revision, request.PlanAfterMs, null, [], IsLast: true)
        {
            Calendar = request.Calendar is { } used ? new CalendarPlan(used.Revision) : null,
        };
        await lanes.ProposeAsync(new PlanOccurrences([last]) { Zones = _timeZoneDataInstallCount });
        if (_recentlyFailedIds.Remove(request.ScheduleSeq))
        {
            _excludedIds.Remove(request.ScheduleSeq);
            ScheduleScan();
        }
    }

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
        var isFull = _isLeading && options.DiskStatus.IsFull;
        var mayPlan = _isLeading ? FindDiskFilter(isFull) : null;
        if (mayPlan is not null)
        {
            tasks.ObserveFailure(RescanAfterDelayAsync());
        }

        while (_isLeading && _runningBlockCount < MaxConcurrentBlocks && (!isFull || _awaitedIds.Count > 0)
            && options.FireTimeCalculator is not null && SelectNextBlock(mayPlan) is { Requests.Count: > 0 } block)
        {
            _runningBlockCount++;
            tasks.ObserveFailure(ProcessBlockAsync(options.FireTimeCalculator, block));
        }

        if (_runningBlockCount == 0)
        {
            _awaitedIds.Clear();
            SignalBlockCompleted();
        }
    }

    // Which schedules the disk space allows to plan; null for all.
    private Func<long, uint, bool>? FindDiskFilter(bool isFull)
    {
        var names = options.DiskStatus.FillingNamespaces;
        if (!isFull && names.Count == 0)
        {
            return null;
        }

        var stopped = host.Read(engine =>
            names.Select(name => engine.Namespaces.TryGetNumber(name, out var number) ? number : 0).ToHashSet());
        return (id, ns) => _awaitedIds.Remove(id) || !(isFull || stopped.Contains(ns));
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
    private PlanningBlock SelectNextBlock(Func<long, uint, bool>? mayPlan)
    {
        var (isFiring, hasTopUps) = host.Read(
            static engine => (engine.SchedulePlanning.IsFiring, engine.SchedulePlanning.HasSchedulesToTopUp));
        var isBusy = isFiring || dispatcher.HasCandidateQueues;
        _topUpsWaitingSince = isBusy && hasTopUps ? _topUpsWaitingSince ?? time.GetTimestamp() : null;
        var defersTopUps = _topUpsWaitingSince is { } since
            && (time.GetElapsedTime(since) < MaxTopUpDelay || _runningBlockCount > 0);
        var block = host.Read(engine => new PlanningBlock(
            engine.SchedulePlanning.ListUnplanned(
                MaxSchedulesPerBlock, _excludedIds, unarmedOnly: defersTopUps, EntryWriter.MaxBytes, mayPlan),
            engine.EpochUnixMs, engine.SchedulePlanning.TimeZoneData));
        _outdatedTimeZoneScanCursor =
            block.TimeZoneData.InstallCount == _timeZoneDataInstallCount ? _outdatedTimeZoneScanCursor : 0;
        _timeZoneDataInstallCount = block.TimeZoneData.InstallCount;
        if (block.Requests.Count == 0 && _postponedIds.Count > 0)
        {
            // All other schedules have had their turn.
            Release(_postponedIds);
            ScheduleScan();
        }
        else if (block.Requests.Count == 0 && _runningBlockCount == 0 && mayPlan is null)
        {
            block = block with { Requests = SelectOutdatedSchedules() };
        }

        if (dispatcher.HasCandidateQueues)
        {
            tasks.ObserveFailure(RescanWhenIdleAsync());
        }

        _excludedIds.UnionWith(block.Requests.Select(static schedule => schedule.ScheduleSeq));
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
        var plan = new BlockPlan([]);
        try
        {
            plan = await PlanAndProposeAsync(calendar, block);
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

        _excludedIds.ExceptWith(requests.Select(static schedule => schedule.ScheduleSeq));
        if (_isLeading)
        {
            SetAsideUnplanned(plan);
        }

        _runningBlockCount--;
        Invariant.Holds(_runningBlockCount >= 0);
        SignalBlockCompleted();
        ScheduleScan();
    }

    private async Task<BlockPlan> PlanAndProposeAsync(ICalendar calendar, PlanningBlock block)
    {
        var plan = await planner.PlanAsync(calendar, block);
        var results = plan.Steps.Count == 0 ? [] : (await lanes.ProposeAsync(
            new PlanOccurrences([.. plan.Steps]) { Zones = block.TimeZoneData.InstallCount })).Result.Items;
        var needsBackoff = results.Length + plan.PostponedIds.Count + plan.Failures.Count == 0;
        foreach (var (step, result) in plan.Steps.Zip(results))
        {
            if (result.Code == ResultCode.Done)
            {
                _failuresById.Remove(step.Schedule);
            }
            else if (result.Code == ResultCode.OutOfBounds)
            {
                plan.Failures.Add(new PlanningFailure(
                    block.Requests.First(request => request.ScheduleSeq == step.Schedule),
                    new InvalidOperationException("Its next occurrences are outside the supported range.")));
            }
            else
            {
                needsBackoff = true;
            }
        }

        if (block.Requests[0].ReplacedFireTimeMs is not null && (plan.PostponedIds.Count > 0
            || Array.Exists(results, static item => item.Code == ResultCode.RevisionConflict)))
        {
            // A schedule was postponed, or changed while it was being replanned. Only a new scan finds it again.
            _outdatedTimeZoneScanCursor = 0;
        }

        if (needsBackoff)
        {
            // These schedules are still on the planning list, and could be proposed and rejected in a tight loop.
            await Task.Delay(options.RetryDelay, time);
        }

        return plan;
    }

    private void SetAsideUnplanned(BlockPlan plan)
    {
        _postponedIds.AddRange(plan.PostponedIds);
        _excludedIds.UnionWith(plan.PostponedIds);
        foreach (var failure in plan.Failures)
        {
            var id = failure.Request.ScheduleSeq;
            if (FindFailure(id) is null)
            {
                Log.CannotCompute(logger, id, failure.Error);
            }

            _failuresById[id] = failure;
            _excludedIds.Add(id);
            if (_recentlyFailedIds.Add(id) && _recentlyFailedIds.Count == 1)
            {
                tasks.ObserveFailure(RetryFailuresAsync());
            }
        }
    }

    private async Task RetryFailuresAsync()
    {
        await Task.Delay(FailureRetryDelay, time);
        Release(_recentlyFailedIds);
        ScheduleScan();
    }

    private void Release(ICollection<long> ids)
    {
        _excludedIds.ExceptWith(ids);
        ids.Clear();
    }

    private static partial class Log
    {
        [LoggerMessage(
            1, LogLevel.Warning, "{Count} schedules could not be planned. Retrying.")]
        public static partial void CannotPlan(ILogger logger, int count, Exception error);

        [LoggerMessage(3, LogLevel.Warning, "The time zone data {Version} could not be installed. The next leader "
            + "will try again.")]
        public static partial void CannotInstall(ILogger logger, string version, Exception error);

        [LoggerMessage(4, LogLevel.Error, "Cannot compute the next occurrences of schedule {Schedule}. Retrying.")]
        public static partial void CannotCompute(ILogger logger, long schedule, Exception error);
    }
}
