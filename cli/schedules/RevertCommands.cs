using System.CommandLine;
using Sched.Sdk;

namespace Sched.Cli.Schedules;

/// <summary><c>schedule revert</c> and <c>schedule undo</c>.</summary>
internal static class RevertCommands
{
    public static Command NewRevert(GlobalOptions globals, CliEnvironment environment)
    {
        var name = new Argument<string>("name") { Description = "The schedule's name. Deleted schedules work too." };
        var to = new Option<string?>("--to")
        {
            Description = "Revision to restore, from 'schedule history'. Default: the last one that differs "
                + "from the current definition.",
            HelpName = "REVISION",
        };
        var command = new Command("revert", "Restores an earlier definition of a schedule, or a deleted schedule.")
        {
            name, to,
        };
        command.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var schedule = parsed.GetValue(name)!;
            var revision = parsed.GetValue(to) ?? await FindEarlierAsync(context, schedule, stop);
            return Print(context, [
                await context.CallAsync(client => client.Schedules.RevertAsync(schedule, revision, stop)),
            ]);
        });
        return command;
    }

    public static Command NewUndo(GlobalOptions globals, CliEnvironment environment)
    {
        var changes = new Argument<string[]>("change")
        {
            Description =
                "Change numbers, such as 1a2f or 1a2f-1a33, as printed by the original command or 'schedule history'.",
            Arity = ArgumentArity.OneOrMore,
        };
        var command = new Command(
            "undo", "Undoes changes: restores replaced and deleted schedules, and deletes those that were created.")
        {
            changes,
        };
        command.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var results = new List<ScheduleResult>();
            foreach (var ids in await FindAsync(
                context, [.. parsed.GetValue(changes)!.Select(ChangeRange.Parse)], stop))
            {
                results.AddRange(await context.CallAsync(client => client.Schedules.UndoAsync(ids, stop)));
            }

            return Print(context, results);
        });
        return command;
    }

    // Resolves ranges of change numbers to change IDs, grouped into one batch per request. Ranges have gaps, because
    // jobs share the same number sequence. All changes to one schedule go in the same batch, so that the cluster can
    // undo them newest first.
    private static async Task<List<List<string>>> FindAsync(
        CommandContext context, ChangeRange[] ranges, CancellationToken stop)
    {
        if (ranges.All(static range => range.First == range.Last))
        {
            return [[.. ranges.Select(static range => range.ToString())]];
        }

        var found = await context.CallAsync(client => client.Schedules.ListChangesAsync(cancellationToken: stop)
            .TakeWhile(change => !ranges.All(range => range.IsAfter(change.Id)))
            .Where(change => ranges.Any(range => range.Contains(change.Id)))
            .ToListAsync(stop).AsTask());
        if (found.Count == 0)
        {
            throw new UsageException(
                $"No changes found in {string.Join(' ', ranges)}. See 'schedule history'.");
        }

        var parts = new List<List<string>> { new() };
        foreach (var schedule in found.GroupBy(static change => change.Name, static change => change.Id))
        {
            if (parts[^1].Count + schedule.Count() > FieldRanges.UndoScheduleChangesRequest.ChangesLength.Max)
            {
                parts.Add([]);
            }

            parts[^1].AddRange(schedule);
        }

        return parts;
    }

    private static async Task<string> FindEarlierAsync(CommandContext context, string name, CancellationToken stop)
    {
        var changes = await context.CallAsync(
            client => client.Schedules.ListChangesAsync(name, stop).ToListAsync(stop).AsTask());
        return DefinitionDiff.EarlierRevision(changes)
            ?? throw new UsageException($"Schedule '{name}' has no other definition in its history.");
    }

    private static int Print(CommandContext context, IReadOnlyList<ScheduleResult> results)
    {
        var code = ScheduleCommands.Print(context.Printer, results, static result => result switch
        {
            { IsUnchanged: true } => "unchanged",
            { IsCreated: true } => "recreated",
            { Etag: "" } => "deleted",
            _ => "reverted",
        });
        ChangeRange.PrintUndo(context, context.Namespace, results);
        if (results.LastOrDefault(static result => result.IsCreated) is { } created)
        {
            context.Printer.Hint(
                "Runs that were due while a schedule was deleted are skipped. To start one now: "
                + context.CommandLine(context.Namespace, "schedule", "trigger", created.Name));
        }

        return code;
    }
}
