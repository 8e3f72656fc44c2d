using System.CommandLine;
using Google.Protobuf.WellKnownTypes;
using Sched.V1;

namespace Sched.Cli.Cluster;

/// <summary><c>cluster accept-time</c>: sets cluster time to the nodes' clocks after a clock jump.</summary>
internal static class AcceptTimeCommand
{
    // If cluster time is ahead of the nodes' clocks by less than this, it is slowed down until they catch up instead of
    // being set back.
    private static readonly TimeSpan MinRewind = TimeSpan.FromMinutes(10);

    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var yes = ConfirmationPrompt.NewYes();
        var accept = new Command(
            "accept-time",
            "Sets the cluster time to the node clocks after a clock jump that the cluster did not accept.")
        {
            yes,
        };
        accept.SetAction(globals, environment, (context, _, stop) => RunAsync(context, yes, stop));
        return accept;
    }

    private static async Task<int> RunAsync(CommandContext context, Option<bool> yes, CancellationToken stop)
    {
        var asks = ConfirmationPrompt.IsNeeded(context, yes, "the new time");
        var shown = await context.CallAsync(context.Cluster.AcceptTimeAsync(new(), cancellationToken: stop));
        var shownAt = context.Environment.Time.GetTimestamp();
        if (asks || !context.Printer.IsJson)
        {
            await context.Environment.Error.WriteLineAsync(Announce(shown));
        }

        if (asks && !await ConfirmationPrompt.AskAsync(context, stop))
        {
            return ExitCodes.Rejected;
        }

        // Send the time that the user confirmed, plus the time spent at the prompt. The cluster rejects the request if
        // the nodes' clocks have jumped again in the meantime.
        var confirmed = shown.NodesClock + context.Environment.Time.GetElapsedTime(shownAt).ToDuration();
        var set = await context.CallAsync(
            context.Cluster.AcceptTimeAsync(new() { Clock = confirmed }, cancellationToken: stop));
        context.Printer.Result(set, ("time", TimeText.Show(set.Clock.ToDateTimeOffset())));
        return ExitCodes.Ok;
    }

    private static string Announce(AcceptTimeResponse time)
    {
        var (clock, nodesClock) = (time.Clock.ToDateTimeOffset(), time.NodesClock.ToDateTimeOffset());
        var ahead = nodesClock - clock;
        var times = $"The cluster's time is {TimeText.Show(clock)}. The nodes' clocks agree on "
            + $"{TimeText.Show(nodesClock)}";
        return ahead > TimeSpan.Zero
            ? $"{times}, which is {TimeText.Show(ahead)} later. {NumberText.Count(time.DueJobs, "job")} will become "
                + "due immediately."
            : ahead < -MinRewind
            ? $"{times}, which is {TimeText.Show(-ahead)} earlier. Jobs with a fixed due time will wait longer. "
                + $"Since then {NumberText.Count(time.FinishedJobs, "job")} finished, which cannot be undone."
            : $"{times}. Cluster time runs at half speed until they match, so no change is needed.";
    }
}
