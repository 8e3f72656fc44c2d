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
    /// <summary>
    /// The largest submission sent over the shared stream. Larger ones use a separate RPC, because an oversized message
    /// would break the stream for all callers.
    /// </summary>
    public const int SubmitBytesMax = 1 << 20;

    private readonly AsyncDuplexStreamingCall<ForwardedSubmits, ForwardedResponses> _call;
    private readonly GroupedWriter<ForwardedSubmit> _writer;
    private readonly Dictionary<long, PendingSubmit> _open = [];
    private long _lastNumber;

    /// <param name="leader">The connection to the leader.</param>
    /// <param name="left">
    /// Cancelled when the target node loses leadership, so that submissions do not wait forever on a hung node.
    /// </param>
    public SubmitForwarder(CallInvoker leader, CancellationToken left)
    {
        Left = left;
        _call = new PeerService.PeerServiceClient(leader).ForwardSubmits(cancellationToken: left);
        _writer = new GroupedWriter<ForwardedSubmit>(WriteAsync);
        _ = ReadAsync();
    }

    public CancellationToken Left { get; }

    /// <summary>True once the stream is broken. Create a new instance to reconnect.</summary>
    public bool HasEnded { get; private set; }

    public async Task<SubmitJobResponse> SubmitAsync(SubmitJobRequest request, Caller caller, CancellationToken token)
    {
        // The stream may already have ended if the connection was refused.
        if (HasEnded)
        {
            throw ApiErrors.NoLeader().ToException();
        }

        var number = ++_lastNumber;
        var submit = new PendingSubmit();
        _open.Add(number, submit);
        _writer.Add(new ForwardedSubmit
        {
            Number = number,
            Caller = caller.Text,
            Token = caller.Principal.Token.Id,
            Request = request,
            TraceParent = NodeTracing.CurrentTraceParent ?? "",
        });
        try
        {
            return await submit.Completion.Task.WaitAsync(token);
        }
        finally
        {
            _open.Remove(number);
        }
    }

    private Task WriteAsync(IReadOnlyList<ForwardedSubmit> submits)
    {
        var message = new ForwardedSubmits();
        foreach (var each in submits)
        {
            // Skip cancelled submissions, which have already been removed from _open.
            if (_open.TryGetValue(each.Number, out var submit))
            {
                submit.IsSent = true;
                message.Submits.Add(each);
            }
        }

        return _call.RequestStream.WriteAsync(message);
    }

    private async Task ReadAsync()
    {
        try
        {
            while (await _call.ResponseStream.MoveNext(CancellationToken.None))
            {
                foreach (var answer in _call.ResponseStream.Current.Responses)
                {
                    Take(answer);
                }
            }
        }
        catch (Exception e) when (e is RpcException or IOException or OperationCanceledException)
        {
            // The leader is unreachable or has lost leadership.
        }

        // Fail all pending submissions. Those already sent may have been committed, so their outcome is unknown; the
        // others are safe to retry.
        HasEnded = true;
        foreach (var submit in _open.Values)
        {
            submit.Completion.TrySetException(
                (submit.IsSent ? ApiErrors.CommitUnknown() : ApiErrors.NoLeader()).ToException());
        }

        _call.Dispose();
    }

    private void Take(ForwardedResponse answer)
    {
        if (!_open.TryGetValue(answer.Number, out var submit))
        {
            return;
        }

        if (answer.Response is { } response)
        {
            submit.Completion.TrySetResult(response);
        }
        else
        {
            submit.Completion.TrySetException(new RpcException(
                new Status((StatusCode)answer.Code, answer.Message),
                new Metadata { { ErrorTrailer.Name, answer.Details.ToByteArray() } }));
        }
    }

    private sealed class PendingSubmit
    {
        public TaskCompletionSource<SubmitJobResponse> Completion { get; } = new();

        public bool IsSent { get; set; }
    }
}
