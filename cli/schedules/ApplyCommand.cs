using System.CommandLine;
using System.Text.Json.Nodes;
using Sched.Cli.Calendars;
using Sched.Sdk;

namespace Sched.Cli.Schedules;

/// <summary><c>apply</c>: creates, changes and deletes schedules so that they match a file.</summary>
internal sealed class ApplyCommand
{
    private readonly Option<string> _file = new("--file", "-f")
    {
        Description = "YAML file of schedules, or '-' for standard input.",
        HelpName = "FILE|-",
        Required = true,
    };

    private readonly Option<bool> _dryRun = new("--dry-run")
    {
        Description = "Preview changes and errors without applying anything.",
    };

    private readonly Option<bool> _prune = new("--prune")
    {
        Description = "Delete schedules that belong to the file's set but are no longer in the file.",
    };

    private readonly Option<bool> _yes = ConfirmationPrompt.NewYes();

    private readonly Option<bool> _createNamespaces = new("--create-namespaces")
    {
        Description = "Create any namespaces in the file that do not exist yet.",
    };

    private readonly Option<bool> _takeOver = new("--take-over")
    {
        Description = "Also change schedules that belong to another set or to none, and the calendars they use.",
    };

    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var apply = new ApplyCommand();
        var command = new Command("apply", "Creates and updates schedules, calendars and queues to match a file.")
        {
            apply._file, apply._dryRun, apply._prune, apply._yes, apply._takeOver,
            apply._createNamespaces,
        };
        command.SetAction(globals, environment, (context, _, stop) => apply.RunAsync(context, stop));
        return command;
    }

    private async Task<int> RunAsync(CommandContext context, CancellationToken stop)
    {
        await context.ResolveNamespaceAsync(stop);
        var manifest = ReadFile(context, context.Parsed.GetValue(_file)!);
        var (isDryRun, prunes) = (context.Parsed.GetValue(_dryRun), context.Parsed.GetValue(_prune));
        if (prunes && manifest.Sets.Count == 0)
        {
            throw new UsageException(
                "--prune: the file has no 'set', so its earlier schedules are unknown. Add 'set: NAME' at the "
                + "top.");
        }

        var missing = await NamespacePreflight.FindAsync(context, manifest, stop);
        if (missing.Count > 0 && !context.Parsed.GetValue(_createNamespaces))
        {
            throw NamespacePreflight.Reject(missing);
        }

        var gone = await PruneCandidates.FindAsync(context, manifest, missing, stop);
        if (prunes && !isDryRun && !await gone.MayDeleteAsync(context, _yes, stop))
        {
            return ExitCodes.Rejected;
        }

        if (!isDryRun)
        {
            await NamespacePreflight.CreateAsync(context, missing, stop);
            missing = [];
        }

        var applier = new ManifestApplier(context, isDryRun, context.Parsed.GetValue(_takeOver));
        var rows = await PutAsync(context, applier, manifest, missing, isDryRun, stop);

        // Prune nothing if any schedule was rejected, because it may be the replacement for a schedule that would be
        // deleted.
        var isCorrect = rows.TrueForAll(static row => row.Error is null);
        foreach (var set in gone.All.GroupBy(static each => (each.Namespace, each.Set), static each => each.Schedule))
        {
            var (space, name) = set.Key;
            var why = prunes ? "kept: correct the file first" : "not in the file: left unchanged (--prune deletes it)";
            rows.AddRange(prunes && isCorrect
                ? (await applier.PruneAsync(space, name, set.Select(static schedule => schedule.Name), stop))
                    .Select(result => ToRow(space, result))
                : set.Select(schedule => new Row(space, why, new ScheduleResult { Name = schedule.Name })));
        }

        Print(context.Printer, rows, isDryRun);
        foreach (var space in rows.GroupBy(static row => row.Namespace))
        {
            ChangeRange.PrintUndo(context, space.Key, space.Select(static row => row.Result));
        }

        return rows.TrueForAll(static row => row.Error is null) ? ExitCodes.Ok : ExitCodes.Rejected;
    }

    private async Task<List<Row>> PutAsync(
        CommandContext context, ManifestApplier applier, Manifest manifest, IReadOnlyList<string> missing,
        bool isDryRun, CancellationToken stop)
    {
        var rows = await PutCalendarsAsync(context, manifest, missing, isDryRun, stop);
        var absent = rows.Where(row => isDryRun && row.Change == "created")
            .Select(static row => (row.Namespace, (string?)row.Result.Name)).ToHashSet();
        foreach (var queue in manifest.Queues)
        {
            var error = missing.Contains(queue.Namespace) ? null : await applier.DeclareQueueAsync(queue, stop);
            var outcome = new ScheduleResult { Name = queue.Spec.Name, Error = ToException(error) };
            rows.Add(new Row(queue.Namespace, error is null ? "declared" : "rejected", outcome) { IsQueue = true });
        }

        foreach (var set in manifest.Schedules.GroupBy(
            static each => (each.Namespace, each.Request.Set), static each => each.Request))
        {
            var (space, name) = set.Key;
            rows.AddRange(missing.Contains(space)
                ? set.Select(request => new Row(
                    space, $"created, with its namespace '{space}'", new ScheduleResult { Name = request.Name }))
                : (await applier.PutAsync(space, name ?? "", set, stop))
                    .Zip(set, (result, request) => result.Error?.Reason == ErrorReasons.CalendarNotFound
                        && absent.Contains((space, request.Times.Calendar))
                            ? new Row(space, "saved, with its new calendar", new ScheduleResult { Name = result.Name })
                            : ToRow(space, result)));
        }

        return rows;
    }

    // Checks all calendars before it writes any, because the file's schedules depend on them.
    private async Task<List<Row>> PutCalendarsAsync(
        CommandContext context, Manifest manifest, IReadOnlyList<string> missing, bool isDryRun, CancellationToken stop)
    {
        var (rows, replaced) = (new List<Row>(), new Dictionary<ManifestCalendar, V1.CalendarSpec>());
        foreach (var calendar in manifest.Calendars)
        {
            var (_, space, spec) = calendar;
            var preview = missing.Contains(space)
                ? new V1.PutCalendarResponse { Created = true }
                : await CalendarCommands.PutAsync(context, space, spec, etag: "", isDryRun: true, stop);
            rows.Add(new(space, CalendarCommands.ChangeOf(preview), new() { Name = spec.Name }) { Preview = preview });
            if (preview is { Created: false, Unchanged: false })
            {
                await CheckCalendarAsync(context, manifest, calendar, stop);
                CalendarCommands.WarnOfSchedulesWithoutRuns(context, spec.Name, preview);
                replaced[calendar] = (await CalendarCommands.GetAsync(context, space, spec.Name, stop)).Spec;
            }
        }

        foreach (var calendar in isDryRun ? [] : manifest.Calendars)
        {
            await CalendarCommands.PutAsync(
                context, calendar.Namespace, calendar.Spec, etag: "", isDryRun: false, stop);
            if (replaced.TryGetValue(calendar, out var before))
            {
                CalendarCommands.PrintUndo(context, calendar.Namespace, before, calendar.Spec);
            }
        }

        return rows;
    }

    /// <summary>
    /// Rejects the change of a calendar that a schedule of another set uses, because that set's file may have its own
    /// copy of the calendar. A file without schedules may change any calendar.
    /// </summary>
    private async Task CheckCalendarAsync(
        CommandContext context, Manifest manifest, ManifestCalendar calendar, CancellationToken stop)
    {
        var sets = manifest.Schedules.Select(static each => each.Request.Set).ToHashSet();
        var name = calendar.Spec.Name;
        var other = context.Parsed.GetValue(_takeOver) || sets.Count == 0 ? null : await context.CallAsync(client =>
            client.InNamespace(calendar.Namespace).Schedules.ListAsync(cancellationToken: stop)
                .FirstOrDefaultAsync(
                    each => each.Request.Times.Calendar == name && !each.IsBackfill && !sets.Contains(each.Request.Set),
                    stop)
                .AsTask());
        if (other is not null)
        {
            throw new SchedException(
                ErrorCode.FailedPrecondition, ErrorReasons.OwnedByOtherSet,
                $"Schedule '{other.Name}' uses calendar '{name}' and is not in this file's set. Move the calendar to a "
                + "file of its own, or add --take-over to change it.");
        }
    }

    private static Manifest ReadFile(CommandContext context, string file)
    {
        var text = InputFile.ReadText(context.Environment, file, "--file");
        try
        {
            var manifest = ManifestFile.Read(text, context.Namespace);
            return manifest.Schedules.Count > 0 || manifest.Sets.Count > 0 || manifest.Calendars.Count > 0
                ? manifest
                : throw new UsageException("it contains no schedule.");
        }
        catch (UsageException error)
        {
            throw new UsageException($"{file}: {error.Message}", error);
        }
    }

    private static Row ToRow(string space, V1.AppliedSchedule result) => new(space, ChangeOf(result), new ScheduleResult
    {
        Name = result.Name,
        Change = result.Change,
        Error = ToException(result.Error),
    });

    private static SchedException? ToException(V1.ItemError? error) =>
        error is null ? null : new SchedException((ErrorCode)error.Code, error.Reason, error.Message, error.Metadata);

    private static string ChangeOf(V1.AppliedSchedule result) => result.Outcome switch
    {
        V1.ApplyOutcome.Rejected => "rejected",
        V1.ApplyOutcome.Created => "created",
        V1.ApplyOutcome.Unchanged => "unchanged",
        V1.ApplyOutcome.Pruned => result.WasPaused ? "deleted (it was paused)" : "deleted",
        _ => "changed",
    };

    private static void Print(Printer printer, List<Row> rows, bool isDryRun)
    {
        if (!printer.IsJson)
        {
            printer.Rows(
                [new Column("SCHEDULE"), new Column(isDryRun ? "WOULD BE" : "RESULT")],
                rows.Select(static row => new[]
                {
                    row.Kind is null ? row.Result.Name : $"{row.Kind} {row.Result.Name}",
                    row.Error is { } error ? ErrorReport.Of(error).ToString() : row.Change,
                }));
            foreach (var row in rows.Where(row => isDryRun && row.Preview is { Created: false, Unchanged: false }))
            {
                CalendarCommands.PrintChanges(printer, row.Result.Name, row.Preview!);
            }

            return;
        }

        foreach (var row in rows)
        {
            printer.Json(new JsonObject
            {
                ["namespace"] = row.Namespace,
                [row.Kind ?? "name"] = row.Result.Name,
                ["result"] = row.Change,
                ["change"] = row.Result.Change,
                ["dry_run"] = isDryRun,
                ["reason"] = row.Error?.Reason,
                ["message"] = row.Error?.Message,
            });
        }
    }

    private sealed record Row(string Namespace, string Change, ScheduleResult Result)
    {
        /// <summary>For a calendar, the result of its dry run.</summary>
        public V1.PutCalendarResponse? Preview { get; init; }

        public bool IsQueue { get; init; }

        /// <summary>Null for a schedule.</summary>
        public string? Kind => IsQueue ? "queue" : Preview is null ? null : "calendar";

        public SchedException? Error => Result.Error;
    }
}
