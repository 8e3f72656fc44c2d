using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Sched.Sdk.Internal;

/// <summary>Records which RPC a generated client calls, so that its options can be looked up.</summary>
internal sealed class RpcPathRecorder : Interceptor
{
    /// <summary>The RPC's path; empty before the first call.</summary>
    public string Path { get; private set; } = "";

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
    {
        Path = context.Method.FullName;
        return continuation(request, context);
    }
}
