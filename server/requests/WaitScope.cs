using Google.Protobuf.WellKnownTypes;
using Grpc.Core;

namespace Sched.Server.Requests;

/// <summary>The request feature of an admitted long poll or watch stream. It lets the node end the wait.</summary>
/// <param name="aborted">The request's cancellation token.</param>
internal sealed class WaitScope(CancellationToken aborted) : IDisposable
{
    private const long MaxWaitMs = 60_000;

    private readonly CancellationTokenSource _cancellation = CancellationTokenSource.CreateLinkedTokenSource(aborted);
    private volatile ApiError? _abortError;

    /// <summary>Cancelled when the caller has disconnected or the node has ended the wait.</summary>
    public CancellationToken Token => _cancellation.Token;

    /// <summary>Why the node has ended the wait; null if it has not.</summary>
    public ApiError? AbortError => _abortError;

    /// <summary>Null if the request does not wait.</summary>
    public static WaitScope? FromContext(HttpContext context) => context.Features.Get<WaitScope>();

    /// <summary>The cancellation token for any request.</summary>
    public static CancellationToken GetCancellationToken(ServerCallContext context) =>
        FromContext(context.GetHttpContext())?.Token ?? context.CancellationToken;

    /// <summary>Validates the <c>wait</c> field of a request.</summary>
    /// <exception cref="RpcException">The duration is out of range.</exception>
    public static TimeSpan ParseWaitDuration(Duration wait) =>
        Times.ToMsOrMinusOne(wait) is >= 0 and <= MaxWaitMs and var ms
            ? TimeSpan.FromMilliseconds(ms)
            : throw ApiErrors.InvalidField("wait", "it must be between 0s and 1m. Repeat the request to wait longer.")
                .ToException();

    /// <summary>Ends the wait with an error. Any thread may call this, also after the request has completed.</summary>
    public void Abort(ApiError error)
    {
        _abortError = error;
        try
        {
            _cancellation.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The request has completed in the meantime.
        }
    }

    public void Dispose() => _cancellation.Dispose();
}
