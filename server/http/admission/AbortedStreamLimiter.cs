using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Sched.Server.Http;

/// <summary>
/// Counts the requests that a client starts and then aborts on one connection, to defend against rapid-reset attacks.
/// Normal applications abort a few on shutdown, but not hundreds per second.
/// </summary>
internal sealed class AbortedStreamLimiter(TimeProvider time)
{
    private const int MaxAbortsPerSecond = 500;

    private static readonly TimeSpan MinWaitAgeToExemptAbort = TimeSpan.FromSeconds(1);

    private readonly Lock _countLock = new();
    private long _windowStartTimestamp = time.GetTimestamp();
    private int _abortsInWindow;

    private long CurrentTimestamp => time.GetTimestamp();

    /// <summary>Runs a request. Closes the connection if too many of its requests were aborted.</summary>
    public static async Task TrackRequestAsync(HttpContext context, RequestDelegate next)
    {
        var aborted = context.Features.Get<AbortedStreamLimiter>();
        var startedAt = aborted?.CurrentTimestamp ?? 0;
        try
        {
            await next(context);
        }
        catch (Exception e) when (
            e is BadHttpRequestException or ConnectionResetException or OperationCanceledException)
        {
            // The client disconnected or is not speaking HTTP. Abort here, because the web server would log a long
            // stack trace for the exception.
            context.Abort();
        }
        finally
        {
            if (context.RequestAborted.IsCancellationRequested && aborted is not null
                && !aborted.IsExemptLongWait(context, startedAt) && aborted.CountAbortAndCheckLimit())
            {
                context.Features.Get<IConnectionLifetimeFeature>()?.Abort();
            }
        }
    }

    // An application may cancel thousands of waits together. The limit on waiters also limits how fast a client can
    // cancel old waits, but not new waits.
    private bool IsExemptLongWait(HttpContext context, long startedAt) =>
        WaitScope.FromContext(context) is not null && time.GetElapsedTime(startedAt) >= MinWaitAgeToExemptAbort;

    private bool CountAbortAndCheckLimit()
    {
        lock (_countLock)
        {
            if (time.GetElapsedTime(_windowStartTimestamp) > TimeSpan.FromSeconds(1))
            {
                (_windowStartTimestamp, _abortsInWindow) = (time.GetTimestamp(), 0);
            }

            return ++_abortsInWindow > MaxAbortsPerSecond;
        }
    }
}
