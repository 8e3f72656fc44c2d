using System.Text;
using Grpc.Core;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Server.Membership;
using Sched.V1;
using Sched.Wire.Format;

namespace Sched.Server.Jobs;

/// <summary>
/// Finds jobs by ID in this node's state. Callers wait for a barrier first, so they see all previously acknowledged
/// writes.
/// </summary>
internal sealed class JobLookup(Replica node)
{
    private const int HistoryMax = 16;

    private const int AttemptsPerPage = 100;

    private readonly JobWaitReason _reason = new(node);
    private readonly JobOriginReader _origin = new(node);

    // The error to return for new submissions; null if they are accepted. A development node that is inspecting a
    // backup rejects submissions, because its data directory is temporary.
    private ApiError? Rejection =>
        node.Settings.IsDev && node.Host.Read(static engine => engine.IsPaused)
            ? ApiErrors.PermanentlyPaused()
            : node.Rejection;

    public async Task<Job?> FindAsync(string space, string id, long epochUnixMs, ServerCallContext context)
    {
        var job = await FindRecordAsync(space, id);
        if (job.Seq == 0 || !Caller.Of(context).Sees(in job))
        {
            return null;
        }

        ResponseRedaction.DisableForOwner(context, in job);
        return await DescribeAsync(job, new JobMapper(epochUnixMs, space));
    }

    /// <summary>Returns a page of the job's earlier attempts, newest first; null if there is no such job.</summary>
    /// <param name="space">The job's namespace.</param>
    /// <param name="id">The job's ID.</param>
    /// <param name="after">The last attempt on the previous page; none for the first page.</param>
    /// <param name="epochUnixMs">The cluster's epoch, in Unix milliseconds.</param>
    /// <param name="caller">The caller.</param>
    public async Task<ListAttemptsResponse?> ListAttemptsAsync(
        string space, string id, FencingToken after, long epochUnixMs, Caller caller)
    {
        if (await FindRunAsync(space, id, caller) is not var (job, run, end))
        {
            return null;
        }

        if (end.IsDeleted)
        {
            return new ListAttemptsResponse();
        }

        // Check that the cursor belongs to this job; otherwise it would leak another job's attempts.
        var last = after.IsNone ? default : await node.Readers.ReadAttemptAsync(after);
        var next = after.IsNone ? (run.State == RunState.None ? end.LastAttempt : run.LastAttempt)
            : last.Seq == job.Seq ? last.Previous
            : default;
        var (page, messages) = (new ListAttemptsResponse(), new JobMapper(epochUnixMs, space));
        await foreach (var attempt in node.Readers.ReadAttemptsAsync(next, AttemptsPerPage))
        {
            page.Attempts.Add(messages.Of(attempt, await WorkerNameAsync(node, attempt.Session)));
            page.NextPageToken = attempt.Previous.IsNone || page.Attempts.Count < AttemptsPerPage
                ? ""
                : new SearchCursor(0, attempt.Token.Value).ToToken();
        }

        return page;
    }

    /// <summary>
    /// Finds a lease of the job and whether it is still active. The returned token is FencingToken.None if the job was
    /// never leased or has been deleted. Returns null if the job or the requested lease does not exist.
    /// </summary>
    /// <param name="space">The job's namespace.</param>
    /// <param name="id">The job's ID.</param>
    /// <param name="token">The lease's fencing token; none for the latest lease.</param>
    /// <param name="context">The request.</param>
    public async Task<(FencingToken Token, bool IsRunning)?> FindLeaseAsync(
        string space, string id, FencingToken token, ServerCallContext context)
    {
        if (await FindRunAsync(space, id, Caller.Of(context)) is not var (job, run, end))
        {
            return null;
        }

        ResponseRedaction.DisableForOwner(context, in job);
        if (end.IsDeleted)
        {
            return (FencingToken.None, false);
        }

        var (present, before) = run.State == RunState.None
            ? (end.Token, end.LastAttempt)
            : (run.Token, run.LastAttempt);
        var last = present.Value > before.Value ? present : before;

        // Check that the fencing token belongs to this job; otherwise it would leak another job's output.
        return token.IsNone || token == last ? (last, run.State == RunState.Leased)
            : (await node.Readers.ReadAttemptAsync(token)).Seq == job.Seq ? (token, false)
            : null;
    }

    /// <summary>Finds a job's record. Its sequence number is 0 if there is no such job.</summary>
    public Task<JobRecord> FindRecordAsync(string space, string id)
    {
        var (number, hashKey) = FindNamespace(space);
        return FindRecordAsync(number, hashKey, Encoding.UTF8.GetBytes(id));
    }

    /// <summary>
    /// Like <see cref="FindRecordAsync(string, string)"/>, but also reads the other records needed to modify the job.
    /// Corruption must be caught before proposing the change, because hitting it during apply would stop the node.
    /// </summary>
    /// <exception cref="CorruptRecordException">One of the records is corrupt.</exception>
    public async Task<JobRecord> FindForChangeAsync(string space, string id)
    {
        var (number, hashKey) = FindNamespace(space);
        var job = await FindRecordAsync(number, hashKey, Encoding.UTF8.GetBytes(id));
        if (job.Seq > 0)
        {
            await node.Readers.ReadOutcomeAsync(job.Seq);
            await VerifyUniqueKeyAsync(number, hashKey, job.Spec.Unique);
        }

        return job;
    }

    /// <summary>
    /// Returns an error for each job that must be rejected, and null for the others. A job that already exists is not
    /// rejected for lack of capacity, because a retried submission must get the original response.
    /// </summary>
    public async Task<ApiError?[]> RejectionsAsync(string space, IReadOnlyList<NewJob> jobs, CancellationToken token)
    {
        var rejections = new ApiError?[jobs.Count];
        if (node.Runtime.FailedRequests() is { Count: > 0 } failed)
        {
            for (var i = 0; i < rejections.Length; i++)
            {
                rejections[i] = failed.Contains(RequestFingerprint.Of(space, jobs[i]))
                    ? ApiErrors.RequestSkipped(Encoding.UTF8.GetString(jobs[i].Id.Span))
                    : null;
            }
        }

        for (var i = 0; i < rejections.Length && node.IsStoreCorrupt; i++)
        {
            rejections[i] ??= await CorruptionOfAsync(space, jobs[i]);
        }

        if (Rejection is not { } rejection)
        {
            return rejections;
        }

        await node.Runtime.BarrierAsync(token);
        var (number, hashKey) = FindNamespace(space);
        for (var i = 0; i < rejections.Length; i++)
        {
            rejections[i] ??= await IsTakenAsync(number, hashKey, jobs[i]) ? null : rejection;
        }

        return rejections;
    }

    /// <summary>
    /// Returns an error if a cancel by key must be rejected; otherwise null. While the cluster rejects new work, that
    /// is a cancel that would only add a version.
    /// </summary>
    public async Task<ApiError?> RejectionOfAsync(CancelByKey cancel, CancellationToken token)
    {
        await node.Runtime.BarrierAsync(token);
        var (number, hashKey) = FindNamespace(cancel.Namespace);
        try
        {
            var holder = await VerifyNameAsync(JobIds.UniqueKeyOf(hashKey, number, cancel.Key.Span));
            var isAllowed = cancel.Version == 0 || node.Host.Read(engine => engine.Runs.IsLive(holder)
                || engine.Namespaces.HasKeyVersion(cancel.Namespace, cancel.Key.Span, cancel.Owner));
            return isAllowed ? null : node.Rejection;
        }
        catch (CorruptRecordException error)
        {
            return ApiErrors.RecordCorrupt(error.Message);
        }
    }

    /// <summary>
    /// Returns an error if the batch cannot be opened now; otherwise null. Opening an existing batch is always allowed.
    /// </summary>
    public async Task<ApiError?> RejectionOfBatchAsync(string space, string name, CancellationToken token)
    {
        if (Rejection is not { } rejection)
        {
            return null;
        }

        await node.Runtime.BarrierAsync(token);
        var (number, _) = FindNamespace(space);
        return node.Host.Read(engine => engine.Batches.Find(number, name)) is null ? rejection : null;
    }

    /// <summary>The types of waiting jobs that workers recently rejected as unsupported, grouped by queue.</summary>
    public async Task<ILookup<uint, string>> UnknownTypesAsync()
    {
        var runs = node.Returned.UnsupportedType;
        var jobs = runs.Length == 0 ? [] : await node.Readers.ReadJobsAsync(runs);
        return jobs.Select(job => (Run: node.Host.Read(engine => engine.Runs.ViewOf(job)), job.Spec.Body))
            .Where(static job => job.Run.State is RunState.Scheduled or RunState.Ready)
            .Select(static job => (job.Run.Queue, JobBody.Read(job.Body).Type))
            .Distinct()
            .ToLookup(static known => known.Queue, static known => known.Type);
    }

    /// <summary>
    /// A finished job as clients see it. Hides a payload that the engine has dropped, even if this node's store still
    /// has it.
    /// </summary>
    public static JobRecord Shown(Replica node, in JobRecord job)
    {
        var seq = job.Seq;
        return node.Host.Read(engine => engine.History.NeedsJob(seq))
            ? job
            : job with { Spec = job.Spec with { Body = JobBody.Kept(job.Spec.Body) } };
    }

    /// <summary>The name of a session's worker; empty if it is no longer known.</summary>
    public static async Task<string> WorkerNameAsync(Replica node, uint session) =>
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

        var ended = await node.Readers.ReadSessionAsync(session);
        return (ended.WorkerName ?? "", ended.WorkerVersion ?? "");
    }

    // Returns an error if the submission would read a corrupt record. The check doubles the cost of a submission, so it
    // runs only when the store is known to be corrupt.
    private async Task<ApiError?> CorruptionOfAsync(string space, NewJob job)
    {
        var (number, hashKey) = node.Host.Read(
            engine => (engine.Namespaces.TryGet(space, out var found) ? found : 0, engine.HashKey));
        try
        {
            await VerifyNameAsync(JobIds.KeyOf(hashKey, number, job.Id.Span));
            await VerifyUniqueKeyAsync(number, hashKey, job.Spec.Unique);
            return null;
        }
        catch (CorruptRecordException error)
        {
            return ApiErrors.RecordCorrupt(error.Message);
        }
    }

    private Task VerifyUniqueKeyAsync(uint space, HashKey hashKey, UniqueRule? unique) =>
        unique is { } rule ? VerifyNameAsync(JobIds.UniqueKeyOf(hashKey, space, rule.Key.Span)) : Task.CompletedTask;

    // Returns the sequence number of the job that the name refers to; 0 for none.
    private async Task<long> VerifyNameAsync(NameKey key)
    {
        var seq = (await node.Readers.ReadNameAsync(key)).Seq;
        if (seq > 0)
        {
            await node.Readers.ReadJobAsync(seq);
            await node.Readers.ReadOutcomeAsync(seq);
        }

        return seq;
    }

    private async Task<bool> IsTakenAsync(uint space, HashKey hashKey, NewJob job)
    {
        var name = job.Id.IsEmpty ? default : await FindNameAsync(space, hashKey, job.Id);
        if (name.Seq == 0 || name.ContentHash != job.ContentHash)
        {
            return false;
        }

        if (node.Host.Read(engine => engine.Runs.IsLive(name.Seq)))
        {
            return true;
        }

        var outcome = await node.Readers.ReadOutcomeAsync(name.Seq);
        return node.Host.Read(engine => engine.History.Retains(outcome));
    }

    private (uint Number, HashKey HashKey) FindNamespace(string space) =>
        node.Host.Read(engine => (RequestDefaults.NumberOf(engine, space), engine.HashKey));

    private async Task<string> IdAsync(long seq) =>
        await node.Readers.ReadJobsAsync([seq]) is [{ Seq: > 0 } job] ? job.FormatId() : "";

    private static string NameOf(string id) => id.Length == 0 ? "another job" : $"job '{id}'";

    private async Task<JobRecord> FindRecordAsync(uint space, HashKey hashKey, byte[] id)
    {
        if (JobIds.TryGetSeq(id, out var seq))
        {
            // The ID has the form of a server-generated ID, which encodes a sequence number. Check that the job with
            // that number has no explicit ID and is in this namespace.
            var made = await node.Readers.ReadJobAsync(seq);
            return made.HasGeneratedIdIn(space) ? made : default;
        }

        var name = await FindNameAsync(space, hashKey, id);
        return name.Seq == 0 ? default : await node.Readers.ReadJobAsync(name.Seq);
    }

    // Finds a job with its run or, once finished, its outcome. Returns null if it is missing or not visible to the
    // caller.
    private async Task<(JobRecord Job, RunView Run, OutcomeRecord End)?> FindRunAsync(
        string space, string id, Caller caller)
    {
        var job = await FindRecordAsync(space, id);
        if (job.Seq == 0 || !caller.Sees(in job))
        {
            return null;
        }

        var run = node.Host.Read(engine => engine.Runs.ViewOf(job));
        if (run.State != RunState.None)
        {
            return (job, run, default);
        }

        var end = await node.Readers.ReadOutcomeAsync(job.Seq);
        return end.IsDeleted || node.Host.Read(engine => engine.History.Exists(end)) ? (job, run, end) : null;
    }

    // Finds an ID's index record. Its sequence number is 0 if there is no such ID.
    private async Task<NameRecord> FindNameAsync(uint space, HashKey hashKey, ReadOnlyMemory<byte> id)
    {
        var name = await node.Readers.ReadNameAsync(JobIds.KeyOf(hashKey, space, id.Span));
        return name.Id.IsEmpty || name.Id.Span.SequenceEqual(id.Span) ? name : default;
    }

    private async Task<Job?> DescribeAsync(JobRecord job, JobMapper messages)
    {
        // Read the engine first, then the store. This cannot miss a job that finishes in between, because its outcome
        // is stored before it is removed from the engine.
        var run = node.Host.Read(engine => engine.Runs.ViewOf(job));
        if (run.State != RunState.None)
        {
            var live = await DescribeLiveAsync(job, run, messages);
            _origin.AddTo(live, in job, run.Queue);
            return live;
        }

        var outcome = await node.Readers.ReadOutcomeAsync(job.Seq);
        var (exists, batch) =
            node.Host.Read(engine => (engine.History.Exists(outcome), engine.Batches.NameOf(outcome.Seq)));
        if (!exists)
        {
            return batch.Length == 0 ? null : messages.OfExpiredMember(in job, in outcome, batch);
        }

        var message = messages.OfFinished(Shown(node, in job), QueueName(outcome.Queue), outcome);
        (message.Worker, message.WorkerVersion) = await FindWorkerAsync(node, outcome.Session);
        _origin.AddTo(message, in job, outcome.Queue);
        message.FollowedBy = _origin.FollowUpOf(in job, in outcome);
        if (outcome.ReplacedBy > 0)
        {
            message.ReplacedBy = await IdAsync(outcome.ReplacedBy);
            message.Error = $"Replaced by {NameOf(message.ReplacedBy)}, which has the same unique key.";
        }

        if (!outcome.IsDeleted)
        {
            await AddHistoryAsync(message, outcome.LastAttempt, messages);
        }

        return message;
    }

    private async Task<Job> DescribeLiveAsync(JobRecord job, RunView run, JobMapper messages)
    {
        var message = messages.OfLive(job, QueueName(run.Queue), run);
        message.Prefetched = PrefetchedJobs.Contains(node, in run);
        await AddHistoryAsync(message, run.LastAttempt, messages);
        message.Error = message.History.FirstOrDefault(static it => it.Outcome != V1.AttemptOutcome.Released)?.Error
            ?? "";
        var (rules, triedUntilMs) = node.Host.Read(engine =>
        {
            var policy = engine.Queues.RulesOf(job, run.Queue);
            return (policy, TriedUntilMs(engine, job.Seq, run, policy));
        });
        message.RunTimeout = PolicyMapper.ToRunTimeout(rules.RunTimeoutMs);
        message.LastAttemptAt = Times.ToTimestamp(messages.EpochUnixMs, triedUntilMs);
        (message.Worker, message.WorkerVersion) = await FindWorkerAsync(
            node, run.State == RunState.Leased ? run.Session : 0);
        var hold = run.State == RunState.Ready
            ? node.Host.Read(engine => engine.Queues.BlockerOf(job.Seq, run.Queue))
            : default;
        message.Behind = hold.Head > 0 ? await IdAsync(hold.Head) : "";
        message.WaitReason = run.WaitReason > 0
            ? $"It is waiting for {NameOf(await IdAsync(run.WaitReason))}, which has the same unique key, to finish."
            : hold.Kind == BlockReason.KeyBlocked
                ? $"Its key is blocked by {NameOf(message.Behind)}, which is dead or unknown. Requeue or cancel it."
            : hold.Kind == BlockReason.KeyOrder ? $"It is behind {NameOf(message.Behind)}, which has the same key."
            : _reason.Of(message, job.Seq, in run, rules, messages.EpochUnixMs);
        message.Progress = JobMapper.Of(node.Runtime.ProgressOf(run.Session, run.Token), messages.EpochUnixMs);
        return message;
    }

    /// <summary>When the job's last attempt would start if every attempt failed immediately.</summary>
    public static long TriedUntilMs(JobEngine engine, long seq, in RunView run, RunPolicy rules)
    {
        var untilMs = Math.Max(run.DueMs, engine.Clock.NowMs);
        var next = run.State == RunState.Leased ? run.Attempts : run.Attempts + 1;
        for (var attempt = next; attempt < rules.AttemptsMax; attempt++)
        {
            var pauseMs = RunBackoff.Ms(engine.HashKey, seq, attempt, rules);
            if (engine.Schedules.IsRetryTooLate(seq, rules, untilMs, pauseMs))
            {
                break;
            }

            untilMs += pauseMs;
        }

        return rules.MaxAgeMs == 0 ? untilMs : Math.Min(untilMs, run.FirstDueMs + rules.MaxAgeMs);
    }

    private async Task AddHistoryAsync(Job message, FencingToken token, JobMapper messages)
    {
        await foreach (var attempt in node.Readers.ReadAttemptsAsync(token, HistoryMax))
        {
            message.History.Add(messages.Of(attempt, await WorkerNameAsync(node, attempt.Session)));
        }
    }

    private string QueueName(uint queue) => node.Host.Read(engine => engine.Queues.Get(queue).Name);
}
