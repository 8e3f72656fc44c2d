using Sched.JepsenStyle;
using Sched.Sdk;

namespace Sched.ClusterBench;

/// <summary>
/// Open-loop load: single submits at a constant rate, without waiting for responses. Latency counts from the planned
/// submit time, or from the due time for a start, to avoid coordinated omission.
/// </summary>
/// <param name="keys">The number of fairness keys, or 0 for jobs without a key.</param>
internal sealed class SustainedLoad(StartTimeRecorder recorder, string queue, int keys)
{
    private const int PayloadBytes = 100;

    // Each job's submit latency. Zero means that the submit has not succeeded.
    private readonly long[] _submitUs = new long[recorder.Jobs];
    private int _failed;
    private volatile int _sent;
    private volatile bool _isStopped;

    /// <summary>The number of submits that have begun.</summary>
    public int Sent => _sent;

    /// <summary>The number of submits that failed.</summary>
    public int Failed => _failed;

    /// <summary>Counts the jobs that were acknowledged but have not finished.</summary>
    public int CountLost() => Numbers(..).Count(number => _submitUs[number] != 0 && !recorder.IsDone(number));

    public async Task RunAsync(string[] endpoints, CancellationToken cancellation)
    {
        using var client = new SchedClient(new SchedClientOptions { Endpoints = endpoints });
        await OpenLoop.RunAsync(
            number => number < recorder.Jobs && !_isStopped ? recorder.PlannedOf(number) : null,
            (number, _) => SubmitAsync(client, number), cancellation);
    }

    /// <summary>Ends the load before all of the recorder's jobs are submitted.</summary>
    public void Stop() => _isStopped = true;

    /// <summary>Returns the sorted latencies of the successful submits in a range of jobs.</summary>
    public long[] SubmitsUs(Range jobs) => Sorted(Numbers(jobs).Select(number => _submitUs[number]));

    /// <summary>Returns the sorted start latencies in a range of jobs, without the jobs that never started.</summary>
    public long[] StartsUs(Range jobs) => Sorted(Numbers(jobs).Select(recorder.StartUsOf));

    /// <summary>
    /// Returns a percentile of lateness: the greater of a job's submit and start latencies, because a due time in the
    /// future hides a slow submit. A job that never started counts as later than all others.
    /// </summary>
    public double LatenessMs(Range jobs, int percent) => Percentile.Ms(
        Sorted(Numbers(jobs).Select(number =>
            recorder.StartUsOf(number) is var us && us != 0 ? Math.Max(us, _submitUs[number]) : long.MaxValue)),
        percent);

    private static long[] Sorted(IEnumerable<long> timesUs) => [.. timesUs.Where(static us => us != 0).Order()];

    private IEnumerable<int> Numbers(Range jobs)
    {
        var (first, count) = jobs.GetOffsetAndLength(recorder.Jobs);
        return Enumerable.Range(first, count);
    }

    private async Task SubmitAsync(SchedClient client, int number)
    {
        _sent = number + 1;
        var job = new JobRequest
        {
            Type = "noop",
            Queue = queue,
            Key = keys == 0 ? null : $"key-{number % keys}",
            Due = recorder.DueWithin == TimeSpan.Zero ? null : recorder.DueOf(number),
            Payload = StartTimeRecorder.PayloadOf(number, PayloadBytes),
        };
        try
        {
            await client.SubmitAsync(job);
            var latency = TimeProvider.System.GetUtcNow() - recorder.PlannedOf(number);
            _submitUs[number] = Math.Max(1, (long)latency.TotalMicroseconds);
        }
        catch (SchedException rejected)
        {
            if (Interlocked.Increment(ref _failed) == 1)
            {
                await Console.Error.WriteLineAsync($"A submit failed: {rejected.Message}");
            }
        }
    }
}
