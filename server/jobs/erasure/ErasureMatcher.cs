using System.Text;
using Sched.Engine;
using Sched.Server.Membership;
using Sched.Wire.Format;

namespace Sched.Server.Jobs;

/// <summary>Decides which records an erasure removes. It caches the ancestors that it reads, for one step.</summary>
internal sealed class ErasureMatcher(Replica node, BulkView erasure, uint ns)
{
    // Children and follow-ups can form a chain of any length.
    private const int MaxAncestorsRead = 64;

    private readonly byte[] _key = Encoding.UTF8.GetBytes(erasure.StartCommand.Change.Key);
    private readonly long _keyHash = OriginKeys.Hash(Encoding.UTF8.GetBytes(erasure.StartCommand.Change.Key));
    private readonly Dictionary<string, (long Seq, bool IsMatch)> _originsById = [];
    private readonly Dictionary<string, JobRecord> _recordsById = [];

    /// <summary>Whether a job, a batch or a schedule revision has data of the key.</summary>
    public async ValueTask<bool> MatchesAsync(JobRecord record)
    {
        if (record.Seq == 0 || record.NamespaceId != ns || record is { RecordedChange: { }, ScheduleTemplate: null })
        {
            return false;
        }

        return node.Host.Read(engine => engine.Batches.Find(record.Seq)) is { BelongsToScheduleRun: false } batch
            ? IsOld(record.Seq) && await MatchesBatchAsync(record.Spec, batch)
            : await MatchesJobAsync(record, MaxAncestorsRead) || (IsOld(record.Seq) && HasFollowUpOfKey(record.Spec));
    }

    /// <summary>
    /// Whether a match is a job or a current schedule of another key that only has a follow-up with this key. Records
    /// cannot be changed, and the erasure must not remove that key's work.
    /// </summary>
    public async ValueTask<bool> BelongsToOtherKeyAsync(JobRecord record) =>
        record.Seq > 0 && HasFollowUpOfKey(record.Spec)
        && node.Host.Read(engine => record.ScheduleTemplate is null
            ? engine.Batches.Find(record.Seq) is not { BelongsToScheduleRun: false }
            : engine.Schedules.Find(ns, record.Id.Span)?.Revision == record.Seq)
        && !await MatchesJobAsync(record, MaxAncestorsRead);

    /// <summary>
    /// Whether a job is the follow-up of a batch whose follow-ups the erasure spares, or descends from one. It has only
    /// inherited data of the key, and does the work of other keys.
    /// </summary>
    public async ValueTask<bool> ServesOtherKeysAsync(JobRecord job, int readsLeft = MaxAncestorsRead)
    {
        var body = JobBody.Read(job.Spec.Body);
        if ((body.Lineage?.ParentId ?? FindPredecessorId(in job, in body)) is { } originId)
        {
            return readsLeft > 0 && await FindOriginAsync(originId) is { Seq: > 0 } origin && origin.Seq < job.Seq
                && (!HasKey(job.Spec) || HasKey(origin.Spec)) && await ServesOtherKeysAsync(origin, readsLeft - 1);
        }

        return FindServerHeader(in job, in body, "sched-batch") is { } name
            && (node.Host.Read(engine => engine.Batches.Find(ns, name)) is { } batch && batch.Number < job.Seq
                ? await node.RecordReader.ReadJobsAsync([batch.Number]) is [{ Seq: > 0 } templates]
                    && !await MatchesBatchAsync(templates.Spec, batch)
                : !HasKey(job.Spec));
    }

    /// <summary>Whether the erasure's caller lacks the role to remove a record.</summary>
    public bool IsForbidden(JobRecord record) => erasure.StartCommand.Restrictions.LacksCommandRole
        && (ShellJobDetector.HasCommand(record.Spec)
            || node.Host.Read(engine => engine.Batches.CanRunStartCommandJob(record.Seq)));

    private static string? FindHeader(in JobBody body, string name) =>
        Array.Find(body.Headers, header => header.Key == name).Value;

    // A handler may pass its own headers on to any job. Only the server gives a job an ID of UUID version 8.
    private static string? FindServerHeader(in JobRecord job, in JobBody body, string name) =>
        JobIds.IsUuid(job.Id.Span) && job.Id.Span[14] == '8' ? FindHeader(in body, name) : null;

    private static string? FindPredecessorId(in JobRecord job, in JobBody body) =>
        FindServerHeader(in job, in body, "sched-parent");

    private static JobSpec[] ReadFollowUps(JobSpec job) =>
    [
        .. new[] { job.OnSuccess, job.OnDead }.Where(static bytes => !bytes.IsEmpty)
            .Select(static bytes => FollowUpTemplate.Read(bytes).Job),
    ];

    private bool HasFollowUpOfKey(JobSpec job) =>
        Array.Exists(ReadFollowUps(job), followUp => HasKey(in followUp) || HasFollowUpOfKey(followUp));

    private bool IsOld(long seq) => seq <= erasure.LastRunSeqAtStart;

    private bool HasKey(in JobSpec spec) => spec.Key.Span.SequenceEqual(_key);

    // A batch's follow-up without a key of its own belongs to the key that all of the batch's jobs have.
    private async ValueTask<bool> MatchesBatchAsync(JobSpec templates, BatchView batch) =>
        HasFollowUpOfKey(templates)
        || (batch is { FirstJobSeq: > 0, HasSeveralKeys: false }
            && ReadFollowUps(templates).Any(static followUp => followUp.Key.IsEmpty)
            && await node.RecordReader.ReadJobsAsync([batch.FirstJobSeq]) is [{ Seq: > 0 } first]
            && await MatchesJobAsync(first, MaxAncestorsRead));

    // A job from before feature level 3 has no origin keys, so its ancestors are read as far as they are retained. They
    // also tell whether erased work has created a job that is newer than the erasure.
    private async ValueTask<bool> MatchesJobAsync(JobRecord job, int readsLeft)
    {
        var body = JobBody.Read(job.Spec.Body);
        var isOfKey = HasKey(job.Spec) || body.OriginKeys.Contains(_keyHash);
        if (isOfKey && IsOld(job.Seq))
        {
            return true;
        }

        if ((body.Lineage?.ParentId ?? FindPredecessorId(in job, in body)) is { } originId)
        {
            var origin = readsLeft > 0 ? await MatchOriginAsync(originId, readsLeft - 1) : default;
            return origin.Seq > 0 && origin.Seq < job.Seq ? origin.IsMatch : isOfKey;
        }

        return isOfKey && (job.Occurrence is { } occurrence
            ? IsOld(occurrence.ScheduleId)
            : FindHeader(in body, "sched-batch") is { } name
                && IsOld(node.Host.Read(engine => engine.Batches.Find(ns, name))?.Number ?? 0));
    }

    private async ValueTask<(long Seq, bool IsMatch)> MatchOriginAsync(string id, int readsLeft)
    {
        if (!_originsById.TryGetValue(id, out var origin))
        {
            var record = await FindOriginAsync(id);
            _originsById[id] = origin = (record.Seq, record.Seq > 0 && await MatchesJobAsync(record, readsLeft));
        }

        return origin;
    }

    // An erasure does not end on a node with a corrupt record, so it can do without this one for now.
    private async Task<JobRecord> FindOriginAsync(string id)
    {
        try
        {
            return _recordsById.TryGetValue(id, out var record)
                ? record
                : _recordsById[id] = await new JobLookup(node).FindRecordAsync(erasure.StartCommand.Namespace, id);
        }
        catch (CorruptRecordException)
        {
            return default;
        }
    }
}
