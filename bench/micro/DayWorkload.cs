using System.Runtime.InteropServices;
using Sched.Engine;

namespace Sched.Bench;

/// <summary>
/// Submits a block of jobs every second. Most succeed, 1% fail permanently, and one per block is cancelled before it
/// runs.
/// </summary>
internal sealed class DayWorkload
{
    private const int PayloadBytes = 100;
    private const long MaxDelayMs = 600_000;

    private readonly EntryFeeder _feeder;
    private readonly Random _random = new(1);
    private readonly string _queue;
    private readonly QueueWorker _worker;

    public DayWorkload(EntryFeeder feeder, string queue, int jobsPerSecond)
    {
        (_feeder, _queue, JobsPerSecond) = (feeder, queue, jobsPerSecond);
        feeder.Do(new PutQueue(JobEngine.DefaultNamespace, queue, RunPolicy.Unset)
        {
            History = new RetentionPolicy(SucceededHours: 1, FailedHours: 1),
        });
        _worker = new QueueWorker(feeder, queue);
    }

    public int JobsPerSecond { get; set; }

    public long Submitted { get; private set; }

    public void DoSecond(long nowMs)
    {
        if (JobsPerSecond > 0)
        {
            var jobs = NewJobs(JobsPerSecond, nowMs + _random.NextInt64(MaxDelayMs));
            _feeder.Do(new SubmitBlock(JobEngine.DefaultNamespace, _queue, jobs), nowMs);
            Submitted += jobs.Count;
            _feeder.Do(new CancelJobs(
                JobEngine.DefaultNamespace, [new JobRef(jobs.GetJobId(jobs.Count / 2))], Force: false), nowMs);
        }

        while (_feeder.Do(new AdvanceTime(nowMs), nowMs).Code == ResultCode.Partial)
        {
        }

        _worker.WorkOff(static seq => seq % 100 == 1 ? AckType.Fail : AckType.Success, nowMs);
    }

    private JobBlock NewJobs(int count, long dueMs)
    {
        var lengths = new ushort[count];
        lengths.AsSpan().Fill(PayloadBytes);
        return new JobBlock
        {
            UuidHighBits = 0x0197f1b2_3c4d_75b1,
            FirstUuidLowBits = (ulong)_random.NextInt64() & ~0x3FFUL,
            DueMs = dueMs,
            SharedSpec = default,
            ContentHashes = new byte[count * JobBlock.BytesPerHash],
            Lengths = MemoryMarshal.AsBytes(lengths.AsSpan()).ToArray(),
            BodySuffixes = new byte[count * PayloadBytes],
        };
    }
}
