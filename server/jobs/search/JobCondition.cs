using System.Text;
using Google.Protobuf.Collections;
using Sched.Engine;
using Sched.V1;
using Sched.Wire.Format;

namespace Sched.Server.Jobs;

/// <summary>A validated <see cref="JobFilter"/>, converted to engine types for matching against records.</summary>
internal sealed class JobCondition
{
    private const int MaxTextChars = 256;

    private readonly JobFilter _filter;
    private readonly byte[] _payloadSubstring;
    private readonly long _parentIdHash;

    private JobCondition(JobFilter filter, uint ns, long epochUnixMs)
    {
        (_filter, _payloadSubstring) = (filter, Encoding.UTF8.GetBytes(filter.Payload));
        _parentIdHash = filter.Parent.Length == 0 ? 0 : JobLineage.HashId(filter.Parent);
        NamespaceId = ns;
        SinceMs = filter.Since is { } since ? Times.ToMsRoundedUp(since) - epochUnixMs : long.MinValue;
        UntilMs = filter.Until is { } until ? Times.ToMsRoundedUp(until) - epochUnixMs : long.MaxValue;
    }

    public uint NamespaceId { get; }

    /// <summary>The newest queue of the filter's name, which has all its unfinished jobs; 0 for all queues.</summary>
    public uint QueueId => QueueIds.Length == 0 ? 0 : QueueIds[^1];

    /// <summary>The queues of the filter's name, including deleted ones; empty for all queues.</summary>
    public uint[] QueueIds { get; private init; } = [];

    /// <summary>The name of the schedule to match; empty for all jobs.</summary>
    public string ScheduleName => _filter.Schedule;

    /// <summary>The internal ID of the batch to match; null for all jobs.</summary>
    public long? BatchId { get; private init; }

    public string BatchName => _filter.Batch;

    /// <summary>The ID of the job whose descendants match; empty for all jobs.</summary>
    public string ParentId => _filter.Parent;

    /// <summary>
    /// The job that has <see cref="ParentId"/> now; 0 for none. The descendants of an earlier job with that ID then
    /// match instead.
    /// </summary>
    public long ParentSeq { get; set; }

    public bool OnlyDirectChildren => _filter.DirectChildren;

    /// <summary>If they are known, the only jobs that can match, in ascending order. Never empty.</summary>
    public long[]? ChildSeqs { get; set; }

    /// <summary>Null unless the filter has a fairness key.</summary>
    public KeyMatcher? Key { get; private init; }

    /// <summary>The ID prefix; empty for all jobs.</summary>
    public string IdPrefix => _filter.IdPrefix;

    /// <summary>The name of the worker that holds or last held the jobs; empty for all.</summary>
    public string WorkerName => _filter.Worker;

    /// <summary>A bit mask of the job states to match; 0 matches all states.</summary>
    public int StateMask { get; private init; }

    public long SinceMs { get; }

    public long UntilMs { get; }

    /// <summary>Whether unfinished jobs match only if they have a failed attempt.</summary>
    public bool RequiresFailedAttempt => _filter.Failed || HasTimeRange || FiltersByError;

    /// <summary>Whether jobs whose last attempt failed are excluded.</summary>
    public bool ExcludesFailedJobs => _filter.WithoutFailed;

    /// <summary>
    /// Whether running and prefetched jobs must be told apart: see <see cref="MatchesPrefetchState"/>.
    /// </summary>
    public bool FiltersByPrefetchState => _filter.Running || _filter.Prefetched;

    /// <summary>Whether only jobs that block their key match. <see cref="Matches"/> does not check this.</summary>
    public bool OnlyKeyBlockingJobs => _filter.Blocking;

    /// <summary>
    /// Whether jobs that could start a command job are excluded. <see cref="Matches"/> does not check their batches.
    /// </summary>
    public bool ExcludesCommandJobs => _filter.WithoutCommands;

    /// <summary>The only state in which unfinished jobs match; null if there are several, or none.</summary>
    public RunState? SingleUnfinishedState =>
        int.IsPow2(StateMask & UnfinishedStateMask) ? (RunState)int.Log2(StateMask & UnfinishedStateMask) : null;

    /// <summary>Whether a finished job must be DEAD or UNKNOWN in order to match.</summary>
    public bool FinishedMustBeDead =>
        (StateMask & FinishedStateMask & ~DeadStateMask) == 0 && (StateMask & DeadStateMask) != 0;

    public bool FiltersByError => _filter.Text.Length > 0 || _filter.Fingerprint.Length > 0;

    /// <summary>Whether the number of matches can be computed from the queue counters.</summary>
    public bool CanUseQueueCounters =>
        !HasTimeRange && !FiltersByError && _filter.Type.Length == 0 && !_filter.WithoutCommands
        && _filter.Key.Length == 0 && !(FiltersByPrefetchState && (RequiresFailedAttempt || ExcludesFailedJobs))
        && ScheduleName.Length == 0 && _filter.Labels.Count == 0 && _payloadSubstring.Length == 0
        && !_filter.MaybeDuplicated && IdPrefix.Length == 0 && BatchId is null && WorkerName.Length == 0
        && _filter.IdOrKeyContains.Length == 0 && !OnlyKeyBlockingJobs && ParentId.Length == 0;

    public bool IncludesUnfinished => StateMask == 0 || (StateMask & UnfinishedStateMask) != 0;

    public bool IncludesFinished => StateMask == 0 || (StateMask & FinishedStateMask) != 0;

    private bool HasTimeRange => _filter.Since is not null || _filter.Until is not null;

    private const int UnfinishedStateMask = (1 << (int)RunState.Scheduled) | (1 << (int)RunState.Ready)
        | (1 << (int)RunState.Leased);

    private const int DeadStateMask = (1 << (int)RunState.Dead) | (1 << (int)RunState.Unknown);

    // A state mask that matches no job.
    private const int MatchNothingMask = 1 << (int)RunState.None;

    private const int FinishedStateMask =
        DeadStateMask | (1 << (int)RunState.Succeeded) | (1 << (int)RunState.Cancelled) | (1 << (int)RunState.Expired);

    /// <summary>Validates a filter. The namespace and the queue must exist.</summary>
    public static JobCondition FromFilter(
        JobFilter? requested, string ns, JobEngine engine, bool searchesResults = true)
    {
        var filter = requested ?? new JobFilter();
        ApiErrors.ThrowIf(ValidateFilter(filter));
        var number = RequestDefaults.GetNamespaceId(engine, ns);
        var queues = filter.Queue.Length == 0 ? [] : engine.Queues.ListNumbersIncludingDeleted(number, filter.Queue);
        if (filter.Queue.Length > 0 && queues.Length == 0)
        {
            throw ApiErrors.FromResultCode(ResultCode.QueueNotFound, filter.Queue)!.ToException();
        }

        var batch = filter.Batch.Length == 0 ? null : engine.Batches.Find(number, filter.Batch)
            ?? throw ApiErrors.FromResultCode(ResultCode.BatchNotFound, filter.Batch)!.ToException();
        return new JobCondition(filter, number, engine.EpochUnixMs)
        {
            BatchId = batch?.Number,
            QueueIds = queues,
            Key = filter.Key.Length == 0 ? null : new KeyMatcher(filter.Key, engine.HashKey),
            SearchesJobResults = searchesResults,
            StateMask = ComputeStateMask(filter, number, queues, engine),
        };
    }

    // Builds the mask of states to search. Finding expired jobs takes a full history scan, so a search for failed or
    // expired jobs includes Expired only if one of the queues has expired jobs.
    private static int ComputeStateMask(JobFilter filter, uint ns, uint[] queues, JobEngine engine)
    {
        const int Expired = 1 << (int)RunState.Expired;
        var requested = filter.States.Aggregate(0, static (states, state) => states | (1 << (int)state));
        var allowed =
            filter.Running || filter.Prefetched ? 1 << (int)RunState.Leased : UnfinishedStateMask | FinishedStateMask;
        allowed &= filter.Failed ? UnfinishedStateMask | DeadStateMask | Expired : allowed;
        allowed &= filter.Blocking ? DeadStateMask : allowed;
        allowed &= filter.WithoutFailed ? ~(DeadStateMask | Expired) : allowed;
        if ((filter.Failed || requested == Expired) && !HasExpiredJobs(ns, queues, engine))
        {
            allowed &= ~Expired;
        }

        return allowed == (UnfinishedStateMask | FinishedStateMask) ? requested
            : (requested == 0 ? allowed : requested & allowed) is > 0 and var wanted ? wanted
            : MatchNothingMask;
    }

    private static bool HasExpiredJobs(uint ns, uint[] queues, JobEngine engine) =>
        (queues.Length > 0 ? queues : engine.Queues.ListNumbersInNamespace(ns)).Any(engine.Queues.HasExpiredRuns);

    public static ApiError? ValidateFilter(JobFilter filter)
    {
        if (filter.CalculateSize() > Limits.MaxJobFilterBytes)
        {
            return ApiErrors.InvalidField("filter", $"it exceeds {Limits.MaxJobFilterBytes} bytes.");
        }

        foreach (var state in filter.States)
        {
            if (state is <= JobState.Unspecified or > JobState.Unknown)
            {
                return ApiErrors.InvalidField("filter.states", $"{(int)state} is not a valid job state.");
            }
        }

        if (filter.WithoutFailed && (filter.Failed || filter.Blocking))
        {
            return ApiErrors.InvalidField(
                "filter.without_failed", "it contradicts filter.failed and filter.blocking. Remove it.");
        }

        if (filter is { Running: true, Prefetched: true })
        {
            return ApiErrors.InvalidField(
                "filter.prefetched", "it contradicts filter.running. To match both, use the state LEASED.");
        }

        if (filter is { DirectChildren: true, Parent.Length: 0 })
        {
            return ApiErrors.InvalidField("filter.direct_children", "it requires filter.parent.");
        }

        return FieldValidator.ValidateTime("filter.since", filter.Since)
            | FieldValidator.ValidateTime("filter.until", filter.Until)
            | FieldValidator.ValidateKey("filter.queue", filter.Queue)
            | FieldValidator.ValidateKey("filter.type", filter.Type)
            | FieldValidator.ValidateKey("filter.key", filter.Key)
            | FieldValidator.ValidateKey("filter.id_prefix", filter.IdPrefix)
            | FieldValidator.ValidateKey("filter.schedule", filter.Schedule)
            | FieldValidator.ValidateKey("filter.batch", filter.Batch)
            | FieldValidator.ValidateKey("filter.parent", filter.Parent)
            | ValidateTextLength("filter.worker", filter.Worker)
            | ValidateTextLength("filter.id_or_key_contains", filter.IdOrKeyContains)
            | FieldValidator.ValidateKey("filter.fingerprint", filter.Fingerprint)
            | FieldValidator.ValidateMap("filter.labels", filter.Labels)
            | ValidateTextLength("filter.text", filter.Text)
            | ValidateTextLength("filter.payload", filter.Payload);
    }

    public bool MatchesState(RunState state) => StateMask == 0 || (StateMask & (1 << (int)state)) != 0;

    /// <summary>Whether the search covers leased jobs that are prefetched, or those that are not.</summary>
    public bool MatchesPrefetchState(bool isPrefetched) => isPrefetched ? !_filter.Running : !_filter.Prefetched;

    /// <summary>The queues that the search covers, including deleted ones.</summary>
    public uint[] ListQueues(JobEngine engine) =>
        QueueId != 0 ? QueueIds : [.. engine.Queues.ListNumbersInNamespace(NamespaceId)];

    /// <summary>Whether the search covers a queue.</summary>
    public bool MatchesQueue(uint queue, JobEngine engine) =>
        QueueId == 0 ? engine.Queues.GetNamespaceNumber(queue) == NamespaceId : QueueIds.Contains(queue);

    /// <summary>
    /// Whether the text filter also matches job results. False for callers who may not read results, because a match
    /// would reveal their contents.
    /// </summary>
    public bool SearchesJobResults { get; init; } = true;

    /// <summary>The search can skip jobs that finished before this time.</summary>
    public long MinFinishedAtMs { get; set; } = long.MinValue;

    /// <summary>The search can skip unfinished jobs with a sequence number below this.</summary>
    public long MinJobSeq { get; set; }

    /// <summary>The search can skip jobs with a higher sequence number.</summary>
    public long MaxJobSeq { get; set; } = long.MaxValue;

    /// <summary>The search can skip jobs that failed after this time.</summary>
    public long MaxFailedAtMs { get; set; } = long.MaxValue;

    /// <summary>Whether no further job in a time-ordered list can match.</summary>
    /// <param name="atMs">The timestamp of the job that the scan has reached.</param>
    /// <param name="isOldestFirst">Whether the list is sorted oldest first.</param>
    public bool IsPastTimeRange(long atMs, bool isOldestFirst) =>
        isOldestFirst ? atMs >= UntilMs || atMs > MaxFailedAtMs : atMs < Math.Max(SinceMs, MinFinishedAtMs);

    /// <summary>Whether a job meets all conditions.</summary>
    public bool Matches(in FoundJob found)
    {
        if (found.Job.NamespaceId != NamespaceId || (QueueId != 0 && !QueueIds.Contains(found.QueueId))
            || !MatchesState(found.State)
            || (!found.HasFailed && (_filter.Failed || (found.IsUnfinished && RequiresFailedAttempt)))
            || (found.HasFailed && ExcludesFailedJobs)
            || (_filter.MaybeDuplicated && !found.MayHaveRunTwice)
            || (HasTimeRange && (found.FinishedOrFailedAtMs < SinceMs || found.FinishedOrFailedAtMs >= UntilMs)))
        {
            return false;
        }

        return MatchesSpec(in found) && (!FiltersByError || MatchesError(in found));
    }

    private static ApiError? ValidateTextLength(string field, string text) => text.Length > MaxTextChars
        ? ApiErrors.InvalidField(field, $"it is longer than {MaxTextChars} characters.")
        : null;

    private bool MatchesSpec(in FoundJob found)
    {
        var job = found.Job;
        if ((_filter.Key.Length > 0 && !EqualsUtf8(job.Spec.Key, _filter.Key))
            || (IdPrefix.Length > 0 && !job.FormatId().StartsWith(IdPrefix, StringComparison.Ordinal))
            || (_filter.IdOrKeyContains.Length > 0 && !MatchesIdOrKeySubstring(in job))
            || (ScheduleName.Length > 0
                && (job.Occurrence is not { } occurrence || !EqualsUtf8(occurrence.ScheduleName, ScheduleName))))
        {
            return false;
        }

        if (_filter.Type.Length == 0 && !_filter.WithoutCommands && _filter.Labels.Count == 0
            && _payloadSubstring.Length == 0 && ParentId.Length == 0)
        {
            return true;
        }

        var body = JobBody.Read(job.Spec.Body);
        return (_filter.Type.Length == 0 || body.Type == _filter.Type)
            && !(_filter.WithoutCommands && ShellJobDetector.HasCommand(job.Spec))
            && (ParentId.Length == 0 || (job.Seq > ParentSeq && IsDescendant(body.Lineage)))
            && HasAllLabels(body.Labels, _filter.Labels)
            && body.Payload.Span.IndexOf(_payloadSubstring) >= 0;
    }

    private bool IsDescendant(JobLineage? lineage) => lineage is not null
        && (OnlyDirectChildren ? lineage.ParentId == ParentId : lineage.Ancestors.Contains(_parentIdHash));

    private bool MatchesIdOrKeySubstring(in JobRecord job) =>
        job.FormatId().Contains(_filter.IdOrKeyContains, StringComparison.OrdinalIgnoreCase)
        || Encoding.UTF8.GetString(job.Spec.Key.Span)
            .Contains(_filter.IdOrKeyContains, StringComparison.OrdinalIgnoreCase);

    private bool MatchesError(in FoundJob found)
    {
        if (found.State == RunState.Succeeded && !SearchesJobResults)
        {
            return false;
        }

        var error = found.ErrorOrResultText;
        return error.Contains(_filter.Text, StringComparison.OrdinalIgnoreCase)
            && (_filter.Fingerprint.Length == 0
                || (found.HasFailed
                    && ErrorFingerprinter.ComputeFingerprint(
                        JobBody.Read(found.Job.Spec.Body).Type, error) == _filter.Fingerprint));
    }

    private static bool HasAllLabels(KeyValuePair<string, string>[] labels, MapField<string, string> wanted) =>
        wanted.All(label => Array.Exists(labels, known => known.Key == label.Key && known.Value == label.Value));

    private static bool EqualsUtf8(ReadOnlyMemory<byte> bytes, string text) =>
        bytes.Span.SequenceEqual(Encoding.UTF8.GetBytes(text));
}
