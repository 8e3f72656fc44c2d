using System.CommandLine;
using Google.Protobuf.WellKnownTypes;
using Sched.V1;

namespace Sched.Cli.Cluster;

/// <summary>
/// <c>cluster resume</c>: ends the pause after a restore, or else the maintenance pause. It never ends both, because a
/// restored cluster may need its other nodes and its workers before jobs start.
/// </summary>
internal static class ResumeClusterCommand
{
    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var yes = ConfirmationPrompt.NewYes();
        var release = new Command(
            "resume", "Resumes the cluster after 'cluster pause' or a restore. For a restore, first shows what may run "
                + "twice.")
        {
            yes,
        };
        release.SetAction(globals, environment, (context, _, stop) => RunAsync(context, yes, stop));
        return release;
    }

    private static async Task<int> RunAsync(CommandContext context, Option<bool> yes, CancellationToken stop)
    {
        var error = context.Environment.Error;
        var held = await context.CallAsync(context.Cluster.ResumeClusterAsync(new(), cancellationToken: stop));
        var shownAt = context.Environment.Time.GetTimestamp();
        if (held is { IsPaused: false, MaintenancePause: not null })
        {
            context.Printer.Result(held, ("resumed", "the maintenance pause has ended"));
            return ExitCodes.Ok;
        }

        if (!held.IsPaused)
        {
            return new ErrorReport(
                ExitCodes.Rejected, "NOT_PAUSED", "This cluster is already running. Nothing was changed.")
                .Write(error, context.Printer.IsJson);
        }

        if (context.Printer.IsJson)
        {
            context.Printer.Json(held);
        }
        else
        {
            await error.WriteLineAsync(Announce(held));
        }

        if (ConfirmationPrompt.IsNeeded(context, yes, "resuming the cluster")
            && !await ConfirmationPrompt.AskAsync(context, stop))
        {
            return ExitCodes.Rejected;
        }

        var confirmed = held.NodesClock + context.Environment.Time.GetElapsedTime(shownAt).ToDuration();
        await context.Cluster.ResumeClusterAsync(new() { Clock = confirmed }, cancellationToken: stop);
        if (!context.Printer.IsJson)
        {
            await context.Environment.Out.WriteLineAsync(held.MaintenancePause is { } pause
                ? $"The cluster's time has resumed. {PlainText.Line(PauseDescriber.OfMaintenance(pause.Note))} "
                    + "To let jobs start, run this command again."
                : "The cluster has resumed.");
        }

        return ExitCodes.Ok;
    }

    private static string Announce(ResumeClusterResponse held)
    {
        var clock = TimeText.Show(held.Clock.ToDateTimeOffset());
        return $"""
            The backup is from {clock}. The nodes' clocks show {TimeText.Show(held.NodesClock.ToDateTimeOffset())}.
              Missing:    everything that was submitted, changed or finished in between.
              Overdue:    {NumberText.Count(held.OverdueJobs, "job")}. They run now, and twice if they ran before.
                          Those past their start deadline expire; 'job reschedule' before resuming keeps them.
              Running:    {NumberText.Count(held.LeasedJobs, "job")}. They may run twice, or finish as UNKNOWN.
              Schedules:  each continues as after an outage, according to its misfire policy.
              Tokens:     those that were revoked in between are valid again. Check 'schedctl token list'.
            Resume only if no majority of the old cluster is running, or all jobs will run in both.
            """;
    }
}
