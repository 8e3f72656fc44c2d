using System.Text.RegularExpressions;
using Quartz;
using Sched.Hosting;
using Sched.Sdk;

/// <summary>Moves the triggers of a Quartz.NET scheduler, which must not run meanwhile.</summary>
/// <param name="messageOf">Returns the message for a job. The data are those of the job and of its trigger.</param>
internal sealed partial class QuartzMove(
    IScheduler scheduler, IJobs jobs, SchedClient client, Func<IJobDetail, JobDataMap, object> messageOf)
{
    /// <summary>The triggers that stay in Quartz.NET, because they would fire at other times here.</summary>
    public HashSet<TriggerKey> Left { get; } = [];

    /// <summary>Returns how many have moved. After an error, run it again: it continues.</summary>
    public async Task<int> RunAsync(CancellationToken stop = default)
    {
        var triggers = new List<(ITrigger Trigger, bool IsPaused)>();
        foreach (var key in await scheduler.GetTriggerKeys(GroupMatcher<TriggerKey>.AnyGroup(), stop))
        {
            var (trigger, state) = (await scheduler.GetTrigger(key, stop), await scheduler.GetTriggerState(key, stop));
            triggers.Add((trigger!, state == TriggerState.Paused));
            if (!CanMove(trigger!, state))
            {
                Left.Add(key);
            }

            if (trigger!.Continuation.Parent is { } parent)
            {
                Left.UnionWith([key, parent]);
            }
        }

        triggers.RemoveAll(each => Left.Contains(each.Trigger.Key));
        foreach (var (trigger, isPaused) in triggers)
        {
            await MoveAsync(trigger, isPaused, stop);
            await scheduler.UnscheduleJob(trigger.Key, stop);
        }

        return triggers.Count;
    }

    // A schedule can be paused, but a single job cannot.
    private static bool CanMove(ITrigger trigger, TriggerState state) => trigger.CalendarName is null && trigger switch
    {
        ISimpleTrigger { RepeatCount: 0 } => state == TriggerState.Normal,
        ISimpleTrigger { RepeatCount: -1 } or ICronTrigger => state is TriggerState.Normal or TriggerState.Paused,
        _ => false,
    };

    private async Task MoveAsync(ITrigger trigger, bool isPaused, CancellationToken stop)
    {
        var detail = (await scheduler.GetJobDetail(trigger.JobKey, stop))!;
        var data = new JobDataMap();
        foreach (var (name, value) in detail.JobDataMap.Concat(trigger.JobDataMap))
        {
            data[name] = value;
        }

        var job = jobs.JobFor(messageOf(detail, data));
        if (trigger is ISimpleTrigger { RepeatCount: 0 })
        {
            await client.SubmitAsync(job with { Id = $"quartz-{trigger.Key}", Due = trigger.StartTimeUtc }, stop);
            return;
        }

        // A trigger may still fire at its end, and a schedule may not.
        var times = TimesOf(trigger) with
        {
            Start = trigger.PreviousFireTimeUtc is null ? trigger.StartTimeUtc : null,
            End = trigger.EndTimeUtc?.AddMilliseconds(1),
        };
        await client.Schedules.PutAsync(
            new ScheduleRequest { Name = $"{trigger.Key}", Times = times, Job = job, IsPaused = isPaused }, stop);
    }

    private static ScheduleTimes TimesOf(ITrigger trigger) => trigger is ICronTrigger cron
        ? new ScheduleTimes { Cron = [PatternOf(cron)], Zone = cron.TimeZone.Id }
        : ScheduleTimes.Elapsed(((ISimpleTrigger)trigger).RepeatInterval, phase: trigger.StartTimeUtc);

    // Quartz.NET counts weekdays from 1 for Sunday, and 5/15 goes up to the end of the field.
    private static string PatternOf(ICronTrigger trigger)
    {
        string[] ends = ["59", "59", "23", "31", "12", "7", "2099"];
        string[] days = ["SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"];
        var fields = trigger.CronExpressionString!.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        fields[5] = Weekday().Replace(fields[5], day => days[day.Value[0] - '1']);
        return string.Join(' ', fields.Zip(ends, (field, end) => Start().Replace(field, $"$1-{end}/")));
    }

    [GeneratedRegex("(?<![#/0-9])[1-7]")]
    private static partial Regex Weekday();

    [GeneratedRegex("^([0-9]+)/")]
    private static partial Regex Start();
}
