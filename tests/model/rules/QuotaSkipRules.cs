using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// Rules for the runs that quotas skip during one time advance. The order of schedules that fire together is not
/// specified, but decides which of them reaches the limit. The model therefore follows the engine's choice, and checks
/// that the namespace's usage allowed it at some point of the advance.
/// </summary>
internal sealed class QuotaSkipRules(ModelState state, Func<long, ScheduleView?> findSchedule)
{
    private readonly HashSet<(string Namespace, bool IsSkipped)> _chosen = [];
    private readonly HashSet<(string Namespace, bool IsSkipped)> _allowed = [];

    public bool IsSkipped(ModelSchedule schedule, ModelOccurrence occurrence)
    {
        var isSkipped = Observe(schedule.Namespace);
        if (findSchedule(schedule.Seq) is { } view)
        {
            isSkipped = view.CountsByOutcome.ElementAtOrDefault((int)ScheduleOutcome.SkippedQuota) > schedule.QuotaSkips
                && view.RecentRuns.All(line => line.RunSeq != occurrence.Run.Seq)
                && view.RecentRuns.Any(line => line.Outcome == ScheduleOutcome.SkippedQuota
                    && line.FirstFireTimeMs <= occurrence.FireTimeMs && occurrence.FireTimeMs <= line.LastFireTimeMs);
        }

        _chosen.Add((schedule.Namespace, isSkipped));
        return isSkipped;
    }

    public void Check()
    {
        foreach (var choice in _chosen)
        {
            Observe(choice.Namespace);
            if (!_allowed.Contains(choice))
            {
                throw new ModelMismatchException(
                    $"A run in '{choice.Namespace}' was {(choice.IsSkipped ? "" : "not ")}skipped for a quota.");
            }
        }
    }

    private bool Observe(string space)
    {
        var skips = state.Namespaces[space].SkipsRuns(state);
        _allowed.Add((space, skips));
        return skips;
    }
}
