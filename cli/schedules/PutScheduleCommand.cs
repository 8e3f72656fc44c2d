using System.CommandLine;
using Sched.Cli.Calendars;
using Sched.Cli.Jobs;
using Sched.Cli.Workers;
using Sched.Sdk;

namespace Sched.Cli.Schedules;

/// <summary>
/// <c>schedule put</c> and <c>schedule update</c>: define one schedule from options. <c>apply</c> supports more
/// settings.
/// </summary>
internal sealed class PutScheduleCommand
{
    private const int NextShown = 3;

    private readonly Argument<string> _name = new("name") { Description = "The schedule's name." };

    private readonly Option<string[]> _cron = new("--cron")
    {
        Description = "A cron expression with 5 fields, 6 (with seconds) or 7 (with year), or a macro like @daily. "
            + "Can be repeated.",
        HelpName = "PATTERN",
    };

    private readonly Option<string[]> _every = new("--every")
    {
        Description = "Fixed interval: 90s, 15m, 1h30m, PT6H.",
        HelpName = "DURATION",
    };

    private readonly Option<string?> _fixedDelay = new("--fixed-delay")
    {
        Description = "Run this long after the previous run has finished: 90s, 15m. The first run is due immediately. "
            + "Removes the jitter, misfire and overlap policies.",
        HelpName = "DURATION",
    };

    private readonly Option<bool> _manual = new("--manual")
    {
        Description = "Run only when triggered. Removes the times, and the policies that depend on them.",
    };

    private readonly Option<string[]> _rrule = new("--rrule")
    {
        Description = "An RFC 5545 recurrence rule, DAILY to YEARLY.",
        HelpName = "RULE",
    };

    private readonly Option<string[]> _at = new("--at")
    {
        Description = "Run once at this time, such as 2026-03-08T02:30:00 (schedule's zone), or with Z or an offset.",
        HelpName = "TIME",
    };

    private readonly Option<string[]> _exclude = new("--exclude")
    {
        Description = "Local date to exclude, such as 2026-12-25, or an inclusive range such as 2026-12-24/2026-12-26.",
        HelpName = "DATE",
    };

    private readonly Option<bool> _noExclude = new("--no-exclude") { Description = "Remove all excluded dates." };

    private readonly StartOption _start = new();
    private readonly CalendarOptions _calendar = new();
    private readonly RetryOptions _retry = new();
    private readonly HttpJobOptions _call = new();
    private readonly PingOption _ping = new();

    private readonly Option<string?> _zone = new("--timezone")
    {
        Description = "Time zone of the schedule. Default: UTC.",
        HelpName = "ZONE",
    };

    private readonly Option<string?> _type = new("--type", "-t")
    {
        Description = "The job type. Required for a new schedule.",
        HelpName = "NAME",
    };

    private readonly Option<string?> _queue = new("--queue", "-q")
    {
        Description = "The queue to submit jobs to. Default: default.",
        HelpName = "NAME",
    };

    private readonly EmptyAllowedOption _payload = new("--payload")
    {
        Description = "The job payload, as text.",
        HelpName = "TEXT",
    };

    private readonly Option<Overlap?> _overlap = CheckedOption.Choice<Overlap?>(
        "--overlap",
        "skip|buffer-one|buffer-all|cancel-other|terminate-other|allow-all",
        "What happens if the previous run is still active when the next one is due. Default: skip.",
        ("skip", Overlap.Skip),
        ("buffer-one", Overlap.BufferOne),
        ("buffer-all", Overlap.BufferAll),
        ("cancel-other", Overlap.CancelOther),
        ("terminate-other", Overlap.TerminateOther),
        ("allow-all", Overlap.AllowAll));

    private readonly Option<Misfire?> _misfire = CheckedOption.Choice<Misfire?>(
        "--misfire",
        "latest|skip|all",
        "Which missed runs to start after an outage. Default: latest.",
        ("latest", Misfire.Latest),
        ("skip", Misfire.Skip),
        ("all", Misfire.All));

    private readonly Option<TimeSpan?> _lateAfter = CheckedOption.Span(
        "--late-after",
        "The schedule is late if no run has succeeded this long after it was due. Default: the next run, or 4h.");

    private readonly Option<TimeSpan?> _spread = CheckedOption.Span(
        "--jitter",
        "Delay each run by up to this duration to spread load. The delay is constant per schedule.",
        FieldRanges.SchedulePolicy.Jitter);

    private readonly Option<string?> _runbook = new("--runbook")
    {
        Description = "URL of the runbook to follow if a run fails. Shown with the schedule.",
        HelpName = "LINK",
    };

    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var put = new PutScheduleCommand();
        return put.Command(
            "put", "Creates a schedule or replaces its definition.", globals, environment,
            (parsed, client, stop) => put.PutAsync(parsed, client, environment.Time.GetUtcNow(), stop));
    }

    public static Command NewUpdate(GlobalOptions globals, CliEnvironment environment)
    {
        var put = new PutScheduleCommand();
        return put.Command(
            "update", "Updates a schedule. Omitted settings keep their values.", globals, environment,
            (parsed, client, stop) => client.Schedules.UpdateAsync(
                parsed.GetValue(put._name)!, known => put.Change(parsed, known), stop));
    }

    private Command Command(
        string name, string description, GlobalOptions globals, CliEnvironment environment,
        Func<ParseResult, SchedClient, CancellationToken, Task<ScheduleResult>> call)
    {
        _lateAfter.Aliases.Add("--grace");
        var command = new Command(name, description)
        {
            _name, _cron, _every, _fixedDelay, _manual, _rrule, _at, _exclude, _noExclude, _zone, _type, _queue,
            _payload, _overlap, _misfire, _lateAfter, _spread, _runbook, _calendar.Name, _calendar.Policy,
            _calendar.BusinessDay, _start.Option,
        };
        command.AddOptions(_retry.All.Concat(_call.All).Append(_ping.Option).Append(_ping.NewAddress));
        command.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            _ping.Check(parsed);
            RejectOverridden(parsed, _call.Url, _type);
            RejectOverridden(parsed, _noExclude, _exclude);
            RejectOverridden(parsed, _fixedDelay, _cron, _every, _rrule, _at, _exclude, _ping.Option);
            RejectOverridden(parsed, _manual, _cron, _every, _fixedDelay, _rrule, _at, _exclude, _ping.Option);
            RejectOverridden(parsed, _ping.Option, [_type, _queue, .. _call.All]);
            var result = await context.CallAsync(client => call(parsed, client, stop));
            var code = ScheduleCommands.Print(
                context.Printer, [result], static result => result switch
                {
                    { IsCreated: true } => "created",
                    { IsUnchanged: true } => "unchanged",
                    _ => "changed",
                });
            if (code == ExitCodes.Ok && !context.Printer.IsJson)
            {
                await ShowNextAsync(context, result.Name, stop);
                _call.Hint(context, parsed.GetValue(_queue));
            }

            if (code == ExitCodes.Ok && _ping.IsSet(parsed))
            {
                await _ping.PrintAddressAsync(context, result.Name, stop);
            }

            ChangeRange.PrintUndo(context, context.Namespace, [result]);
            return code;
        });
        return command;
    }

    private static void RejectOverridden(ParseResult parsed, Option option, params Option[] overridden)
    {
        bool IsGiven(Option each) => parsed.GetResult(each) is { Implicit: false };
        if (IsGiven(option) && Array.Find(overridden, IsGiven) is { } other)
        {
            throw new UsageException($"{option.Name} and {other.Name} are mutually exclusive. Remove one.");
        }
    }

    // Shows the next runs, so that a wrong field or time zone is noticed immediately.
    private static async Task ShowNextAsync(CommandContext context, string name, CancellationToken stop)
    {
        try
        {
            var schedule = await context.CallAsync(client => client.Schedules.GetAsync(name, stop));
            context.Printer.Gap();
            context.Printer.Facts(
                ("runs", schedule.Description),
                ("next", schedule.State == ScheduleState.Paused
                    ? "none, it is paused. To resume it: "
                        + context.CommandLine(context.Namespace, "schedule", "resume", name)
                    : ScheduleOutput.FollowsActiveRun(schedule) ? ScheduleOutput.AfterActiveRun
                    : string.Join('\n', schedule.Next.Take(NextShown).Select(LocalOf))),
                ("note", NoteOf(schedule)));
        }
        catch (SchedException)
        {
            // Skip the preview: the schedule was saved, but the token may lack read permission.
        }
    }

    private static string LocalOf(UpcomingOccurrence next) =>
        next.Reason == "moved" ? $"{next.Local}, moved to {TimeText.Show(next.Due)}" : next.Local;

    // Returns a warning if the schedule runs more than once a minute because its pattern has a seconds field. This is a
    // common mistake: '* * */4 * * *' runs every second of every fourth hour, not every four hours.
    private static string NoteOf(ScheduleInfo schedule) =>
        schedule.Next is [var first, var second, ..]
            && second.ScheduledFireTime - first.ScheduledFireTime < TimeSpan.FromMinutes(1)
            && schedule.Request.Times.Cron.FirstOrDefault(HasSeconds) is { } pattern
            ? $"It runs again after {TimeText.Show(second.ScheduledFireTime - first.ScheduledFireTime)}: the first "
                + $"field of '{pattern}' is "
                + "seconds. Only a 5-field pattern starts with minutes."
            : "";

    private static bool HasSeconds(string pattern) =>
        pattern.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries).Length > 5;

    // Saves the schedule, rejecting it if all its fire times are in the past. An unchanged schedule is accepted anyway,
    // so that scripts can be rerun.
    private async Task<ScheduleResult> PutAsync(
        ParseResult parsed, SchedClient client, DateTimeOffset now, CancellationToken stop)
    {
        var request = Read(parsed);
        var past = PastScheduleDetector.Find(request.Name, request.Times, now);
        var isKnown = past is not null
            && (await client.Schedules.PutManyAsync([request], validateOnly: true, stop))[0].IsUnchanged;
        return past is null || isKnown
            ? await client.Schedules.PutAsync(request, stop)
            : throw new UsageException(past);
    }

    private ScheduleRequest Read(ParseResult parsed)
    {
        var type = _ping.IsSet(parsed) ? "" : _call.IsCall(parsed) ? HttpJob.Type : parsed.GetValue(_type)
            ?? throw new UsageException(
                "--type is missing: specify the job type, or use --url with the URL to request.");

        var request = Change(parsed, new ScheduleRequest
        {
            Name = parsed.GetValue(_name)!,
            Times = new ScheduleTimes(),
            Job = new JobRequest { Type = type },
        });
        return HasRule(request.Times) ? request : throw new UsageException(
            "No recurrence specified. Use --cron, --every, --fixed-delay, --rrule, --at or --manual.");
    }

    // Any rule replaces all existing rules, so a new cron pattern also removes an old interval.
    private ScheduleRequest ChangeRules(ParseResult parsed, ScheduleRequest request)
    {
        var times = (request.Times with { FixedDelay = null, Manual = false }) with
        {
            Cron = parsed.GetValue(_cron) ?? [],
            Every = parsed.GetValue(_every) ?? [],
            EveryDays = null,
            RRule = parsed.GetValue(_rrule) ?? [],
            At = parsed.GetValue(_at) ?? [],
            FixedDelay = parsed.GetValue(_fixedDelay),
            Manual = parsed.GetValue(_manual),
        };
        return HasRule(times) ? (request with { Times = times }).WithoutUnusedOptions() : request;
    }

    private static bool HasRule(ScheduleTimes times) =>
        times is not { Cron: [], Every: [], RRule: [], At: [], FixedDelay: null, Manual: false };

    // Applies the command-line options to a definition. Settings without an option keep their values.
    private ScheduleRequest Change(ParseResult parsed, ScheduleRequest request)
    {
        request = ChangeRules(parsed, request);
        var times = request.Times with
        {
            TimeZone = parsed.GetValue(_zone) ?? request.Times.TimeZone,
            Exclude = parsed.GetValue(_exclude) is { Length: > 0 } dates ? dates
                : parsed.GetValue(_noExclude) ? []
                : request.Times.Exclude,
        };
        if (_start.ReadUnixMs(parsed, times.TimeZone) is { } startMs)
        {
            var start = DateTimeOffset.FromUnixTimeMilliseconds(startMs);
            times = times with { Start = start, Phase = times.Every.Count > 0 ? start : times.Phase };
        }

        var changed = request with
        {
            Times = _calendar.Apply(parsed, times),
            Runbook = parsed.GetValue(_runbook) ?? request.Runbook,
            Job = _call.Apply(parsed, request.Job with
            {
                Type = parsed.GetValue(_type) ?? request.Job.Type,
                Queue = parsed.GetValue(_queue) ?? request.Job.Queue,
                Retry = _retry.Read(parsed, request.Job.Retry),
            }, parsed.GetValue(_queue), parsed.GetValue(_payload)),
            Policy = request.Policy with
            {
                Overlap = parsed.GetValue(_overlap) ?? request.Policy.Overlap,
                Misfire = parsed.GetValue(_misfire) ?? request.Policy.Misfire,
                LateAfter = parsed.GetValue(_lateAfter) ?? request.Policy.LateAfter,
                Jitter = parsed.GetValue(_spread) ?? request.Policy.Jitter,
            },
        };
        return _ping.IsSet(parsed) ? PingOption.Apply(changed, parsed.GetValue(_overlap)) : changed;
    }
}
