using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;

namespace Sched.Server.Jobs;

/// <summary>Reads a job's saved state, what it waits for, and what waits for it. Use it after a read barrier.</summary>
internal sealed class WaitReader(Replica node)
{
    private const int MaxWaitersListed = 100;
    private const int MaxResultBytesPerResponse = 8 << 20;

    /// <summary>Adds these details to a job. Omits the jobs and batches that the caller cannot see.</summary>
    public async Task AddWaitDetailsAsync(Job message, long seq, Caller caller, long epochUnixMs)
    {
        var (saved, wait) = node.Host.Read(engine => (engine.SavedStates.Find(seq), FindCurrentWait(engine, seq)));
        message.AwaitedBy.Add(await ListWaiterIdsAsync(new WaitTarget(seq, IsBatch: false), caller));
        if (saved is { HasState: true } or { HasSignals: true } && !message.Deleted)
        {
            await new StepReader(node, saved).AddDetailsAsync(message);
        }

        if (wait is null || message.State != JobState.Scheduled)
        {
            return;
        }

        var ids = await ReadVisibleIdsAsync(wait.Targets.Select(static each => each.Target.Seq), caller);
        message.WaitsFor.Add(wait.Targets
            .Where(each => ids[each.Target.Seq].Length > 0 || (each.Target.IsBatch && !caller.IsLimitedToOwnJobs))
            .Select(each => ToMessage(each, ids[each.Target.Seq])));
        if (node.Runtime.IsLeading)
        {
            message.WaitReason = TargetWaitReason.Explain(
                message, wait, new RelativeTimes(epochUnixMs, node.Runtime.NowMs));
        }
    }

    /// <summary>Returns the IDs of the first jobs that wait for a target and that the caller can see.</summary>
    public async Task<string[]> ListWaiterIdsAsync(WaitTarget target, Caller caller)
    {
        var seqs = node.Host.Read(engine => engine.Waits.ListWaiters(target, MaxWaitersListed));
        if (seqs.Count == 0)
        {
            return [];
        }

        var ids = await ReadVisibleIdsAsync(seqs, caller);
        return [.. seqs.Select(seq => ids[seq]).Where(static id => id.Length > 0)];
    }

    /// <summary>Returns the outcomes that a leased job has waited for; null if the lease has ended.</summary>
    public async Task<ListAwaitedResponse?> ListAwaitedAsync(LeaseHandle lease)
    {
        var (isLeased, dependencies, suspension) = node.Host.Read(engine => (
            lease.FindRun(engine) is not null,
            engine.Waits.FindDependencies(lease.JobSeq), engine.Waits.FindSuspension(lease.JobSeq)));
        if (!isLeased)
        {
            return null;
        }

        var response = new ListAwaitedResponse { TimedOut = suspension is { HasTimedOut: true } };
        var targets = await ReadOutcomesAsync([.. dependencies?.Targets ?? [], .. suspension?.Targets ?? []]);
        response.Dependencies.Add(targets.Take(dependencies?.Targets.Length ?? 0));
        response.Targets.Add(targets.Skip(response.Dependencies.Count));
        return response;
    }

    private static WaitView? FindCurrentWait(JobEngine engine, long seq) =>
        engine.Waits.FindSuspension(seq) is { HasEnded: false } suspension ? suspension
        : engine.Waits.FindDependencies(seq) is { HasEnded: false } dependencies ? dependencies
        : null;

    private static AwaitedTarget ToMessage(TargetView view, string id) => new()
    {
        Job = view.Target.IsBatch ? "" : id,
        Batch = view.BatchName,
        Status = (V1.TargetStatus)view.Status,
    };

    private Task<Dictionary<long, string>> ReadVisibleIdsAsync(IEnumerable<long> seqs, Caller caller) =>
        node.RecordReader.SelectJobsAsync(seqs, job => job.Seq > 0 && caller.CanSeeJob(in job) ? job.FormatId() : "");

    private async Task<List<AwaitedTarget>> ReadOutcomesAsync(TargetView[] views)
    {
        var targets = new List<AwaitedTarget>(views.Length);
        foreach (var chunk in views.Chunk(Storage.StoreReaders.MaxReaders))
        {
            var hasRoom = targets.Sum(static each => each.Result.Length) < MaxResultBytesPerResponse;
            targets.AddRange(await Task.WhenAll(chunk.Select(view => ReadOutcomeAsync(view, hasRoom))));
        }

        return targets;
    }

    // The records are pinned, so retention does not apply. The status is frozen, but the job may have run again since.
    private async Task<AwaitedTarget> ReadOutcomeAsync(TargetView view, bool isResultWhole)
    {
        if (view.Target.IsBatch)
        {
            return ToMessage(view, "");
        }

        var target = ToMessage(view, (await node.RecordReader.ReadJobAsync(view.Target.Seq)).FormatId());
        var outcome = await node.RecordReader.ReadOutcomeAsync(view.Target.Seq);
        target.ResultDeleted = outcome.IsDeleted && view.Status == Engine.TargetStatus.Succeeded;
        if (outcome.Seq == 0 || outcome.IsDeleted || view.Status == Engine.TargetStatus.Pending)
        {
            return target;
        }

        if (outcome.State != RunState.Succeeded)
        {
            target.Error = JobMapper.GetOutcomeText(in outcome);
        }
        else if (view.Status == Engine.TargetStatus.Succeeded)
        {
            (target.Result, target.ResultTruncated) = StoredResult.Decode(
                isResultWhole ? await node.RecordReader.ReadResultAsync(outcome) : outcome.ResultOrError);
        }

        return target;
    }
}
