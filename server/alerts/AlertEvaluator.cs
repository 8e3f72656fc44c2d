using System.Runtime.InteropServices;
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
    private const int RowsScannedPerLock = 10_000;

    // The number of failed attempts after which a job counts as repeatedly failing.
    private const int MinFailuresToCountAsFailing = 3;

    // The number of failing jobs needed to alert on their job type. With fewer, the fault probably lies with the
    // individual jobs.
    private const int MinFailingJobsPerType = 5;

    private const int MaxFailingRunsScanned = 2_048;
    private const int MaxJobRecordsRead = 256;

    // The maximum number of alerts listed per kind and namespace. The rest are reported as a single count.
    private const int MaxAlertsPerKind = 100;

    // How long the alert fires after a quota has skipped a run. The namespace itself may recover within seconds.
    private const long SkippedRunsAlertDurationMs = TimeSpan.MillisecondsPerHour;

    // A calendar raises an alert when its last date is fewer days away than this.
    public const int CalendarExpiryWarningDays = 30;

    // A queue counts as stuck only after this multiple of its mean job duration, so that long-running jobs do not
    // trigger the alert.
    private const int StuckAfterMeanRunTimes = 5;
    private static readonly TimeSpan MinStuckDuration = TimeSpan.FromMinutes(10);

    // How long a persistent rate limit is reported after it was last seen. With short pauses, the job can run out of
    // attempts sooner than an alert fires.
    private const long RateLimitAlertDurationMs = 2 * TimeSpan.MillisecondsPerMinute;

    // How long a namespace counts as throttled after a request was rejected. It is shorter than the time that an alert
    // needs to fire, so that a single burst fires none.
    private static readonly TimeSpan ThrottledAlertDuration = TimeSpan.FromSeconds(30);

    // A queue does not count as failing if one of its jobs has succeeded within this time.
    private static readonly TimeSpan RecentActivityWindow = TimeSpan.FromSeconds(20);

    private static readonly string[] QueueAlertKinds =
        [QueueFailing, QueueWithoutWorkers, QueueStuck, KeyBlocked, ScheduleLate];

    private readonly FailedJobSampler _failedJobSampler = new(node);
    private readonly FloodDetector _floodDetector = new(node);
    private readonly TokenExpiryAlerts _tokenExpiryAlerts = new(node);
    private readonly BatchAlerts _batchAlerts = new(node);
    private readonly Dictionary<uint, (long Ended, long SinceMs)> _progressByQueue = [];
    private readonly Dictionary<AlertKey, (DetectedAlert Alert, long SeenMs)> _rateLimitAlerts = [];
    private List<DetectedAlert> _detectedAlerts = [];
    private HashSet<uint> _queuesWithAlert = [];
    private HashSet<(uint Queue, string Type)> _unsupportedJobTypes = [];
    private Dictionary<AlertKey, int> _unlistedAlertCounts = [];
    private HashSet<string> _kindsWithFailedCheck = [];
    private int _failingQueueCount;

    /// <summary>
    /// Clears the recorded progress of all queues. Called while this node is a follower, because a queue's number may
    /// be reused in the meantime, and the old progress would make the new queue look stuck.
    /// </summary>
    public void ResetQueueProgress()
    {
        _progressByQueue.Clear();
        _rateLimitAlerts.Clear();
        _floodDetector.ResetSamples();
    }

    /// <summary>Returns the alerts whose conditions currently hold, regardless of earlier results.</summary>
    public async Task<IReadOnlyList<DetectedAlert>> DetectAlertsAsync()
    {
        (_detectedAlerts, _queuesWithAlert, _unsupportedJobTypes, _unlistedAlertCounts, _kindsWithFailedCheck) =
            ([], [], [], [], []);
        await RunCheckAsync("queues", QueueAlertKinds, CheckQueuesAsync);
        await RunCheckAsync("failing jobs", [JobsFailing, ScheduleLate], CheckFailingJobsAsync);
        await RunCheckAsync("unknown types", [NoHandler], CheckUnhandledTypesAsync);
        await RunCheckAsync(
            "lost workers", [PoisonJob], () => CheckReleasedOrSnoozedAsync(PoisonJob, ListPoisonJobSeqs()));
        await RunCheckAsync("snoozed jobs", [JobsSnoozedTooLong],
            () => CheckReleasedOrSnoozedAsync(JobsSnoozedTooLong, node.ReleasedJobs.LongSnoozedJobSeqs));
        await RunCheckAsync(
            "released jobs", [JobsReleased],
            () => CheckReleasedOrSnoozedAsync(JobsReleased, node.ReleasedJobs.ReleasedJobSeqs));
        RunCheck("rate limits", RateLimitPersists, CheckPersistentRateLimits);
        await RunCheckAsync("late schedules", [ScheduleLate, ScheduleBlocked, QueuePaused], CheckLateSchedulesAsync);
        await RunCheckAsync("unplanned schedules", [ScheduleUnplanned], CheckUnplannedSchedulesAsync);
        await RunCheckAsync(
            "floods", [QueueFlooded], async () => _detectedAlerts.AddRange(await _floodDetector.DetectFloodsAsync()));
        await RunCheckAsync(
            "batches and follow-ups", [BatchOpen, BatchFailed, FollowUpRejected],
            async () => _detectedAlerts.AddRange(await _batchAlerts.DetectAlertsAsync()));
        RunCheck("dependents", DependentsBlocked, CheckBlockedDependents);
        RunCheck("open schedule alerts", ScheduleLate, KeepLateScheduleAlertsFiring);
        RunCheck(
            "API tokens", NodeAlerts.TokenExpiring, () => _detectedAlerts.AddRange(_tokenExpiryAlerts.DetectAlerts()));
        RunCheck("workers", WorkerQuarantined, CheckQuarantinedWorkers);
        RunCheck("namespaces", NamespaceFull, CheckFullNamespaces);
        RunCheck("throttling", NamespaceThrottled, CheckThrottledNamespaces);
        RunCheck("skipped runs", RunsSkipped, CheckSkippedRuns);
        RunCheck("calendars", CalendarExpiring, CheckExpiringCalendars);

        // If a check threw an exception, keep its firing alerts from resolving, because their conditions were not
        // evaluated.
        _detectedAlerts.AddRange(node.Host.Read(engine => engine.Cluster.FiringAlerts
            .Where(open => _kindsWithFailedCheck.Contains(open.Key.Kind))
            .Select(static open => new DetectedAlert(open.Key, 0) { OnlyKeepsFiring = true }).ToArray()));
        return LimitAlertsPerKind();
    }

    private async Task RunCheckAsync(string name, string[] kinds, Func<Task> check) =>
        _kindsWithFailedCheck.UnionWith(await checks.TryRunCheckAsync(name, check) ? [] : kinds);

    private void RunCheck(string name, string kind, Action check) =>
        _kindsWithFailedCheck.UnionWith(checks.TryRunCheck(name, check) ? [] : [kind]);

    // Reports quarantined workers. The alert is suppressed if the worker's queue has its own alert.
    private void CheckQuarantinedWorkers()
    {
        foreach (var worker in node.Host.Read(static engine => engine.Sessions.QuarantinedSessions))
        {
            var name = worker.WorkerName is { Length: > 0 } known ? known : "(no name)";
            _detectedAlerts.Add(new DetectedAlert(
                new AlertKey(GetNamespaceName(worker.NamespaceNumber), WorkerQuarantined, name), 0)
            {
                OnlyKeepsFiring = worker.QueueNumbers.Any(_queuesWithAlert.Contains),
            });
        }
    }

    private void CheckFullNamespaces()
    {
        foreach (var ns in node.Host.Read(static engine => engine.Namespaces.NamesAtQuota)
            .Union(node.Status.RejectedNamespaces.Keys))
        {
            var cause = node.Status.RejectedNamespaces.GetValueOrDefault(ns)?.Error.Message ?? "";
            _detectedAlerts.Add(new DetectedAlert(new AlertKey(ns, NamespaceFull, ""), 0)
            {
                LookUpCause = () => Task.FromResult(new AlertCause(cause)),
            });
        }
    }

    // The alert's cause is the class of the last rejected request.
    private void CheckThrottledNamespaces() => _detectedAlerts.AddRange(
        from throttled in node.Admission.ListThrottled(ThrottledAlertDuration)
        where node.Host.Read(engine => engine.Namespaces.TryGetNumber(throttled.Namespace, out _))
        select new DetectedAlert(new AlertKey(throttled.Namespace, NamespaceThrottled, ""), 0)
        {
            LookUpCause = () => Task.FromResult(new AlertCause(AdmissionController.GetName(throttled.Class))),
        });

    // The alert's cause is the ID of one of the dependents.
    private void CheckBlockedDependents() => _detectedAlerts.AddRange(
        from blocked in node.Host.Read(static engine => engine.Waits.ListBlocked())
        let key = new AlertKey(GetNamespaceName(blocked.NamespaceNumber), DependentsBlocked, "")
        select new DetectedAlert(key, blocked.Count)
        {
            LookUpCause = async () =>
                new AlertCause((await node.RecordReader.ReadJobAsync(blocked.FirstRunSeq)).FormatId()),
        });

    // The alert's object is the quota's name, as in the option --max-NAME.
    private void CheckSkippedRuns() => _detectedAlerts.AddRange(node.Host.Read(static engine => engine.Namespaces
        .ListWithQuotaSkippedRuns(SkippedRunsAlertDurationMs)
        .Select(static ns => new DetectedAlert(
            new AlertKey(ns.Name, RunsSkipped, ns.Quota == ResultCode.JobQuota ? "jobs" : "bytes"), 0))
        .ToArray()));

    private void CheckExpiringCalendars() => _detectedAlerts.AddRange(node.Host.Read(static engine =>
    {
        var today = (engine.EpochUnixMs + engine.Clock.NowMs) / TimeSpan.MillisecondsPerDay;
        return engine.Calendars.List()
            .Where(calendar => calendar.LastListedUnixDay > 0
                && calendar.LastListedUnixDay - today < CalendarExpiryWarningDays
                && engine.Calendars.GetSchedulesUsing(calendar.Namespace, calendar.Name, 0).Count > 0)
            .Select(static each => new DetectedAlert(new AlertKey(each.Namespace, CalendarExpiring, each.Name), 0))
            .ToArray();
    }));

    /// <summary>
    /// Deduplicates the alerts and keeps up to 100 per kind and namespace, replacing the rest with a count. Keeps fewer
    /// if needed to stay within the cluster-wide alert limit.
    /// </summary>
    private List<DetectedAlert> LimitAlertsPerKind()
    {
        var hidden = _detectedAlerts.Where(static alert => alert.OnlyKeepsFiring).ToArray();
        _detectedAlerts.RemoveAll(static alert => alert.OnlyKeepsFiring);
        var maxListed = MaxAlertsPerKind;
        var listed = LimitAlertsPerKind(maxListed).ToList();
        while (listed.Count > Limits.MaxFiringAlerts && maxListed > 0)
        {
            maxListed /= 2;
            listed = LimitAlertsPerKind(maxListed).ToList();
        }

        // An alert that is only counted keeps firing if it has fired before.
        var counted = _detectedAlerts.ExceptBy(listed.Select(static alert => alert.Key), static alert => alert.Key);
        return [.. listed, .. hidden, .. counted.Select(static alert => alert with { OnlyKeepsFiring = true })];
    }

    private IEnumerable<DetectedAlert> LimitAlertsPerKind(int maxListed)
    {
        foreach (var kind in _detectedAlerts.GroupBy(static alert => alert.Key with { SubjectName = "" }))
        {
            // Two checks can report the same schedule. Keep the alert that has a start time.
            DetectedAlert[] all = [.. kind.GroupBy(static alert => alert.Key).Select(
                static same => same.MaxBy(static alert => alert.SinceMs)!)];
            var unlistedCount = Math.Max(0, all.Length - maxListed) + _unlistedAlertCounts.GetValueOrDefault(kind.Key);
            foreach (var alert in all.Take(maxListed))
            {
                yield return alert;
            }

            if (unlistedCount > 0)
            {
                yield return new DetectedAlert(kind.Key, unlistedCount);
            }
        }
    }

    private async Task CheckQueuesAsync()
    {
        var queues = new List<QueueView>();
        uint from = 0;
        do
        {
            from = node.Host.Read(engine => engine.Queues.ListAlertCandidates(from, RowsScannedPerLock, queues));
            await node.Scheduler.YieldAsync();
        }
        while (from != 0);

        _failingQueueCount = 0;
        foreach (var queue in queues)
        {
            await RunCheckAsync("queues", QueueAlertKinds, () => CheckQueueAsync(queue));
        }

        var waiting = queues.Select(static queue => queue.Number).ToHashSet();
        foreach (var queue in _progressByQueue.Keys.Where(queue => !waiting.Contains(queue)).ToArray())
        {
            _progressByQueue.Remove(queue);
        }
    }

    private async Task CheckQueueAsync(QueueView queue)
    {
        if (queue.BlockedKeyCount > 0)
        {
            // This alert suppresses no other alert, because the queue's other keys are unaffected.
            var key = new AlertKey(GetNamespaceName(queue.NamespaceNumber), KeyBlocked, queue.Name);
            _detectedAlerts.Add(new DetectedAlert(key, queue.BlockedKeyCount)
            {
                LookUpCause = async () => new AlertCause(await _failedJobSampler.DescribeKeysAsync(
                    key.Namespace, new JobFilter { Queue = queue.Name, Blocking = true })),
            });
        }

        var isHeldByOrder = queue.Ordering != KeyOrdering.None && queue.KeyThrottledRunCount == queue.ReadyCount;
        if (PingQueue.ScheduleOf(queue.Name) is { } pingSchedule)
        {
            // This queue tracks an external job that reports by ping. It has no workers or retries, so alert on the
            // schedule as soon as a run fails.
            if (node.Host.Read(
                    engine => engine.Schedules.Find(queue.NamespaceNumber, Encoding.UTF8.GetBytes(pingSchedule)))
                is { HasLastRunFailed: true } schedule && schedule.QueueNumber == queue.Number)
            {
                AddLateScheduleAlert(GetNamespaceName(queue.NamespaceNumber), pingSchedule, sinceMs: 0);
            }
        }
        else if (queue is { ReadyCount: > 0, SessionCount: 0 } && !isHeldByOrder)
        {
            // Keep an existing QUEUE_FAILING alert firing, because without workers there is no evidence that the queue
            // has recovered.
            KeepFailingQueueAlertFiring(queue);
            AddQueueAlert(queue, QueueWithoutWorkers, queue.ReadyCount, () => ExplainNoWorkerAsync(queue));
        }
        else if (IsQueueStuck(queue))
        {
            AddQueueAlert(
                queue, QueueStuck, queue.ReadyCount,
                async () => isHeldByOrder ? await ExplainHeldOrderedQueueAsync(queue) : default);
        }
        else if (queue.IsFailing && !HasRecentSuccess(queue))
        {
            await AddFailingQueueAlertAsync(queue, isExamined: _failingQueueCount++ < MaxAlertsPerKind);
        }
    }

    // If all failed jobs are runs of one schedule, alerts on the schedule instead of the queue.
    private async Task AddFailingQueueAlertAsync(QueueView queue, bool isExamined)
    {
        var ns = GetNamespaceName(queue.NamespaceNumber);
        var sample = isExamined ? await _failedJobSampler.ListNewestFailedJobsAsync(ns, queue.Name) : [];
        string[] schedules = [.. sample.Select(static job => GetScheduleName(job.Job)).Distinct()];
        if (schedules is [{ Length: > 0 } schedule])
        {
            AddLateScheduleAlert(ns, schedule, sinceMs: 0);
        }
        else if (await _failedJobSampler.IsOnlyOneKeyFailingAsync(ns, queue.Name, sample))
        {
            // One tenant's bad input is not an outage. If it persists, JOBS_FAILING reports it.
            KeepFailingQueueAlertFiring(queue);
        }
        else
        {
            AddQueueAlert(queue, QueueFailing, queue.FailedCount, () => _failedJobSampler.FindFailureCauseAsync(
                ns, new JobFilter { Queue = queue.Name }));
        }
    }

    private void KeepFailingQueueAlertFiring(QueueView queue) => _detectedAlerts.Add(
        new DetectedAlert(new AlertKey(GetNamespaceName(queue.NamespaceNumber), QueueFailing, queue.Name), 0)
        {
            OnlyKeepsFiring = true,
        });

    private async Task<AlertCause> ExplainHeldOrderedQueueAsync(QueueView queue)
    {
        var keys = await _failedJobSampler.DescribeKeysAsync(
            GetNamespaceName(queue.NamespaceNumber), new JobFilter { Queue = queue.Name, Running = true });
        return new AlertCause($"Ordered queue '{queue.Name}' is held up by jobs that are not finishing.{keys}");
    }

    // Whether a job in the queue succeeded recently. This prevents false alerts, because a healthy queue can see five
    // consecutive failures if a few of its jobs always fail.
    private bool HasRecentSuccess(QueueView queue)
    {
        var lastMs = node.Host.Read(engine => engine.Queues.GetStats(PeriodOwner.Queue, queue.Number)).LastSucceededMs;
        return lastMs > 0 && node.Runtime.NowMs - lastMs < (long)RecentActivityWindow.TotalMilliseconds;
    }

    /// <summary>Whether the queue has leased jobs, but none has finished for a long time.</summary>
    private bool IsQueueStuck(QueueView queue)
    {
        var ended = queue.SucceededCount + queue.DeadCount + queue.CancelledCount + queue.ExpiredCount
            + queue.UnknownOutcomeCount + queue.ConsecutiveFailures;
        var nowMs = node.Runtime.NowMs;
        if (queue is not { ReadyCount: > 0, LeasedCount: > 0 }
            || !_progressByQueue.TryGetValue(queue.Number, out var last) || last.Ended != ended)
        {
            _progressByQueue[queue.Number] = (ended, nowMs);
            return false;
        }

        var typicalRunMs =
            node.Host.Read(engine => engine.Queues.GetStats(PeriodOwner.Queue, queue.Number).MeanRunUs) / 1_000;
        return nowMs - last.SinceMs
            > Math.Max((long)MinStuckDuration.TotalMilliseconds, StuckAfterMeanRunTimes * typicalRunMs);
    }

    /// <summary>Finds jobs that fail repeatedly in queues where other jobs succeed.</summary>
    private async Task CheckFailingJobsAsync()
    {
        // Jobs in a queue that has its own alert cannot trigger JOBS_FAILING, but can keep a firing JOBS_FAILING alert
        // from resolving.
        var isOpen = node.Host.Read(static engine => engine.Cluster.FiringAlerts.Any(
            static alert => alert.Key.Kind == JobsFailing));
        var runs = ListRepeatedlyFailingJobs()
            .Where(run => (isOpen || !_queuesWithAlert.Contains(run.Queue))
                && IsRecentOrUnrecoveredFailure(run.Queue, run.FailedMs))
            .OrderBy(run => _queuesWithAlert.Contains(run.Queue)).Take(MaxJobRecordsRead)
            .ToDictionary(static run => run.Seq, run => !_queuesWithAlert.Contains(run.Queue));
        var jobs = runs.Count == 0 ? [] : await node.RecordReader.ReadJobsAsync([.. runs.Keys]);
        foreach (var group in jobs.Where(static job => job.Seq > 0).GroupBy(static job => (
            job.NamespaceId, Schedule: GetScheduleName(job), Type: JobBody.Read(job.Spec.Body).Type)))
        {
            var (ns, type) = (GetNamespaceName(group.Key.NamespaceId), group.Key.Type);
            var failingCount = group.Count(job => runs[job.Seq]);
            if (group.Key.Schedule.Length == 0 && group.Count() >= MinFailingJobsPerType)
            {
                _detectedAlerts.Add(new DetectedAlert(new AlertKey(ns, JobsFailing, type), failingCount)
                {
                    OnlyKeepsFiring = failingCount < MinFailingJobsPerType,
                    LookUpCause = () => _failedJobSampler.FindFailureCauseAsync(ns, new JobFilter { Type = type }),
                });
            }
            else if (group.Key.Schedule.Length > 0 && failingCount > 0)
            {
                AddLateScheduleAlert(ns, group.Key.Schedule, sinceMs: 0);
            }
        }
    }

    // Whether a failure counts toward a job type alert: it must be recent, or later than the queue's last recovery.
    private bool IsRecentOrUnrecoveredFailure(uint queue, long failedMs)
    {
        var recoveredMs = node.Host.Read(engine => engine.Queues.GetView(queue).FailureStreakEndedAtMs);
        return failedMs > recoveredMs || node.Runtime.NowMs - failedMs < (long)RecentActivityWindow.TotalMilliseconds;
    }

    private async Task CheckUnhandledTypesAsync()
    {
        foreach (var queue in await new JobLookup(node).ListUnsupportedTypesAsync())
        {
            foreach (var type in queue)
            {
                var view = node.Host.Read(engine => engine.Queues.GetView(queue.Key));
                _unsupportedJobTypes.Add((queue.Key, type));
                _detectedAlerts.Add(new DetectedAlert(
                    new AlertKey(GetNamespaceName(view.NamespaceNumber), NoHandler, type), 0)
                {
                    OnlyKeepsFiring = _queuesWithAlert.Contains(queue.Key),
                    LookUpCause = () => Task.FromResult(new AlertCause(view.Name)),
                });
            }
        }
    }

    /// <summary>Returns the sequence numbers of unfinished jobs that are probably crashing their workers.</summary>
    private long[] ListPoisonJobSeqs()
    {
        var failingRuns = ListRepeatedlyFailingJobs();
        return node.Host.Read(engine => failingRuns.Select(static run => run.Seq)
            .Where(run => engine.Runs.FindStartedRun(run)
                is { LostWorkerCount: >= AlertFormatter.MinLostWorkersForPoison })
            .Take(MaxJobRecordsRead).ToArray());
    }

    private List<(long Seq, uint Queue, long FailedMs)> ListRepeatedlyFailingJobs()
    {
        var failingRuns = new List<(long Seq, uint Queue, long FailedMs)>();
        node.Host.RunLocked(
            engine => engine.Runs.ListRepeatedlyFailing(
                MinFailuresToCountAsFailing, MaxFailingRunsScanned, failingRuns));

        // Only the first runs are read, so namespaces take turns.
        return node.Host.Read(engine => failingRuns.GroupBy(run => engine.Queues.GetView(run.Queue).NamespaceNumber)
            .SelectMany(static runs => runs.Index()).OrderBy(static each => each.Index)
            .Select(static each => each.Item).ToList());
    }

    // Alerts on jobs that keep returning to the queue. Schedule runs that were released or snoozed are excluded,
    // because the late-schedule alert covers them.
    private async Task CheckReleasedOrSnoozedAsync(string name, long[] runs)
    {
        var jobs = runs.Length == 0 ? [] : await node.RecordReader.ReadJobsAsync(runs);
        foreach (var group in jobs.Where(job => job.Seq > 0 && (name == PoisonJob || GetScheduleName(job).Length == 0))
            .GroupBy(static job => (job.NamespaceId, JobBody.Read(job.Spec.Body).Type)))
        {
            var oldest = node.Host.Read(engine => engine.Runs.FindStartedRun(group.Min(static job => job.Seq)));
            _detectedAlerts.Add(new DetectedAlert(
                new AlertKey(GetNamespaceName(group.Key.NamespaceId), name, group.Key.Type), group.Count())
            {
                SinceMs = oldest?.FirstDueMs ?? 0,
                LookUpCause = async () => new AlertCause(
                    (name == PoisonJob ? "" : await ReadReturnReasonAsync(oldest?.LastAttemptToken ?? default))
                    + FailedJobSampler.DescribeKeys(group)),
            });
        }
    }

    // This alert suppresses no other alert, because the queue's other keys may be unaffected.
    private void CheckPersistentRateLimits()
    {
        var nowMs = node.Runtime.NowMs;
        foreach (var (queue, seq, attempt) in node.Host.Read(static engine => engine.Keys.ListPersistentlyRateLimited()
            .Select(run => (engine.Queues.GetView(run.Queue), run.Seq,
                engine.Runs.FindStartedRun(run.Seq)?.LastAttemptToken ?? default)).ToArray()))
        {
            var key = new AlertKey(GetNamespaceName(queue.NamespaceNumber), RateLimitPersists, queue.Name);
            var alert = new DetectedAlert(key, 0)
            {
                LookUpCause = async () => new AlertCause(await ReadReturnReasonAsync(attempt)
                    + FailedJobSampler.DescribeKeys(await node.RecordReader.ReadJobsAsync([seq]))),
            };
            _rateLimitAlerts[key] = (alert, nowMs);
        }

        foreach (var (alert, seenMs) in _rateLimitAlerts.Values.ToArray())
        {
            if (nowMs - seenMs is >= 0 and < RateLimitAlertDurationMs)
            {
                _detectedAlerts.Add(alert);
            }
            else
            {
                _rateLimitAlerts.Remove(alert.Key);
            }
        }
    }

    private async Task<string> ReadReturnReasonAsync(FencingToken attempt)
    {
        var record = await node.RecordReader.ReadAttemptAsync(attempt);
        return record.ErrorMessage.IsEmpty || (await node.RecordReader.ReadOutcomeAsync(record.RunSeq)).IsDeleted
            ? ""
            : $" Reason: {ErrorFingerprinter.QuoteHeadline(Encoding.UTF8.GetString(record.ErrorMessage.Span))}";
    }

    private async Task CheckLateSchedulesAsync()
    {
        var (countByNamespace, late) = (new Dictionary<uint, int>(), new List<OverdueSchedule>());
        var blocked = new List<BlockedSchedule>();
        for (int from = 0, next = -1; next != 0; from = next)
        {
            late.Clear();
            next = node.Host.Read(engine => engine.Schedules.ListLate(from, RowsScannedPerLock, late, blocked));
            AddPausedQueueAlerts(late);
            OverdueSchedule[] shown =
                [.. late.Where(schedule => !_queuesWithAlert.Contains(schedule.QueueNumber) && IsShown(schedule))];
            var names = shown.Length == 0 ? [] : await node.RecordReader.ReadJobsAsync(
                Array.ConvertAll(shown, static schedule => schedule.Revision));
            foreach (var (schedule, revision) in shown.Zip(names).Where(pair => pair.Second.Seq > 0
                && !HasUnsupportedJobType(pair.First.QueueNumber, in pair.Second)))
            {
                AddLateScheduleAlert(
                    GetNamespaceName(schedule.NamespaceNumber), Encoding.UTF8.GetString(revision.Id.Span),
                    schedule.SuccessExpectedSinceMs);
            }

            await node.Scheduler.YieldAsync();
        }

        foreach (var (ns, count) in countByNamespace.Where(static each => each.Value > MaxAlertsPerKind))
        {
            _unlistedAlertCounts[new AlertKey(GetNamespaceName(ns), ScheduleLate, "")] = count - MaxAlertsPerKind;
        }

        await AddScheduleAlertsAsync(ScheduleBlocked, blocked.Select(static each =>
            (each.NamespaceNumber, each.Revision, "Its oldest unfinished run is waiting for other jobs.")));

        // List only a limited number of schedules per namespace and just count the rest, because each name costs a
        // store read.
        bool IsShown(OverdueSchedule schedule) =>
            ++CollectionsMarshal.GetValueRefOrAddDefault(countByNamespace, schedule.NamespaceNumber, out _)
                <= MaxAlertsPerKind;
    }

    private Task CheckUnplannedSchedulesAsync() => AddScheduleAlertsAsync(
        ScheduleUnplanned,
        node.Runtime.ListPlanningFailures().Select(static failure =>
            (failure.Request.NamespaceNumber, failure.Request.Revision, failure.Error.Message)));

    // Each name costs a store read, so only the first schedules of a namespace are listed, and the rest are counted.
    private async Task AddScheduleAlertsAsync(
        string kind, IEnumerable<(uint Namespace, long Revision, string Cause)> schedules)
    {
        foreach (var inNamespace in schedules.GroupBy(schedule => GetNamespaceName(schedule.Namespace)).ToArray())
        {
            var listed = inNamespace.Take(MaxAlertsPerKind).ToArray();
            var revisions = await node.RecordReader.ReadJobsAsync([.. listed.Select(static each => each.Revision)]);
            _unlistedAlertCounts[new AlertKey(inNamespace.Key, kind, "")] = inNamespace.Count() - listed.Length;
            _detectedAlerts.AddRange(
                from each in listed.Zip(revisions)
                where each.Second.Seq > 0
                let name = Encoding.UTF8.GetString(each.Second.Id.Span)
                select new DetectedAlert(new AlertKey(inNamespace.Key, kind, name), 0)
                {
                    LookUpCause = () => Task.FromResult(new AlertCause(each.First.Cause)),
                });
        }
    }

    // Keeps each firing SCHEDULE_LATE alert from resolving while its schedule is still late, even if the scan did not
    // list that schedule.
    private void KeepLateScheduleAlertsFiring() =>
        _detectedAlerts.AddRange(node.Host.Read(engine => engine.Cluster.FiringAlerts
            .Where(alert => alert.Key.Kind == ScheduleLate
                && engine.Namespaces.TryGetNumber(alert.Key.Namespace, out var ns)
                && engine.Schedules.Find(ns, Encoding.UTF8.GetBytes(alert.Key.SubjectName)) is { } schedule
                && (schedule.LateSinceMs is not null
                    || (schedule.HasLastRunFailed && _queuesWithAlert.Contains(schedule.QueueNumber))))
            .Select(static alert => new DetectedAlert(alert.Key, 0) { OnlyKeepsFiring = true }).ToArray()));

    private bool HasUnsupportedJobType(uint queue, in JobRecord revision) =>
        _unsupportedJobTypes.Count > 0 && _unsupportedJobTypes.Contains((queue, JobBody.Read(revision.Spec.Body).Type));

    private void AddPausedQueueAlerts(IEnumerable<OverdueSchedule> late)
    {
        foreach (var number in late.Select(static schedule => schedule.QueueNumber).Distinct().Where(
            number => !_queuesWithAlert.Contains(number)))
        {
            // Nobody can forget a handler's pause, because it ends automatically.
            var (queue, pauses) = node.Host.Read(engine => (
                engine.Queues.GetView(number),
                engine.Keys.GetQueuePauses(number).Where(static pause => pause.Source != Engine.PauseSource.Handler)
                    .OrderBy(static pause => pause.Source).ToArray()));
            if (pauses is [var first, ..])
            {
                var cause = (first.Source == Engine.PauseSource.Operator ? ""
                        : " An application paused it, so resume it with --source application.")
                    + (first.Note.Length == 0 ? "" : $" Note: {first.Note}");
                AddQueueAlert(queue, QueuePaused, queue.ReadyCount, () => Task.FromResult(new AlertCause(cause)));
            }
        }
    }

    private async Task<AlertCause> ExplainNoWorkerAsync(QueueView queue)
    {
        var worker = await JobMessageBuilder.GetWorkerNameAsync(node, queue.LastSessionNumber);
        return new AlertCause((worker.Length == 0 ? "" : $" The last worker was '{worker}'.")
            + _tokenExpiryAlerts.DescribeExpiredWorkerToken(GetNamespaceName(queue.NamespaceNumber), queue.Name));
    }

    private void AddLateScheduleAlert(string ns, string schedule, long sinceMs) =>
        _detectedAlerts.Add(new DetectedAlert(new AlertKey(ns, ScheduleLate, schedule), 0)
        {
            SinceMs = sinceMs,
            LookUpCause = () => _failedJobSampler.FindLateScheduleCauseAsync(ns, schedule),
        });

    private void AddQueueAlert(QueueView queue, string name, long count, Func<Task<AlertCause>> explain)
    {
        _queuesWithAlert.Add(queue.Number);
        _detectedAlerts.Add(new DetectedAlert(
            new AlertKey(GetNamespaceName(queue.NamespaceNumber), name, queue.Name), count)
        {
            LookUpCause = explain,
        });
    }

    private string GetNamespaceName(uint ns) => node.Host.Read(engine => engine.Namespaces.GetName(ns));

    private static string GetScheduleName(in JobRecord job) => JobMapper.GetScheduleName(in job);
}
