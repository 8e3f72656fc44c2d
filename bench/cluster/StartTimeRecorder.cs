using System.Buffers.Binary;
using Sched.JepsenStyle;
using Sched.Sdk;

namespace Sched.ClusterBench;

/// <summary>
/// Records when each job started and when its success ack was accepted, in microseconds after the job's due time. A
/// recorded time of zero means that the event has not happened yet. Each job is identified by the number in its
/// payload.
/// </summary>
internal sealed class StartTimeRecorder(DateTimeOffset first, TimeSpan step, int jobs) : IJobObserver
{
    // A prime, so that the delays of consecutive jobs are scattered evenly over their range.
    private const long DelayStrideMs = 7_919;

    private readonly long[] _startedUs = new long[jobs];
    private readonly long[] _acceptedUs = new long[jobs];
    private int _accepted;
    private int _doubles;
    private int _early;

    public int Jobs => jobs;

    public DateTimeOffset First => first;

    /// <summary>The time by which all jobs are due.</summary>
    public DateTimeOffset Last => PlannedOf(jobs - 1) + DueWithin;

    /// <summary>The range of the delays from a job's planned time until it is due. Default: no delay.</summary>
    public TimeSpan DueWithin { get; init; }

    public int Accepted => Volatile.Read(ref _accepted);

    /// <summary>The number of duplicate starts.</summary>
    public int Doubles => _doubles;

    public int Early => _early;

    public bool IsDrained => Accepted == jobs;

    /// <summary>Whether all jobs have run, none of them early.</summary>
    public bool IsWhole => IsDrained && _early == 0;

    // Returns a job's planned time, truncated to milliseconds because that is the resolution of due times on the wire.
    public DateTimeOffset PlannedOf(int number) =>
        DateTimeOffset.FromUnixTimeMilliseconds((first + (number * step)).ToUnixTimeMilliseconds());

    public DateTimeOffset DueOf(int number) =>
        PlannedOf(number).AddMilliseconds(DelayMsOf(number, (long)DueWithin.TotalMilliseconds));

    /// <summary>Returns a job's delay, which is less than the range, or 0 if the range is 0.</summary>
    public static long DelayMsOf(long number, long rangeMs) => number * DelayStrideMs % Math.Max(1, rangeMs);

    public long StartUsOf(int number) => _startedUs[number];

    public bool IsDone(int number) => _acceptedUs[number] != 0;

    public static byte[] PayloadOf(int number, int bytes = sizeof(int))
    {
        var payload = new byte[bytes];
        BinaryPrimitives.WriteInt32LittleEndian(payload, number);
        return payload;
    }

    /// <summary>Waits until the first job is due.</summary>
    public async Task WaitUntilDueAsync(CancellationToken cancellation)
    {
        if (First - TimeProvider.System.GetUtcNow() is var wait && wait > TimeSpan.Zero)
        {
            await Task.Delay(wait, cancellation);
        }
    }

    /// <summary>Returns a percentile of the time from a job's due time until its handler started.</summary>
    public double StartMs(int percent) => Percentile.Ms([.. _startedUs.Where(static us => us != 0).Order()], percent);

    /// <summary>Returns a percentile of the time from a job's due time until its success ack was accepted.</summary>
    public double DoneMs(int percent) => Percentile.Ms([.. _acceptedUs.Where(static us => us != 0).Order()], percent);

    public void OnStart(JobContext job)
    {
        var (number, us) = Now(job);
        if (us < 0)
        {
            Interlocked.Increment(ref _early);
        }

        if (Interlocked.CompareExchange(ref _startedUs[number], us, 0) != 0)
        {
            Interlocked.Increment(ref _doubles);
        }
    }

    public void OnAckAccepted(JobContext job, JobResultKind ack)
    {
        var (number, us) = Now(job);
        if (ack == JobResultKind.Success && Interlocked.CompareExchange(ref _acceptedUs[number], us, 0) == 0)
        {
            Interlocked.Increment(ref _accepted);
        }
    }

    public void OnAckRejected(JobContext job, string reason)
    {
        // Nothing to record: the job runs again, and its second start is counted.
    }

    public void OnLost(JobContext job)
    {
        // Nothing to record: the job runs again, and its second start is counted.
    }

    private (int Number, long Us) Now(JobContext job)
    {
        var number = BinaryPrimitives.ReadInt32LittleEndian(job.Payload.Span);
        var us = (long)(TimeProvider.System.GetUtcNow() - DueOf(number)).TotalMicroseconds;
        return (number, us == 0 ? 1 : us);
    }
}
