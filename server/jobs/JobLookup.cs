using System.Text;
using Grpc.Core;
using Sched.Engine;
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
    private const int AttemptsPerPage = 100;

    private readonly JobMessageBuilder _messageBuilder = new(node);

    public async Task<Job?> FindJobAsync(string ns, string id, long epochUnixMs, ServerCallContext context) =>
        await _messageBuilder.BuildIfVisibleAsync(
            await FindRecordAsync(ns, id), new JobMapper(epochUnixMs, ns), context);

    /// <summary>Finds the last job that took a unique key; null if there is none for this caller.</summary>
    public async Task<Job?> FindJobByUniqueKeyAsync(
        string ns, string uniqueKey, bool includesFinished, long epochUnixMs, ServerCallContext context)
    {
        var (number, hashKey) = FindNamespace(ns);
        var key = JobIds.HashUniqueKey(hashKey, number, Encoding.UTF8.GetBytes(uniqueKey));
        var seq = (await node.RecordReader.ReadNameAsync(key)).JobSeq;
        return seq > 0 && (includesFinished || node.Host.Read(engine => engine.Runs.IsLive(seq)))
            ? await _messageBuilder.BuildIfVisibleAsync(
                await node.RecordReader.ReadJobAsync(seq), new JobMapper(epochUnixMs, ns), context)
            : null;
    }

    /// <summary>Returns a page of the job's earlier attempts, newest first; null if there is no such job.</summary>
    /// <param name="ns">The job's namespace.</param>
    /// <param name="id">The job's ID.</param>
    /// <param name="after">The last attempt on the previous page; none for the first page.</param>
    /// <param name="epochUnixMs">The cluster's epoch, in Unix milliseconds.</param>
    /// <param name="caller">The caller.</param>
    public async Task<ListAttemptsResponse?> ListAttemptsAsync(
        string ns, string id, FencingToken after, long epochUnixMs, Caller caller)
    {
        if (await FindJobWithStateAsync(ns, id, caller) is not var (job, run, outcome))
        {
            return null;
        }

        if (outcome.IsDeleted)
        {
            return new ListAttemptsResponse();
        }

        // Check that the cursor belongs to this job; otherwise it would leak another job's attempts.
        var last = after.IsNone ? default : await node.RecordReader.ReadAttemptAsync(after);
        var next = after.IsNone ? (run.State == RunState.None ? outcome.LastAttemptToken : run.LastAttemptToken)
            : last.RunSeq == job.Seq ? last.PreviousToken
            : default;
        var (page, mapper) = (new ListAttemptsResponse(), new JobMapper(epochUnixMs, ns));
        await foreach (var attempt in node.RecordReader.ReadAttemptsAsync(next, AttemptsPerPage))
        {
            page.Attempts.Add(
                mapper.ToMessage(attempt, await JobMessageBuilder.GetWorkerNameAsync(node, attempt.Session)));
            page.NextPageToken = attempt.PreviousToken.IsNone || page.Attempts.Count < AttemptsPerPage
                ? ""
                : new SearchCursor(0, attempt.Token.Value).ToPageToken();
        }

        return page;
    }

    /// <summary>
    /// Finds a lease of the job and whether it is still active. The returned token is FencingToken.None if the job was
    /// never leased or has been deleted. Returns null if the job or the requested lease does not exist.
    /// </summary>
    /// <param name="ns">The job's namespace.</param>
    /// <param name="id">The job's ID.</param>
    /// <param name="token">The lease's fencing token; none for the latest lease.</param>
    /// <param name="context">The request.</param>
    public async Task<(FencingToken Token, bool IsRunning)?> FindLeaseAsync(
        string ns, string id, FencingToken token, ServerCallContext context)
    {
        if (await FindJobWithStateAsync(ns, id, Caller.FromContext(context)) is not var (job, run, outcome))
        {
            return null;
        }

        ResponseRedaction.DisableForJobOwner(context, in job);
        if (outcome.IsDeleted)
        {
            return (FencingToken.None, false);
        }

        var (present, before) = run.State == RunState.None
            ? (outcome.FencingToken, outcome.LastAttemptToken)
            : (run.LeaseToken, run.LastAttemptToken);
        var last = present.Value > before.Value ? present : before;

        // Check that the fencing token belongs to this job; otherwise it would leak another job's output.
        return token.IsNone || token == last ? (last, run.State == RunState.Leased)
            : (await node.RecordReader.ReadAttemptAsync(token)).RunSeq == job.Seq ? (token, false)
            : null;
    }

    /// <summary>Finds a job's record. Its sequence number is 0 if there is no such job.</summary>
    public Task<JobRecord> FindRecordAsync(string ns, string id)
    {
        var (number, hashKey) = FindNamespace(ns);
        return FindRecordAsync(number, hashKey, Encoding.UTF8.GetBytes(id));
    }

    /// <summary>
    /// Like <see cref="FindRecordAsync(string, string)"/>, but also reads the other records needed to modify the job.
    /// Corruption must be caught before proposing the change, because hitting it during apply would stop the node.
    /// </summary>
    /// <exception cref="CorruptRecordException">One of the records is corrupt.</exception>
    public async Task<JobRecord> FindAndVerifyRecordAsync(string ns, string id)
    {
        var (number, hashKey) = FindNamespace(ns);
        var job = await FindRecordAsync(number, hashKey, Encoding.UTF8.GetBytes(id));
        if (job.Seq > 0)
        {
            await node.RecordReader.ReadOutcomeAsync(job.Seq);
            await VerifyUniqueKeyRecordsAsync(number, hashKey, job.Spec.Unique);
        }

        return job;
    }

    /// <summary>The types of waiting jobs that workers recently rejected as unsupported, grouped by queue.</summary>
    public async Task<ILookup<uint, string>> ListUnsupportedTypesAsync()
    {
        var runs = node.ReleasedJobs.UnsupportedTypeJobSeqs;
        var jobs = runs.Length == 0 ? [] : await node.RecordReader.ReadJobsAsync(runs);
        return jobs.Select(job => (Run: node.Host.Read(engine => engine.Runs.GetView(job)), job.Spec.Body))
            .Where(static job => job.Run.State is RunState.Scheduled or RunState.Ready)
            .Select(static job => (job.Run.QueueNumber, JobBody.Read(job.Body).Type))
            .Distinct()
            .ToLookup(static known => known.QueueNumber, static known => known.Type);
    }

    public Task VerifyUniqueKeyRecordsAsync(uint ns, HashKey hashKey, UniqueRule? unique) =>
        unique is { } rule
            ? VerifyIndexedRecordsAsync(JobIds.HashUniqueKey(hashKey, ns, rule.Key.Span))
            : Task.CompletedTask;

    public async Task VerifyIndexedRecordsAsync(NameKey key)
    {
        var name = await node.RecordReader.ReadNameAsync(key);
        if (name.JobSeq == 0)
        {
            return;
        }

        await node.RecordReader.ReadJobAsync(name.JobSeq);
        var outcome = await node.RecordReader.ReadOutcomeAsync(name.JobSeq);

        // A repeated submission is also compared with a finished job, whose record the reader does not require.
        if (name.IsContentHashMissing && node.Host.Read(engine => engine.History.MustKeepFinishedJob(outcome)))
        {
            throw CorruptRecordException.ForMissingJob(name.JobSeq);
        }
    }

    public (uint Number, HashKey HashKey) FindNamespace(string ns) =>
        node.Host.Read(engine => (RequestDefaults.GetNamespaceId(engine, ns), engine.HashKey));

    private async Task<JobRecord> FindRecordAsync(uint ns, HashKey hashKey, byte[] id)
    {
        if (JobIds.TryGetSeq(id, out var seq))
        {
            // The ID has the form of a server-generated ID, which encodes a sequence number. Check that the job with
            // that number has no explicit ID and is in this namespace.
            var generated = await node.RecordReader.ReadJobAsync(seq);
            return generated.HasGeneratedIdIn(ns) ? generated : default;
        }

        var name = await FindIdIndexRecordAsync(ns, hashKey, id);
        return name.JobSeq == 0 ? default : await node.RecordReader.ReadJobAsync(name.JobSeq);
    }

    /// <summary>Finds a job with its run or its outcome; null if it is missing or not visible to the caller.</summary>
    public async Task<(JobRecord Job, RunView Run, OutcomeRecord End)?> FindJobWithStateAsync(
        string ns, string id, Caller caller)
    {
        var job = await FindRecordAsync(ns, id);
        if (job.Seq == 0 || !caller.CanSeeJob(in job))
        {
            return null;
        }

        var run = node.Host.Read(engine => engine.Runs.GetView(job));
        if (run.State != RunState.None)
        {
            return (job, run, default);
        }

        var outcome = await node.RecordReader.ReadOutcomeAsync(job.Seq);

        // A job that is kept beyond its retention has no attempts or output left, like a deleted job.
        return outcome.IsDeleted || node.Host.Read(engine => engine.History.IsRetained(outcome)) ? (job, run, outcome)
            : node.Host.Read(engine => engine.History.MustKeepFinishedJob(outcome))
                ? (job, run, outcome with { IsDeleted = true })
            : null;
    }

    // Finds an ID's index record. Its sequence number is 0 if there is no such ID.
    public async Task<NameRecord> FindIdIndexRecordAsync(uint ns, HashKey hashKey, ReadOnlyMemory<byte> id)
    {
        var name = await node.RecordReader.ReadNameAsync(JobIds.ComputeIdKey(hashKey, ns, id.Span));
        return name.FullJobId.IsEmpty || name.FullJobId.Span.SequenceEqual(id.Span) ? name : default;
    }
}
