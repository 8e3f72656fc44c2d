using Sched.Sdk;
using static Sched.NumberText;

namespace Sched.Cli.Jobs;

/// <summary>Describes bulk operations.</summary>
internal static class BulkText
{
    /// <summary>
    /// Describes an operation, such as <c>run failed jobs of queue 'mail' again, spread over 10m</c>.
    /// </summary>
    public static string Sentence(BulkOperationKind kind, string jobs, string queue, TimeSpan? over) => kind switch
    {
        BulkOperationKind.Cancel => $"cancel {jobs}",
        BulkOperationKind.Delete => $"delete {jobs}",
        BulkOperationKind.Erase => $"erase {jobs}",
        BulkOperationKind.Move => $"move {jobs} to queue '{queue}'",
        _ => $"run {jobs} again{(over is { } span ? $", spread over {DurationFormat.Of(span)}" : "")}",
    };

    /// <summary>Prints how many jobs were changed and rejected, and why.</summary>
    public static void Print(CommandContext context, BulkOperation change)
    {
        if (context.Printer.IsJson)
        {
            context.Printer.Json(change.Proto);
            return;
        }

        var output = context.Environment.Out;
        var start = change.State switch
        {
            BulkOperationState.Running => "Still running. So far: ",
            BulkOperationState.Stopped => "Stopped. Progress so far: ",
            _ => "Done: ",
        };
        var total = change.Total is { } all && change.State != BulkOperationState.Done ? $" of {Count(all)}" : "";
        var changed = $"{Count(change.Changed, "job")}{total} {Result(change)}";
        output.WriteLine($"{start}{changed}, {Count(change.Rejected)} rejected.");
        Print(output, change.Rejections);
        if (change.Kind == BulkOperationKind.Erase)
        {
            output.WriteLine(
                $"Also erased: {Count(change.ErasedSchedules, "schedule")}, "
                + $"{Count(change.ErasedOldDefinitions, "old schedule definition")}, and the follow-ups of "
                + $"{Count(change.ErasedBatches)} {(change.ErasedBatches == 1 ? "batch" : "batches")}.");
        }

        if (change.UnlistedUntil is { } unlisted)
        {
            output.WriteLine(
                $"Jobs that finished until {TimeText.Minute(unlisted)} are no longer listed, and may have been missed. "
                + "They can be read by ID until their retention ends.");
        }

        if (change.UndoUntil is { } until)
        {
            output.WriteLine(PlainText.Line(
                $"To undo this until {TimeText.Minute(until)}: {UndoCommandOf(context, change)}"));
        }
        else if (change.Kind == BulkOperationKind.Cancel)
        {
            output.WriteLine("This cancel cannot be undone.");
        }

        if (change.UndoSkips.Count > 0)
        {
            output.WriteLine($"An undo would skip {Count(change.UndoSkips.Sum(static skip => skip.Count), "job")}:");
            Print(output, change.UndoSkips);
        }
    }

    public static string UndoCommandOf(CommandContext context, BulkOperation change) =>
        change.Id.StartsWith('-')
            ? $"{context.CommandLine(change.Proto.Namespace, "bulk", "undo")} {ShellCommand.Arguments([change.Id])}"
            : context.CommandLine(change.Proto.Namespace, "bulk", "undo", change.Id);

    private static void Print(TextWriter output, IReadOnlyList<BulkRejection> rejections)
    {
        foreach (var rejection in rejections)
        {
            output.WriteLine(PlainText.Line($"  {Count(rejection.Count)} {rejection.Reason}: {rejection.Message}"));
        }
    }

    private static string Result(BulkOperation change) => change.Kind switch
    {
        BulkOperationKind.Cancel => "cancelled",
        BulkOperationKind.Delete => "deleted",
        BulkOperationKind.Erase => "erased",
        BulkOperationKind.Undo => "restored",
        BulkOperationKind.Discard => "can no longer be restored",
        BulkOperationKind.Move => $"moved to queue '{change.Queue}'",
        _ => change.SpreadOver is { } over ? $"will run again within {DurationFormat.Of(over)}" : "run again",
    };
}
