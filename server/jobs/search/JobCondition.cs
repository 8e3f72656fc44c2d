using System.Text;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Sched.Engine;
using Sched.V1;
using Sched.Wire.Format;

namespace Sched.Server.Jobs;

/// <summary>A validated <see cref="JobFilter"/>, converted to engine types for matching against records.</summary>
internal sealed class JobCondition
{
    private const int TextCharsMax = 256;

    private static readonly MessageParser<JobFilter> KnownFields = JobFilter.Parser.WithDiscardUnknownFields(true);

    private readonly JobFilter _filter;
    private readonly byte[] _payload;

    private JobCondition(JobFilter filter, uint space, long epochUnixMs)
    {
        (_filter, _payload) = (filter, Encoding.UTF8.GetBytes(filter.Payload));
        Namespace = space;
        SinceMs = filter.Since is { } since ? Times.CeilingMs(since) - epochUnixMs : long.MinValue;
        UntilMs = filter.Until is { } until ? Times.CeilingMs(until) - epochUnixMs : long.MaxValue;
    }

    public uint Namespace { get; }

    /// <summary>The queue to match; 0 for all queues.</summary>
    public uint Queue { get; private set; }

    /// <summary>The name of the schedule to match; empty for all jobs.</summary>
    public string Schedule => _filter.Schedule;

    /// <summary>The internal ID of the batch to match; null for all jobs.</summary>
    public long? Batch { get; private init; }

    public string BatchName => _filter.Batch;

    /// <summary>The ID prefix; empty for all jobs.</summary>
    public string IdPrefix => _filter.IdPrefix;

    /// <summary>The name of the worker that holds or last held the jobs; empty for all.</summary>
    public string Worker => _filter.Worker;

    /// <summary>A bit mask of the job states to match; 0 matches all states.</summary>
    public int States { get; private init; }

    public long SinceMs { get; }

    public long UntilMs { get; }

    /// <summary>Whether unfinished jobs match only if they have a failed attempt.</summary>
    public bool NeedsFailure => _filter.Failed || HasTime || NeedsError;

    /// <summary>Whether jobs whose last attempt failed are excluded.</summary>
    public bool IsWithoutFailed => _filter.WithoutFailed;

    /// <summary>Whether running and prefetched jobs must be told apart: see <see cref="IsOfLease"/>.</summary>
    public bool NeedsPrefetchState => _filter.Running || _filter.Prefetched;

    /// <summary>Whether only jobs that block their key match. <see cref="Matches"/> does not check this.</summary>
    public bool IsOfBlocking => _filter.Blocking;

    /// <summary>
    /// Whether jobs that could start a command job are excluded. <see cref="Matches"/> does not check their batches.
    /// </summary>
    public bool IsWithoutCommands => _filter.WithoutCommands;

    /// <summary>The only state in which unfinished jobs match; null if there are several, or none.</summary>
    public RunState? OnlyLiveState =>
        int.IsPow2(States & LiveStates) ? (RunState)int.Log2(States & LiveStates) : null;

    /// <summary>Whether a finished job must be DEAD or UNKNOWN in order to match.</summary>
    public bool IsOfDead => (States & EndedStates & ~DeadStates) == 0 && (States & DeadStates) != 0;

    public bool NeedsError => _filter.Text.Length > 0 || _filter.Fingerprint.Length > 0;

    /// <summary>Whether the number of matches can be computed from the queue counters.</summary>
    public bool IsOfQueueOnly => !HasTime && !NeedsError && _filter.Type.Length == 0 && !_filter.WithoutCommands
        && _filter.Key.Length == 0 && !(NeedsPrefetchState && (NeedsFailure || IsWithoutFailed))
        && Schedule.Length == 0 && _filter.Labels.Count == 0 && _payload.Length == 0 && !_filter.MaybeDuplicated
        && IdPrefix.Length == 0 && Batch is null && Worker.Length == 0 && _filter.IdOrKeyContains.Length == 0
        && !IsOfBlocking;

    public bool HasLive => States == 0 || (States & LiveStates) != 0;

    public bool HasEnded => States == 0 || (States & EndedStates) != 0;

    private bool HasTime => _filter.Since is not null || _filter.Until is not null;

    private const int LiveStates = (1 << (int)RunState.Scheduled) | (1 << (int)RunState.Ready)
        | (1 << (int)RunState.Leased);

    private const int DeadStates = (1 << (int)RunState.Dead) | (1 << (int)RunState.Unknown);

    // A state mask that matches no job.
    private const int NoState = 1 << (int)RunState.None;

    private const int EndedStates = DeadStates | (1 << (int)RunState.Succeeded) | (1 << (int)RunState.Cancelled)
        | (1 << (int)RunState.Expired);

    /// <summary>Validates a filter. The namespace and the queue must exist.</summary>
    public static JobCondition Of(JobFilter? requested, string space, JobEngine engine, bool searchesResults = true)
    {
        var filter = requested ?? new JobFilter();
        ApiErrors.ThrowIf(ErrorOf(filter));
        var number = RequestDefaults.NumberOf(engine, space);
        var queue = 0U;
        if (filter.Queue.Length > 0 && !engine.Queues.TryGetIncludingDeleted(number, filter.Queue, out queue))
        {
            throw ApiErrors.Of(ResultCode.QueueNotFound, filter.Queue)!.ToException();
        }

        var batch = filter.Batch.Length == 0 ? null : engine.Batches.Find(number, filter.Batch)
            ?? throw ApiErrors.Of(ResultCode.BatchNotFound, filter.Batch)!.ToException();
        return new JobCondition(filter, number, engine.EpochUnixMs)
        {
            Batch = batch?.Number,
            Queue = queue,
            SearchesResults = searchesResults,
            States = StatesOf(filter, number, queue, engine),
        };
    }

    // Builds the mask of states to search. Finding expired jobs takes a full history scan, so a search for failed or
    // expired jobs includes Expired only if one of the queues has expired jobs.
    private static int StatesOf(JobFilter filter, uint space, uint queue, JobEngine engine)
    {
        const int Expired = 1 << (int)RunState.Expired;
        var asked = filter.States.Aggregate(0, static (states, state) => states | (1 << (int)state));
        var allowed = filter.Running || filter.Prefetched ? 1 << (int)RunState.Leased : LiveStates | EndedStates;
        allowed &= filter.Failed ? LiveStates | DeadStates | Expired : allowed;
        allowed &= filter.Blocking ? DeadStates : allowed;
        allowed &= filter.WithoutFailed ? ~(DeadStates | Expired) : allowed;
        if ((filter.Failed || asked == Expired) && !HasExpired(space, queue, engine))
        {
            allowed &= ~Expired;
        }

        return allowed == (LiveStates | EndedStates) ? asked
            : (asked == 0 ? allowed : asked & allowed) is > 0 and var wanted ? wanted
            : NoState;
    }

    private static bool HasExpired(uint space, uint queue, JobEngine engine) => queue != 0
        ? engine.Queues.HasExpired(queue)
        : engine.Queues.InNamespace(space).Any(engine.Queues.HasExpired);

    public static ApiError? ErrorOf(JobFilter filter)
    {
        if (filter.CalculateSize() > Limits.FilterBytesMax)
        {
            return ApiErrors.InvalidField("filter", $"it exceeds {Limits.FilterBytesMax} bytes.");
        }

        foreach (var state in filter.States)
        {
            if (state is <= JobState.Unspecified or > JobState.Unknown)
            {
                return ApiErrors.InvalidField("filter.states", $"{(int)state} is not a valid job state.");
            }
        }

        // Ignoring an unknown condition would match more jobs than the client intended.
        if (KnownFields.ParseFrom(filter.ToByteArray()).CalculateSize() != filter.CalculateSize())
        {
            return ApiErrors.InvalidField("filter", "it has a condition that this version of schedd does not support.");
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

        return FieldValidator.Time("filter.since", filter.Since)
            | FieldValidator.Time("filter.until", filter.Until)
            | FieldValidator.Key("filter.queue", filter.Queue)
            | FieldValidator.Key("filter.type", filter.Type)
            | FieldValidator.Key("filter.key", filter.Key)
            | FieldValidator.Key("filter.id_prefix", filter.IdPrefix)
            | FieldValidator.Key("filter.schedule", filter.Schedule)
            | FieldValidator.Key("filter.batch", filter.Batch)
            | TextError("filter.worker", filter.Worker)
            | TextError("filter.id_or_key_contains", filter.IdOrKeyContains)
            | FieldValidator.Key("filter.fingerprint", filter.Fingerprint)
            | FieldValidator.Map("filter.labels", filter.Labels)
            | TextError("filter.text", filter.Text)
            | TextError("filter.payload", filter.Payload);
    }

    public bool IsOfState(RunState state) => States == 0 || (States & (1 << (int)state)) != 0;

    /// <summary>Whether the search covers leased jobs that are prefetched, or those that are not.</summary>
    public bool IsOfLease(bool isPrefetched) => isPrefetched ? !_filter.Running : !_filter.Prefetched;

    /// <summary>Whether the search covers a queue.</summary>
    public bool IsOfQueue(uint queue, JobEngine engine) =>
        Queue == 0 ? engine.Queues.NamespaceOf(queue) == Namespace : queue == Queue;

    /// <summary>
    /// Whether the text filter also matches job results. False for callers who may not read results, because a match
    /// would reveal their contents.
    /// </summary>
    public bool SearchesResults { get; init; } = true;

    /// <summary>The search can skip jobs that finished before this time.</summary>
    public long EndedSinceMs { get; set; } = long.MinValue;

    /// <summary>The search can skip unfinished jobs with a sequence number below this.</summary>
    public long FirstSeq { get; set; }

    /// <summary>The search can skip jobs with a higher sequence number.</summary>
    public long LastSeq { get; set; } = long.MaxValue;

    /// <summary>The search can skip jobs that failed after this time.</summary>
    public long LastMs { get; set; } = long.MaxValue;

    /// <summary>Whether no further job in a time-ordered list can match.</summary>
    /// <param name="atMs">The timestamp of the job that the scan has reached.</param>
    /// <param name="isOldestFirst">Whether the list is sorted oldest first.</param>
    public bool IsPast(long atMs, bool isOldestFirst) =>
        isOldestFirst ? atMs >= UntilMs || atMs > LastMs : atMs < Math.Max(SinceMs, EndedSinceMs);

    /// <summary>Whether a job meets all conditions.</summary>
    public bool Matches(in FoundJob found)
    {
        if (found.Job.Namespace != Namespace || (Queue != 0 && found.Queue != Queue) || !IsOfState(found.State)
            || (!found.HasFailed && (_filter.Failed || (found.IsLive && NeedsFailure)))
            || (found.HasFailed && IsWithoutFailed)
            || (_filter.MaybeDuplicated && !found.MayHaveRunTwice)
            || (HasTime && (found.AtMs < SinceMs || found.AtMs >= UntilMs)))
        {
            return false;
        }

        return MatchesSpec(in found) && (!NeedsError || MatchesError(in found));
    }

    private static ApiError? TextError(string field, string text) => text.Length > TextCharsMax
        ? ApiErrors.InvalidField(field, $"it is longer than {TextCharsMax} characters.")
        : null;

    private bool MatchesSpec(in FoundJob found)
    {
        var job = found.Job;
        if ((_filter.Key.Length > 0 && !IsText(job.Spec.Key, _filter.Key))
            || (IdPrefix.Length > 0 && !job.FormatId().StartsWith(IdPrefix, StringComparison.Ordinal))
            || (_filter.IdOrKeyContains.Length > 0 && !HasPart(in job))
            || (Schedule.Length > 0 && (job.Occurrence is not { } occurrence || !IsText(occurrence.Name, Schedule))))
        {
            return false;
        }

        if (_filter.Type.Length == 0 && !_filter.WithoutCommands && _filter.Labels.Count == 0
            && _payload.Length == 0)
        {
            return true;
        }

        var body = JobBody.Read(job.Spec.Body);
        return (_filter.Type.Length == 0 || body.Type == _filter.Type)
            && !(_filter.WithoutCommands && ShellJobDetector.Has(job.Spec))
            && HasLabels(body.Labels, _filter.Labels)
            && body.Payload.Span.IndexOf(_payload) >= 0;
    }

    private bool HasPart(in JobRecord job) =>
        job.FormatId().Contains(_filter.IdOrKeyContains, StringComparison.OrdinalIgnoreCase)
        || Encoding.UTF8.GetString(job.Spec.Key.Span)
            .Contains(_filter.IdOrKeyContains, StringComparison.OrdinalIgnoreCase);

    private bool MatchesError(in FoundJob found)
    {
        if (found.State == RunState.Succeeded && !SearchesResults)
        {
            return false;
        }

        var error = found.Text;
        return error.Contains(_filter.Text, StringComparison.OrdinalIgnoreCase)
            && (_filter.Fingerprint.Length == 0
                || (found.HasFailed
                    && ErrorFingerprinter.FingerprintOf(
                        JobBody.Read(found.Job.Spec.Body).Type, error) == _filter.Fingerprint));
    }

    private static bool HasLabels(KeyValuePair<string, string>[] labels, MapField<string, string> wanted) =>
        wanted.All(label => Array.Exists(labels, known => known.Key == label.Key && known.Value == label.Value));

    private static bool IsText(ReadOnlyMemory<byte> bytes, string text) =>
        bytes.Span.SequenceEqual(Encoding.UTF8.GetBytes(text));
}
