using System.CommandLine;
using Sched.Calendar;

namespace Sched.Cli.Import;

/// <summary><c>import crontab</c> and <c>import kubernetes</c>: convert definitions of other schedulers.</summary>
internal static class ImportCommands
{
    // The maximum length of a host, user or cluster name. These become part of schedule names, which are limited to 100
    // characters.
    private const int MaxNameCharacters = 45;

    public static Command New(CliEnvironment environment) =>
        new(
            "import",
            "(Preview) Converts crontabs and CronJobs into schedules and notes the differences. Works offline.")
        {
            NewCrontab(environment),
            NewKubernetes(environment),
        };

    private static Command NewCrontab(CliEnvironment environment)
    {
        var (file, zone, modern) = (NewFile(), NewZone(), NewModern());
        var system = new Option<bool>("--system")
        {
            Description = "Each entry names a user, as in /etc/crontab and /etc/cron.d.",
        };
        var host = NewName(
            "--host", "The crontab's host. Defaults to this machine for '-' and cron's own files.");
        var user = NewName(
            "--user", "The crontab's owner. Default: the spool file's name, or you. Required for root.");
        var daemon = NewDaemon("Required if the crontab sets CRON_TZ.");
        var command = new Command("crontab", "(Preview) Converts a Vixie cron or cronie crontab.")
        {
            file, system, host, user, zone, daemon, modern,
        };
        command.SetAction(parsed => Run(
            environment,
            parsed.GetValue(file)!,
            NewCrontabOptions(
                parsed.GetValue(file)!, parsed.GetValue(system), parsed.GetValue(host),
                    parsed.GetValue(user), environment.IsRoot) with
            {
                Zone = KnownZone(parsed.GetValue(zone)),
                Daemon = parsed.GetValue(daemon),
                IsModern = parsed.GetValue(modern),
            },
            CrontabReader.Read));
        return command;
    }

    public static ImportOptions NewCrontabOptions(
        string file, bool isSystem, string? host, string? user, bool isRoot)
    {
        var path = file == "-" ? file : Path.GetFullPath(file);
        var (isSystemFile, isUserFile) = (CrontabKind.IsSystemFile(path), CrontabKind.IsUserFile(path));
        if (isSystem ? isUserFile : isSystemFile)
        {
            CrontabKind.Check(isSystem ? -1 : 1, isSystem);
        }

        if (isSystem && user is not null)
        {
            throw new UsageException("--user cannot be combined with --system: each entry names its user.");
        }

        if (host is null && !isSystemFile && !isUserFile && file != "-")
        {
            throw new UsageException($"{file}: which machine is this crontab from? Add its name, such as --host web1.");
        }

        if (!isSystem && !isUserFile && user is null && isRoot)
        {
            throw new UsageException(
                "You are root, and the crontab's owner is unknown. Add --user root, or the name of its owner.");
        }

        host ??= Environment.MachineName;
        user = isSystem ? "" : user ?? (isUserFile ? Path.GetFileName(path) : Environment.UserName);
        var source = !isSystem ? user : file == "-" ? "etc-crontab" : $"etc-{Path.GetFileName(path)}";
        return new ImportOptions { Set = $"{host}-{source}", Host = host, User = user, IsSystem = isSystem };
    }

    private static Command NewKubernetes(CliEnvironment environment)
    {
        var (file, zone, modern) = (NewFile(), NewZone(), NewModern());
        var cluster = NewName("--cluster", "Name of the Kubernetes cluster. Needed if you import from several.");
        var asCommands = new Option<bool>("--as-commands")
        {
            Description = "Keep only each container's command, for a shell worker. Default: keep the whole Job "
                + "template, for 'schedctl worker kubernetes'.",
        };
        var command = new Command("kubernetes", "(Preview) Converts Kubernetes CronJobs.")
        {
            file, cluster, zone, modern, asCommands,
        };
        command.SetAction(parsed => Run(
            environment,
            parsed.GetValue(file)!,
            new ImportOptions
            {
                Set = parsed.GetValue(cluster) ?? SetOf(parsed.GetValue(file)!),
                Host = parsed.GetValue(cluster) ?? "",
                Zone = KnownZone(parsed.GetValue(zone)),
                IsModern = parsed.GetValue(modern),
                AsCommands = parsed.GetValue(asCommands),
            },
            KubernetesReader.Read));
        return command;
    }

    private static int Run(
        CliEnvironment environment, string file, ImportOptions options, Func<string, ImportOptions, ImportResult> read)
    {
        var text = InputFile.ReadText(environment, file, "import");
        ImportResult import;
        try
        {
            import = read(text, options);
        }
        catch (UsageException error)
        {
            throw new UsageException($"{file}: {error.Message}");
        }

        // An empty set would make 'apply --prune' delete all its schedules.
        if (import.Schedules.Count > 0)
        {
            ImportWriter.Write(import, environment.Out);
        }
        else if (import.Rejections.Count == 0)
        {
            throw new UsageException(
                $"{InputFile.NameOf(file)} has nothing to import. Check the file, or the command that writes it.");
        }

        foreach (var rejection in import.Rejections.Concat(import.Warnings))
        {
            environment.Error.WriteLine($"{file}: {rejection}");
        }

        return import.Rejections.Count == 0 ? ExitCodes.Ok : ExitCodes.Rejected;
    }

    public static string? KnownZone(string? zone) => zone is null || ZoneData.Embedded.HasZone(zone)
        ? zone
        : throw new UsageException($"--timezone: {ZoneData.Embedded.DescribeUnknownZone(zone)}");

    private static string SetOf(string file)
    {
        var set = Path.GetFileNameWithoutExtension(file);
        return set is "" or "-" ? "imported" : set;
    }

    private static Argument<string> NewFile() => new("file")
    {
        Description = "The file, or '-' for standard input.",
        HelpName = "FILE|-",
    };

    /// <summary>An option whose value prefixes the names of schedules, sets and queues.</summary>
    private static Option<string?> NewName(string name, string description)
    {
        var option = new Option<string?>(name) { Description = description, HelpName = "NAME" };
        option.CustomParser = result =>
        {
            var text = result.Tokens[0].Value;
            if (text.Length is 0 or > MaxNameCharacters
                || !text.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-'))
            {
                result.AddError(
                    $"{name}: '{text}' is not valid. Use up to {MaxNameCharacters} letters, digits, '.', '_' and "
                    + "'-'.");
            }

            return text;
        };
        return option;
    }

    public static Option<string?> NewZone() => new("--timezone")
    {
        Description = "Time zone for entries that do not specify one.",
        HelpName = "ZONE",
    };

    /// <param name="absence">A sentence on what happens without the option.</param>
    public static Option<CronDaemon> NewDaemon(string absence) => CheckedOption.Choice(
        "--daemon",
        "cronie|debian",
        $"The cron that runs the crontab: cronie obeys CRON_TZ, and that of Debian and Ubuntu ignores it. {absence}",
        ("cronie", CronDaemon.Cronie),
        ("debian", CronDaemon.Debian));

    private static Option<bool> NewModern() => new("--sched-defaults")
    {
        Description = "Use Sched's defaults for overlap, misfire, clock changes and attempts instead of the source's "
            + "policies.",
    };
}
