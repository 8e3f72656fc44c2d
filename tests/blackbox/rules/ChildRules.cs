using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>The children that exist, and the outcomes that their parent receives.</summary>
internal static class ChildRules
{
    private const int MaxRetainedPayloadBytes = 1_024;

    // Some clients report times in whole milliseconds.
    private static readonly TimeSpan Resolution = TimeSpan.FromMilliseconds(1);

    public static IEnumerable<Finding> CreatedOnce(Observations seen)
    {
        var repeated =
            from parent in seen.Jobs
            from same in parent.Children.GroupBy(static child => child.Origin)
            where same.Count() > 1 + parent.StartOvers.Count()
            select new Finding($"The child {same.Key} was created twice.", [parent, .. same]);

        // A deleted job no longer shows its content.
        var different =
            from parent in seen.Jobs
            from child in parent.Children
            where child.Final is not { Deleted: true }
            let difference = !IsInScript(child) ? "a payload that is not in the script of"
                : child.Key != parent.Key ? "another key than"
                : parent.Final is { Deleted: false } final && child.Spec.Priority != final.Spec.Priority
                    ? "another priority than"
                : null
            where difference is not null
            select new Finding($"The child {child.Id} has {difference} {parent.Id}.", parent, child);
        return repeated.Concat(different);
    }

    public static IEnumerable<Finding> Outcomes(Observations seen) =>
        from parent in seen.Jobs
        from stage in parent.Stages.Index()
        where stage.Item.Children is not null
        from call in parent.CallsOf(stage.Index)
        where call.Stage.IsFinished
        let problem = !AreExplained(parent, stage.Index, call.Run, call.Stage) ? "are not those of its children"
            : HaveChanged(parent, stage.Index, call.Run, call.Stage) ? "differ from those of an earlier lease"
            : null
        where problem is not null
        select new Finding(
            $"The outcomes of {Stage.NameOf(stage.Index)} in the lease {call.Run.Token} of {parent.Id} {problem}.",
            [parent, .. parent.Children]);

    // The final reads are consistent with each other, because the cluster is at rest.
    public static IEnumerable<Finding> Cascade(Observations seen)
    {
        var left =
            from parent in seen.Jobs
            from same in parent.Children.Where(CanRunAgain).GroupBy(static child => child.Origin)
            where same.Count() > (parent.Final?.State == JobState.Cancelled ? 0 : 1)
            select new Finding($"The child {same.Key} was not cancelled.", [parent, .. same]);
        var created =
            from job in seen.Jobs
            where job.Children.Count > 0
            from ancestor in job.Ancestors.TakeWhile(static each => each.Final?.State != JobState.Succeeded)
            where ancestor.Cancels.Any(cancel => cancel.State == JobState.Cancelled
                && job.Runs.TrueForAll(run => run.Start > cancel.Confirmed))
            select new Finding($"{job.Id} submitted children after {ancestor.Id} was cancelled.", ancestor, job);
        return left.Concat(created);
    }

    private static bool CanRunAgain(JobHistory job) =>
        (job.IsUnfinished || job.IsFailed) && job.FinalRead == job.Reads[^1];

    private static bool IsInScript(JobHistory child) => child.Script?.ToPayload() is { } payload
        && (child.Spec.Payload.IsEmpty
            ? payload.Length > MaxRetainedPayloadBytes
            : Script.Parse(child.Spec.Payload.Span).ToPayload() == payload);

    private static bool AreExplained(JobHistory parent, int stage, HandlerRun run, StageRun call)
    {
        var children = parent.Children.Where(child => child.Origin!.Group == Stage.NameOf(stage))
            .ToLookup(static child => child.Origin!.Index);
        var indexes = Enumerable.Range(0, parent.Stages[stage].Children!.Length).ToList();
        return call.Values is { } results
            ? results.Length == indexes.Count && indexes.All(i => children[i].Any(child => Has(child, results[i])))
            : indexes.All(i => children[i].Any(child => MayHaveFinishedBy(child, run.End)))
                && indexes.Any(i => children[i].Any(child => Has(child, 0)));

        bool Has(JobHistory child, long result) => result == 0
            ? MayHaveFinishedBy(child, run.End) && (child.MayHaveDied || child.Final!.State == JobState.Cancelled)
            : child.Final!.State == JobState.Succeeded && child.Final.FencingToken == result
                && child.Runs.Exists(each => each.Token == result && each.End - Resolution < run.End);
    }

    // A parent that lost its lease before it could wait may be running again while its children finish.
    private static bool MayHaveFinishedBy(JobHistory child, DateTimeOffset time) => child.MayHaveBeenRevived
        || !(child.IsUnfinished || child.Runs.Exists(run => child.WasHeldBy(run) && time < run.End - Resolution));

    private static bool HaveChanged(JobHistory parent, int stage, HandlerRun run, StageRun call) =>
        !parent.MayHaveStartedOverBefore(run) && parent.CallsOf(stage).Any(earlier =>
            earlier.Run.Token < run.Token && earlier.Stage.IsFinished && !Agree(earlier.Stage, call)
            && !MayHaveReopened(parent, stage, earlier.Run, run));

    private static bool Agree(StageRun one, StageRun other) => one.Values is null || other.Values is null
        ? (one.Values ?? other.Values)?.Contains(0) != false
        : one.Values.SequenceEqual(other.Values);

    // A parent that has finished a later stage has moved past the group.
    private static bool MayHaveReopened(JobHistory parent, int stage, HandlerRun earlier, HandlerRun later) =>
        parent.Requeues.Any(change => change.Start < later.Start) && parent.CallsOf(stage).Any(failure =>
            (failure.Stage.HasFailedChild || failure.Stage.Values?.Contains(0) == true)
            && earlier.Token <= failure.Run.Token && failure.Run.Token < later.Token
            && !parent.CallsOf(stage + 1).Any(next => next.Stage.IsFinished && next.Run.Token <= failure.Run.Token));
}
