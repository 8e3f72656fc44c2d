using System.Text;
using Sched.Engine;
using Sched.Server.Health;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.V1;
using Sched.Wire.Api;
using Sched.Wire.Format;
using static Sched.Server.Health.AlertKinds;

namespace Sched.Server.Alerts;

/// <summary>
/// Evaluates the alerts of all namespaces. Alerts with a common cause are merged: if a queue has no workers, the
/// resulting late-schedule alerts are suppressed.
/// </summary>
internal sealed class AlertEvaluator(Replica node, AlertChecks checks)
{
    // The number of queues or schedules scanned each time the engine lock is taken.
    private const int PlacesPerStep = 10_000;

    // The number of failed attempts after which a job counts as repeatedly failing.
    private const int AttemptsMin = 3;

    // The number of failing jobs needed to alert on their job type. With fewer, the fault probably lies with the
    // individual jobs.
    private const int JobsOfTypeMin = 5;

    private const int FailedRunsMax = 2_048;
    private const int RunsReadMax = 256;

    // The maximum number of alerts listed per kind and namespace. The rest are reported as a single count.
    private const int ListedMax = 100;

    // How long the alert fires after a quota has skipped a run. The namespace itself may recover within seconds.
    private const long SkippedRunsMs = TimeSpan.MillisecondsPerHour;

    // A calendar raises an alert when its last date is fewer days away than this.
    public const int CalendarDaysMin = 30;

    // A queue counts as stuck only after this multiple of its mean job duration, so that long-running jobs do not
    // trigger the alert.
    private const int MeanRunsOfStuck = 5;
    private static readonly TimeSpan StuckMin = TimeSpan.FromMinutes(10);

    // A queue does not count as failing if one of its jobs has succeeded within this time.
    private static readonly TimeSpan Lately = TimeSpan.FromSeconds(20);

    private static readonly string[] QueueKinds =
        [QueueFailing, QueueWithoutWorkers, QueueStuck, KeyBlocked, ScheduleLate];

    private readonly FailedJobSample _failed = new(node);
    private readonly FloodDetector _floods = new(node);
    private readonly TokenExpiryAlerts _tokens = new(node);
    private readonly BatchAlerts _batches = new(node);
    private readonly Dictionary<uint, (long Ended, long SinceMs)> _progress = [];
    private List<DetectedAlert> _found = [];
    private HashSet<uint> _explained = [];
    private HashSet<(uint Queue, string Type)> _unsupportedTypes = [];
    private Dictionary<AlertKey, int> _more = [];
    private HashSet<string> _unchecked = [];
    private int _examined;

    /// <summary>
    /// Clears the recorded progress of all queues. Called while this node is a follower, because a queue's number may
    /// be reused in the meantime, and the old progress would make the new queue look stuck.
    /// </summary>
    public void Forget()
    {
        _progress.Clear();
        _floods.Forget();
    }

    /// <summary>Returns the alerts whose conditions currently hold, regardless of earlier results.</summary>
    public async Task<IReadOnlyList<DetectedAlert>> FindAsync()
    {
        (_found, _explained, _unsupportedTypes, _more, _unchecked) = ([], [], [], [], []);
        await CheckAsync("queues", QueueKinds, LookAtQueuesAsync);
        await CheckAsync("failing jobs", [JobsFailing, ScheduleLate], LookAtFailedJobsAsync);
        await CheckAsync("unknown types", [NoHandler], LookAtTypesAsync);
        await CheckAsync(
            "lost workers", [PoisonJob], () => LookAtReturnedJobsAsync(PoisonJob, ListEndsOfWorkers()));
        await CheckAsync("snoozed jobs", [JobsSnoozedTooLong],
            () => LookAtReturnedJobsAsync(JobsSnoozedTooLong, node.Returned.Snoozed));
        await CheckAsync(
            "released jobs", [JobsReleased], () => LookAtReturnedJobsAsync(JobsReleased, node.Returned.Released));
        await CheckAsync("late schedules", [ScheduleLate, QueuePaused], LookAtSchedulesAsync);
        await CheckAsync("floods", [QueueFlooded], async () => _found.AddRange(await _floods.FindAsync()));
        await CheckAsync(
            "batches and follow-ups", [BatchOpen, BatchFailed, FollowUpRejected],
            async () => _found.AddRange(await _batches.FindAsync()));
        Check("open schedule alerts", ScheduleLate, AddHiddenSchedules);
        Check("API tokens", NodeAlerts.TokenExpiring, () => _found.AddRange(_tokens.Find()));
        Check("workers", WorkerQuarantined, LookAtWorkers);
        Check("namespaces", NamespaceFull, LookAtNamespaces);
        Check("skipped runs", RunsSkipped, LookAtSkippedRuns);
        Check("calendars", CalendarExpiring, LookAtCalendars);

        // If a check threw an exception, keep its firing alerts from resolving, because their conditions were not
        // evaluated.
        _found.AddRange(node.Host.Read(engine => engine.Cluster.Alerts.Where(open => _unchecked.Contains(open.Key.Name))
            .Select(static open => new DetectedAlert(open.Key, 0) { IsHidden = true }).ToArray()));
        return Cut();
    }

    private async Task CheckAsync(string name, string[] kinds, Func<Task> check) =>
        _unchecked.UnionWith(await checks.RunAsync(name, check) ? [] : kinds);

    private void Check(string name, string kind, Action check) =>
        _unchecked.UnionWith(checks.Run(name, check) ? [] : [kind]);

    // Reports quarantined workers. The alert is suppressed if the worker's queue has its own alert.
    private void LookAtWorkers()
    {
        foreach (var worker in node.Host.Read(static engine => engine.Sessions.Quarantines))
        {
            var name = worker.WorkerName is { Length: > 0 } known ? known : "(no name)";
            _found.Add(new DetectedAlert(new AlertKey(NameOf(worker.Namespace), WorkerQuarantined, name), 0)
            {
                IsHidden = worker.Queues.Any(_explained.Contains),
            });
        }
    }

    private void LookAtNamespaces()
    {
        foreach (var space in node.Host.Read(static engine => engine.Namespaces.Full))
        {
            _found.Add(new DetectedAlert(new AlertKey(space, NamespaceFull, ""), 0));
        }
    }

    // The alert's object is the quota's name, as in the option --max-NAME.
    private void LookAtSkippedRuns() => _found.AddRange(node.Host.Read(static engine => engine.Namespaces
        .WithSkippedRuns(SkippedRunsMs)
        .Select(static space => new DetectedAlert(
            new AlertKey(space.Name, RunsSkipped, space.Quota == ResultCode.JobQuota ? "jobs" : "bytes"), 0))
        .ToArray()));

    private void LookAtCalendars() => _found.AddRange(node.Host.Read(static engine =>
    {
        var today = (engine.EpochUnixMs + engine.Clock.NowMs) / TimeSpan.MillisecondsPerDay;
        return engine.Calendars.List()
            .Where(calendar => calendar.LastDay > 0 && calendar.LastDay - today < CalendarDaysMin
                && engine.Calendars.UsersOf(calendar.Namespace, calendar.Name, 0).Count > 0)
            .Select(static each => new DetectedAlert(new AlertKey(each.Namespace, CalendarExpiring, each.Name), 0))
            .ToArray();
    }));

    /// <summary>
    /// Deduplicates the alerts and keeps up to 100 per kind and namespace, replacing the rest with a count. Keeps fewer
    /// if needed to stay within the cluster-wide alert limit.
    /// </summary>
    private List<DetectedAlert> Cut()
    {
        var hidden = _found.Where(static alert => alert.IsHidden).ToArray();
        _found.RemoveAll(static alert => alert.IsHidden);
        var listedMax = ListedMax;
        var listed = Cut(listedMax).ToList();
        while (listed.Count > Limits.AlertsMax && listedMax > 0)
        {
            listedMax /= 2;
            listed = Cut(listedMax).ToList();
        }

        // An alert that is only counted keeps firing if it has fired before.
        var counted = _found.ExceptBy(listed.Select(static alert => alert.Key), static alert => alert.Key);
        return [.. listed, .. hidden, .. counted.Select(static alert => alert with { IsHidden = true })];
    }

    private IEnumerable<DetectedAlert> Cut(int listedMax)
    {
        foreach (var kind in _found.GroupBy(static alert => alert.Key with { Object = "" }))
        {
            // Two checks can report the same schedule. Keep the alert that has a start time.
            DetectedAlert[] all = [.. kind.GroupBy(static alert => alert.Key).Select(
                static same => same.MaxBy(static alert => alert.SinceMs)!)];
            var more = Math.Max(0, all.Length - listedMax) + _more.GetValueOrDefault(kind.Key);
            foreach (var alert in all.Take(listedMax))
            {
                yield return alert;
            }

            if (more > 0)
            {
                yield return new DetectedAlert(kind.Key, more);
            }
        }
    }

    private async Task LookAtQueuesAsync()
    {
        var queues = new List<QueueView>();
        uint from = 0;
        do
        {
            from = node.Host.Read(engine => engine.Queues.ListAlerting(from, PlacesPerStep, queues));
            await Task.Yield();
        }
        while (from != 0);

        _examined = 0;
        foreach (var queue in queues)
        {
            await CheckAsync("queues", QueueKinds, () => LookAtQueueAsync(queue));
        }

        var waiting = queues.Select(static queue => queue.Number).ToHashSet();
        foreach (var queue in _progress.Keys.Where(queue => !waiting.Contains(queue)).ToArray())
        {
            _progress.Remove(queue);
        }
    }

    private async Task LookAtQueueAsync(QueueView queue)
    {
        if (queue.BlockedKeys > 0)
        {
            // This alert suppresses no other alert, because the queue's other keys are unaffected.
            var key = new AlertKey(NameOf(queue.Namespace), KeyBlocked, queue.Name);
            _found.Add(new DetectedAlert(key, queue.BlockedKeys));
        }

        var isHeldByOrder = queue.Ordering != KeyOrdering.None && queue.Throttled == queue.Ready;
        if (PingQueue.ScheduleOf(queue.Name) is { } reported)
        {
            // This queue tracks an external job that reports by ping. It has no workers or retries, so alert on the
            // schedule as soon as a run fails.
            if (node.Host.Read(engine => engine.Schedules.Find(queue.Namespace, Encoding.UTF8.GetBytes(reported)))
                is { HasLastRunFailed: true } schedule && schedule.Queue == queue.Number)
            {
                AddSchedule(NameOf(queue.Namespace), reported, sinceMs: 0);
            }
        }
        else if (queue is { Ready: > 0, Sessions: 0 } && !isHeldByOrder)
        {
            // Keep an existing QUEUE_FAILING alert firing, because without workers there is no evidence that the queue
            // has recovered.
            _found.Add(new DetectedAlert(new AlertKey(NameOf(queue.Namespace), QueueFailing, queue.Name), 0)
            {
                IsHidden = true,
            });
            Add(queue, QueueWithoutWorkers, queue.Ready, () => ExplainNoWorkerAsync(queue));
        }
        else if (IsStuck(queue))
        {
            var cause = isHeldByOrder
                ? new AlertCause($"Ordered queue '{queue.Name}' is held up by jobs that are not finishing.")
                : default;
            Add(queue, QueueStuck, queue.Ready, () => Task.FromResult(cause));
        }
        else if (queue.IsFailing && !HasSucceededLately(queue))
        {
            await AddFailingAsync(queue, isExamined: _examined++ < ListedMax);
        }
    }

    // If all failed jobs are runs of one schedule, alerts on the schedule instead of the queue.
    private async Task AddFailingAsync(QueueView queue, bool isExamined)
    {
        var space = NameOf(queue.Namespace);
        var sample = isExamined ? await _failed.OfQueueAsync(space, queue.Name) : [];
        string[] schedules = [.. sample.Select(static job => ScheduleOf(job.Job)).Distinct()];
        if (schedules is [{ Length: > 0 } schedule])
        {
            AddSchedule(space, schedule, sinceMs: 0);
        }
        else
        {
            Add(queue, QueueFailing, queue.Failed, () => _failed.ExplainAsync(
                space, new JobFilter { Queue = queue.Name }));
        }
    }

    // Whether a job in the queue succeeded recently. This prevents false alerts, because a healthy queue can see five
    // consecutive failures if a few of its jobs always fail.
    private bool HasSucceededLately(QueueView queue)
    {
        var lastMs = node.Host.Read(engine => engine.Queues.StatsOf(PeriodOwner.Queue, queue.Number)).SucceededMs;
        return lastMs > 0 && node.Runtime.NowMs - lastMs < (long)Lately.TotalMilliseconds;
    }

    /// <summary>Whether the queue has leased jobs, but none has finished for a long time.</summary>
    private bool IsStuck(QueueView queue)
    {
        var ended = queue.Succeeded + queue.Dead + queue.Cancelled + queue.Expired + queue.Unknown
            + queue.ConsecutiveFailures;
        var nowMs = node.Runtime.NowMs;
        if (queue is not { Ready: > 0, Leased: > 0 }
            || !_progress.TryGetValue(queue.Number, out var last) || last.Ended != ended)
        {
            _progress[queue.Number] = (ended, nowMs);
            return false;
        }

        var usualMs =
            node.Host.Read(engine => engine.Queues.StatsOf(PeriodOwner.Queue, queue.Number).TypicalRunUs) / 1_000;
        return nowMs - last.SinceMs > Math.Max((long)StuckMin.TotalMilliseconds, MeanRunsOfStuck * usualMs);
    }

    /// <summary>Finds jobs that fail repeatedly in queues where other jobs succeed.</summary>
    private async Task LookAtFailedJobsAsync()
    {
        // Jobs in a queue that has its own alert cannot trigger JOBS_FAILING, but can keep a firing JOBS_FAILING alert
        // from resolving.
        var isOpen = node.Host.Read(static engine => engine.Cluster.Alerts.Any(
            static alert => alert.Key.Name == JobsFailing));
        var runs = ListRepeatedlyFailing()
            .Where(run => (isOpen || !_explained.Contains(run.Queue)) && IsEvidence(run.Queue, run.FailedMs))
            .OrderBy(run => _explained.Contains(run.Queue)).Take(RunsReadMax)
            .ToDictionary(static run => run.Seq, run => !_explained.Contains(run.Queue));
        var jobs = runs.Count == 0 ? [] : await node.Readers.ReadJobsAsync([.. runs.Keys]);
        foreach (var group in jobs.Where(static job => job.Seq > 0).GroupBy(static job => (
            job.Namespace, Schedule: ScheduleOf(job), Type: JobBody.Read(job.Spec.Body).Type)))
        {
            var (space, type) = (NameOf(group.Key.Namespace), group.Key.Type);
            var seen = group.Count(job => runs[job.Seq]);
            if (group.Key.Schedule.Length == 0 && group.Count() >= JobsOfTypeMin)
            {
                _found.Add(new DetectedAlert(new AlertKey(space, JobsFailing, type), seen)
                {
                    IsHidden = seen < JobsOfTypeMin,
                    Explain = () => _failed.ExplainAsync(space, new JobFilter { Type = type }),
                });
            }
            else if (group.Key.Schedule.Length > 0 && seen > 0)
            {
                AddSchedule(space, group.Key.Schedule, sinceMs: 0);
            }
        }
    }

    // Whether a failure counts toward a job type alert: it must be recent, or later than the queue's last recovery.
    private bool IsEvidence(uint queue, long failedMs)
    {
        var recoveredMs = node.Host.Read(engine => engine.Queues.Get(queue).RecoveredMs);
        return failedMs > recoveredMs || node.Runtime.NowMs - failedMs < (long)Lately.TotalMilliseconds;
    }

    private async Task LookAtTypesAsync()
    {
        foreach (var queue in await new JobLookup(node).UnknownTypesAsync())
        {
            foreach (var type in queue)
            {
                var view = node.Host.Read(engine => engine.Queues.Get(queue.Key));
                _unsupportedTypes.Add((queue.Key, type));
                _found.Add(new DetectedAlert(new AlertKey(NameOf(view.Namespace), NoHandler, type), 0)
                {
                    IsHidden = _explained.Contains(queue.Key),
                    Explain = () => Task.FromResult(new AlertCause(view.Name)),
                });
            }
        }
    }

    /// <summary>Returns the sequence numbers of unfinished jobs that are probably crashing their workers.</summary>
    private long[] ListEndsOfWorkers()
    {
        var stubborn = ListRepeatedlyFailing();
        return node.Host.Read(engine => stubborn.Select(static run => run.Seq)
            .Where(run => engine.Runs.FindStarted(run) is { LostWorkers: >= AlertFormatter.EndsMin }).Take(RunsReadMax)
            .ToArray());
    }

    private List<(long Seq, uint Queue, long FailedMs)> ListRepeatedlyFailing()
    {
        var stubborn = new List<(long Seq, uint Queue, long FailedMs)>();
        node.Host.Locked(engine => engine.Runs.ListRepeatedlyFailing(AttemptsMin, FailedRunsMax, stubborn));

        // Only the first runs are read, so namespaces take turns.
        return node.Host.Read(engine => stubborn.GroupBy(run => engine.Queues.Get(run.Queue).Namespace)
            .SelectMany(static runs => runs.Index()).OrderBy(static each => each.Index)
            .Select(static each => each.Item).ToList());
    }

    // Alerts on jobs that keep returning to the queue. Schedule runs that were released or snoozed are excluded,
    // because the late-schedule alert covers them.
    private async Task LookAtReturnedJobsAsync(string name, long[] runs)
    {
        var jobs = runs.Length == 0 ? [] : await node.Readers.ReadJobsAsync(runs);
        foreach (var group in jobs.Where(job => job.Seq > 0 && (name == PoisonJob || ScheduleOf(job).Length == 0))
            .GroupBy(static job => (job.Namespace, JobBody.Read(job.Spec.Body).Type)))
        {
            var oldest = node.Host.Read(engine => engine.Runs.FindStarted(group.Min(static job => job.Seq)));
            _found.Add(new DetectedAlert(
                new AlertKey(NameOf(group.Key.Namespace), name, group.Key.Type), group.Count())
            {
                SinceMs = oldest?.FirstDueMs ?? 0,
                Explain = () => ExplainReturnAsync(oldest?.LastAttempt ?? default),
            });
        }
    }

    private async Task<AlertCause> ExplainReturnAsync(FencingToken attempt)
    {
        var why = Encoding.UTF8.GetString((await node.Readers.ReadAttemptAsync(attempt)).Detail.Span);
        return new AlertCause(why.Length == 0 ? "" : $" Reason: {ErrorFingerprinter.Quote(why)}");
    }

    private async Task LookAtSchedulesAsync()
    {
        var listed = new Dictionary<uint, int>();
        for (int from = 0, next = -1; next != 0; from = next)
        {
            var late = new List<OverdueSchedule>();
            next = node.Host.Read(engine => engine.Schedules.ListLate(from, PlacesPerStep, late));
            AddPausedQueues(late);
            OverdueSchedule[] shown =
                [.. late.Where(schedule => !_explained.Contains(schedule.Queue) && IsShown(schedule))];
            var names = shown.Length == 0 ? [] : await node.Readers.ReadJobsAsync(
                Array.ConvertAll(shown, static schedule => schedule.Revision));
            foreach (var (schedule, revision) in shown.Zip(names).Where(pair => pair.Second.Seq > 0
                && !HasUnknownType(pair.First.Queue, in pair.Second)))
            {
                AddSchedule(
                    NameOf(schedule.Namespace), Encoding.UTF8.GetString(revision.Id.Span), schedule.ExpectedSinceMs);
            }

            await Task.Yield();
        }

        // List only a limited number of schedules per namespace and just count the rest, because each name costs a
        // store read.
        bool IsShown(OverdueSchedule schedule)
        {
            listed[schedule.Namespace] = listed.GetValueOrDefault(schedule.Namespace) + 1;
            var others = listed[schedule.Namespace] - ListedMax;
            if (others > 0)
            {
                _more[new AlertKey(NameOf(schedule.Namespace), ScheduleLate, "")] = others;
            }

            return others <= 0;
        }
    }

    // Keeps each firing SCHEDULE_LATE alert from resolving while its schedule is still late, even if the scan did not
    // list that schedule.
    private void AddHiddenSchedules() => _found.AddRange(node.Host.Read(engine => engine.Cluster.Alerts
        .Where(alert => alert.Key.Name == ScheduleLate
            && engine.Namespaces.TryGet(alert.Key.Namespace, out var space)
            && engine.Schedules.Find(space, Encoding.UTF8.GetBytes(alert.Key.Object)) is { } schedule
            && (schedule.LateSinceMs is not null
                || (schedule.HasLastRunFailed && _explained.Contains(schedule.Queue))))
        .Select(static alert => new DetectedAlert(alert.Key, 0) { IsHidden = true }).ToArray()));

    private bool HasUnknownType(uint queue, in JobRecord revision) =>
        _unsupportedTypes.Count > 0 && _unsupportedTypes.Contains((queue, JobBody.Read(revision.Spec.Body).Type));

    private void AddPausedQueues(IEnumerable<OverdueSchedule> late)
    {
        foreach (var number in late.Select(static schedule => schedule.Queue).Distinct().Where(
            number => !_explained.Contains(number)))
        {
            var queue = node.Host.Read(engine => engine.Queues.Get(number));
            if (queue.IsPaused)
            {
                var note = queue.Note.Length == 0 ? "" : $" Note: {queue.Note}";
                Add(queue, QueuePaused, queue.Ready, () => Task.FromResult(new AlertCause(note)));
            }
        }
    }

    private async Task<AlertCause> ExplainNoWorkerAsync(QueueView queue)
    {
        var worker = await JobLookup.WorkerNameAsync(node, queue.LastSession);
        return new AlertCause((worker.Length == 0 ? "" : $" The last worker was '{worker}'.")
            + _tokens.WhyNoWorker(NameOf(queue.Namespace), queue.Name));
    }

    private void AddSchedule(string space, string schedule, long sinceMs) =>
        _found.Add(new DetectedAlert(new AlertKey(space, ScheduleLate, schedule), 0)
        {
            SinceMs = sinceMs,
            Explain = () => _failed.ExplainScheduleAsync(space, schedule),
        });

    private void Add(QueueView queue, string name, long count, Func<Task<AlertCause>> explain)
    {
        _explained.Add(queue.Number);
        _found.Add(new DetectedAlert(new AlertKey(NameOf(queue.Namespace), name, queue.Name), count)
        {
            Explain = explain,
        });
    }

    private string NameOf(uint space) => node.Host.Read(engine => engine.Namespaces.NameOf(space));

    private static string ScheduleOf(in JobRecord job) => JobMapper.ScheduleOf(in job);
}
