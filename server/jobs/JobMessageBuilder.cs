using Grpc.Core;
using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;
using Sched.Wire.Format;

namespace Sched.Server.Jobs;

/// <summary>Builds a job's API message from its record, its state in the engine, and its attempts.</summary>
internal sealed class JobMessageBuilder(Replica node)
{
    private const int MaxAttemptsInHistory = 16;

    private readonly JobWaitReason _waitReasonExplainer = new(node);
    private readonly JobOriginReader _originReader = new(node);
    private readonly WaitReader _waitReader = new(node);
    private readonly FamilyReader _familyReader = new(node);

    /// <summary>Returns null if the job is missing or not visible to the caller.</summary>
    public async Task<Job?> BuildIfVisibleAsync(JobRecord job, JobMapper mapper, ServerCallContext context)
    {
        var caller = Caller.FromContext(context);
        if (await BuildMessageWithWaitsAsync(job, mapper, caller) is not { } message)
        {
            return null;
        }

        ResponseRedaction.DisableForJobOwner(context, in job);
        if (message.HasChildren)
        {
            await _familyReader.AddGroupsAsync(message, job.Seq, caller, async child =>
                (await BuildMessageWithWaitsAsync(await node.RecordReader.ReadJobAsync(child), mapper, caller))
                ?.WaitReason ?? "");
        }

        return message;
    }

    /// <summary>
    /// A finished job as clients see it. Hides a payload that the engine has dropped, even if this node's store still
    /// has it. A job that an undo can restore has the due time that it would get back.
    /// </summary>
    public static Job MapFinishedJob(
        Replica node, JobMapper mapper, JobRecord job, string queue, in OutcomeRecord outcome)
    {
        var state = outcome.State;
        var (hasPayload, dueMs, isUndoable) = node.Host.Read(engine => (
            engine.History.MustKeepJobRecord(job.Seq),
            engine.BulkOperations.FindUndoableDueMs(job.Seq),
            IsUndoable(engine, job.Seq, state)));
        var shown = hasPayload ? job : job with { Spec = job.Spec with { Body = JobBody.Kept(job.Spec.Body) } };
        var message = mapper.MapFinishedJob(in shown, queue, in outcome);
        message.DueAt = Times.ToTimestamp(mapper.EpochUnixMs, dueMs ?? job.DueMs);
        message.Undoable = isUndoable;
        return message;
    }

    /// <summary>Whether an unfinished job has submitted children.</summary>
    public static bool HasChildren(Replica node, long seq) =>
        node.Host.Read(engine => engine.SavedStates.Find(seq)) is { HasChildren: true };

    /// <summary>The name of a session's worker; empty if it is no longer known.</summary>
    public static async Task<string> GetWorkerNameAsync(Replica node, uint session) =>
        (await FindWorkerAsync(node, session)).Name;

    /// <summary>The name and the version of a session's worker; empty if they are no longer known.</summary>
    public static async Task<(string Name, string Version)> FindWorkerAsync(Replica node, uint session)
    {
        if (session == 0)
        {
            return ("", "");
        }

        if (node.Host.Read(engine => engine.Sessions.Find(session)) is { } live)
        {
            return (live.WorkerName, live.WorkerVersion);
        }

        var ended = await node.RecordReader.ReadSessionAsync(session);
        return (ended.WorkerName ?? "", ended.WorkerVersion ?? "");
    }

    /// <summary>When the job's last attempt would start if every attempt failed immediately.</summary>
    public static long EstimateFinalAttemptAtMs(JobEngine engine, long seq, in RunView run, RunPolicy policy)
    {
        var untilMs = Math.Max(run.DueMs, engine.Clock.NowMs);
        var next = run.State == RunState.Leased ? run.Attempts : run.Attempts + 1;
        for (var attempt = next; attempt < policy.EffectiveMaxAttempts; attempt++)
        {
            var delayMs = RunBackoff.ComputeDelayMs(engine.HashKey, seq, attempt, policy);
            if (engine.Schedules.IsRetryTooLate(seq, policy, untilMs, delayMs))
            {
                break;
            }

            untilMs += delayMs;
        }

        return policy.MaxAgeMs == 0
            ? untilMs
            : Math.Min(untilMs, engine.Waits.GetAgeStartMs(seq, run.FirstDueMs) + policy.MaxAgeMs);
    }

    private async Task<Job?> BuildMessageWithWaitsAsync(JobRecord job, JobMapper mapper, Caller caller)
    {
        var message = job.Seq > 0 && caller.CanSeeJob(in job) ? await BuildJobMessageAsync(job, mapper) : null;
        if (message is not null)
        {
            await _waitReader.AddWaitDetailsAsync(message, job.Seq, caller, mapper.EpochUnixMs);
        }

        return message;
    }

    private async Task<Job?> BuildJobMessageAsync(JobRecord job, JobMapper mapper)
    {
        // Read the engine first, then the store. This cannot miss a job that finishes in between, because its outcome
        // is stored before it is removed from the engine.
        var run = node.Host.Read(engine => engine.Runs.GetView(job));
        if (run.State != RunState.None)
        {
            var live = await BuildUnfinishedMessageAsync(job, run, mapper);
            _originReader.AddOriginDetails(live, in job, run.QueueNumber);
            return live;
        }

        var outcome = await node.RecordReader.ReadOutcomeAsync(job.Seq);
        var (isRetained, holdsId, batch) = node.Host.Read(engine => (
            engine.History.IsRetained(outcome) || IsUndoable(engine, outcome.Seq, outcome.State),
            engine.History.MustKeepFinishedJob(outcome),
            engine.Batches.GetBatchNameOfRun(outcome.Seq)));
        if (!isRetained)
        {
            // A submission with this ID would be a duplicate, so the job must not be reported as missing.
            return holdsId ? mapper.MapJobPastRetention(in job, in outcome, batch) : null;
        }

        var message = MapFinishedJob(node, mapper, job, GetQueueName(outcome.QueueId), outcome);
        if (message.ResultTruncated)
        {
            (message.Result, message.ResultTruncated) =
                StoredResult.Decode(await node.RecordReader.ReadResultAsync(outcome));
        }

        (message.Worker, message.WorkerVersion) = await FindWorkerAsync(node, outcome.Session);
        _originReader.AddOriginDetails(message, in job, outcome.QueueId);
        message.FollowedBy = _originReader.GetFollowUpId(in job, in outcome);
        if (outcome.ReplacedBySeq > 0)
        {
            message.ReplacedBy = await ReadJobIdAsync(outcome.ReplacedBySeq);
            message.Error = $"Replaced by {FormatJobReference(message.ReplacedBy)}, which has the same unique key.";
        }

        if (!outcome.IsDeleted)
        {
            await AddAttemptHistoryAsync(message, outcome.LastAttemptToken, mapper);
        }

        return message;
    }

    private async Task<Job> BuildUnfinishedMessageAsync(JobRecord job, RunView run, JobMapper mapper)
    {
        var message = mapper.MapUnfinishedJob(job, GetQueueName(run.QueueNumber), run);
        message.Prefetched = PrefetchedJobs.IsPrefetched(node, in run);
        message.HasChildren = HasChildren(node, job.Seq);
        await AddAttemptHistoryAsync(message, run.LastAttemptToken, mapper);
        message.Error = message.History.FirstOrDefault(static it => it.Outcome != V1.AttemptOutcome.Released)?.Error
            ?? "";
        var (rules, finalAttemptMs) = node.Host.Read(engine =>
        {
            var policy = engine.Queues.GetEffectivePolicy(job, run.QueueNumber);
            return (policy, EstimateFinalAttemptAtMs(engine, job.Seq, run, policy));
        });
        message.RunTimeout = PolicyMapper.ToRunTimeoutDuration(rules.RunTimeoutMs);
        message.LastAttemptAt = message.DueAt is null ? null : Times.ToTimestamp(mapper.EpochUnixMs, finalAttemptMs);
        (message.Worker, message.WorkerVersion) = await FindWorkerAsync(
            node, run.State == RunState.Leased ? run.SessionNumber : 0);
        var blocker = run.State == RunState.Ready
            ? node.Host.Read(engine => engine.Backlogs.GetRunBlocker(job.Seq, run.QueueNumber))
            : default;
        if (run.State != RunState.Leased)
        {
            var key = message.Spec.Key;
            message.Pauses.Add(node.Host.Read(engine => PauseMapper.ListPauses(engine, run.QueueNumber, key)));
            message.HeldByOverride = run.State == RunState.Ready && key.Length > 0
                && node.Host.Read(engine => engine.Keys.IsHeldByOverride(run.QueueNumber, key));
        }

        message.Behind = blocker.BlockingRunSeq > 0 ? await ReadJobIdAsync(blocker.BlockingRunSeq) : "";
        message.WaitReason = run.BlockedByRunSeq > 0
            ? $"It is waiting for {FormatJobReference(await ReadJobIdAsync(run.BlockedByRunSeq))}, "
                + "which has the same unique key, to finish."
            : blocker.Reason == BlockReason.KeyBlocked
                ? $"Its key is blocked by {FormatJobReference(message.Behind)}, which is dead or unknown. "
                    + "Requeue or cancel it."
            : blocker.Reason == BlockReason.KeyOrder
                ? $"It is behind {FormatJobReference(message.Behind)}, which has the same key."
            : _waitReasonExplainer.Explain(message, job.Seq, in run, rules, mapper.EpochUnixMs);
        message.Progress = JobMapper.ToMessage(
            node.Runtime.Workers.GetLeaseProgress(run.SessionNumber, run.LeaseToken), mapper.EpochUnixMs);
        return message;
    }

    private async Task AddAttemptHistoryAsync(Job message, FencingToken token, JobMapper mapper)
    {
        await foreach (var attempt in node.RecordReader.ReadAttemptsAsync(token, MaxAttemptsInHistory))
        {
            message.History.Add(mapper.ToMessage(attempt, await GetWorkerNameAsync(node, attempt.Session)));
        }
    }

    private string GetQueueName(uint queue) => node.Host.Read(engine => engine.Queues.GetView(queue).Name);

    private async Task<string> ReadJobIdAsync(long seq) =>
        await node.RecordReader.ReadJobsAsync([seq]) is [{ Seq: > 0 } job] ? job.FormatId() : "";

    // Includes a job that an undo has restored since its outcome was read, so that it never seems cancelled for good.
    private static bool IsUndoable(JobEngine engine, long seq, RunState state) =>
        state == RunState.Cancelled
        && (engine.BulkOperations.FindUndoableDueMs(seq) is not null || engine.Runs.IsLive(seq));

    private static string FormatJobReference(string id) => id.Length == 0 ? "another job" : $"job '{id}'";
}
