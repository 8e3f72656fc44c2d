using System.CommandLine;

namespace Sched.Cli.Schedules;

/// <summary>
/// The schedules that <c>apply --prune</c> deletes: they belong to one of the file's sets, but the file no longer lists
/// them.
/// </summary>
/// <param name="All">The schedules to delete, across all namespaces that the file mentions.</param>
/// <param name="Sentence">A message that states how many schedules will be deleted and names them.</param>
/// <param name="IsMany">True if such a large share of the set would be deleted that the file may be incomplete.</param>
internal sealed record PruneCandidates(
    IReadOnlyList<(string Namespace, string Set, V1.AppliedSchedule Schedule)> All, string Sentence, bool IsMany)
{
    private const double ManyShare = 0.2;

    /// <param name="context">The command context.</param>
    /// <param name="manifest">The file.</param>
    /// <param name="missing">Namespaces that the file refers to but that do not exist.</param>
    /// <param name="stop">Stops the search.</param>
    public static async Task<PruneCandidates> FindAsync(
        CommandContext context, Manifest manifest, IReadOnlyList<string> missing, CancellationToken stop)
    {
        var named = manifest.Schedules.ToLookup(static each => each.Namespace, static each => each.Request.Name);
        var gone = new List<(string Namespace, string Set, V1.AppliedSchedule Schedule)>();
        var total = 0;
        var spaces = manifest.Schedules.Select(static schedule => schedule.Namespace).Append(context.Namespace);
        var sets = manifest.Sets.Distinct().ToArray();
        foreach (var (space, set) in spaces.Distinct().Except(missing).SelectMany(_ => sets, ValueTuple.Create))
        {
            var preview = await context.CallAsync(context.Schedules.ApplyScheduleSetAsync(
                new() { Namespace = space, Set = set, Keep = { named[space] }, ValidateOnly = true },
                cancellationToken: stop));
            total += preview.PreviousSize;
            gone.AddRange(preview.Schedules.Select(schedule => (space, set, schedule)));
        }

        var names = ScheduleCommands.FirstOf([.. gone.Select(static each => each.Schedule.Name)]);
        var affected = string.Join("', '", gone.Select(static each => each.Namespace).Distinct());
        return new PruneCandidates(
            gone,
            $"--prune deletes {gone.Count} of the {total} schedules of set '{string.Join("', '", sets)}' in namespace "
                + $"'{affected}': {names}",
            gone.Count > total * ManyShare);
    }

    /// <summary>
    /// Asks the user to confirm the deletion. Without a terminal, only large deletions require <c>--yes</c>, because
    /// files applied from CI have usually been reviewed.
    /// </summary>
    public async Task<bool> MayDeleteAsync(CommandContext context, Option<bool> yes, CancellationToken stop)
    {
        if (All.Count == 0 || !(IsMany || context.Environment.IsInputTerminal)
            || !ConfirmationPrompt.IsNeeded(context, yes, $"that {Sentence}"))
        {
            return true;
        }

        await context.Environment.Error.WriteLineAsync($"{Sentence}.");
        return await ConfirmationPrompt.AskAsync(context, stop);
    }
}
