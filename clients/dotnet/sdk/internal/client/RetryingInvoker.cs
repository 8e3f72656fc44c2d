using Grpc.Core;

namespace Sched.Sdk.Internal;

/// <summary>Gives generated gRPC clients the SDK's retry and error handling.</summary>
internal sealed class RetryingInvoker(ClientCore core) : CallInvoker
{
    // ApplyScheduleSet reads every schedule of the namespace, which can take far longer than other requests.
    private static readonly TimeSpan ScheduleSetExtraTime = TimeSpan.FromMinutes(2);

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) => new(
            core.Executor.RunAsync(async () =>
            {
                var encoded = await core.Caller.Encoder.EncodeAsync(request, options.CancellationToken);
                return await core.Caller.CallAsync(
                    (invoker, own) => invoker.AsyncUnaryCall(method, host, own, encoded),
                    CallDeadline.At(core.Caller.NewDeadline()) with
                    {
                        ExtraTime = request is V1.ApplyScheduleSetRequest ? ScheduleSetExtraTime : TimeSpan.Zero,
                    },
                    options.CancellationToken);
            }),
            Task.FromResult(new Metadata()),
            static () => Status.DefaultSuccess,
            static () => [],
            static () => { });

    public override TResponse BlockingUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) => throw NotHere();

    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) => throw NotHere();

    public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options) => throw NotHere();

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options) => throw NotHere();

    private static NotSupportedException NotHere() =>
        new("SchedClient.Invoker supports only asynchronous unary calls.");
}
