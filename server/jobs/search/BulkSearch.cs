using Sched.Engine;
using Sched.Leader;
using Sched.Server.Membership;

namespace Sched.Server.Jobs;

/// <summary>Finds the next jobs for a bulk operation.</summary>
internal sealed class BulkSearch(Replica node) : IBulkStepSource
{
    // The maximum number of jobs per step. It is below the engine's limit, so that a step does not noticeably delay
    // submissions and workers.
    private const int RunsPerStep = 256;

    // The maximum total size of the jobs in one step. It is limited because the engine is blocked while it reads their
    // records.
    private const int BytesPerStep = 4 << 20;

    // The search time limit once a step has found jobs. If nothing matches within TimeMax, an empty step is proposed to
    // persist the cursor.
    private static readonly TimeSpan TimeWithJobs = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(1);

    public async Task<BulkStep> NextAsync(BulkView change)
    {
        var kind = change.Command.Change.Kind;
        var filter = BulkFilter.OnlyChangeable(kind, BulkFilter.Of(change.Command, node.Host));
        if (filter.Batch.Length > 0 && !node.Host.Read(engine =>
            engine.Namespaces.TryGet(change.Command.Namespace, out var space)
            && engine.Batches.Find(space, filter.Batch) is not null))
        {
            // The batch has been purged, along with its jobs.
            return new BulkStep(change.Number, change.Steps + 1, [], default);
        }

        var condition = node.Host.Read(engine => JobCondition.Of(filter, change.Command.Namespace, engine));
        (condition.LastSeq, condition.LastMs) = (change.LastSeq, change.StartedMs);
        if (!SearchCursor.TryRead(change.Cursor.Span, out var place))
        {
            throw new FormatException($"The cursor of bulk operation '{change.Command.Id}' cannot be read.");
        }

        // Search oldest first, so that requeued jobs run in the order in which they failed.
        var search = new JobSearch(node, condition, place, isOldestFirst: true);
        var runs = new List<long>();
        var bytes = 0;
        for (var since = node.Time.GetTimestamp();
            runs.Count < RunsPerStep && bytes < BytesPerStep && search.Place is not null
                && node.Time.GetElapsedTime(since) < (runs.Count > 0 ? TimeWithJobs : TimeMax);)
        {
            foreach (var job in await search.NextAsync(RunsPerStep - runs.Count))
            {
                runs.Add(job.Job.Seq);
                bytes += job.Job.Spec.Body.Length;
                if (bytes >= BytesPerStep)
                {
                    search.RevertTo(in job);
                    break;
                }
            }
        }

        return new BulkStep(change.Number, change.Steps + 1, [.. runs], search.Place?.ToBytes() ?? []);
    }
}
