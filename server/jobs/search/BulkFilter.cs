using Sched.Engine;
using Sched.Engine.Applier;
using Sched.V1;

namespace Sched.Server.Jobs;

/// <summary>The filter of a bulk operation.</summary>
internal static class BulkFilter
{
    /// <summary>Returns the canonical form of a filter, so that equal filters serialize to the same bytes.</summary>
    public static JobFilter ToJobFilter(BulkKind kind, JobFilter? requested)
    {
        ApiErrors.ThrowIf(JobCondition.ValidateFilter(requested ?? new JobFilter()));
        var filter = requested?.Clone() ?? new JobFilter();
        var isRequeue = kind is BulkKind.Requeue or BulkKind.StartOver;
        if (!isRequeue && filter.CalculateSize() == 0)
        {
            throw ApiErrors.InvalidField("filter", "it is empty. Specify at least a queue or a state.").ToException();
        }

        filter.Failed |= isRequeue || filter.Blocking;
        JobState[] states = [.. filter.States.Distinct().Order()];
        var labels = filter.Labels.OrderBy(static label => label.Key, StringComparer.Ordinal).ToArray();
        filter.States.Clear();
        filter.States.Add(states);
        filter.Labels.Clear();
        Array.ForEach(labels, label => filter.Labels.Add(label.Key, label.Value));
        return filter;
    }

    /// <summary>The filter of a started operation. If its batch no longer exists, it matches nothing.</summary>
    public static JobFilter ToJobFilter(StartBulkOperation operation, EngineHost host) =>
        operation.Scope.BatchNumber == 0
            ? JobFilter.Parser.ParseFrom(operation.Filter.Span)
            : new JobFilter
            {
                Batch = host.Read(engine => engine.Batches.Find(operation.Scope.BatchNumber))?.Name ?? "/",
            };

    /// <summary>
    /// The filter as clients see it. If its key has since been erased, it shows only that key, because its labels and
    /// search texts may be the key's data.
    /// </summary>
    public static JobFilter Show(BulkView operation, EngineHost host)
    {
        var filter = ToJobFilter(operation.StartCommand, host);
        var isErased = filter.Key.Length > 0
            && host.Read(engine => engine.BulkOperations.ListInNamespace(operation.StartCommand.Namespace))
                .Any(later => later.Number > operation.Number && later.StartCommand.Change.Key == filter.Key);
        return isErased ? new JobFilter { Key = filter.Key } : filter;
    }

    /// <summary>Removes the states that the operation does not apply to. At least one state must remain.</summary>
    public static JobFilter RestrictToChangeableStates(BulkKind kind, JobFilter filter)
    {
        JobState[] waiting = [JobState.Scheduled, JobState.Ready];
        var isCancel = kind is BulkKind.Cancel or BulkKind.UndoableCancel;
        JobState[] states = kind switch
        {
            BulkKind.Move when filter.Blocking => [],
            BulkKind.Requeue or BulkKind.StartOver => [.. waiting, JobState.Dead, JobState.Unknown],
            _ when isCancel && filter.States.Count == 0 && !filter.Failed => [.. waiting, JobState.Leased],
            _ when isCancel => [.. waiting, JobState.Leased, JobState.Dead, JobState.Unknown],
            BulkKind.Move => waiting,

            // Exclude EXPIRED when filtering for failed jobs, because the engine does not count it as a failure.
            _ =>
            [
                .. Enum.GetValues<JobState>().Except(
                    [JobState.Unspecified, JobState.Leased, .. filter.Failed ? [JobState.Expired] : (JobState[])[]]),
            ],
        };
        JobState[] wanted = filter.States.Count == 0 ? states : [.. filter.States.Intersect(states)];
        ApiErrors.ThrowIf(wanted.Length == 0
            ? ApiErrors.InvalidField("filter.states", "this operation does not apply to jobs in these states.")
            : null);

        // A delete or a move cannot change a leased job, but counts it as rejected.
        if (kind is BulkKind.Delete or BulkKind.Move && !filter.Failed
            && (filter.States.Count == 0 || filter.States.Contains(JobState.Leased)))
        {
            wanted = [.. wanted, JobState.Leased];
        }

        var narrow = filter.Clone();
        narrow.States.Clear();
        narrow.States.Add(wanted);
        return narrow;
    }
}
