using Grpc.Core;
using Sched.Server.Telemetry;
using Sched.V1;
using Sched.Wire.Api;

namespace Sched.Server.Jobs;

/// <summary>
/// Forwards single-job submissions to the leader in batches over one shared stream, which is much cheaper for the
/// leader than one RPC each. Each submission still has its own response and can be cancelled separately. Runs on the
/// node's scheduler.
/// </summary>
internal sealed class SubmitForwarder
{
    private const int MaxSubmitBytes = 1 << 20;

    private readonly AsyncDuplexStreamingCall<ForwardedSubmits, ForwardedResponses> _streamCall;
    private readonly BatchingWriter<ForwardedSubmit> _submitWriter;
    private readonly Dictionary<long, PendingSubmit> _pendingByNumber = [];
    private long _lastSubmitNumber;

    /// <param name="leader">The connection to the leader.</param>
    /// <param name="leadershipLost">
    /// Cancelled when the target node loses leadership, so that submissions do not wait forever on a hung node.
    /// </param>
    public SubmitForwarder(CallInvoker leader, CancellationToken leadershipLost)
    {
        LeaderChangedToken = leadershipLost;
        _streamCall = new PeerService.PeerServiceClient(leader).ForwardSubmits(cancellationToken: leadershipLost);
        _submitWriter = new BatchingWriter<ForwardedSubmit>(WriteSubmitsAsync);
        _ = ReadResponsesAsync();
    }

    public CancellationToken LeaderChangedToken { get; }

    /// <summary>True once the stream is broken. Create a new instance to reconnect.</summary>
    public bool IsStreamBroken { get; private set; }

    /// <summary>
    /// Whether the leader can certainly parse a submission once it is wrapped and batched, which makes it larger and
    /// two levels deeper. Any other needs a separate RPC, because a parse error would break the stream for all callers.
    /// </summary>
    public static bool CanForward(SubmitJobRequest request) =>
        !Nesting.IsTooDeep(request.Job) && request.CalculateSize() <= MaxSubmitBytes;

    public async Task<SubmitJobResponse> ForwardSubmitAsync(
        SubmitJobRequest request, Caller caller, CancellationToken token)
    {
        // The stream may already have ended if the connection was refused.
        if (IsStreamBroken)
        {
            throw ApiErrors.NoLeader().ToException();
        }

        var number = ++_lastSubmitNumber;
        var submit = new PendingSubmit();
        _pendingByNumber.Add(number, submit);
        _submitWriter.Add(new ForwardedSubmit
        {
            Number = number,
            Caller = caller.DisplayName,
            Token = caller.Principal.Token.Id,
            Request = request,
            Call = caller.RequestNumber,
            TraceParent = NodeTracing.CurrentTraceParent ?? "",
        });
        try
        {
            return await submit.Completion.Task.WaitAsync(token);
        }
        finally
        {
            _pendingByNumber.Remove(number);
        }
    }

    private Task WriteSubmitsAsync(IReadOnlyList<ForwardedSubmit> submits)
    {
        var message = new ForwardedSubmits();
        foreach (var each in submits)
        {
            // Skip cancelled submissions, which have already been removed from _open.
            if (_pendingByNumber.TryGetValue(each.Number, out var submit))
            {
                submit.IsSent = true;
                message.Submits.Add(each);
            }
        }

        return _streamCall.RequestStream.WriteAsync(message);
    }

    private async Task ReadResponsesAsync()
    {
        try
        {
            while (await _streamCall.ResponseStream.MoveNext(CancellationToken.None))
            {
                foreach (var forwarded in _streamCall.ResponseStream.Current.Responses)
                {
                    CompletePendingSubmit(forwarded);
                }
            }
        }
        catch (Exception e) when (e is RpcException or IOException or OperationCanceledException)
        {
            // The leader is unreachable or has lost leadership.
        }

        // Fail all pending submissions. Those already sent may have been committed, so their outcome is unknown; the
        // others are safe to retry.
        IsStreamBroken = true;
        foreach (var submit in _pendingByNumber.Values)
        {
            submit.Completion.TrySetException(
                (submit.IsSent ? ApiErrors.CommitUnknown() : ApiErrors.NoLeader()).ToException());
        }

        _streamCall.Dispose();
    }

    private void CompletePendingSubmit(ForwardedResponse forwarded)
    {
        if (!_pendingByNumber.TryGetValue(forwarded.Number, out var submit))
        {
            return;
        }

        if (forwarded.Response is { } response)
        {
            submit.Completion.TrySetResult(response);
        }
        else
        {
            submit.Completion.TrySetException(new RpcException(
                new Status((StatusCode)forwarded.Code, forwarded.Message),
                new Metadata { { ErrorTrailer.Name, forwarded.Details.ToByteArray() } }));
        }
    }

    private sealed class PendingSubmit
    {
        public TaskCompletionSource<SubmitJobResponse> Completion { get; } = new();

        public bool IsSent { get; set; }
    }
}
