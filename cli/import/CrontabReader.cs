using Sched.Calendar;

namespace Sched.Cli.Import;

/// <summary>
/// Parses a crontab like Vixie cron and cronie, preserving its semantics: runs may overlap, missed times are skipped,
/// and nothing is retried.
/// </summary>
internal sealed class CrontabReader(ImportOptions options)
{
    private const int MaxEntries = 100_000;

    private static readonly string[] Differences =
    [
        "When the clock jumps forward, cron runs an entry once for each of its skipped times; here it runs once, "
        + "right after the jump.",
        "Cron treats a clock change of three hours or more as a correction, and follows the daemon's zone even "
        + "if CRON_TZ is set. Here every clock change of the schedule's own zone counts.",
        "Cron skips runs missed while its host was down; here the last missed run of each entry starts late, within "
        + "its "
        + "start_deadline.",
        "Cron emails the output of a run (MAILTO); here the end of a failed run's output is kept with its job, and "
        + "with 'worker run --keep-output always' that of every run.",
        "Cron may set further variables (PAM, /etc/environment) and a umask; here a run has HOME, LOGNAME, USER, PATH, "
        + "SHELL, SCHED_... and the crontab's variables.",
    ];

    private const string OnceAMinute =
        "If two lines with the same command match the same minute, cron runs it twice but Sched runs it once.";

    private readonly Dictionary<string, string> _variables = new(StringComparer.Ordinal);
    private readonly List<string> _variableOrder = [];
    private readonly OrderedDictionary<string, ImportedSchedule> _schedules = new(StringComparer.Ordinal);
    private readonly List<string> _rejections = [];
    private readonly CrontabComment _comment = new();
    private readonly ScheduleNames _names = new(options);
    private int _votes;

    public static ImportResult Read(string text, ImportOptions options) => new CrontabReader(options).Read(text);

    private ImportResult Read(string text)
    {
        foreach (var (index, line) in text.Split('\n').Index())
        {
            if (_schedules.Count + _rejections.Count >= MaxEntries)
            {
                throw new UsageException($"The file has more than {MaxEntries:N0} entries.");
            }

            try
            {
                ReadLine(line.TrimEnd('\r'), index + 1);
            }
            catch (RejectedEntryException rejected)
            {
                _rejections.Add($"line {index + 1}: {rejected.Message}");
            }
        }

        CrontabKind.Check(_votes, options.IsSystem);
        ImportedSchedule[] schedules = [.. _schedules.Values.Select(WithDeadline)];
        string[] differences = schedules.Any(static schedule => schedule.Cron.Count > 1)
            ? [.. Differences, OnceAMinute]
            : Differences;
        string[] notes =
        [
            .. schedules.Select(WorkerOf).Distinct(),
            .. differences.Select(static difference => $"difference: {difference}"),
        ];
        return new ImportResult(options.Set, schedules, schedules.Length > 0 ? notes : [], _rejections);
    }

    // Sets the start deadline to the shortest interval between runs. A run that was missed while the host was down can
    // then start late, but only until the next run is due.
    private ImportedSchedule WithDeadline(ImportedSchedule schedule) => options.IsModern ? schedule : schedule with
    {
        StartDeadline = PatternTimes.ShortestGap(new ScheduleDefinition
        {
            Name = schedule.Name,
            Zone = schedule.Zone,
            Specs = [.. schedule.Cron.Select(static pattern => new CronSpec(pattern))],
        }),
    };

    /// <summary>The <c>worker run</c> options for a worker that runs this schedule's command.</summary>
    public static string[] WorkerOptions(ImportedSchedule schedule) =>
    [
        // Cron has no concurrency limit, so give the worker more slots than it should ever need.
        "--queue", schedule.Queue, "--slots", "100", "--allow-commands",
        .. schedule.User == "root" ? (string[])["--users", "root"] : [],
    ];

    private string WorkerOf(ImportedSchedule schedule) =>
        $"worker: on {options.Host}, as user {schedule.User}: "
        + $"schedctl worker run {string.Join(' ', WorkerOptions(schedule))}";

    private void ReadLine(string line, int number)
    {
        // Checked first, because a comment would otherwise hide all entries after it.
        if (line.Contains('\r', StringComparison.Ordinal))
        {
            throw new RejectedEntryException(
                "The line contains a carriage return (CR), which does not end a line for cron. Save the file with LF "
                + "line ends.");
        }

        var at = CrontabLine.SkipBlanks(line, 0);
        if (at == line.Length || line[at] == '#')
        {
            _comment.Add(line);
            return;
        }

        var comment = _comment.Take();

        if (line.Contains('\0', StringComparison.Ordinal))
        {
            throw new RejectedEntryException("The line contains a NUL byte.");
        }

        if (CrontabLine.TryVariable(line, out var name, out var value))
        {
            if (!_variables.ContainsKey(name))
            {
                _variableOrder.Add(name);
            }

            _variables[name] = value;
            return;
        }

        Add(ReadEntry(line, at, number) with { Comment = comment });
    }

    // Adds an entry, merging lines with the same command into one schedule. With one schedule per line, adding or
    // removing a line could rename the others, and they would lose their pause state.
    private void Add(ImportedSchedule entry)
    {
        if (_schedules.TryGetValue(entry.Name, out var known))
        {
            entry = known with
            {
                Source = $"{known.Source}, {entry.Source}",
                Lines = [.. known.Lines, .. entry.Lines],
                Comment = known.Comment.Length > 0 ? known.Comment : entry.Comment,
                Cron = [.. known.Cron, .. entry.Cron],
                Differences = [.. known.Differences.Union(entry.Differences)],
            };
            CrontabPattern.Check([.. entry.Cron]);
        }

        _schedules[entry.Name] = entry;
    }

    private ImportedSchedule ReadEntry(string line, int at, int number)
    {
        var differences = new List<string>();
        if (line[at] == '-')
        {
            differences.Add("the leading '-' keeps the runs out of cron's log; here runs are not logged anyway");
            at++;
        }

        var pattern = ReadPattern(line, ref at, differences);
        _votes += CrontabKind.Vote(line[at..]);
        var user = options.IsSystem ? CrontabLine.Word(line, ref at) : options.User;
        if (!CrontabKind.IsUser(user))
        {
            throw new RejectedEntryException(
                user.Length == 0 ? "The user is missing before the command." : $"'{user}' is not a user name.");
        }

        var text = line[CrontabLine.SkipBlanks(line, at)..].TrimEnd();
        if (text.Length == 0)
        {
            throw new RejectedEntryException(
                $"The command is missing after the {(options.IsSystem ? "user" : "five fields")}.");
        }

        if (text[0] == '-')
        {
            throw new RejectedEntryException(
                $"'{text.Split(' ', '\t')[0]}' before the command is a cron option, which the shell would try to "
                + "run here. Remove it.");
        }

        var (command, input) = CrontabLine.Split(text);
        var zone = ZoneOf(number, differences);
        (string Name, string Value)[] variables =
            [.. _variableOrder.Where(IsPassedOn).Select(name => (name, _variables[name]))];
        if (_variables.TryGetValue("RANDOM_DELAY", out var minutes))
        {
            differences.Add(
                $"cron delays all runs by a random time of up to {minutes} minutes (RANDOM_DELAY); to do so here "
                + "set jitter");
        }

        return new ImportedSchedule
        {
            Name = _names.Of(user, text, variables),
            Source = $"line {number}",
            Lines = [number],
            Zone = zone,
            Cron = [pattern],
            Policies = options.IsModern ? [] : [("overlap", "ALLOW_ALL"), ("misfire", "SKIP")],
            Queue = $"{options.Host}-{user}",
            IsOnce = !options.IsModern,
            ShellCommand = command.TrimEnd(),
            Input = input,
            Shell = _variables.GetValueOrDefault("SHELL", "/bin/sh"),
            User = user,
            Variables = variables,
            Differences = differences,
        };
    }

    private static string ReadPattern(string line, ref int at, List<string> differences)
    {
        var first = CrontabLine.Word(line, ref at);
        if (first.StartsWith('@'))
        {
            CrontabPattern.Check(first);
            return first;
        }

        var fields = new string[5];
        fields[0] = first;
        for (var i = 1; i < fields.Length; i++)
        {
            fields[i] = CrontabLine.Word(line, ref at);
            if (fields[i].Length == 0)
            {
                throw new RejectedEntryException(
                    $"The line has {i} words. An entry needs five fields and a command; a variable is written "
                    + "NAME=VALUE.");
            }
        }

        var next = at;
        var pattern = string.Join(' ', fields);
        if (CrontabLine.Word(line, ref next) is var sixth && CrontabPattern.IsField(sixth))
        {
            pattern += $" {sixth}";
            throw new RejectedEntryException(
                $"'{pattern}' has six fields, so cron would run '{sixth}' as the command. "
                + $"{CronSpec.DescribeOtherDialect(pattern)}"
                    .TrimEnd());
        }

        return CronSpec.DescribeOtherDialect(pattern) is { } hint
            ? throw new RejectedEntryException(hint)
            : CrontabPattern.Convert(fields, differences);
    }

    private string ZoneOf(int number, List<string> differences)
    {
        var zone = _variables.GetValueOrDefault("CRON_TZ", "");
        if (zone.Length > 0 && zone != options.Zone && options.Daemon != CronDaemon.Cronie)
        {
            differences.Add(options.Daemon == CronDaemon.Debian
                ? $"Debian's cron ignores CRON_TZ={zone}, and so does this schedule; to follow it, change time_zone"
                : throw new UsageException(
                    $"Line {number} has CRON_TZ={zone}, which not every cron obeys. Add --daemon cronie if yours does "
                    + "(Red Hat, Fedora, SUSE), or --daemon debian if it does not (Debian, Ubuntu)."));
            zone = "";
        }

        if (zone.Length == 0)
        {
            return options.Zone ?? throw new UsageException(
                $"Line {number} has no time zone. Cron used its host's time zone, so specify that, such as "
                + "--timezone Europe/Berlin.");
        }

        var known = ZoneData.Embedded.HasZone(zone);
        return known
            ? zone
            : throw new RejectedEntryException($"CRON_TZ: {ZoneData.Embedded.DescribeUnknownZone(zone)}");
    }

    // Whether a crontab variable is passed to the command. Cron always sets LOGNAME and USER itself and ignores the
    // crontab's values.
    private static bool IsPassedOn(string name) => name is not ("LOGNAME" or "USER");
}
