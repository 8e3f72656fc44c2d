using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>A past or future event in a job's timeline.</summary>
/// <param name="At">The time of the event.</param>
/// <param name="Look">The icon and description.</param>
/// <param name="Detail">Additional detail; may be empty.</param>
public sealed record JobEvent(DateTimeOffset At, JobBadge Look, string Detail = "")
{
    /// <summary>
    /// The error reported by the worker; empty if there is none or it repeats the previous event's error.
    /// </summary>
    public string Error { get; init; } = "";

    /// <summary>True for a waiting period.</summary>
    public bool IsWait { get; init; }
}

/// <summary>An icon with a label.</summary>
public sealed record JobBadge(string Shape, string Color, string Text);

/// <summary>A period in which a worker held the job.</summary>
/// <param name="From">The start time.</param>
/// <param name="To">The end time.</param>
/// <param name="Color">ok, bad, late or run.</param>
public sealed record JobRun(DateTimeOffset From, DateTimeOffset To, string Color);

/// <summary>The events of a job, the newest first.</summary>
public sealed class JobTimeline
{
    private static readonly TimeSpan ShortWait = TimeSpan.FromSeconds(1);

    private readonly JobInfo _job;
    private readonly DateTimeOffset _now;
    private string _error = "";

    public JobTimeline(JobInfo job, DateTimeOffset now)
    {
        (_job, _now) = (job, now);
        Events = [.. Ahead(), .. Last(), .. Earlier(), .. Beginning()];
        Runs = [.. FindRuns().OrderBy(static run => run.From)];
    }

    public IReadOnlyList<JobEvent> Events { get; }

    /// <summary>The attempts for the chart, oldest first.</summary>
    public IReadOnlyList<JobRun> Runs { get; }

    // The start of a lease that is not in the history. A job that has finished while it waited has none.
    private DateTimeOffset? LastLeasedAt => _job.History is [var last, ..]
        && (_job.FencingToken > 0 ? _job.FencingToken == last.FencingToken : _job.LeasedAt == last.LeasedAt)
            ? null
            : _job.LeasedAt;

    private IEnumerable<JobEvent> Ahead()
    {
        if (_job is { FailedAt: not null, LastAttemptAt: { } last } && last > _job.DueAt && last > _now)
        {
            yield return Wait(last, "Final attempt, if all earlier attempts fail");
        }

        if (V1.FamilyDescriber.WaitsWithoutTimeout(_job.Proto))
        {
            yield return Wait(_now, "Suspended, without a timeout");
        }
        else if (_job is { State: JobState.Scheduled or JobState.Ready, DueAt: { } due })
        {
            var text = _job.IsSuspended ? "Suspended until this time at the latest"
                : _job.WaitsFor.Count > 0 ? "Waiting for its dependencies"
                : due <= _now ? "Waiting for a worker"
                : _job.Attempts == 0 ? "Due"
                : $"Attempt {_job.Attempts + 1}";
            yield return Wait(due > _now ? due : _now, text) with { Detail = UserText.WithoutCommand(_job.WaitReason) };
        }
    }

    private IEnumerable<JobEvent> Last()
    {
        if (_job is { FinishedAt: { } end })
        {
            yield return new JobEvent(end, EndOf(_job.State));
        }

        if (_job.Progress is { At: { } told } progress)
        {
            yield return new JobEvent(
                told,
                new JobBadge("run", "run", $"{progress.Percent} %: {progress.Note}"),
                "latest progress report");
        }

        if (LastLeasedAt is not { } start)
        {
            yield break;
        }

        var took = DurationFormat.Short((_job.FinishedAt ?? _now) - start);
        var on = _job.Worker.Length == 0 ? "" : $", on {_job.Worker}";
        var attempt = $"Attempt {_job.Attempts}";
        yield return _job.State switch
        {
            JobState.Leased when _job.IsPrefetched => new JobEvent(start, new JobBadge("ready", "", $"Prefetched{on}")),
            JobState.Leased => new JobEvent(start, new JobBadge("run", "run", $"{attempt} started{on}")),
            JobState.Succeeded =>
                new JobEvent(start, new JobBadge("ok", "ok", $"{attempt} succeeded after {took}{on}")),
            _ => Failed(start, $"{attempt} finished after {took}{on}", "bad", _job.Error),
        };
    }

    private IEnumerable<JobEvent> Earlier()
    {
        var next = LastLeasedAt;
        var number = _job.Attempts - (next is null ? 0 : 1);
        foreach (var attempt in _job.History)
        {
            var start = attempt.LeasedAt ?? default;
            var end = attempt.FinishedAt ?? start;
            if (next is { } after && after - end > ShortWait)
            {
                yield return Wait(end, $"Waited {DurationFormat.Short(after - end)}");
            }

            // A requeue and progress both reset the count, so the history can have more attempts than the job.
            var uses = !attempt.IsFreeReturn;
            var name = !uses ? "A start" : number > 0 ? $"Attempt {number--}" : "An earlier attempt";
            var what = $"{name} {WordOf(attempt.Outcome)}";
            yield return Failed(
                start, $"{what} after {DurationFormat.Short(end - start)}, on {attempt.Worker}",
                uses && attempt.Outcome != AttemptOutcome.ForceCancelled ? "late" : "", attempt.Error);
            next = start;
        }
    }

    private IEnumerable<JobEvent> Beginning()
    {
        if (_job.FirstDueAt is { } due && due <= (_job.FinishedAt ?? _now))
        {
            yield return new JobEvent(due, new JobBadge("wait", "", "Due"));
        }

        if (_job.SubmittedAt is { } submitted)
        {
            var text = _job.Schedule.Length == 0 ? "Submitted"
                : ScheduleOccurrence.TriggerOf(_job) is { } how ? $"Triggered {how}, for schedule {_job.Schedule}"
                : $"Created by schedule {_job.Schedule}";
            yield return new JobEvent(submitted, new JobBadge("info", "", text));
        }
    }

    private static JobEvent Wait(DateTimeOffset at, string text) =>
        new(at, new JobBadge("wait", "", text)) { IsWait = true };

    // Creates a failure event. Repeated errors are shown only once, because they can be long.
    private JobEvent Failed(DateTimeOffset at, string text, string color, string error)
    {
        var isSame = error.Length > 0 && error == _error;
        _error = error;
        var shape = color switch { "late" => "again", "bad" => "dead", _ => "info" };
        return new JobEvent(at, new JobBadge(shape, color, text))
        {
            Error = isSame ? "" : error,
            Detail = isSame ? "with the same error" : "",
        };
    }

    private IEnumerable<JobRun> FindRuns()
    {
        foreach (var attempt in _job.History)
        {
            if (attempt is { LeasedAt: { } from, FinishedAt: { } to })
            {
                yield return new JobRun(from, to, attempt.Outcome == AttemptOutcome.Suspended ? "ok" : "bad");
            }
        }

        if (LastLeasedAt is { } start)
        {
            var color = _job.State switch { JobState.Leased => "run", JobState.Succeeded => "ok", _ => "bad" };
            yield return new JobRun(start, _job.FinishedAt ?? _now, color);
        }
    }

    private static JobBadge EndOf(JobState state) => state switch
    {
        JobState.Succeeded => new JobBadge("ok", "ok", "Succeeded"),
        JobState.Dead => new JobBadge("dead", "bad", "Dead: no more retries"),
        JobState.Unknown => new JobBadge("unknown", "bad", "Its worker was lost, so the outcome is unknown"),
        JobState.Expired => new JobBadge("gone", "", "Expired: missed its start deadline"),
        _ => new JobBadge("gone", "", "Cancelled"),
    };

    private static string WordOf(AttemptOutcome end) => end switch
    {
        AttemptOutcome.Snoozed => "was snoozed",
        AttemptOutcome.Suspended => "was suspended",
        AttemptOutcome.RateLimited => "was rate limited",
        AttemptOutcome.Released => "was released",
        AttemptOutcome.Unsupported => "found no handler",
        AttemptOutcome.TimedOut => "timed out",
        AttemptOutcome.ForceCancelled => "was force cancelled",
        AttemptOutcome.WorkerLost or AttemptOutcome.WorkerLostBeforeStart => "lost its worker",
        _ => "failed",
    };
}
