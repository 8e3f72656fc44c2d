using System.Collections.Concurrent;
using Sched.Sdk;

namespace Sched.JepsenStyle.Demo;

/// <summary>
/// Submits at a constant rate without waiting for responses. Latency is measured from the planned send time to avoid
/// coordinated omission.
/// </summary>
internal sealed class OpenLoopLoad(string[] endpoints, int rate) : IDisposable
{
    // The delay of the submitted jobs. It is long enough that none of them runs during the measurement.
    private static readonly TimeSpan Delay = TimeSpan.FromDays(2);

    private readonly SchedClient _client = new(new SchedClientOptions { Endpoints = endpoints });
    private int _errors;

    /// <summary>The planned send time and latency of each completed submit.</summary>
    public ConcurrentQueue<(DateTimeOffset At, long Us)> Submits { get; } = new();

    public int Errors => _errors;

    public Task RunAsync(DateTimeOffset end, CancellationToken cancellation)
    {
        var start = TimeProvider.System.GetUtcNow();
        return OpenLoop.RunAsync(
            number => rate > 0 && start.AddSeconds((double)number / rate) is var at && at < end ? at : null,
            (_, at) => SubmitAsync(at, cancellation), cancellation);
    }

    public double Ms(int percent) => Percentile.Ms([.. Submits.Select(static each => each.Us).Order()], percent);

    public void Dispose() => _client.Dispose();

    private async Task SubmitAsync(DateTimeOffset at, CancellationToken cancellation)
    {
        try
        {
            await _client.SubmitAsync(new JobRequest { Type = "noop", Queue = "flood", Delay = Delay }, cancellation);
            Submits.Enqueue((at, (long)(TimeProvider.System.GetUtcNow() - at).TotalMicroseconds));
        }
        catch (SchedException)
        {
            Interlocked.Increment(ref _errors);
        }
    }
}
