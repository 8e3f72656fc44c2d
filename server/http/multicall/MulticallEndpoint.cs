using System.Buffers;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Sched.Server.Membership;
using Sched.V1;

namespace Sched.Server.Http;

/// <summary>
/// Runs the calls of a multicall. Each has a context of its own and passes all steps of the
/// <see cref="AdmissionPipeline"/> that apply to an RPC, so sharing a request changes none of its rules.
/// </summary>
internal sealed class MulticallEndpoint(
    IServiceProvider services, Replica node, RequestMemoryGuard memory, RequestRecorder recorder, SeatInterceptor seats,
    ParseLimiter parsing, LeaderRouter route, TimeProvider time) : MulticallService.MulticallServiceBase
{
    // The contexts and tasks of a running call.
    private const int BytesPerCall = 4 * 1024;

    // The strings that a query of the shortest names or values becomes.
    private const int BytesPerMethodChar = 32;

    // The invoker also serves this endpoint, so the constructor cannot receive it.
    private InProcessInvoker Invoker => field ??= services.GetRequiredService<InProcessInvoker>();

    [SuppressMessage("Reliability", "CA2025", Justification = "The finally block awaits the calls.")]
    public override async Task Multicall(
        MulticallRequest request, IServerStreamWriter<MulticallResponse> responseStream, ServerCallContext context)
    {
        var range = FieldRanges.MulticallRequest.CallsLength;
        ApiErrors.ThrowIf(range.Contains(request.Calls.Count)
            ? null
            : ApiErrors.InvalidField("calls", $"it has {request.Calls.Count:N0} calls. Send {range} at a time."));
        var (http, caller) = (context.GetHttpContext(), Caller.FromContext(context));
        ApiErrors.ThrowIf(http.Request.Query.ContainsKey(QueryReader.NamespaceParameter)
            ? ApiErrors.InvalidField("namespace", "a multicall has none. Put it into the query of each call.")
            : null);
        if (caller.Seat.HasWaited)
        {
            // This may be the thread of the request that has given the seats back, which must not wait for this one.
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }

        http.Features.Set(new MulticallBarrier());
        Call[] calls = [.. request.Calls.Select((item, index) => Resolve(index, item, http, caller.Principal))];
        using var held = new MemoryReservation();
        await ReserveAsync(http, held, calls);

        using var results = new MulticallResults(
            calls.Length, (reservation, bytes) => memory.ReserveForUnread(http, reservation, bytes), time);
        var classes = calls.GroupBy(static call => call.Rpc?.AdmissionClass ?? AdmissionClass.Multicall);
        var running = caller.Seat.ReleaseFor(
            Task.WhenAll([.. classes.Select(each => RunClassAsync(each.Key, [.. each], context, results))]));
        try
        {
            while (await results.TakeAsync(running) is { } ready)
            {
                // The headers leave with the first result, which may be that of a call that was not forwarded.
                if (!http.Response.HasStarted && route.ResolveRemoteLeader() is var (leader, _))
                {
                    ForwardingInterceptor.SetLeaderHeader(context, leader);
                }

                await responseStream.WriteAsync(ready, CancellationToken.None);
            }
        }
        finally
        {
            // The web server reuses the request's context, which the calls read.
            await running;
        }
    }

    // A rejection keeps its seats while it is held back, so that a flood waits in its namespace's queue. Otherwise the
    // node would spend its time on resolving and rejecting calls.
    private async ValueTask ReserveAsync(HttpContext http, MemoryReservation held, Call[] calls)
    {
        try
        {
            await memory.ReserveParsedAsync(http, held, calls.Sum(static call => call.MemoryBytes));
        }
        catch (RpcException)
        {
            await seats.DelayAsync(http);
            throw;
        }
    }

    // Finds only the route, because the memory for parsing is not reserved.
    private static Call Resolve(int index, MulticallItem item, HttpContext http, Principal principal)
    {
        var call = new Call(index, item, CreateContext(http));
        try
        {
            var range = FieldRanges.MulticallItem.MethodLength;
            ApiErrors.ThrowIf(range.Contains(item.Method.Length) ? null : ApiErrors.InvalidField(
                "method", $"it has {item.Method.Length:N0} characters, and the limit is {range.Max:N0}. Shorten it."));
            var isJson = RequestClass.FromContext(http).Kind == RequestKind.HttpApi;
            call.Codec = isJson ? JsonCall.FromRequestLine(item.Method, item.Number) : new ProtobufCall(item.Method);
            call.Rpc = RpcOptions.Find(call.Codec.RpcPath);
            RoleFilter.ThrowIfDenied(call.Codec.RpcPath, principal);
            call.MemoryBytes += item.Method.Length * BytesPerMethodChar;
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

    // Each class waits by itself, so that a backlog of reads delays no save.
    private async Task RunClassAsync(
        AdmissionClass admissionClass, Call[] calls, ServerCallContext context, MulticallResults results)
    {
        var (caller, startedAt) = (Caller.FromContext(context), Stopwatch.GetTimestamp());
        SeatPool.Claim claim;
        try
        {
            claim = await node.Admission.AdmitSharedCallsAsync(
                caller.Seat, admissionClass, calls.Length, context.CancellationToken);
        }
        catch (ThrottledException throttled)
        {
            await seats.DelayAsync(context.GetHttpContext());
            var error = ApiErrors.Throttled(throttled.Message).ToItemError();
            Array.ForEach(calls, call => Finish(call, new() { Error = call.Rejection ?? error }));
            return;
        }

        await Task.WhenAll([.. calls.Select(RunAsync)]);

        async Task RunAsync(Call call)
        {
            try
            {
                Finish(call, call.Rejection is { } error ? new() { Error = error } : await InvokeAsync(call, context));
            }
            finally
            {
                claim.Pool.Release(claim, maxSeats: 1);
            }
        }

        void Finish(Call call, MulticallResult result)
        {
            recorder.RecordCall(call.Http, call.Rpc?.Path ?? "", (StatusCode)(result.Error?.Code ?? 0), startedAt);
            result.Index = call.Index;
            results.Add(result, call.Rpc is { IsReadOnly: true });
        }
    }

    private async Task<MulticallResult> InvokeAsync(Call call, ServerCallContext context)
    {
        var (codec, item) = (call.Codec!, call.Item);
        try
        {
            IMessage request;
            var seat = await parsing.EnterAsync(Caller.FromContext(context), item.Method.Length + item.Request.Length);
            try
            {
                request = codec.ParseRequest(item.Request.Memory, call.Http.Request);
            }
            finally
            {
                seat.Release();
            }

            // A long poll could not be cancelled alone, and has its own limits.
            ApiErrors.ThrowIf(call.Rpc!.MayShareRequest(request)
                ? null
                : ApiErrors.InvalidField("method", "a stream or a long poll cannot be in a multicall. Send it alone."));
            var headers = CallerHeaders.CreateGrpcHeaders(context, item.Number);
            return codec.ToResult(await Invoker.InvokeUnaryAsync(codec.RpcPath, request, call.Http, headers));
        }
        catch (Exception failure) when (codec.ToError(failure) is { } error)
        {
            await seats.DelayIfThrottledAsync(call.Http);
            return new() { Error = error };
        }
    }

    private sealed record Call(int Index, MulticallItem Item, HttpContext Http)
    {
        /// <summary>Null if the method is unknown.</summary>
        public ICallCodec? Codec { get; set; }

        /// <summary>Null if the method is unknown.</summary>
        public RpcOptions? Rpc { get; set; }

        public ItemError? Rejection { get; set; }

        public long MemoryBytes { get; set; } = BytesPerCall;
    }
}
