using Sched.Sdk;
using static Sched.NumberText;

namespace Sched.Cli.Jobs;

/// <summary>Starts a bulk operation, shows its progress and prints its result. Ctrl-C stops the operation.</summary>
internal sealed class BulkProgress(CommandContext context)
{
    /// <param name="start">Starts the operation with the given ID, which makes the request idempotent.</param>
    /// <param name="stop">Stops the operation.</param>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(Func<string, Task<BulkOperation>> start, CancellationToken stop)
    {
        var result = await ChangeAsync(start, stop);
        if (context.Printer.IsJson && result.UndoUntil is not null)
        {
            var json = JsonFields.Of(result.Proto);
            json["undo_command"] = BulkText.UndoCommandOf(context, result);
            context.Printer.Json(json);
        }
        else
        {
            BulkText.Print(context, result);
        }

        return stop.IsCancellationRequested ? ExitCodes.Interrupted
            : result.Rejected > 0 || result.State == BulkOperationState.Stopped || result.UnlistedUntil is not null
                ? ExitCodes.Rejected
            : ExitCodes.Ok;
    }

    private async Task<BulkOperation> ChangeAsync(Func<string, Task<BulkOperation>> start, CancellationToken stop)
    {
        var id = Guid.CreateVersion7().ToString();
        var changes = context.Client.BulkOperations;
        try
        {
            await start(id);
            return await Spinner.ShowAsync(context, "Changing jobs", report =>
                changes.WaitAsync(id, new SynchronousProgress<BulkOperation>(ReportTo(report)), stop));
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return await changes.StopAsync(id, context.Environment.ForceStop);
        }
        catch (SchedException error) when (ExitCodes.Of(error) == ExitCodes.Unavailable && !context.Printer.IsJson)
        {
            await context.Environment.Error.WriteLineAsync(
                "The bulk operation may still be running. To see it: schedctl bulk list");
            throw;
        }
    }

    private Action<BulkOperation> ReportTo(Action<string> report)
    {
        var time = context.Environment.Time;
        var start = time.GetTimestamp();
        return progress =>
        {
            var seconds = Math.Max(1, time.GetElapsedTime(start).TotalSeconds);
            report(
                $"{Count(progress.Changed, "job")} changed, {Count(progress.Rejected)} rejected, "
                + $"{Count((long)((progress.Changed + progress.Rejected) / seconds))}/s since the start. "
                + "Ctrl-C stops the operation.");
        };
    }
}
