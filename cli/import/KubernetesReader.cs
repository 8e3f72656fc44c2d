using Sched.Cli.Schedules;
using Sched.Cli.Workers;

namespace Sched.Cli.Import;

/// <summary>
/// Reads CronJobs from YAML documents or a Kubernetes List and preserves their semantics. If several runs are missed,
/// only the latest starts, and only within the starting deadline. At a DST change, a job does not run at a skipped
/// local time and runs twice at a repeated one.
/// </summary>
internal sealed class KubernetesReader(ImportOptions options)
{
    private static readonly TimeSpan MaxWindow = FieldRanges.SchedulePolicy.CatchupWindow.Max;

    private static readonly TimeSpan MaxRunTimeout = FieldRanges.JobSpec.RunTimeout.Max;
    private static readonly string[] KnownContainerKeys = ["name", "command", "args", "env", "image", "workingDir"];
    private static readonly string[] KnownPodKeys = ["containers", "initContainers", "restartPolicy"];
    private static readonly string[] KnownJobKeys =
        ["template", "backoffLimit", "activeDeadlineSeconds", "parallelism", "completions", "completionMode"];

    private static readonly string[] KnownSpecKeys =
    [
        "schedule", "timeZone", "concurrencyPolicy", "startingDeadlineSeconds", "suspend", "jobTemplate",
        "successfulJobsHistoryLimit", "failedJobsHistoryLimit",
    ];

    private readonly List<ImportedSchedule> _schedules = [];
    private readonly List<string> _rejections = [];
    private readonly List<string> _warnings = [];
    private readonly HashSet<(string Namespace, string Name)> _names = [];
    private int? _lineWithoutZone;

    public static ImportResult Read(string text, ImportOptions options)
    {
        var reader = new KubernetesReader(options);
        foreach (var document in YamlReader.ReadEach(text, reader._rejections.Add))
        {
            reader.ReadObject(document, 0);
        }

        if (reader._lineWithoutZone is { } line)
        {
            throw new UsageException(
                $"The CronJob on line {line} has no timeZone, so it uses the controller's zone. Add it, such "
                + "as --timezone Etc/UTC.");
        }

        List<string> notes = [.. reader.WorkerNotes()];
        if (options.Host.Length == 0)
        {
            notes.Add(
                "difference: CronJobs in two clusters may have the same name; here the second one would replace the "
                + "first. If you import from several clusters, name each with --cluster.");
        }

        return new ImportResult(
            options.Set, reader._schedules, reader._schedules.Count > 0 ? notes : [], reader._rejections)
        {
            Warnings = reader._warnings,
        };
    }

    private void ReadObject(YamlNode node, int depth)
    {
        if (node is not YamlMap map)
        {
            _rejections.Add($"line {node.Line}: an object must be a mapping, not {node.Kind}.");
            return;
        }

        var name = "";
        try
        {
            var kind = map.Text("kind") ?? "";
            name = map.Map("metadata")?.Text("name") ?? "";
            if (kind == "CronJob")
            {
                _schedules.Add(ReadCronJob(map, name));
            }
            else if (depth == 0 && map["items"] is YamlList items)
            {
                foreach (var item in items.Items)
                {
                    ReadObject(item, depth + 1);
                }

                if (map.Error is { } failure && failure != items.Error)
                {
                    _rejections.Add(failure);
                }
            }
            else
            {
                var what = kind.Length > 0 ? $"a {kind}" : "an object without a kind";
                _rejections.Add($"line {map.Line}: {what} is not a CronJob.");
            }
        }
        catch (Exception error) when (error is RejectedEntryException or UsageException)
        {
            _rejections.Add($"line {map.Line}: {(name.Length > 0 ? $"CronJob {name}: " : "")}{error.Message}");
        }
    }

    private ImportedSchedule ReadCronJob(YamlMap map, string name)
    {
        if (map.Error is { } error)
        {
            throw new RejectedEntryException(error);
        }

        var space = map.Map("metadata")?.Text("namespace") ?? "";
        if (name.Length == 0 || !_names.Add((space, name)))
        {
            throw new RejectedEntryException(name.Length == 0 ? "it has no name." : "it occurs twice.");
        }

        var differences = new List<string>();
        var spec = map.Map("spec") ?? throw new RejectedEntryException("it has no spec.");
        var schedule = spec.Text("schedule") ?? throw new RejectedEntryException("it has no schedule.");
        var (cron, every, zoneInText) = KubernetesPattern.Convert(schedule, differences);
        var template = spec.Map("jobTemplate");
        var job = template?.Map("spec") ?? throw new RejectedEntryException("it has no jobTemplate.");
        Lost("CronJob", spec, KnownSpecKeys, differences);
        var zone = ZoneOf(spec.Text("timeZone") ?? zoneInText, map.Line);
        if (cron.Length > 0 && zone.Length > 0 && !options.IsModern)
        {
            differences.AddRange(PatternTimes.ClockChanges(cron, zone));
        }

        var imported = new ImportedSchedule
        {
            Name = options.Host.Length > 0 ? $"{options.Host}-{name}" : name,
            Source = $"line {map.Line}, CronJob {name}",
            Namespace = space,
            Zone = zone,
            Queue = options.Host,
            Cron = cron.Length > 0 ? [cron] : [],
            Every = every,
            Policies = Policies(spec, differences),
            Differences = differences,
        };
        return options.AsCommands
            ? WithCommand(imported, job, $"line {map.Line}: CronJob {name}", differences)
            : WithTemplate(imported, template!, differences);
    }

    // The schedule keeps Sched's default number of attempts. Kubernetes retries failed pods, so the attempts only let
    // another worker adopt the Job.
    private ImportedSchedule WithTemplate(ImportedSchedule schedule, YamlMap source, List<string> differences)
    {
        var template = new ImportedTemplate(source, schedule.Namespace, options.IsModern);
        if (template.Parsed.Privileges is { Count: > 0 } privileges)
        {
            differences.Add($"it needs a worker with --allow-privileged, for {string.Join(", ", privileges)}");
        }

        var queue = options.Host.Length > 0 ? options.Host : JobTemplate.Queue;
        return schedule with { Queue = queue, Template = template };
    }

    private ImportedSchedule WithCommand(ImportedSchedule schedule, YamlMap job, string place, List<string> differences)
    {
        var container = ReadContainer(job, differences);
        if (InitContainers(job) is { Length: > 0 } lost)
        {
            var what = $"its init containers do not run here: {lost}";
            differences.Add(what);
            _warnings.Add($"{place}: {what}. Add their commands to the schedule's command.");
        }

        var deadline = job.Number("activeDeadlineSeconds");
        if (deadline > MaxRunTimeout.TotalSeconds)
        {
            differences.Add(
                "activeDeadlineSeconds is more than 7 days, the largest run_timeout; here runs have no timeout");
        }
        else if (deadline is not null)
        {
            differences.Add(
                "activeDeadlineSeconds limits all attempts of a job together; run_timeout limits each attempt");
        }

        var variables = new ContainerVariables(container, job.Text("completionMode") == "Indexed", differences);
        return schedule with
        {
            MaxAttempts = options.IsModern ? null : Attempts(job),
            RunTimeout = deadline is { } seconds && Positive("activeDeadlineSeconds", seconds) is var span
                && span <= MaxRunTimeout ? span : ImportedSchedule.NoLimit,
            Command =
            [
                .. InDirectory(container.Text("workingDir")),
                .. container.Texts("command").Concat(container.Texts("args")).Select(variables.ExpandArgument),
            ],
            Variables = variables.Known,
        };
    }

    // A worker serves one Sched namespace.
    private IEnumerable<string> WorkerNotes() => _schedules
        .Where(static schedule => schedule.Template is not null)
        .GroupBy(static schedule => (schedule.Template!.Parsed.Namespace, schedule.Queue))
        .Select(static group =>
            $"Start a worker: schedctl worker kubernetes --namespace {group.Key.Namespace} --queue {group.Key.Queue} "
            + string.Join(' ', group
                .SelectMany(static each => KubernetesAllowList.OptionsFor(each.Template!.Parsed)).Distinct()));

    private (string Key, string Value)[] Policies(YamlMap spec, List<string> differences)
    {
        var policies = new List<(string, string)>();
        var overlap = Overlap(spec.Text("concurrencyPolicy"), options.IsModern ? [] : differences);
        if (!options.IsModern)
        {
            policies.AddRange(
                [("dst_gap", "skip"), ("dst_repeat", "both"), ("overlap", overlap), ("misfire", "LATEST")]);
        }

        // Map startingDeadlineSeconds to the catch-up window. Without a window, the latest missed run starts no matter
        // how late it is.
        if (spec.Number("startingDeadlineSeconds") is { } deadline
            && Positive("startingDeadlineSeconds", deadline) is var window && window <= MaxWindow)
        {
            policies.Add(("catchup_window", DurationFormat.Of(window)));
        }

        if (spec.Flag("suspend") is true)
        {
            policies.AddRange([("paused", "true"), ("catch_up", "true")]);
        }

        return [.. policies];
    }

    private static string Overlap(string? policy, List<string> differences)
    {
        switch (policy)
        {
            case null or "Allow":
                return "ALLOW_ALL";
            case "Replace":
                return "TERMINATE_OTHER";
            case "Forbid":
                differences.Add(
                    "if times pass while a run is active, Forbid starts the latest of them after the run, if it is "
                    + "within "
                    + "startingDeadlineSeconds; BUFFER_ONE starts the first of them, however late");
                return "BUFFER_ONE";
            default:
                throw new RejectedEntryException($"concurrencyPolicy: '{policy}' is not Allow, Forbid or Replace.");
        }
    }

    private static int Attempts(YamlMap job)
    {
        var limit = job.Number("backoffLimit") ?? ImportedTemplate.BackoffLimit;
        return FieldRanges.RetryPolicy.MaxAttempts.Contains(limit + 1)
            ? (int)limit + 1
            : throw new RejectedEntryException($"backoffLimit: {limit} is out of range.");
    }

    private static YamlMap ReadContainer(YamlMap job, List<string> differences)
    {
        foreach (var key in new[] { "parallelism", "completions" })
        {
            if (job.Number(key) is < 1)
            {
                throw new RejectedEntryException(
                    $"{key}: the job runs no pod; here it would run. To import it paused, set suspend instead.");
            }

            if (job.Number(key) is > 1 and var count)
            {
                throw new RejectedEntryException(
                    $"{key}: the job runs {count} pods; here a run is one command. Submit several jobs instead.");
            }
        }

        var pod = job.Map("template")?.Map("spec") ?? throw new RejectedEntryException("it has no pod template.");
        if (pod["containers"] is not YamlList { Items: [YamlMap container, ..] list })
        {
            throw new RejectedEntryException("it has no container.");
        }

        if (list.Count > 1)
        {
            throw new RejectedEntryException($"it has {list.Count} containers; here a run is one command.");
        }

        if (container.Text("image") is { } image)
        {
            differences.Add($"the image '{image}' is dropped: the command runs on the worker's machine");
        }

        if (container.Texts("command").Count == 0)
        {
            throw new RejectedEntryException(
                "it runs its image's default entrypoint, which is unknown here. Add 'command' to the CronJob.");
        }

        Lost("job", job, KnownJobKeys, differences);
        Lost("pod", pod, KnownPodKeys, differences);
        Lost("container", container, KnownContainerKeys, differences);
        return container;
    }

    // Returns a command prefix that changes to the container's workingDir. If that directory does not exist, the job
    // fails instead of running in the worker's directory.
    private static string[] InDirectory(string? path) =>
        string.IsNullOrEmpty(path) ? [] : ["sh", "-c", "cd \"$0\" && exec \"$@\"", path];

    private static string InitContainers(YamlMap job) =>
        job.Map("template")?.Map("spec")?["initContainers"] is not YamlList list ? "" : string.Join(
            ", ", list.Items.OfType<YamlMap>().Select(static container => $"'{container.Text("name")}'"));

    /// <summary>Records the fields that have no Sched equivalent.</summary>
    private static void Lost(string what, YamlMap map, string[] known, List<string> differences)
    {
        string[] lost =
        [
            .. map.Entries.Where(static entry => !IsEmpty(entry.Value)).Select(static entry => entry.Key).Except(known),
        ];
        if (lost.Length > 0)
        {
            differences.Add($"dropped {what} fields: {string.Join(", ", lost)}");
        }
    }

    private static bool IsEmpty(YamlNode node) =>
        node is YamlText { IsNull: true } or YamlMap { Entries.Count: 0 } or YamlList { Items.Count: 0 };

    private string ZoneOf(string zone, int line)
    {
        if (zone.Length == 0)
        {
            _lineWithoutZone ??= options.Zone is null ? line : null;
            return options.Zone ?? "";
        }

        return Calendar.ZoneData.Embedded.HasZone(zone)
            ? zone
            : throw new RejectedEntryException($"timeZone: '{zone}' is not a known time zone.");
    }

    private static TimeSpan Positive(string key, long seconds) => seconds is >= 0 and < 3_000_000_000
        ? TimeSpan.FromSeconds(Math.Max(1, seconds))
        : throw new RejectedEntryException($"{key}: {seconds} is out of range.");
}
