using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Sched.Sdk.Internal;

/// <summary>Records which RPC a generated client calls, so that its options can be looked up.</summary>
internal sealed class RpcPathRecorder : Interceptor
{
    private bool _isDryRun;
    private object? _request;

    /// <summary>The RPC's path; empty before the first call.</summary>
    public string Path { get; private set; } = "";

    /// <summary>Whether the last request may be retried after a lost response.</summary>
    public bool IsSafeToRepeat => _request is null || V1.RpcOptions.Find(Path)?.IsSafeToRepeat(_request) != false;

    /// <summary>Returns the path of the RPC that <paramref name="start"/> calls, without sending a request.</summary>
    public static string FindPath<TResponse>(
        Func<CallInvoker, CallOptions, AsyncUnaryCall<TResponse>> start, CallInvoker invoker)
    {
        var recorder = new RpcPathRecorder { _isDryRun = true };
        using var call = start(invoker.Intercept(recorder), default);
        return recorder.Path;
    }

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
    {
        (Path, _request) = (context.Method.FullName, request);
        if (!_isDryRun)
        {
            return continuation(request, context);
        }

        return new AsyncUnaryCall<TResponse>(
            Task.FromResult<TResponse>(default!),
            Task.FromResult(new Metadata()),
            static () => Status.DefaultSuccess,
            static () => [],
            static () => { });
    }
}
