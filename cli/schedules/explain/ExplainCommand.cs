using System.CommandLine;
using Sched.Calendar;
using Sched.Cli.Calendars;

namespace Sched.Cli.Schedules;

/// <summary><c>schedule explain</c>: shows when a definition fires, and why.</summary>
internal sealed class ExplainCommand
{
    // The maximum number of rows to print. More would be of no use in a terminal, a pager or a diff.
    private const int MaxRows = 1_000_000;

    private readonly Option<string[]> _cron = new("--cron")
    {
        Description = "A cron expression with 5 fields, 6 (with seconds) or 7 (with year), or a macro like @daily.",
        HelpName = "PATTERN",
    };

    private readonly Option<string?> _every = new("--every")
    {
        Description = "Fixed interval: 90s, 15m, 1h30m, PT6H.",
        HelpName = "DURATION",
    };

    private readonly Option<string?> _fixedDelay = new("--fixed-delay")
    {
        Description = "Time from the end of a run to the next run. Lists the earliest possible times.",
        HelpName = "DURATION",
    };

    private readonly Option<int?> _everyDays = new("--every-days")
    {
        Description = "Run every N calendar days, counted from 1970-01-01, at the times given by --at.",
        HelpName = "N",
    };

    private readonly Option<string[]> _at = new("--at")
    {
        Description = "With --every-days: a time of day. Otherwise: a timestamp in the same format as --from.",
        HelpName = "TIME",
    };

    private readonly Option<string[]> _rrule = new("--rrule")
    {
        Description = "An RFC 5545 recurrence rule, DAILY to YEARLY: 'DTSTART:20260101T090000;FREQ=WEEKLY'.",
        HelpName = "RULE",
    };

    private readonly Option<string?> _file = new("--file", "-f")
    {
        Description = "YAML file of schedules. If it contains several, choose one with --name.",
        HelpName = "FILE",
    };

    private readonly Option<string[]> _exclude = new("--exclude")
    {
        Description = "Local date to exclude, such as 2026-12-25, or an inclusive range such as 2026-12-24/2026-12-26.",
        HelpName = "DATE",
    };

    private readonly Option<string> _zone = new("--timezone")
    {
        Description = "Time zone of the schedule.",
        HelpName = "ZONE",
        DefaultValueFactory = static _ => "UTC",
    };

    private readonly Option<string> _name = new("--name")
    {
        Description = "The schedule's name. Used to compute H in cron patterns.",
        HelpName = "NAME",
        DefaultValueFactory = static _ => "",
    };

    private readonly Option<string> _from = new("--from")
    {
        Description = "Start of the time range (inclusive): 2026-03-08T02:30:00 in the zone, or with Z or an offset.",
        HelpName = "TIME",
        Required = true,
    };

    private readonly Option<string> _to = new("--to")
    {
        Description = "End of the time range (exclusive).",
        HelpName = "TIME",
        Required = true,
    };

    private readonly Option<string?> _gap = new("--dst-gap")
    {
        Description = "What to do with a run whose local time falls in a DST gap: next-valid (run at the first valid "
            + "time; default), skip, or shift (run later by the length of the change; default for RRULE).",
        HelpName = "POLICY",
    };

    private readonly Option<string?> _overlap = new("--dst-repeat")
    {
        Description = "How to handle local times repeated by a clock change: auto, first, last or both. Default: auto.",
        HelpName = "POLICY",
    };

    private readonly Option<bool> _all = new("--all")
    {
        Description = "Also show times that do not fire, and why.",
    };

    private readonly Option<string?> _zoneData = new("--zone-data")
    {
        Description = "Time zone database to use (.nzd). Default: the built-in one.",
        HelpName = "FILE",
    };

    private readonly Option<string?> _diff = new("--diff")
    {
        Description = "Show only the differences from another time zone database (.nzd) or another definition (YAML).",
        HelpName = "FILE",
    };

    private readonly StartOption _start = new();
    private readonly CalendarOptions _calendar = new();
    private readonly GlobalOptions _globals;
    private readonly CliEnvironment _environment;

    private ExplainCommand(GlobalOptions globals, CliEnvironment environment)
    {
        _globals = globals;
        _environment = environment;
    }

    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var explain = new ExplainCommand(globals, environment);
        var command = new Command(
            "explain", "Shows when a definition fires, and why. Works offline, except to fetch a calendar.");
        command.AddOptions(
            explain._cron, explain._every, explain._fixedDelay, explain._everyDays, explain._at, explain._rrule,
            explain._file, explain._exclude, explain._zone, explain._name, explain._from, explain._to, explain._gap,
            explain._overlap, explain._all, explain._zoneData, explain._diff, explain._calendar.Name,
            explain._calendar.Policy, explain._calendar.BusinessDay, explain._start.Option);
        command.SetAction(explain.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken stop)
    {
        var definition = await WithCalendarAsync(parsed, Definition(parsed), stop);
        var other = parsed.GetValue(_diff) is { } file && !file.EndsWith(".nzd", StringComparison.Ordinal)
            ? await WithCalendarAsync(parsed, FromFile(file, parsed), stop)
            : null;
        return Run(parsed, definition, other);
    }

    // Fetches the schedule's calendar from the cluster, unless the file declares it.
    private async Task<ScheduleDefinition> WithCalendarAsync(
        ParseResult parsed, ScheduleDefinition definition, CancellationToken stop)
    {
        if (definition.CalendarName.Length == 0 || definition.Calendar is not null)
        {
            return definition is { Calendar: null, NonBusinessDay: not NonBusinessDayPolicy.Skip }
                ? throw new UsageException("Moving runs requires a calendar. Add --calendar NAME.")
                : definition;
        }

        using var context = new CommandContext(parsed, _globals, _environment);
        var isOwn = definition.Namespace == NamespaceOf(parsed);
        var calendar = await CalendarCommands.GetAsync(
            context, isOwn ? context.RequestedNamespace : definition.Namespace, definition.CalendarName, stop);
        return definition with { Calendar = BusinessCalendar.Parse(calendar.Spec.Dates, calendar.Spec.Weekend) };
    }

    // 'other' is the definition to compare with; null unless --diff names a YAML file.
    private int Run(ParseResult parsed, ScheduleDefinition definition, ScheduleDefinition? other)
    {
        var zones = ReadZones(parsed.GetValue(_zoneData));
        var compiled = Ready(parsed, definition, zones);
        var from = Occurrence("--from", parsed.GetValue(_from)!, compiled);
        var to = Occurrence("--to", parsed.GetValue(_to)!, compiled);
        using var writer = new ExplainWriter(
            _environment.Out, parsed.GetValue(_globals.Output) == OutputFormat.Json);
        var rows = parsed.GetValue(_diff) is { } file
            ? Changes(compiled, Ready(parsed, other ?? definition, other is null ? ReadZones(file) : zones), from, to)
            : compiled.Explain(from, to, parsed.GetValue(_all)).Select(static row => (row, (string?)null));
        if (parsed.GetValue(_diff) is null && parsed.GetValue(_globals.Output) != OutputFormat.Json)
        {
            // Written to standard error, so that piped output contains only the table.
            _environment.Error.WriteLine($"Fires {ScheduleDescriber.Describe(definition)}.\n");
        }

        if (compiled.FixedDelayMs > 0)
        {
            _environment.Error.WriteLine(
                "These are the earliest possible times. Each run postpones the later ones by its duration.\n");
        }

        writer.Heading(parsed.GetValue(_diff) is not null);
        var count = 0;
        foreach (var (row, change) in rows)
        {
            if (++count > MaxRows)
            {
                throw new UsageException($"There are more than {MaxRows:N0} rows. Choose a shorter time range.");
            }

            writer.Row(in row, change);
        }

        return ExitCodes.Ok;
    }

    private static IEnumerable<(Explanation Row, string? Change)> Changes(
        CompiledSchedule before, CompiledSchedule after, long from, long to) =>
        ExplainDiff.Of(before.Explain(from, to, includeSkipped: false), after.Explain(from, to, includeSkipped: false))
            .Select(static change => (change.Row, (string?)change.Change));

    private ScheduleDefinition Definition(ParseResult parsed)
    {
        if (parsed.GetValue(_file) is { } file)
        {
            Option[] kinds = [_cron, _every, _fixedDelay, _everyDays, _at, _rrule];
            return Array.Find(kinds, kind => parsed.GetResult(kind) is not null) is { } other
                ? throw new UsageException($"--file and {other.Name} are mutually exclusive. Remove one.")
                : FromFile(file, parsed);
        }

        var times = parsed.GetValue(_at) ?? [];
        var specs = new List<TimeSpec>();
        specs.AddRange((parsed.GetValue(_cron) ?? []).Select(static pattern => new CronSpec(pattern)));
        specs.AddRange((parsed.GetValue(_rrule) ?? []).Select(static rule => new RRuleSpec(rule)));
        if (parsed.GetValue(_every) is { } every)
        {
            specs.Add(new EverySpec(every));
        }

        if (parsed.GetValue(_fixedDelay) is { } delay)
        {
            specs.Add(new FixedDelaySpec(delay));
        }

        if (parsed.GetValue(_everyDays) is { } days)
        {
            specs.Add(new DaysSpec(days, times));
        }
        else
        {
            specs.AddRange(times.Select(static at => new AtSpec(at)));
        }

        if (specs.Count == 0)
        {
            throw new UsageException(
                "No recurrence specified. Use --cron, --every, --fixed-delay, --every-days with --at, --rrule, --at or "
                + "--file.");
        }

        return WithOptions(parsed, new ScheduleDefinition
        {
            Name = parsed.GetValue(_name)!,
            Namespace = NamespaceOf(parsed),
            Specs = specs,
        });
    }

    private string NamespaceOf(ParseResult parsed) => _globals.NamespaceOf(parsed, _environment) ?? "default";

    private ScheduleDefinition FromFile(string file, ParseResult parsed)
    {
        var name = parsed.GetValue(_name)!;
        var all = ScheduleFile.Read(_environment, file, NamespaceOf(parsed));
        if (all.Count == 0)
        {
            throw new UsageException($"{file} contains no schedule.");
        }

        var named = name.Length == 0 ? all : [.. all.Where(schedule => schedule.Name == name)];
        return named.Count == 1
            ? WithOptions(parsed, named[0])
            : throw new UsageException(
                $"{file}: there are {named.Count} schedules{(name.Length > 0 ? $" named '{name}'" : "")}. Choose one "
                + $"with --name: {string.Join(", ", all.Select(static schedule => schedule.Name))}.");
    }

    /// <summary>Command-line options override the file.</summary>
    private ScheduleDefinition WithOptions(ParseResult parsed, ScheduleDefinition definition)
    {
        var changed = WithZoneAndDays(parsed, definition);
        return _start.ReadUnixMs(parsed, changed.Zone) is not { } startMs ? changed : changed with
        {
            StartMs = startMs,
            Specs =
                [.. changed.Specs.Select(spec => spec is EverySpec every ? every with { PhaseMs = startMs } : spec)],
        };
    }

    private ScheduleDefinition WithZoneAndDays(ParseResult parsed, ScheduleDefinition definition) => definition with
    {
        Zone = parsed.GetResult(_zone) is { Implicit: false } ? parsed.GetValue(_zone)! : definition.Zone,
        DstGap = parsed.GetValue(_gap) is { } gap ? PolicyText.Gap(gap) : definition.DstGap,
        DstRepeat = parsed.GetValue(_overlap) is { } overlap ? PolicyText.Overlap(overlap) : definition.DstRepeat,
        Exclusions = parsed.GetValue(_exclude) is { Length: > 0 } dates
            ? [.. dates.Select(static date => ParseOption("--exclude", () => DateRange.Parse(date)))]
            : definition.Exclusions,
        CalendarName = parsed.GetValue(_calendar.Name) ?? definition.CalendarName,
        Calendar = parsed.GetValue(_calendar.Name) is { } name && name != definition.CalendarName
            ? null
            : definition.Calendar,
        NonBusinessDay = parsed.GetValue(_calendar.Policy) is { } policy ? PolicyText.NonBusinessDay((int)policy)
            : parsed.GetValue(_calendar.Name) is "" ? NonBusinessDayPolicy.Skip
            : definition.NonBusinessDay,
        BusinessDay = parsed.GetValue(_calendar.BusinessDay)
            ?? (parsed.GetValue(_calendar.Name) is "" ? 0 : definition.BusinessDay),
    };

    private CompiledSchedule Ready(ParseResult parsed, ScheduleDefinition definition, ZoneData zones)
    {
        var option = parsed.GetValue(_file) ?? definition.Specs[0] switch
        {
            CronSpec => "--cron",
            EverySpec => "--every",
            FixedDelaySpec => "--fixed-delay",
            DaysSpec => "--every-days",
            RRuleSpec => "--rrule",
            _ => "--at",
        };
        return ParseOption(option, () =>
        {
            definition.Specs.ToList().ForEach(static spec => spec.ValidateNew());
            return new CompiledSchedule(definition, zones);
        });
    }

    private static ZoneData ReadZones(string? path)
    {
        if (path is null)
        {
            return ZoneData.Embedded;
        }

        try
        {
            return ParseOption(path, () => ZoneData.Load(File.ReadAllBytes(path)));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new UsageException(error.Message);
        }
    }

    private static long Occurrence(string option, string text, CompiledSchedule compiled) =>
        DateTimeParser.TryParseInstantMs(text, out var occurrenceMs) ? occurrenceMs
        : DateTimeParser.TryParseLocalMs(text, out var localMs) ? compiled.LocalToUnixMs(localMs)
        : throw new UsageException(
            $"{option}: '{text}' is not a valid time. Use a format like 2026-03-08T02:30:00 (Z or offset optional).");

    /// <summary>Converts a calendar exception to a one-line usage error that names the option.</summary>
    private static T ParseOption<T>(string option, Func<T> ask)
    {
        try
        {
            return ask();
        }
        catch (CalendarException error)
        {
            throw new UsageException(
                error.Field == "time_zone" ? $"--timezone: {error.Message}" : $"{option}: {error.OneLineMessage}");
        }
    }
}
