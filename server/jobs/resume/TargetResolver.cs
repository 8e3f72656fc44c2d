using Sched.Engine;
using Sched.Server.Membership;
using Sched.Server.Storage;

namespace Sched.Server.Jobs;

/// <summary>
/// Turns the names in one request into the engine's sequence numbers. Use it after a read barrier. A target that is
/// missing, or whose result the caller may not read, gets the number 0. Only the engine rejects it, because a repeated
/// request must succeed even if its targets are gone.
/// </summary>
internal sealed class TargetResolver(Replica node, string ns, Caller caller)
{
    private readonly Dictionary<(string Name, bool IsBatch), long> _seqsByName = [];

    /// <summary>Looks up the targets that no earlier call has found.</summary>
    public async Task LookUpAsync(IEnumerable<TargetNames> names)
    {
        var lookup = new JobLookup(node);
        var missing = names.SelectMany(List).Distinct().Where(target => _seqsByName.GetValueOrDefault(target) == 0);
        foreach (var chunk in missing.Chunk(StoreReaders.MaxReaders))
        {
            // One request can name 100,000 targets.
            await caller.Seat.ResumeAsync();
            var seqs = await Task.WhenAll(chunk.Select(
                target => target.IsBatch ? FindBatchAsync(target.Name) : FindJobAsync(lookup, target.Name)));
            foreach (var (target, seq) in chunk.Zip(seqs))
            {
                _seqsByName[target] = seq;
            }
        }
    }

    /// <summary>Returns the targets as <see cref="LookUpAsync"/> found them: the jobs, then the batches.</summary>
    public WaitTarget[] GetTargets(TargetNames names) =>
        [.. List(names).Select(target => new WaitTarget(_seqsByName.GetValueOrDefault(target), target.IsBatch))];

    /// <summary>Adds the dependencies of a dependent.</summary>
    /// <param name="job">The validated request, whose dependencies have been looked up.</param>
    /// <param name="converted">The same job in the engine's form.</param>
    /// <param name="rejectedId">The ID of a dependency that counts as missing; null for none.</param>
    public NewJob Resolve(V1.JobSpec job, NewJob converted, string? rejectedId)
    {
        if (TargetNames.FromJob(job) is not { } names)
        {
            return converted;
        }

        var targets = GetTargets(names);
        if (rejectedId is not null)
        {
            targets[job.After.Jobs.IndexOf(rejectedId)] = new WaitTarget(0, IsBatch: false);
        }

        return converted with { Dependencies = new(targets, (WaitKind)ResumeRequests.GetFailurePolicy(job.After)) };
    }

    /// <summary>Returns an error that names the target which caused a rejection; null for any other result.</summary>
    public async Task<ApiError?> ExplainAsync(ResultCode code, TargetNames? names)
    {
        if (names is null || code is not (ResultCode.TargetNotFound or ResultCode.BatchOpen))
        {
            return null;
        }

        foreach (var target in List(names))
        {
            var seq = _seqsByName.GetValueOrDefault(target);
            if (code == ResultCode.BatchOpen ? target.IsBatch && IsOpen(seq) : !await ExistsAsync(seq, target.IsBatch))
            {
                return CreateError(code, target);
            }
        }

        // The target has changed since the rejection. The batches come last.
        return CreateError(code, List(names).Last());
    }

    private static IEnumerable<(string Name, bool IsBatch)> List(TargetNames names) =>
        names.Jobs.Select(static id => (id, false)).Concat(names.Batches.Select(static name => (name, true)));

    private static ApiError? CreateError(ResultCode code, (string Name, bool IsBatch) target) =>
        code == ResultCode.TargetNotFound && target.IsBatch
            ? ApiErrors.BatchNotFound(target.Name)
            : ResumeErrors.FromResultCode(code, target.Name);

    private async Task<long> FindJobAsync(JobLookup lookup, string id) =>
        GetSeqIfReadable(await lookup.FindAndVerifyRecordAsync(ns, id));

    // A batch's record has the owner, like a job's.
    private async Task<long> FindBatchAsync(string name) =>
        node.Host.Read(engine => engine.Batches.Find(RequestDefaults.GetNamespaceId(engine, ns), name)) is not { } batch
            ? 0
            : caller.HasOperateRole(ns) ? batch.Number
            : GetSeqIfReadable(await node.RecordReader.ReadJobAsync(batch.Number));

    private long GetSeqIfReadable(JobRecord job) =>
        job.Seq > 0 && (caller.HasOperateRole(ns) || caller.IsOwner(in job)) ? job.Seq : 0;

    private bool IsOpen(long batch) =>
        node.Host.Read(engine => engine.Batches.Find(batch)) is { Stage: BatchStage.Open };

    private async Task<bool> ExistsAsync(long seq, bool isBatch)
    {
        if (seq == 0 || isBatch)
        {
            return seq > 0 && node.Host.Read(engine => engine.Batches.Find(seq)) is not null;
        }

        var outcome = await node.RecordReader.ReadOutcomeAsync(seq);
        return node.Host.Read(
            engine => engine.Runs.IsLive(seq) || outcome.Seq == 0 || engine.History.MustKeepFinishedJob(outcome));
    }
}
