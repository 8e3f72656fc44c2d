using Sched.Engine;
using Sched.Leader;
using Sched.Server.Membership;

namespace Sched.Server.Jobs;

/// <summary>Finds the next jobs for a bulk operation.</summary>
internal sealed class BulkSearch(Replica node) : IBulkStepSource
{
    /// <summary>
    /// The maximum total size of the jobs in one step. It is limited because the engine is blocked while it reads their
    /// records.
    /// </summary>
    public const int MaxBytesPerStep = 4 << 20;

    /// <summary>A sweep can exceed <see cref="MaxBytesPerStep"/> by this many jobs.</summary>
    public const int JobsPerRead = 32;

    // How often an undo waits at corrupt records before it starts to skip their jobs.
    private const int MaxCorruptionWaits = 30;

    private static readonly TimeSpan CorruptionWait = TimeSpan.FromSeconds(1);

    // The search time limit once a step has found jobs. If nothing matches within StepTimeLimit, an empty step is
    // proposed to persist the cursor.
    private static readonly TimeSpan TimeLimitAfterFirstMatch = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan StepTimeLimit = TimeSpan.FromSeconds(1);

    private Dictionary<long, int> _corruptionWaitsByUndo = [];

    /// <summary>It is below the engine's limit, so that a step does not noticeably delay other work.</summary>
    public int MaxJobsPerStep { get; init; } = 256;

    public Task<BulkStep> NextAsync(BulkView change) =>
        change.StartCommand.Change.Kind == BulkKind.Undo ? ListUndoStepAsync(change)
        : change.StartCommand.Change.Kind == BulkKind.Erase ? new ErasureSteps(node, change, MaxJobsPerStep).NextAsync()
        : change.IsSweeping ? ListSweepStepAsync(change)
        : SearchAsync(change);

    /// <summary>Whether a search that began at this timestamp may continue in the same step.</summary>
    public static bool HasTimeLeft(TimeProvider time, long startedAt, bool hasMatches) =>
        time.GetElapsedTime(startedAt) < (hasMatches ? TimeLimitAfterFirstMatch : StepTimeLimit);

    // The records are read here, so that the step can leave out those that are corrupt, which would stop the nodes.
    private async Task<BulkStep> ListSweepStepAsync(BulkView change)
    {
        var (runs, bytes, lastSeq) = (new List<long>(), 0, 0L);
        foreach (var seqs in node.Host.Read(engine => engine.BulkOperations.ListMarked(
                change.StartCommand.Namespace, change.StartCommand.Id, MaxJobsPerStep))
            .Chunk(JobsPerRead).TakeWhile(_ => bytes < MaxBytesPerStep))
        {
            var finished = node.Host.Read(engine => Array.FindAll(seqs, seq => !engine.Runs.IsLive(seq)));
            var outcomes = finished.Length == 0 ? [] : await node.RecordReader.ReadOutcomesAsync(finished);
            var unread = finished.Except(outcomes.Select(static outcome => outcome.Seq)).ToHashSet();
            foreach (var job in (await node.RecordReader.ReadJobsAsync(seqs))
                .Where(job => job.Seq > 0 && !unread.Contains(job.Seq)))
            {
                runs.Add(job.Seq);
                bytes += job.Spec.Body.Length;
            }

            lastSeq = seqs[^1];
        }

        return BulkStep.Sweep(change.Number, change.AppliedStepCount + 1, [.. runs], lastSeq);
    }

    // The engine knows the jobs. Their records are read here, so that a corrupt record cannot stop the nodes.
    private async Task<BulkStep> ListUndoStepAsync(BulkView undo)
    {
        var (start, bytes) = (undo.StartCommand, 0L);
        UndoCandidate[] next =
        [
            .. node.Host.Read(engine => engine.BulkOperations.ListUndoCandidates(
                    start.Namespace, start.Change.CancellationId, MaxJobsPerStep))
                .TakeWhile((job, i) => (bytes += job.Bytes) <= MaxBytesPerStep || i == 0),
        ];
        var jobs = await UndoRecords.ReadUntilCorruptAsync(
            node.RecordReader, node.Host.Read(static engine => engine.HashKey), next);
        if (jobs.Length == 0 && next.Length > 0)
        {
            return await SkipCorruptJobAsync(undo, next[0].Seq);
        }

        var allowedCount = jobs.TakeWhile(
            job => !start.Restrictions.LacksCommandRole || job.Seq == 0 || !ShellJobDetector.HasCommand(job.Spec))
            .Count();
        long[] runs = [.. next.Take(allowedCount).Select(static job => job.Seq)];
        return new BulkStep(undo.Number, undo.AppliedStepCount + 1, runs, default);
    }

    // A skipped job is lost, so first give a healthy node time to take over. The caller retries after an exception.
    private async Task<BulkStep> SkipCorruptJobAsync(BulkView undo, long seq)
    {
        var waitCount = _corruptionWaitsByUndo.GetValueOrDefault(undo.Number);
        if (waitCount == MaxCorruptionWaits)
        {
            return BulkStep.SkipCorruptJob(undo.Number, undo.AppliedStepCount + 1, seq);
        }

        var running = node.Host.Read(static engine => engine.BulkOperations.ListRunning());
        _corruptionWaitsByUndo = running.ToDictionary(
            static each => each.Number, each => _corruptionWaitsByUndo.GetValueOrDefault(each.Number));
        _corruptionWaitsByUndo[undo.Number] = waitCount + 1;
        await Task.Delay(CorruptionWait, node.Time);
        throw new InvalidOperationException(
            $"A record of job {seq} is corrupt. The undo skips the job unless a healthy node takes over.");
    }

    private async Task<BulkStep> SearchAsync(BulkView change)
    {
        var kind = change.StartCommand.Change.Kind;
        var filter = BulkFilter.RestrictToChangeableStates(
            kind, BulkFilter.ToJobFilter(change.StartCommand, node.Host));
        if (filter.Batch.Length > 0 && !node.Host.Read(engine =>
            engine.Namespaces.TryGetNumber(change.StartCommand.Namespace, out var ns)
            && engine.Batches.Find(ns, filter.Batch) is not null))
        {
            // The batch has been purged, along with its jobs.
            return new BulkStep(change.Number, change.AppliedStepCount + 1, [], default);
        }

        var condition =
            node.Host.Read(engine => JobCondition.FromFilter(filter, change.StartCommand.Namespace, engine));
        condition.MaxJobSeq = change.LastRunSeqAtStart;
        await FamilySearch.NarrowConditionAsync(node, condition, change.StartCommand.Namespace);

        // Once time has been set back, the lists of failures are no longer ordered by time.
        if (node.Host.Read(static engine => engine.Clock.RewindCount) == 0)
        {
            condition.MaxFailedAtMs = change.StartedAtMs;
        }

        if (BulkStep.FindSeq(change.SearchCursor) is not null)
        {
            return await UndoableSearch.NextAsync(node, change, condition, MaxJobsPerStep);
        }

        if (!SearchCursor.TryRead(change.SearchCursor.Span, out var cursor))
        {
            throw new FormatException($"The cursor of bulk operation '{change.StartCommand.Id}' cannot be read.");
        }

        // Search oldest first, so that requeued jobs run in the order in which they failed.
        var search = new JobSearch(node, condition, cursor, isOldestFirst: true);
        var runs = new List<long>();
        var bytes = 0;
        for (var startedAt = node.Time.GetTimestamp();
            runs.Count < MaxJobsPerStep && bytes < MaxBytesPerStep && search.ResumeCursor is not null
                && HasTimeLeft(node.Time, startedAt, hasMatches: runs.Count > 0);)
        {
            foreach (var job in await search.FindNextMatchesAsync(MaxJobsPerStep - runs.Count))
            {
                runs.Add(job.Job.Seq);
                bytes += job.Job.Spec.Body.Length;
                if (bytes >= MaxBytesPerStep)
                {
                    search.RewindCursorToAfter(in job);
                    break;
                }
            }
        }

        var next = search.ResumeCursor?.ToBytes()
            ?? (node.Host.Read(engine => UndoableSearch.IsNeeded(engine, change, condition))
                ? BulkStep.ToCursor(0)
                : []);
        return new BulkStep(change.Number, change.AppliedStepCount + 1, [.. runs], next);
    }
}
