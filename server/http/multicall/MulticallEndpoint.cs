using System.Buffers;
using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Sched.V1;
using Sched.Wire.Api;

namespace Sched.Server.Http;

/// <summary>
/// Runs the calls of a multicall. Each has a context of its own and passes all steps of the
/// <see cref="AdmissionPipeline"/> that apply to an RPC, so sharing a request changes none of its rules.
/// </summary>
internal sealed class MulticallEndpoint(
    IServiceProvider services, RequestMemoryGuard memory, RequestRecorder recorder, SeatInterceptor seats,
    TimeProvider time) : MulticallService.MulticallServiceBase
{
    // The contexts and tasks of a running call.
    private const int BytesPerCall = 4 * 1024;

    // The invoker also serves this endpoint, so the constructor cannot receive it.
    private InProcessInvoker Invoker => field ??= services.GetRequiredService<InProcessInvoker>();

    public override async Task Multicall(
        MulticallRequest request, IServerStreamWriter<MulticallResponse> responseStream, ServerCallContext context)
    {
        var range = FieldRanges.MulticallRequest.CallsLength;
        ApiErrors.ThrowIf(range.Contains(request.Calls.Count)
            ? null
            : ApiErrors.InvalidField("calls", $"it has {request.Calls.Count:N0} calls. Send {range} at a time."));
        var (http, caller) = (context.GetHttpContext(), Caller.FromContext(context));
        if (caller.Seat.HasWaited)
        {
            // This may be the thread of the request that has given the seats back, which must not wait for this one.
            await Task.Yield();
        }

        http.Features.Set(new MulticallBarrier());
        Call[] calls = [.. request.Calls.Select((item, index) => Resolve(index, item, http, caller.Principal))];
        using var held = new MemoryReservation();
        await memory.ReserveParsedAsync(http, held, calls.Sum(static call => call.MemoryBytes));

        using var results = new MulticallResults(
            calls.Length, (reservation, bytes) => memory.ReserveForUnread(http, reservation, bytes), time);
        var running = caller.Seat.ReleaseFor(Task.WhenAll([.. calls.Select(call => RunAsync(call, context, results))]));
        try
        {
            while (await results.TakeAsync(running) is { } ready)
            {
                CopyLeaderHeaders(calls, ready, http.Response);
                await responseStream.WriteAsync(ready, CancellationToken.None);
            }
        }
        finally
        {
            // The web server reuses the request's context, which the calls read.
            await running;
        }
    }

    // Parses nothing yet, because the memory for that is not reserved.
    private static Call Resolve(int index, MulticallItem item, HttpContext http, Principal principal)
    {
        var call = new Call(index, item, CreateContext(http));
        try
        {
            var isJson = RequestClass.FromContext(http).Kind == RequestKind.HttpApi;
            call.Codec = isJson ? JsonCall.FromRequestLine(item.Method, item.Number) : new ProtobufCall(item.Method);
            RoleFilter.ThrowIfDenied(call.Codec.RpcPath, principal);
            call.MemoryBytes += item.Request.Length + RequestMemoryEstimate.EstimateBytesQuickly(
                call.Codec.RpcPath, new ReadOnlySequence<byte>(item.Request.Memory), isJson);
        }
        catch (RpcException rejected)
        {
            call.Rejection = HttpResponseWriter.ToItemError(rejected);
        }

        return call;
    }

    // What a call attaches to its context, such as its caller, must not reach the other calls.
    private static DefaultHttpContext CreateContext(HttpContext shared)
    {
        var features = new FeatureCollection(shared.Features);
        features.Set<IHttpResponseFeature>(new HttpResponseFeature());
        return new DefaultHttpContext(features);
    }

    // A long poll could not be cancelled alone, and has its own limits.
    private static ApiError? CheckMayShare(string rpcPath, IMessage request) =>
        RpcOptions.Find(rpcPath)!.MayShareRequest(request)
            ? null
            : ApiErrors.InvalidField("method", "a stream or a long poll cannot be in a multicall. Send it alone.");

    // A follower's calls name the leader.
    private static void CopyLeaderHeaders(Call[] calls, MulticallResponse ready, HttpResponse response)
    {
        foreach (var result in response.HasStarted ? [] : ready.Results)
        {
            var headers = calls[result.Index].Http.Response.Headers;
            if (headers.TryGetValue(NodeHeaders.Leader, out var leader))
            {
                response.Headers[NodeHeaders.Leader] = leader;
                response.Headers[NodeHeaders.ClusterId] = headers[NodeHeaders.ClusterId];
                return;
            }
        }
    }

    private async Task RunAsync(Call call, ServerCallContext context, MulticallResults results)
    {
        var startedAt = Stopwatch.GetTimestamp();
        MulticallResult result = new() { Error = call.Rejection };
        var isSafeToRepeat = false;
        if (call is { Rejection: null, Codec: { } codec })
        {
            try
            {
                var request = codec.ParseRequest(call.Item.Request.Memory, call.Http.Request);
                ApiErrors.ThrowIf(CheckMayShare(codec.RpcPath, request));
                isSafeToRepeat = RpcOptions.Find(codec.RpcPath)!.IsSafeToRepeat(request);
                var headers = CallerHeaders.CreateGrpcHeaders(context, call.Item.Number);
                result = codec.ToResult(await Invoker.InvokeUnaryAsync(codec.RpcPath, request, call.Http, headers));
            }
            catch (Exception failure) when (codec.ToError(failure) is { } error)
            {
                result.Error = error;
                await seats.DelayIfThrottledAsync(call.Http);
            }
        }

        recorder.RecordCall(call.Http, call.Codec?.RpcPath ?? "", (StatusCode)(result.Error?.Code ?? 0), startedAt);
        result.Index = call.Index;
        results.Add(result, isSafeToRepeat);
    }

    private sealed record Call(int Index, MulticallItem Item, HttpContext Http)
    {
        /// <summary>Null if the method is unknown.</summary>
        public ICallCodec? Codec { get; set; }

        public ItemError? Rejection { get; set; }

        public long MemoryBytes { get; set; } = BytesPerCall;
    }
}
