using System.Security.Cryptography;
using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>Describes a schedule's definition, one property per line. Diffs compare these lines.</summary>
public static class ScheduleProperties
{
    // The fields that have a sentence of their own, or are not settings.
    private static readonly HashSet<string> DescribedPaths =
    [
        "name", "paused", "build", "times.time_zone", "times.cron", "times.every", "times.every_days.days",
        "times.every_days.at", "times.every_days.anchor", "times.rrule", "times.at", "times.fixed_delay",
        "times.manual", "times.exclude", "times.calendar", "times.non_business_day", "times.business_day", "job.type",
        "job.queue", "job.payload", "job.retry.max_attempts", "policy.misfire", "policy.overlap", "policy.late_after",
        "policy.jitter", "policy.pause_after_failures",
    ];

    /// <summary>Whether the next run's time is unknown because it depends on the end of the active run.</summary>
    public static bool FollowsActiveRun(ScheduleInfo schedule) =>
        schedule is { State: ScheduleState.Active, Running.Count: > 0, RunsLeft: not 0 }
        && schedule.Request.Times.FixedDelay is not null;

    /// <summary>Whether the schedule has times that can be missed or backfilled.</summary>
    public static bool HasFixedTimes(ScheduleRequest schedule) => schedule.Times is { FixedDelay: null, Manual: false };

    /// <summary>The attempts that a policy sets; null if it leaves them to the queue.</summary>
    /// <remarks>An unset value reads as the default, but differs from a policy that sets the default.</remarks>
    public static int? MaxAttemptsOf(RetryPolicy? retry) =>
        retry is not null && retry == retry with { MaxAttempts = retry.MaxAttempts } ? retry.MaxAttempts : null;

    /// <summary>Lists every setting of a definition.</summary>
    public static IEnumerable<(string Name, string Text)> Of(ScheduleRequest schedule) =>
        SentencesOf(schedule).Concat(ScheduleSettings.List(schedule.ToMessage())
            .Where(static setting => !DescribedPaths.Contains(setting.Path))
            .Select(static setting => (ScheduleSettings.LabelOf(setting.Path), setting.Text)));

    private static IEnumerable<(string Name, string Text)> SentencesOf(ScheduleRequest schedule)
    {
        var (times, rules, job) = (schedule.Times, schedule.Policy, schedule.Job);
        yield return ("Pattern", $"{RecurrenceText.Of(times)}, {times.TimeZone}");
        foreach (var line in ExceptionsOf(times))
        {
            yield return line;
        }

        yield return ("Runs", $"{job.Type} in {(job.Queue.Length == 0 ? "default" : job.Queue)}");
        if (!job.Payload.IsEmpty)
        {
            yield return ("Payload", Describe(job.Payload));
        }

        if (MaxAttemptsOf(job.Retry) is { } attempts)
        {
            yield return ("Max attempts", NumberText.Count(attempts));
        }

        if (HasFixedTimes(schedule))
        {
            yield return ("Missed runs", rules.Misfire switch
            {
                Misfire.Skip => "missed runs are skipped",
                Misfire.All => "all missed runs start",
                _ => "the last missed run starts as soon as possible",
            });
        }

        if (times.FixedDelay is null && (!times.Manual || rules.Overlap == Overlap.AllowAll))
        {
            yield return ("If still running", rules.Overlap switch
            {
                Overlap.BufferOne => "one run waits for it to finish",
                Overlap.BufferAll => "all runs wait for it to finish",
                Overlap.CancelOther => "it is asked to stop, and then the new one starts",
                Overlap.TerminateOther => "it is terminated, and the new one starts",
                Overlap.AllowAll => "the new one starts anyway",
                _ => "the new one is skipped",
            });
        }

        if (rules.LateAfter is { } late)
        {
            yield return ("Late", $"if no run has succeeded {DurationFormat.Of(late)} after it is due");
        }

        if (rules.Jitter is { } spread)
        {
            yield return ("Jitter", $"starts within {DurationFormat.Of(spread)} after it is due");
        }

        if (rules.PauseAfterFailures is { } failures)
        {
            yield return ("Auto-pause", $"after {NumberText.Count(failures, "failure")}");
        }
    }

    // The checksum makes a diff show a change in the part that is cut off.
    internal static string Describe(ReadOnlyMemory<byte> payload) =>
        UserText.Short(UserText.Readable(payload)) is var text && text.EndsWith('…')
            ? $"{text} (checksum {Convert.ToHexStringLower(SHA256.HashData(payload.Span), 0, 4)})"
            : text;

    private static IEnumerable<(string Name, string Text)> ExceptionsOf(ScheduleTimes times)
    {
        if (times.Exclude.Count > 0)
        {
            yield return ("Excluded dates", string.Join(", ", times.Exclude));
        }

        if (times.Calendar is { } calendar)
        {
            yield return ("Calendar", calendar);
            if (times.BusinessDay != 0)
            {
                yield return ("Business day of the month",
                    times.BusinessDay > 0 ? $"{times.BusinessDay}" : $"{-times.BusinessDay} from the end");
                yield break;
            }

            yield return ("Non-business days", times.NonBusinessDay is null or NonBusinessDayPolicy.Skip ? "skipped"
                : times.NonBusinessDay == NonBusinessDayPolicy.Next ? "runs on the next business day"
                : "runs on the previous business day");
        }
    }
}
