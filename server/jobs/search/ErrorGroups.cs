using System.Text;
using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;
using Sched.Wire.Format;

namespace Sched.Server.Jobs;

/// <summary>Groups and counts similar errors per queue.</summary>
internal sealed class ErrorGroups(Replica node, long epochUnixMs)
{
    // The allowed error in a group's first-failure time. An exact value would require reading nearly all attempts.
    private const long FirstFailureToleranceMs = 60_000;

    private const int MaxExtraSchedulesPerGroup = 10;

    private readonly Dictionary<(string Fingerprint, string Queue), Group> _groups = [];

    public int GroupCount => _groups.Count;

    public IEnumerable<ErrorGroup> GroupsLargestFirst =>
        _groups.OrderByDescending(static group => group.Value.Count).Select(group => new ErrorGroup
        {
            Fingerprint = group.Key.Fingerprint,
            Type = group.Value.Type,
            Queue = group.Key.Queue,
            Error = group.Value.NewestError,
            Count = group.Value.Count,
            FailedPermanently = group.Value.PermanentFailureCount,
            FirstAt = Times.ToTimestamp(epochUnixMs, group.Value.FirstFailureMs),
            LastAt = Times.ToTimestamp(epochUnixMs, group.Value.LastFailureMs),
            Job = group.Value.NewestJobId,
            Schedule = group.Value.Schedule,
            ScheduledFireTime = group.Value.FireTimeMs is { } fireTimeMs
                ? Times.ToTimestamp(epochUnixMs, fireTimeMs)
                : null,
            OtherSchedules =
            {
                group.Value.Schedules.Where(name => name != group.Value.Schedule).Take(MaxExtraSchedulesPerGroup),
            },
            Keys = { group.Value.Keys },
            States =
            {
                group.Value.CountByState.Select(static state => new StateCount
                {
                    State = (JobState)state.Key, Count = state.Value,
                }),
            },
            LastAttemptAt = group.Value.FinalAttemptMs == 0
                ? null
                : Times.ToTimestamp(epochUnixMs, group.Value.FinalAttemptMs),
        });

    public async Task AddFailedJobAsync(FoundJob job)
    {
        var (type, error) = (JobBody.Read(job.Job.Spec.Body).Type, job.ErrorOrResultText);
        var fingerprint = ErrorFingerprinter.ComputeFingerprint(type, error);

        // The queue is identified by its name, which it shares with any deleted queue that it has replaced.
        var key = (fingerprint, node.Host.Read(engine => engine.Queues.GetView(job.QueueId).Name));
        if (!_groups.TryGetValue(key, out var group))
        {
            _groups[key] = group = new Group { Type = type };
        }

        group.Count++;
        group.PermanentFailureCount += JobMapper.HasFailedPermanently(job.Outcome) ? 1 : 0;
        group.CountByState[job.State] = group.CountByState.GetValueOrDefault(job.State) + 1;
        if (job.IsUnfinished)
        {
            group.FinalAttemptMs = Math.Max(
                group.FinalAttemptMs,
                node.Host.Read(engine => JobMessageBuilder.EstimateFinalAttemptAtMs(
                    engine, job.Job.Seq, job.UnfinishedRun,
                    engine.Queues.GetEffectivePolicy(job.Job, job.UnfinishedRun.QueueNumber))));
        }

        if (job.FinishedOrFailedAtMs > group.LastFailureMs)
        {
            group.LastFailureMs = job.FinishedOrFailedAtMs;
            group.NewestError = ErrorFingerprinter.GetHeadline(error);
            group.NewestJobId = job.Job.FormatId();
            group.Schedule = JobMapper.GetScheduleName(job.Job);
            group.FireTimeMs = job.Job.Occurrence?.FireTimeMs;
        }

        // Collect one extra schedule, because the newest job's schedule is later dropped from this list and reported
        // separately.
        if (job.Job.Occurrence is not null && group.Schedules.Count <= MaxExtraSchedulesPerGroup)
        {
            group.Schedules.Add(JobMapper.GetScheduleName(job.Job));
        }

        if (!job.Job.Spec.Key.IsEmpty && group.Keys.Count < KeyText.MaxKeysPerErrorGroup)
        {
            group.Keys.Add(Encoding.UTF8.GetString(job.Job.Spec.Key.Span));
        }

        // Read the job's attempts only if it was due before the group's earliest known failure, because otherwise it
        // cannot have failed earlier.
        var firstMs = job.Job.FirstDueMs < group.FirstFailureMs - FirstFailureToleranceMs
            ? await FindFirstFailedAtMsAsync(job, type, fingerprint)
            : job.FinishedOrFailedAtMs;
        group.FirstFailureMs = Math.Min(group.FirstFailureMs, firstMs);
    }

    /// <summary>When this job first failed with this error.</summary>
    private async Task<long> FindFirstFailedAtMsAsync(FoundJob job, string type, string fingerprint)
    {
        var firstMs = job.FinishedOrFailedAtMs;
        var newest = job.IsUnfinished ? job.LastFailedAttempt.PreviousToken : job.Outcome.LastAttemptToken;
        await foreach (var attempt in
            node.RecordReader.ReadAttemptsAsync(newest, ErrorFingerprinter.MaxAttemptsScanned))
        {
            if (ErrorFingerprinter.IsFailedOutcome(attempt.Outcome)
                && ErrorFingerprinter.ComputeFingerprint(
                    type, JobMapper.GetOutcomeText(attempt.ErrorMessage, attempt.Outcome)) == fingerprint)
            {
                firstMs = attempt.EndedMs;
            }
        }

        return firstMs;
    }

    private sealed class Group
    {
        public required string Type { get; init; }
        public long Count { get; set; }
        public long PermanentFailureCount { get; set; }
        public SortedDictionary<RunState, long> CountByState { get; } = [];
        public long FinalAttemptMs { get; set; }
        public long FirstFailureMs { get; set; } = long.MaxValue;
        public long LastFailureMs { get; set; } = -1;
        public string NewestError { get; set; } = "";
        public string NewestJobId { get; set; } = "";
        public string Schedule { get; set; } = "";
        public long? FireTimeMs { get; set; }
        public SortedSet<string> Schedules { get; } = new(StringComparer.Ordinal);
        public SortedSet<string> Keys { get; } = new(StringComparer.Ordinal);
    }
}
