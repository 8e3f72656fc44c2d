using System.Numerics;
using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>A namespace, its queues by name, and its jobs by ID.</summary>
internal sealed class ModelNamespace(string name, ModelState cluster)
{
    private readonly List<ModelQueue> _deleted = [];

    public string Name { get; } = name;
    public int FeatureLevel => cluster.FeatureLevel;
    public bool CreateQueues { get; set; }
    public bool IsDeleted { get; set; }
    public Dictionary<string, ModelQueue> Queues { get; } = [];

    /// <summary>The revision and the data of each calendar.</summary>
    public Dictionary<string, (long Revision, string Data)> Calendars { get; } = [];
    public Dictionary<string, ModelRun> RunsById { get; } = [];

    /// <summary>The owner of each schedule set: the first caller to claim it that is no operator.</summary>
    public SortedDictionary<string, long> SetOwners { get; } = new(StringComparer.Ordinal);
    public ModelWork Work { get; } = new();
    public ModelVersions Versions { get; } = new();
    public ModelPrecedence Precedence { get; } = new();

    /// <summary>The final answers to the jobs of numbered calls that were not created.</summary>
    public Dictionary<(long Call, string Id, ulong Hash), (ItemResult Answer, long ExpiresMs)> Answers { get; } = [];

    /// <summary>The sequence numbers that each running bulk operation has marked, by its ID.</summary>
    public Dictionary<string, SortedSet<long>> Marks { get; } = [];

    public NamespaceLimits Limits { get; private set; } = new(
        Queues: 10_000, Schedules: 100_000, Jobs: 1_000_000_000, PayloadBytes: 1L << 46, SubmitsPerSecond: 0,
        KeyOverrides: 100_000);

    public int KeyOverrideCount =>
        Queues.Values.Sum(static queue => queue.Settings.Count(each => each.Key.Length > 0 && each.Value.UsesQuota));

    /// <summary>The token bucket that enforces the namespace's limit on submits per second.</summary>
    public ModelRate Submits { get; private set; } = new(default, 0);

    /// <summary>The engine's internal namespace number, learned from the first record that contains it.</summary>
    public uint? Number { get; set; }

    /// <summary>The error for a queue that does not exist and cannot be created.</summary>
    public ResultCode WhyNoQueue => CreateQueues ? ResultCode.QueueQuota : ResultCode.QueueNotFound;

    /// <summary>
    /// Whether another queue fits in the quota. A deleted queue counts while its history is retained.
    /// </summary>
    public bool HasCapacityForQueue(ModelState state) =>
        Queues.Count + _deleted.Count(queue => queue.KeptMs > state.SteadyMs) < Limits.Queues;

    public ModelQueue? FindOrCreate(string queue, ModelState state)
    {
        if (!Queues.ContainsKey(queue) && CreateQueues && HasCapacityForQueue(state))
        {
            Queues[queue] = new ModelQueue(this, queue);
        }

        return Queues.GetValueOrDefault(queue);
    }

    /// <summary>The queue for a job that comes back to a deleted queue. A new one gets the old settings.</summary>
    public ModelQueue? FindOrRecreate(ModelQueue deleted)
    {
        var isNew = !Queues.ContainsKey(deleted.Name);
        var queue = FindOrCreate(deleted.Name, cluster);
        if (queue is not null && isNew && FeatureLevel >= 3)
        {
            (queue.Defaults, queue.History) = (deleted.Defaults, deleted.History);
            (queue.AgingMs, queue.MaxHandlerPauseMs) = (deleted.AgingMs, deleted.MaxHandlerPauseMs);
            queue.SetOrdering(deleted.Order.Ordering);
            queue.SetLimits(deleted.Limits);
            queue.Rate = new ModelRate(deleted.Limits.WholeQueue.Rate, cluster.SteadyMs);
            deleted.Declared.ToList().ForEach(each => queue.Declared.Add(each.Key, each.Value));
        }

        return queue;
    }

    /// <summary>Deletes a queue. The object is kept because its runs still reference it.</summary>
    public void Delete(ModelQueue queue, long nowMs)
    {
        queue.KeepUntil(nowMs + 3_600_000);
        _deleted.Add(queue);
        Queues.Remove(queue.Name);
        queue.IsDeleted = true;
    }

    public void SetLimits(NamespaceLimits limits, long nowMs)
    {
        Limits = limits.WithDefaults(Limits);
        if (limits.SubmitsPerSecond > 0)
        {
            var count = (int)limits.SubmitsPerSecond;
            Submits = new ModelRate(count == 1_000_000 ? default : new Rate(count, 1_000, count), nowMs);
        }
    }

    /// <summary>Returns the error code of the quota that this job would exceed, or Done if the job fits.</summary>
    public ResultCode CapacityFor(
        NewJob job, ModelState state, ModelVersion version = default, ModelRun? old = null, long waitBytes = 0)
    {
        var bytes = BytesOf(job) + waitBytes + Versions.BytesFor(version) - (old is null ? 0 : BytesOf(old.Spec));
        var code = bytes <= 0 ? ResultCode.Done : CapacityFor(old is null ? 1 : null, bytes, state);
        return code == ResultCode.Done && IsFullFor(version, times: 1) ? ResultCode.VersionQuota : code;
    }

    /// <summary>
    /// Checks whether a version without a job fits in the quotas. A retained version can always be raised. As for jobs,
    /// the model trusts the engine's rate limit errors.
    /// </summary>
    public ResultCode CapacityFor(ModelVersion version, ModelState state, ResultCode actual, bool needsBytes = true) =>
        Versions.BytesFor(version) == 0 ? ResultCode.Done
        : actual == ResultCode.SubmitQuota && Submits.Rule.IsSet ? actual
        : needsBytes && CapacityFor(jobs: null, Versions.BytesFor(version), state) is not ResultCode.Done and var full
            ? full
        : IsFullFor(version, times: 1) ? ResultCode.VersionQuota
        : ResultCode.Done;

    /// <summary>Checks the version of an operation that cancels a job or deletes a schedule.</summary>
    public ResultCode CapacityForRemoval(ModelVersion version) =>
        IsFullFor(version, times: 2) ? ResultCode.VersionQuota : ResultCode.Done;

    /// <summary>Records a version without a job. A new version is a submission, except in a removal.</summary>
    public void Record(ModelVersion version, bool isRemoval, long nowMs)
    {
        if (!isRemoval && Versions.BytesFor(version) > 0 && !Submits.TryTake(nowMs))
        {
            throw new ModelMismatchException($"{version} was accepted above the namespace's submission rate.");
        }

        Versions.Record(version, nowMs);
    }

    /// <summary>
    /// Checks whether this many jobs and payload bytes fit in the quotas. A batch's follow-up jobs count as soon as the
    /// batch is opened, except for batches opened by a schedule run. If the number of jobs is null, only the bytes are
    /// checked.
    /// </summary>
    public ResultCode CapacityFor(int? jobs, long bytes, ModelState state, int times = 1)
    {
        if (Limits is { Jobs: 1_000_000_000, PayloadBytes: 1L << 46 })
        {
            return ResultCode.Done;
        }

        var used = UsageOf(state);
        return used.Jobs + jobs > times * Limits.Jobs ? ResultCode.JobQuota
            : used.Bytes + bytes > times * Limits.PayloadBytes ? ResultCode.PayloadQuota
            : ResultCode.Done;
    }

    public long LiveBytesOf(ModelState state) =>
        state.Runs.Values.Where(run => run.IsLive && run.Queue.Namespace == Name).Sum(static run => BytesOf(run.Spec));

    /// <summary>What counts toward the job and byte quotas.</summary>
    public (long Jobs, long Bytes) UsageOf(ModelState state)
    {
        long[] sizes =
        [
            .. state.Runs.Values.Where(run => run.IsLive && run.Queue.Namespace == Name)
                .Select(static run => BytesOf(run.Spec)),
            .. state.Batches.Where(batch => batch.Namespace == Name && batch.Run is null)
                .SelectMany(batch => state.FollowUpsOf(batch).Select(batch.BytesOf)),
        ];
        var definitions = state.Schedules.Values.Where(each => each.Namespace == Name).Sum(each => BytesOf(each.Spec));
        var undoable = state.Runs.Values
            .Where(run => run is { IsUndoable: true, Queue.IsNamespaceDeleted: false } && run.Queue.Namespace == Name)
            .Sum(static run => BytesOf(run.Spec));
        CapacityNeed[] reserved = [.. state.ReservationsIn(Name)];
        return (
            sizes.Length + reserved.Sum(static need => need.Jobs),
            sizes.Sum() + reserved.Sum(static need => need.Bytes) + definitions + Versions.Bytes
                + state.Waits.BytesIn(Name) + undoable);
    }

    /// <summary>Whether the namespace is above twice its job or byte quota.</summary>
    public bool SkipsRuns(ModelState state) => CapacityFor(jobs: 0, bytes: 0, state, times: 2) != ResultCode.Done;

    public bool HasCapacityForSchedule(ModelState state) =>
        state.Schedules.Keys.Count(key => key.Namespace == Name) + SetOwners.Count < Limits.Schedules;

    public static long BytesOf(ScheduleSpec schedule) =>
        schedule.Job.Spec.VariableFieldBytes + schedule.Definition.Length;

    public static long BytesOf(NewJob job) =>
        Math.Max(1, BitOperations.RoundUpToPowerOf2((uint)job.Spec.VariableFieldBytes));

    private bool IsFullFor(ModelVersion version, int times) => Versions.BytesFor(version) > 0
        && Versions.Count >= times * (Limits.Jobs == 1_000_000_000 ? 10_000_000 : 100 * Limits.Jobs);
}
