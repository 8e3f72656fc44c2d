using System.Text;
using Sched.Engine;
using Sched.Leader;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.V1;
using Sched.Wire.Api;
using Schedule = Sched.V1.Schedule;
using ScheduleState = Sched.V1.ScheduleState;

namespace Sched.Server.Schedules;

/// <summary>
/// Checks whether a schedule's next run will start under current conditions. The first failed check determines the
/// summary.
/// </summary>
/// <param name="node">The leader.</param>
/// <param name="schedule">The schedule, including the error of its last failed run.</param>
/// <param name="view">The engine's view of the same schedule.</param>
/// <param name="workerLeftMs">When the queue's last worker disconnected; 0 if unknown.</param>
/// <param name="localTimeOf">Converts the cluster's milliseconds to a time in the schedule's zone.</param>
internal sealed class NextRunChecker(
    Replica node, Schedule schedule, ScheduleView view, long workerLeftMs, Func<long, DateTimeOffset> localTimeOf)
{
    private const int MaxWorkersExamined = 1_000;
    private const long MinuteMs = 60_000;

    // A run counts as slow once it exceeds this multiple of its typical duration. Estimates then assume that it is
    // halfway done.
    private const int SlowRunFactor = 3;

    private readonly HumanizedTime _timeFormatter = new(localTimeOf(node.Runtime.NowMs));
    private readonly QueueView _queue = node.Host.Read(engine => engine.Queues.GetView(view.QueueNumber));
    private readonly IReadOnlyList<WorkerView> _workers =
        node.Runtime.Workers.ListQueueWorkers(view.QueueNumber, MaxWorkersExamined);

    private bool IsFixedDelayAwaitingRun => view is { HasFixedDelay: true, IsExhausted: false, LiveRunSeqs.Count: > 0 };

    /// <param name="nextMs">When the next run is due; null if unknown.</param>
    public ScheduleCheck RunAllChecks(long? nextMs)
    {
        CheckResult[] parts =
        [
            CheckCluster(), CheckScheduleState(nextMs), CheckQueue(nextMs), CheckWorkers(), CheckOverlap(nextMs),
            CheckLastRun(), CheckJobsDueSameMinute(nextMs),
        ];
        var error = Array.Find(parts, static part => !part.Ok);
        return new ScheduleCheck
        {
            WillRun = error is null,
            Summary = error is null ? FormatSuccessSummary(parts, nextMs) : $"No:{ToLowercaseClause(error.Message)}",
            Parts = { parts.Where(static part => part.Message.Length > 0) },
            TypicalDuration = schedule.TypicalDuration,
        };
    }

    private string FormatSuccessSummary(CheckResult[] parts, long? nextMs)
    {
        var durationText = view.TypicalRunMs == 0 ? ""
            : view.TypicalRunMs < 1_000 ? " It takes less than a second."
            : $" It takes about {DurationFormat.Short(TimeSpan.FromMilliseconds(view.TypicalRunMs))}.";
        var warnings = string.Concat(
            parts.Where(static part => part.Warning).Select(static part => $" But{ToLowercaseClause(part.Message)}"));
        var when = nextMs is { } dueMs
            ? _timeFormatter.FormatFuture(localTimeOf(dueMs))
            : schedule.Spec.Times.Manual ? "when it is triggered"
            : $"{schedule.Spec.Times.FixedDelay} after the active run has finished";
        return $"Yes, {when}.{durationText}{warnings}";
    }

    private CheckResult CheckCluster() => node.Host.Read(static engine => engine.IsPaused)
        ? CreateFailResult("The cluster was restored from a backup and is paused.", "schedctl cluster resume")
        : node.Host.Read(static engine => engine.MaintenancePause) is { } pause
            ? CreateFailResult(PauseDescriber.OfMaintenance(pause.Note), PauseMapper.ResumeClusterCommand)
        : node.GetNewWorkRejection(schedule.Namespace) is { } rejection
            ? CreateFailResult(rejection.Message, "schedctl status")
        : CreatePassResult("The cluster is healthy.");

    private CheckResult CheckScheduleState(long? nextMs)
    {
        return schedule.State switch
        {
            ScheduleState.Paused => CreatePausedResult(
                "The schedule", schedule.PauseNote,
                ShellCommand.For(schedule.Spec.Name, schedule.Namespace, "schedule resume")),
            ScheduleState.Completed => CreateFailResult("The schedule has no further runs."),
            _ when IsFixedDelayAwaitingRun || schedule.Spec.Times.Manual => CreatePassResult("The schedule is active."),
            _ when nextMs is null && view.LiveRunSeqs.Count + view.WaitingOccurrenceCount > 0 =>
                CreateFailResult("This is the schedule's last run."),
            _ when nextMs is null => CreateFailResult("The cluster is still computing the next fire time."),
            _ => CreatePassResult("The schedule is active."),
        };
    }

    private CheckResult CheckQueue(long? nextMs)
    {
        var key = schedule.Spec.Job.Key;
        var (queuePauses, keyPauses) = node.Host.Read(engine =>
            (engine.Keys.GetQueuePauses(view.QueueNumber), engine.Keys.Get(view.QueueNumber, key).Pauses));
        if (FindPauseAt(nextMs, queuePauses) is { } queuePause)
        {
            return CreatePausedResult(
                $"Queue {_queue.Name}", queuePause.Note,
                PauseMapper.FormatResumeCommand(schedule.Namespace, _queue.Name, key: "", queuePause.Source));
        }

        if (key.Length > 0 && FindPauseAt(nextMs, keyPauses) is { } keyPause)
        {
            return CreatePausedResult(
                $"Key '{key}' in queue {_queue.Name}", keyPause.Note,
                PauseMapper.FormatResumeCommand(schedule.Namespace, _queue.Name, key, keyPause.Source));
        }

        if (node.Host.Read(engine => engine.Backlogs.IsKeyBlocked(view.QueueNumber, Encoding.UTF8.GetBytes(key))))
        {
            return CreateFailResult(
                $"A dead or unknown job blocks key '{key}' in ordered queue {_queue.Name}.",
                ShellCommand.Of(schedule.Namespace, "job list --blocking", ("--queue", _queue.Name), ("--key", key)));
        }

        if (_queue.IsPaused)
        {
            return CreatePassResult($"Queue {_queue.Name} is paused, but resumes before the next run.");
        }

        if (_queue.ReadyCount == 0 || CreateDrainEstimator().EstimateDrainTime(_queue.ReadyCount) is not { } time
            || node.Runtime.NowMs + time.TotalMilliseconds <= nextMs)
        {
            return CreatePassResult($"Queue {_queue.Name} is dispatching jobs.");
        }

        var duration = DurationFormat.Short(time);
        return CreateWarningResult(FormattableString.Invariant(
            $"{_queue.ReadyCount:N0} jobs in queue {_queue.Name} are ahead and need about {duration}."));
    }

    // A pause that ends before the next run does not hold that run back.
    private static PauseView? FindPauseAt(long? nextMs, IEnumerable<PauseView> pauses) =>
        pauses.Where(pause => pause.UntilMs > (nextMs ?? 0)).Cast<PauseView?>().FirstOrDefault();

    private DrainTimeEstimator CreateDrainEstimator() => new(
        _queue, _workers.Sum(static worker => (long)worker.Slots),
        node.Host.Read(engine => engine.Queues.GetStats(PeriodOwner.Queue, _queue.Number).MeanRunUs));

    private CheckResult CheckWorkers()
    {
        var (queue, type) = (_queue.Name, schedule.Spec.Job.Type);
        if (PingQueue.ScheduleOf(queue) is not null)
        {
            return CreatePassResult("The job runs externally and reports its completion.");
        }

        if (_workers.Count == 0)
        {
            var since = workerLeftMs == 0 ? "" : $" {_timeFormatter.FormatSince(localTimeOf(workerLeftMs))}";
            return CreateFailResult(WaitReasons.NoWorker(queue, since));
        }

        var list = ShellCommand.Of(schedule.Namespace, "worker list", ("--queue", queue));
        WorkerView[] accepting =
            [.. _workers.Where(static worker => worker is { Slots: > 0, UnresponsiveSinceMs: null })];
        var capableCount = accepting.Count(worker => worker.JobTypes.Count == 0 || worker.JobTypes.Contains(type));
        return accepting.Length == 0
            ? CreateFailResult($"All workers on queue {queue} are unresponsive or shutting down.", list)
            : capableCount == 0 ? CreateFailResult(WaitReasons.NoHandler(queue, type), list)
            : CreatePassResult($"{NumberText.Count(capableCount, "worker")} can run it.");
    }

    /// <summary>Checks whether the next run is likely to be skipped because an earlier run is still active.</summary>
    private CheckResult CheckOverlap(long? nextMs)
    {
        var policy = schedule.Spec.Policy;
        if (view.LiveRunSeqs.Count < Math.Max(1, policy?.MaxConcurrency ?? 1) || policy?.Overlap == Overlap.AllowAll)
        {
            return CreatePassResult("No earlier run is blocking it.");
        }

        if (node.Host.Read(engine => engine.Runs.Find(view.LiveRunSeqs[0])) is not { } run)
        {
            return CreatePassResult("The earlier run has just finished.");
        }

        var earlier = $"An earlier run {DescribeRunState(in run)}";
        if (schedule.Spec.Times.Manual)
        {
            return CreateWarningResult($"{earlier}, and triggers are rejected until it finishes.");
        }

        if (view.HasFixedDelay)
        {
            return CreatePassResult($"{earlier}. The delay starts when it finishes.");
        }

        if (policy?.Overlap is not (null or Overlap.Unspecified or Overlap.Skip))
        {
            return CreatePassResult($"{earlier}. It does not prevent the next one.");
        }

        var endsMs = EstimateFinishMs(in run);
        return endsMs <= nextMs
            ? CreatePassResult($"{earlier}. It should finish in time.")
            : CreateFailResult(
                $"{earlier}, and the next one is skipped until it finishes.",
                ShellCommand.For(
                    schedule.Running[0],
                    schedule.Namespace,
                    endsMs is null || IsSlowRun(in run) ? "job cancel" : "job get"));
    }

    private bool IsSlowRun(in RunView run) => run.State == RunState.Leased && view.TypicalRunMs > 0
        && node.Runtime.NowMs - run.LeasedAtMs > SlowRunFactor * (long)view.TypicalRunMs;

    private string DescribeRunState(in RunView run)
    {
        var queue = run.QueueNumber;
        return run.State switch
        {
            RunState.Leased => $"has been active {_timeFormatter.FormatSince(localTimeOf(run.LeasedAtMs))}",
            RunState.Scheduled when run.FamilyWait != FamilyWait.None =>
                $"is waiting for {(run.FamilyWait == FamilyWait.Children ? "its children" : "capacity")}",
            RunState.Scheduled when run.FailedAtMs > 0 =>
                $"has failed and will be retried {_timeFormatter.FormatFuture(localTimeOf(run.DueMs))}",
            _ when queue != view.QueueNumber =>
                $"is still waiting in queue {node.Host.Read(engine => engine.Queues.GetView(queue).Name)}",
            _ => "is still waiting for a worker",
        };
    }

    /// <summary>The estimated finish time of a run; null if it may never finish without intervention.</summary>
    private long? EstimateFinishMs(in RunView run)
    {
        var (typicalMs, nowMs) = (view.TypicalRunMs, node.Runtime.NowMs);
        return run.State switch
        {
            RunState.Leased when IsSlowRun(in run) => nowMs + (nowMs - run.LeasedAtMs),
            RunState.Leased => run.LeasedAtMs + typicalMs,
            RunState.Scheduled => Math.Max(run.DueMs, nowMs) + typicalMs,
            _ when run.QueueNumber != view.QueueNumber => null,
            _ => _queue.LeasedCount < _workers.Sum(static worker => (long)worker.Slots)
                ? nowMs + typicalMs
                : CreateDrainEstimator().EstimateDrainTime(_queue.ReadyCount) is { } time
                    ? nowMs + (long)time.TotalMilliseconds
                    : long.MaxValue,
        };
    }

    private CheckResult CheckLastRun()
    {
        if (!schedule.LastRunFailed)
        {
            return CreatePassResult(
                schedule.LastSuccess is null ? "No run has finished yet." : "The last run succeeded.");
        }

        var error = schedule.RecentRuns.Select(static line => line.Error)
            .FirstOrDefault(static text => text.Length > 0);
        return CreateWarningResult(error is null
            ? "The last run failed."
            : $"The last run failed: {ErrorFingerprinter.QuoteHeadline(error)}");
    }

    private CheckResult CheckJobsDueSameMinute(long? nextMs)
    {
        var due = new long[1];
        if (nextMs is not { } minuteMs || minuteMs - node.Runtime.NowMs > 24 * 60 * MinuteMs)
        {
            return CreatePassResult("");
        }

        node.Host.RunLocked(engine => engine.DueRunQueries.CountByMinute(minuteMs, due));
        return due[0] <= 1 ? CreatePassResult("Nothing else is due in the same minute.")
            : due[0] == 2 ? CreatePassResult("1 other job is due in the same minute.")
            : CreatePassResult(FormattableString.Invariant($"{due[0] - 1:N0} other jobs are due in the same minute."));
    }

    // Builds the result for a paused schedule or queue. If the pause has a note, shows it instead of the resume
    // command, because the reason for the pause should be dealt with first.
    private static CheckResult CreatePausedResult(string what, string note, string resume) =>
        note.Length > 0
            ? CreateFailResult($"{what} is paused: {note}")
            : CreateFailResult($"{what} is paused.", resume);

    private static string ToLowercaseClause(string text) => $" {char.ToLowerInvariant(text[0])}{text[1..]}";

    private static CheckResult CreatePassResult(string text) => new() { Ok = true, Message = text };

    // A warning that does not prevent the run.
    private static CheckResult CreateWarningResult(string text) => new() { Ok = true, Warning = true, Message = text };

    private static CheckResult CreateFailResult(string text, string command = "") =>
        new() { Message = text, Command = command };
}
