using System.Collections.Concurrent;
using System.Diagnostics;
using Sched.JepsenStyle;
using Sched.Sdk;

namespace Sched.ClusterBench.Isolation;

/// <summary>The tenant that is measured. It submits jobs at a constant rate, and one worker runs them.</summary>
internal sealed class QuietTenant : IJobObserver, IAsyncDisposable
{
    public const string Namespace = "quiet";

    // How long a job may take to start before it counts as not started.
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, TaskCompletionSource<long>> _startTimestampsById = new();
    private readonly ConcurrentBag<string> _failedSubmitIds = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly SchedClient _client;
    private readonly Task _working;
    private readonly TimeSpan _interval;
    private int _lostLeases;
    private int _duplicates;

    public QuietTenant(SchedClientOptions client, JobWorkerOptions worker, int jobsPerSecond)
    {
        (_client, _interval) = (new SchedClient(client), TimeSpan.FromSeconds(1) / jobsPerSecond);
        _working = new JobWorker(
            worker with { Namespace = Namespace, Observer = this },
            static (_, _) => ValueTask.FromResult(JobResult.Success())).RunAsync(_stop.Token);
    }

    /// <summary>The number of duplicate starts so far.</summary>
    public int Duplicates => _duplicates;

    /// <summary>The number of submissions so far that were not acknowledged.</summary>
    public int FailedSubmits => _failedSubmitIds.Count;

    /// <summary>Submits jobs for this long, and measures the time from each planned submission to the start.</summary>
    public Task<Starts> RunAsync(TimeSpan duration, CancellationToken cancellation) =>
        RunUntilAsync(Task.Delay(duration, cancellation), cancellation);

    /// <summary>Like <see cref="RunAsync"/>, but submits jobs until a task has completed.</summary>
    public async Task<Starts> RunUntilAsync(Task end, CancellationToken cancellation)
    {
        var (begunAt, measuring) = (Stopwatch.GetTimestamp(), new List<Task<TimeSpan?>>());
        while (!end.IsCompleted)
        {
            // Jobs that a late timer has delayed are submitted at once, and the delay counts as latency.
            while (measuring.Count * _interval is var planned && planned <= Stopwatch.GetElapsedTime(begunAt))
            {
                measuring.Add(MeasureStartAsync(begunAt, planned, cancellation));
            }

            var wait = (measuring.Count * _interval) - Stopwatch.GetElapsedTime(begunAt);
            await Task.Delay(Math.Max(1, (int)wait.TotalMilliseconds), cancellation);
        }

        var latencies = await Task.WhenAll(measuring);
        long[] sortedUs = [.. latencies.Select(static each => (long)(each ?? StartTimeout).TotalMicroseconds).Order()];
        return new Starts(
            Percentile.Ms(sortedUs, 50), Percentile.Ms(sortedUs, 99), Percentile.Ms(sortedUs, 100),
            latencies.Count(static each => each is null), Interlocked.Exchange(ref _lostLeases, 0));
    }

    /// <summary>Waits for all acknowledged jobs to start, and counts those that have not by the timeout.</summary>
    public async Task<int> CountNeverStartedAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        Task[] starts =
            [.. _startTimestampsById.Keys.Except(_failedSubmitIds).Select(id => _startTimestampsById[id].Task)];
        await Task.WhenAny(Task.WhenAll(starts), Task.Delay(timeout, cancellation));
        return starts.Count(static started => !started.IsCompleted);
    }

    public void OnStart(JobContext job)
    {
        if (!_startTimestampsById[job.Id].TrySetResult(Stopwatch.GetTimestamp()))
        {
            Interlocked.Increment(ref _duplicates);
            OnLost(job);
        }
    }

    public void OnAckAccepted(JobContext job, JobResultKind ack)
    {
        // Only starts and lost leases are measured.
    }

    public void OnAckRejected(JobContext job, string reason) => OnLost(job);

    public void OnLost(JobContext job) => Interlocked.Increment(ref _lostLeases);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _working;
        _client.Dispose();
        _stop.Dispose();
    }

    // Returns null if the job was rejected or did not start in time.
    private async Task<TimeSpan?> MeasureStartAsync(long begunAt, TimeSpan delay, CancellationToken cancellation)
    {
        var id = $"{Guid.NewGuid()}";
        var started = _startTimestampsById[id] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            await _client.SubmitAsync(new JobRequest { Id = id, Type = "noop" }, cancellation);
            return Stopwatch.GetElapsedTime(begunAt, await started.Task.WaitAsync(StartTimeout, cancellation)) - delay;
        }
        catch (SchedException)
        {
            _failedSubmitIds.Add(id);
            return null;
        }
        catch (TimeoutException)
        {
            return null;
        }
    }

    internal sealed record Starts(double P50Ms, double P99Ms, double MaxMs, int NotStarted, int LostLeases);
}
