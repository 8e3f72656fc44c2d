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
    private const int WorkersMax = 1_000;
    private const long MinuteMs = 60_000;

    // A run counts as slow once it exceeds this multiple of its typical duration. Estimates then assume that it is
    // halfway done.
    private const int TimeoutFactor = 3;

    private readonly HumanizedTime _times = new(localTimeOf(node.Runtime.NowMs));
    private readonly QueueView _queue = node.Host.Read(engine => engine.Queues.Get(view.Queue));
    private readonly IReadOnlyList<WorkerView> _workers = node.Runtime.WorkersOf(view.Queue, WorkersMax);

    private bool FollowsActiveRun => view is { HasFixedDelay: true, IsExhausted: false, Runs.Count: > 0 };

    /// <param name="nextMs">When the next run is due; null if unknown.</param>
    public ScheduleCheck Result(long? nextMs)
    {
        CheckResult[] parts =
        [
            OfCluster(), OfSchedule(nextMs), OfQueue(nextMs), OfWorkers(), OfRuns(nextMs), OfLastRun(),
            OfOthers(nextMs),
        ];
        var error = Array.Find(parts, static part => !part.Ok);
        return new ScheduleCheck
        {
            WillRun = error is null,
            Summary = error is null ? Summarize(parts, nextMs) : $"No:{Lower(error.Message)}",
            Parts = { parts.Where(static part => part.Message.Length > 0) },
            TypicalDuration = schedule.TypicalDuration,
        };
    }

    private string Summarize(CheckResult[] parts, long? nextMs)
    {
        var takes = view.TypicalRunMs == 0 ? ""
            : view.TypicalRunMs < 1_000 ? " It takes less than a second."
            : $" It takes about {DurationFormat.Short(TimeSpan.FromMilliseconds(view.TypicalRunMs))}.";
        var concerns = string.Concat(
            parts.Where(static part => part.Warning).Select(static part => $" But{Lower(part.Message)}"));
        var when = nextMs is { } dueMs
            ? _times.At(localTimeOf(dueMs))
            : schedule.Spec.Times.Manual ? "when it is triggered"
            : $"{schedule.Spec.Times.FixedDelay} after the active run has finished";
        return $"Yes, {when}.{takes}{concerns}";
    }

    private CheckResult OfCluster() => node.Host.Read(static engine => engine.IsPaused)
        ? No("The cluster was restored from a backup and is paused.", "schedctl cluster resume")
        : node.Rejection is { } rejection ? No(rejection.Message, "schedctl status")
        : Yes("The cluster is healthy.");

    private CheckResult OfSchedule(long? nextMs)
    {
        return schedule.State switch
        {
            ScheduleState.Paused => Paused(
                "The schedule", schedule.PauseNote,
                ShellCommand.For(schedule.Spec.Name, schedule.Namespace, "schedule resume")),
            ScheduleState.Completed => No("The schedule has no further runs."),
            _ when FollowsActiveRun || schedule.Spec.Times.Manual => Yes("The schedule is active."),
            _ when nextMs is null && view.Runs.Count + view.Waiting > 0 => No("This is the schedule's last run."),
            _ when nextMs is null => No("The cluster is still computing the next fire time."),
            _ => Yes("The schedule is active."),
        };
    }

    private CheckResult OfQueue(long? nextMs)
    {
        if (_queue.IsPaused)
        {
            return Paused(
                $"Queue {_queue.Name}", _queue.Note,
                ShellCommand.For(_queue.Name, schedule.Namespace, "queue resume"));
        }

        var key = schedule.Spec.Job.Key;
        if (node.Host.Read(engine => engine.Queues.IsKeyBlocked(view.Queue, Encoding.UTF8.GetBytes(key))))
        {
            return No(
                $"A dead or unknown job blocks key '{key}' in ordered queue {_queue.Name}.",
                ShellCommand.Of(schedule.Namespace, "job list --blocking", ("--queue", _queue.Name), ("--key", key)));
        }

        if (_queue.Ready == 0 || Spike().Of(_queue.Ready) is not { } time
            || node.Runtime.NowMs + time.TotalMilliseconds <= nextMs)
        {
            return Yes($"Queue {_queue.Name} is dispatching jobs.");
        }

        return Concern(FormattableString.Invariant(
            $"{_queue.Ready:N0} jobs in queue {_queue.Name} are ahead and need about {DurationFormat.Short(time)}."));
    }

    private DrainRateEstimate Spike() => new(
        _queue, _workers.Sum(static worker => (long)worker.Slots),
        node.Host.Read(engine => engine.Queues.StatsOf(PeriodOwner.Queue, _queue.Number).TypicalRunUs));

    private CheckResult OfWorkers()
    {
        var (queue, type) = (_queue.Name, schedule.Spec.Job.Type);
        if (PingQueue.ScheduleOf(queue) is not null)
        {
            return Yes("The job runs externally and reports its completion.");
        }

        if (_workers.Count == 0)
        {
            var since = workerLeftMs == 0 ? "" : $" {_times.Since(localTimeOf(workerLeftMs))}";
            return No(WaitReasons.NoWorker(queue, since));
        }

        var list = ShellCommand.Of(schedule.Namespace, "worker list", ("--queue", queue));
        WorkerView[] present =
            [.. _workers.Where(static worker => worker is { Slots: > 0, UnresponsiveSinceMs: null })];
        var able = present.Count(worker => worker.Types.Count == 0 || worker.Types.Contains(type));
        return present.Length == 0 ? No($"All workers on queue {queue} are unresponsive or shutting down.", list)
            : able == 0 ? No(WaitReasons.NoHandler(queue, type), list)
            : Yes($"{NumberText.Count(able, "worker")} can run it.");
    }

    /// <summary>Checks whether the next run is likely to be skipped because an earlier run is still active.</summary>
    private CheckResult OfRuns(long? nextMs)
    {
        var rules = schedule.Spec.Policy;
        if (view.Runs.Count < Math.Max(1, rules?.MaxConcurrency ?? 1) || rules?.Overlap == Overlap.AllowAll)
        {
            return Yes("No earlier run is blocking it.");
        }

        if (node.Host.Read(engine => engine.Runs.Find(view.Runs[0])) is not { } run)
        {
            return Yes("The earlier run has just finished.");
        }

        var earlier = $"An earlier run {Describe(in run)}";
        if (schedule.Spec.Times.Manual)
        {
            return Concern($"{earlier}, and triggers are rejected until it finishes.");
        }

        if (view.HasFixedDelay)
        {
            return Yes($"{earlier}. The delay starts when it finishes.");
        }

        if (rules?.Overlap is not (null or Overlap.Unspecified or Overlap.Skip))
        {
            return Yes($"{earlier}. It does not prevent the next one.");
        }

        var endsMs = ExpectedEndMs(in run);
        return endsMs <= nextMs
            ? Yes($"{earlier}. It should finish in time.")
            : No(
                $"{earlier}, and the next one is skipped until it finishes.",
                ShellCommand.For(
                    schedule.Running[0],
                    schedule.Namespace,
                    endsMs is null || IsLong(in run) ? "job cancel" : "job get"));
    }

    private bool IsLong(in RunView run) => run.State == RunState.Leased && view.TypicalRunMs > 0
        && node.Runtime.NowMs - run.LeasedMs > TimeoutFactor * (long)view.TypicalRunMs;

    private string Describe(in RunView run)
    {
        var queue = run.Queue;
        return run.State switch
        {
            RunState.Leased => $"has been active {_times.Since(localTimeOf(run.LeasedMs))}",
            RunState.Scheduled when run.FailedMs > 0 =>
                $"has failed and will be retried {_times.At(localTimeOf(run.DueMs))}",
            _ when queue != view.Queue =>
                $"is still waiting in queue {node.Host.Read(engine => engine.Queues.Get(queue).Name)}",
            _ => "is still waiting for a worker",
        };
    }

    /// <summary>The estimated finish time of a run; null if it may never finish without intervention.</summary>
    private long? ExpectedEndMs(in RunView run)
    {
        var (usualMs, nowMs) = (view.TypicalRunMs, node.Runtime.NowMs);
        return run.State switch
        {
            RunState.Leased when IsLong(in run) => nowMs + (nowMs - run.LeasedMs),
            RunState.Leased => run.LeasedMs + usualMs,
            RunState.Scheduled => run.DueMs + usualMs,
            _ when run.Queue != view.Queue => null,
            _ => _queue.Leased < _workers.Sum(static worker => (long)worker.Slots)
                ? nowMs + usualMs
                : Spike().Of(_queue.Ready) is { } time ? nowMs + (long)time.TotalMilliseconds : long.MaxValue,
        };
    }

    private CheckResult OfLastRun()
    {
        if (!schedule.LastRunFailed)
        {
            return Yes(schedule.LastSuccess is null ? "No run has finished yet." : "The last run succeeded.");
        }

        var error = schedule.RecentRuns.Select(static line => line.Error)
            .FirstOrDefault(static text => text.Length > 0);
        return Concern(error is null
            ? "The last run failed."
            : $"The last run failed: {ErrorFingerprinter.Quote(error)}");
    }

    private CheckResult OfOthers(long? nextMs)
    {
        var due = new long[1];
        if (nextMs is not { } minuteMs || minuteMs - node.Runtime.NowMs > 24 * 60 * MinuteMs)
        {
            return Yes("");
        }

        node.Host.Locked(engine => engine.Due.CountByMinute(minuteMs, due));
        return due[0] <= 1 ? Yes("Nothing else is due in the same minute.")
            : due[0] == 2 ? Yes("1 other job is due in the same minute.")
            : Yes(FormattableString.Invariant($"{due[0] - 1:N0} other jobs are due in the same minute."));
    }

    // Builds the result for a paused schedule or queue. If the pause has a note, shows it instead of the resume
    // command, because the reason for the pause should be dealt with first.
    private static CheckResult Paused(string what, string note, string resume) =>
        note.Length > 0 ? No($"{what} is paused: {note}") : No($"{what} is paused.", resume);

    private static string Lower(string text) => $" {char.ToLowerInvariant(text[0])}{text[1..]}";

    private static CheckResult Yes(string text) => new() { Ok = true, Message = text };

    // A warning that does not prevent the run.
    private static CheckResult Concern(string text) => new() { Ok = true, Warning = true, Message = text };

    private static CheckResult No(string text, string command = "") => new() { Message = text, Command = command };
}
