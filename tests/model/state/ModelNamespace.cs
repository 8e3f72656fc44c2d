using System.Numerics;
using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>A namespace, its queues by name, and its jobs by ID.</summary>
internal sealed class ModelNamespace(string name)
{
    private readonly List<ModelQueue> _deleted = [];

    public string Name { get; } = name;
    public bool CreateQueues { get; set; }
    public bool IsDeleted { get; set; }
    public Dictionary<string, ModelQueue> Queues { get; } = [];
    public Dictionary<string, ModelRun> RunsById { get; } = [];
    public ModelWork Work { get; } = new();
    public ModelVersions Versions { get; } = new();

    public NamespaceLimits Limits { get; private set; } =
        new(Queues: 10_000, Schedules: 100_000, Jobs: 1_000_000_000, PayloadBytes: 1L << 46, SubmitsPerSecond: 0);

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
        Limits = limits.Over(Limits);
        if (limits.SubmitsPerSecond > 0)
        {
            var count = (int)limits.SubmitsPerSecond;
            Submits = new ModelRate(count == 1_000_000 ? default : new Rate(count, 1_000, count), nowMs);
        }
    }

    /// <summary>Returns the error code of the quota that this job would exceed, or Done if the job fits.</summary>
    public ResultCode CapacityFor(NewJob job, ModelState state, ModelVersion version = default) =>
        CapacityFor(1, BytesOf(job) + Versions.BytesFor(version), state);

    /// <summary>Checks whether a version fits in the byte quota. A retained version can always be raised.</summary>
    public ResultCode CapacityFor(ModelVersion version, ModelState state) =>
        Versions.BytesFor(version) is > 0 and var bytes ? CapacityFor(jobs: null, bytes, state) : ResultCode.Done;

    /// <summary>
    /// Checks whether this many jobs and payload bytes fit in the quotas. A batch's follow-up jobs count as soon as the
    /// batch is opened, except for batches opened by a schedule run. If the number of jobs is null, only the bytes are
    /// checked.
    /// </summary>
    public ResultCode CapacityFor(int? jobs, long bytes, ModelState state)
    {
        if (Limits is { Jobs: 1_000_000_000, PayloadBytes: 1L << 46 })
        {
            return ResultCode.Done;
        }

        long[] sizes =
        [
            .. state.Runs.Values.Where(run => run.IsLive && run.Queue.Namespace == Name)
                .Select(static run => BytesOf(run.Spec)),
            .. state.Batches.Where(batch => batch.Namespace == Name && batch.Run is null)
                .SelectMany(batch => state.FollowUpsOf(batch).Select(batch.BytesOf)),
        ];
        return sizes.Length + jobs > Limits.Jobs ? ResultCode.JobQuota
            : sizes.Sum() + Versions.Bytes + bytes > Limits.PayloadBytes ? ResultCode.PayloadQuota
            : ResultCode.Done;
    }

    private static long BytesOf(NewJob job) => Math.Max(1, BitOperations.RoundUpToPowerOf2((uint)job.Spec.Bytes));
}
