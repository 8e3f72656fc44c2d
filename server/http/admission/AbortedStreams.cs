using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Sched.Server.Http;

/// <summary>
/// Counts the requests that a client starts and then aborts on one connection, to defend against rapid-reset attacks.
/// Normal applications abort a few on shutdown, but not hundreds per second.
/// </summary>
internal sealed class AbortedStreams(TimeProvider time)
{
    private const int PerSecondMax = 500;

    private static readonly TimeSpan ExemptWaitMin = TimeSpan.FromSeconds(1);

    private readonly Lock _countLock = new();
    private long _since = time.GetTimestamp();
    private int _count;

    private long Now => time.GetTimestamp();

    /// <summary>Runs a request. Closes the connection if too many of its requests were aborted.</summary>
    public static async Task WatchAsync(HttpContext context, RequestDelegate next)
    {
        var aborted = context.Features.Get<AbortedStreams>();
        var startedAt = aborted?.Now ?? 0;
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
                && !aborted.IsExempt(context, startedAt) && aborted.IsOneTooMany())
            {
                context.Features.Get<IConnectionLifetimeFeature>()?.Abort();
            }
        }
    }

    // An application may cancel thousands of waits together. The limit on waiters also limits how fast a client can
    // cancel old waits, but not new waits.
    private bool IsExempt(HttpContext context, long startedAt) =>
        WaitScope.Of(context) is not null && time.GetElapsedTime(startedAt) >= ExemptWaitMin;

    private bool IsOneTooMany()
    {
        lock (_countLock)
        {
            if (time.GetElapsedTime(_since) > TimeSpan.FromSeconds(1))
            {
                (_since, _count) = (time.GetTimestamp(), 0);
            }

            return ++_count > PerSecondMax;
        }
    }
}
