using Microsoft.Extensions.Logging;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Wire.Format;

namespace Sched.Leader;

/// <summary>
/// Plans the next occurrences of schedules. The engine tracks which schedules need planning, so a new leader resumes
/// where the previous leader stopped. Fire times are computed on a separate scheduler. Schedules that are expensive to
/// compute are planned one at a time, so that other schedules wait for at most one of them.
/// </summary>
internal sealed partial class ScheduleDriver(
    EngineHost host,
    ProposalLanes lanes,
    Dispatcher dispatcher,
    BlockPlanner planner,
    BackgroundTasks tasks,
    TimeProvider time,
    LeaderOptions options,
    ILogger logger) : ILeaderPart
{
    // The maximum number of schedules planned together as one block. Each schedule writes one or two store records, so
    // a block is about as much work as one log entry should hold. The limit also keeps the block's arrays off the large
    // object heap.
    private const int BlockSchedulesMax = 350;

    // The maximum number of schedule blocks in progress at a time. Several are allowed so that computing one block
    // overlaps with replicating another.
    private const int BlocksMax = 8;

    private static readonly TimeSpan DiskFullDelay = TimeSpan.FromSeconds(1);

    private readonly HashSet<long> _inProgress = [];
    private readonly Queue<PlanningBlock> _expensive = new();
    private bool _isPlanningExpensive;
    private bool _isActive;
    private bool _isScanScheduled;
    private bool _isWaitingForIdle;
    private bool _isWaitingForCapacity;
    private int _blocks;
    private int _zones;

    // The cursor of the scan for occurrences planned with older time zone data; -1 when the scan is done.
    private int _outdatedFrom = -1;
    private TaskCompletionSource _blockCompletion = new();

    public void Begin(in TermStart start)
    {
        _isActive = true;
        _zones = host.Read(static engine => engine.Planning.Zones.Number);
        _outdatedFrom = 0;
        if (_zones == 0 && options.Calendar?.DefaultZones is { } zones)
        {
            tasks.Watch(InstallAsync(zones));
        }

        Wake();
    }

    public void End()
    {
        _isActive = false;
        foreach (var work in _expensive)
        {
            Release(work);
        }

        _expensive.Clear();
        EndBlock();
    }

    public void OnApplied(AppliedEntry applied)
    {
        if (applied.Effects.NeedsOccurrences)
        {
            Wake();
        }
    }

    /// <summary>
    /// Completes when the next block of schedules is planned, or immediately if none needs planning. Schedules with no
    /// armed occurrence are planned first.
    /// </summary>
    public Task NextBlockAsync() => _blocks > 0 || _isScanScheduled ? _blockCompletion.Task : Task.CompletedTask;

    // Schedules a scan for schedules that need planning. The scan is posted rather than run inline, because the async
    // methods that it starts call Wake again, sometimes synchronously, and could recurse until the stack overflows.
    private void Wake()
    {
        if (!_isScanScheduled)
        {
            _isScanScheduled = true;
            tasks.Post(Scan);
        }
    }

    private void Scan()
    {
        _isScanScheduled = false;
        if (_isActive && options.Disk.IsFull)
        {
            tasks.Watch(WakeLaterAsync());
        }
        else
        {
            while (_isActive && _blocks < BlocksMax
                && options.Calendar is not null && SelectBlock() is { Requests.Count: > 0 } work)
            {
                _blocks++;
                tasks.Watch(RunAsync(options.Calendar, work));
            }
        }

        if (_blocks == 0)
        {
            EndBlock();
        }
    }

    private void EndBlock()
    {
        var ended = _blockCompletion;
        _blockCompletion = new TaskCompletionSource();
        ended.TrySetResult();
    }

    /// <summary>
    /// Selects the most urgent schedules that are not already being planned. While the dispatcher is busy, selects only
    /// schedules that have run out of planned occurrences, so that planning does not slow it down.
    /// </summary>
    private PlanningBlock SelectBlock()
    {
        var isBusy = dispatcher.HasHotQueues;
        var work = host.Read(engine => new PlanningBlock(
            engine.Planning.ListUnplanned(BlockSchedulesMax, _inProgress, unarmedOnly: isBusy, EntryWriter.BytesMax),
            engine.EpochUnixMs, engine.Planning.Zones));
        _outdatedFrom = work.Zones.Number == _zones ? _outdatedFrom : 0;
        _zones = work.Zones.Number;
        if (work.Requests.Count == 0 && _blocks == 0)
        {
            work = work with { Requests = SelectOutdated() };
        }

        if (isBusy)
        {
            tasks.Watch(WakeWhenIdleAsync());
        }

        _inProgress.UnionWith(work.Requests.Select(static schedule => schedule.Schedule));
        return work;
    }

    private async Task WakeLaterAsync()
    {
        if (!_isWaitingForCapacity)
        {
            _isWaitingForCapacity = true;
            await Task.Delay(DiskFullDelay, time);
            _isWaitingForCapacity = false;
            Wake();
        }
    }

    private async Task WakeWhenIdleAsync()
    {
        if (!_isWaitingForIdle)
        {
            _isWaitingForIdle = true;
            await dispatcher.WhenIdleAsync();
            _isWaitingForIdle = false;
            Wake();
        }
    }

    // Selects schedules whose occurrences were planned with older time zone data. They are replanned last, because they
    // already have upcoming occurrences.
    private IReadOnlyList<PlanningRequest> SelectOutdated()
    {
        IReadOnlyList<PlanningRequest> outdated = [];
        while (_outdatedFrom >= 0 && outdated.Count == 0)
        {
            (outdated, _outdatedFrom) =
                host.Read(engine => engine.Planning.ListOutdated(_outdatedFrom, BlockSchedulesMax));
        }

        return outdated;
    }

    private async Task InstallAsync(InstallTimeZoneData zones)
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

    private async Task RunAsync(ICalendar calendar, PlanningBlock work)
    {
        var requests = work.Requests;
        List<PlanningRequest> expensive = [];
        try
        {
            expensive = await PlanAsync(calendar, work);
        }
        catch (Exception error)
        {
            // Retrying is safe after any error, because the engine still lists these schedules as unplanned. If they
            // came from the scan for outdated time zone data, restart the scan to find them again.
            if (error is not (NotLeaderException or CommitUnknownException))
            {
                Log.CannotPlan(logger, requests.Count, error);
            }

            _outdatedFrom = requests[0].ReplacesMs is null ? _outdatedFrom : 0;
            await Task.Delay(options.RetryDelay, time);
        }

        Release(work);
        DeferExpensive(calendar, work, expensive);
        _blocks--;
        Invariant.Holds(_blocks >= 0);
        EndBlock();
        Wake();
    }

    private void Release(PlanningBlock work) =>
        _inProgress.ExceptWith(work.Requests.Select(static schedule => schedule.Schedule));

    private void DeferExpensive(ICalendar calendar, PlanningBlock work, List<PlanningRequest> expensive)
    {
        foreach (var schedule in expensive.Where(_ => _isActive))
        {
            _inProgress.Add(schedule.Schedule);
            _expensive.Enqueue(work with { Requests = [schedule], IsExpensive = true });
        }

        if (!_isPlanningExpensive)
        {
            tasks.Watch(RunExpensiveAsync(calendar));
        }
    }

    private async Task RunExpensiveAsync(ICalendar calendar)
    {
        _isPlanningExpensive = true;
        while (_expensive.TryDequeue(out var work))
        {
            _blocks++;
            await RunAsync(calendar, work);
        }

        _isPlanningExpensive = false;
    }

    /// <returns>The schedules skipped as too expensive to compute.</returns>
    private async Task<List<PlanningRequest>> PlanAsync(ICalendar calendar, PlanningBlock work)
    {
        var (requests, _, zones) = work;
        var (steps, expensive) = await planner.PlanAsync(calendar, work);
        var isDone = expensive.Count > 0;
        if (steps.Length > 0)
        {
            var applied = await lanes.ProposeAsync(new PlanOccurrences(steps) { Zones = zones.Number });
            if (requests[0].ReplacesMs is not null
                && Array.Exists(applied.Result.Items, static item => item.Code == ResultCode.RevisionConflict))
            {
                // A schedule changed while it was being replanned, so restart the scan for occurrences planned with
                // older time zone data.
                _outdatedFrom = 0;
            }

            await EndRejectedAsync(steps, applied.Result.Items, zones.Number);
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
    private async Task EndRejectedAsync(ScheduleStep[] steps, ItemResult[] results, int zones)
    {
        List<ScheduleStep> ends = [];
        foreach (var (step, result) in steps.Zip(results))
        {
            if (result.Code == ResultCode.OutOfBounds && step.ReplacesMs is null)
            {
                Log.Rejected(logger, step.Schedule);
                ends.Add(new ScheduleStep(step.Schedule, step.Revision, step.AfterMs, null, [], IsLast: true)
                {
                    Calendar = step.Calendar is { } plan ? new CalendarPlan(plan.Revision) : null,
                });
            }
        }

        if (ends.Count > 0)
        {
            await lanes.ProposeAsync(new PlanOccurrences([.. ends]) { Zones = zones });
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
