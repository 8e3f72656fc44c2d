using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;
using Sched.Wire.Format;

namespace Sched.Server.Jobs;

/// <summary>Groups and counts similar errors per queue.</summary>
internal sealed class ErrorGroups(Replica node, long epochUnixMs)
{
    // The allowed error in a group's first-failure time. An exact value would require reading nearly all attempts.
    private const long PrecisionMs = 60_000;

    private const int OtherSchedulesMax = 10;

    private readonly Dictionary<(string Fingerprint, uint Queue), Group> _groups = [];

    public int Count => _groups.Count;

    public IEnumerable<ErrorGroup> Largest =>
        _groups.OrderByDescending(static group => group.Value.Count).Select(group => new ErrorGroup
        {
            Fingerprint = group.Key.Fingerprint,
            Type = group.Value.Type,
            Queue = node.Host.Read(engine => engine.Queues.Get(group.Key.Queue).Name),
            Error = group.Value.Error,
            Count = group.Value.Count,
            FailedPermanently = group.Value.FailedPermanently,
            FirstAt = Times.ToTimestamp(epochUnixMs, group.Value.FirstMs),
            LastAt = Times.ToTimestamp(epochUnixMs, group.Value.LastMs),
            Job = group.Value.Job,
            Schedule = group.Value.Schedule,
            ScheduledFireTime = group.Value.FireTimeMs is { } fireTimeMs
                ? Times.ToTimestamp(epochUnixMs, fireTimeMs)
                : null,
            OtherSchedules =
            {
                group.Value.Schedules.Where(name => name != group.Value.Schedule).Take(OtherSchedulesMax),
            },
            States =
            {
                group.Value.States.Select(static state => new StateCount
                {
                    State = (JobState)state.Key, Count = state.Value,
                }),
            },
            LastAttemptAt = group.Value.TriedUntilMs == 0
                ? null
                : Times.ToTimestamp(epochUnixMs, group.Value.TriedUntilMs),
        });

    public async Task AddAsync(FoundJob job)
    {
        var (type, error) = (JobBody.Read(job.Job.Spec.Body).Type, job.Text);
        var fingerprint = ErrorFingerprinter.FingerprintOf(type, error);
        if (!_groups.TryGetValue((fingerprint, job.Queue), out var group))
        {
            _groups[(fingerprint, job.Queue)] = group = new Group { Type = type };
        }

        group.Count++;
        group.FailedPermanently += JobMapper.HasFailedPermanently(job.End) ? 1 : 0;
        group.States[job.State] = group.States.GetValueOrDefault(job.State) + 1;
        if (job.IsLive)
        {
            group.TriedUntilMs = Math.Max(group.TriedUntilMs, node.Host.Read(engine => JobLookup.TriedUntilMs(
                engine, job.Job.Seq, job.Run, engine.Queues.RulesOf(job.Job, job.Run.Queue))));
        }

        if (job.AtMs > group.LastMs)
        {
            group.LastMs = job.AtMs;
            group.Error = ErrorFingerprinter.Headline(error);
            group.Job = job.Job.FormatId();
            group.Schedule = JobMapper.ScheduleOf(job.Job);
            group.FireTimeMs = job.Job.Occurrence?.FireTimeMs;
        }

        // Collect one extra schedule, because the newest job's schedule is later dropped from this list and reported
        // separately.
        if (job.Job.Occurrence is not null && group.Schedules.Count <= OtherSchedulesMax)
        {
            group.Schedules.Add(JobMapper.ScheduleOf(job.Job));
        }

        // Read the job's attempts only if it was due before the group's earliest known failure, because otherwise it
        // cannot have failed earlier.
        var firstMs = job.Job.FirstDueMs < group.FirstMs - PrecisionMs
            ? await FindFirstMsAsync(job, type, fingerprint)
            : job.AtMs;
        group.FirstMs = Math.Min(group.FirstMs, firstMs);
    }

    /// <summary>When this job first failed with this error.</summary>
    private async Task<long> FindFirstMsAsync(FoundJob job, string type, string fingerprint)
    {
        var firstMs = job.AtMs;
        var newest = job.IsLive ? job.Failure.Previous : job.End.LastAttempt;
        await foreach (var attempt in node.Readers.ReadAttemptsAsync(newest, ErrorFingerprinter.AttemptsLookedAt))
        {
            if (ErrorFingerprinter.IsFailure(attempt.End)
                && ErrorFingerprinter.FingerprintOf(type, JobMapper.TextOf(attempt.Detail, attempt.End)) == fingerprint)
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
        public long FailedPermanently { get; set; }
        public SortedDictionary<RunState, long> States { get; } = [];
        public long TriedUntilMs { get; set; }
        public long FirstMs { get; set; } = long.MaxValue;
        public long LastMs { get; set; } = -1;
        public string Error { get; set; } = "";
        public string Job { get; set; } = "";
        public string Schedule { get; set; } = "";
        public long? FireTimeMs { get; set; }
        public SortedSet<string> Schedules { get; } = new(StringComparer.Ordinal);
    }
}
