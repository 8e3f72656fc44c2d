using System.Buffers;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Sched.Dashboard;
using Sched.Server.Auth;
using Sched.V1;
using Sched.Wire.Api;

namespace Sched.Server.Http;

/// <summary>
/// Serves every public RPC as HTTP with JSON. A request is transcoded to its gRPC message and goes through the same
/// authentication, authorization, forwarding and auditing.
/// </summary>
internal sealed class JsonTranscoder(
    InProcessInvoker calls, PingHandler pings, Authenticator authenticator, TimeProvider time)
{
    public const string OpenApiPath = "/v1/openapi.json";

    private const int MaxBodyBytes = 4 << 20;

    // A task, so that the requests that arrive while the document is generated block no threads.
    private static readonly Lazy<Task<SharedBytes>> OpenApiDocument =
        new(static () => Task.Run(static () => new SharedBytes(OpenApiGenerator.GenerateJson())));

    public async Task HandleAsync(HttpContext context)
    {
        try
        {
            // Check Sec-Fetch-Site, because some cross-site requests have no 'Origin' header.
            ApiErrors.ThrowIf(context.Request.Headers["Sec-Fetch-Site"] == "cross-site"
                ? AuthErrors.NonLocalRequest("it is a cross-origin request")
                : null);
            if (GetRawPath(context) == OpenApiPath)
            {
                context.Response.ContentType = "application/json";
                await (await OpenApiDocument.Value).SendAsync(context);
                return;
            }

            if (RequestClass.FromContext(context).Kind == RequestKind.Ping)
            {
                await pings.HandlePingAsync(context, context.Request.Path.Value![PingQueue.Path.Length..]);
                return;
            }

            // Reading a large body is expensive, so authenticate and check the role first.
            var principal = await authenticator.AuthenticateAsync(context);
            var (route, path) = HttpRoute.Match(context.Request.Method, GetRawPath(context));
            context.Features.Set(route);
            RoleFilter.ThrowIfDenied(route.RpcPath, principal);
            var number = CallerHeaders.GetRequestNumber(context.Request);
            await ServeAsync(context, route, new JsonCall(route, path, context.Request.QueryString.Value, number));
        }
        catch (RpcException error) when (!context.Response.HasStarted)
        {
            await HttpResponseWriter.SendErrorAsync(context, error);
        }
    }

    /// <summary>The path of the RPC that a request is for, even if it was rejected early; empty if unknown.</summary>
    public static string FindRpcPath(HttpContext context)
    {
        try
        {
            return (context.Features.Get<HttpRoute>()
                ?? HttpRoute.Match(context.Request.Method, GetRawPath(context)).Route).RpcPath;
        }
        catch (RpcException)
        {
            return "";
        }
    }

    // The decoded path does not distinguish '%2F' from '/'.
    private static string GetRawPath(HttpContext context) =>
        context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Split('?')[0];

    private async Task ServeAsync(HttpContext context, HttpRoute route, JsonCall call)
    {
        try
        {
            var request = await ReadRequestAsync(context, call);
            if (route.IsEventStream)
            {
                using var events = new EventStreamWriter(context, time);
                await events.StreamCallAsync(
                    write => calls.InvokeStreamingAsync(route.RpcPath, request, context, write));
            }
            else if (route.RpcMethod.IsServerStreaming)
            {
                context.Response.ContentType = "application/octet-stream";
                await calls.InvokeStreamingAsync(route.RpcPath, request, context, message =>
                    context.Response.BodyWriter.WriteAsync(((BackupChunk)message).Data.Memory).AsTask());
            }
            else
            {
                var result = call.ToResult(await calls.InvokeUnaryAsync(route.RpcPath, request, context));
                await (result.Error is { } error
                    ? HttpResponseWriter.SendErrorAsync(context, error)
                    : HttpResponseWriter.SendAsync(context, result.Response.Memory));
            }
        }
        catch (Exception failure) when (!context.Response.HasStarted && call.ToError(failure) is { } error)
        {
            await HttpResponseWriter.SendErrorAsync(context, error);
        }
    }

    // RequestMemoryGuard has already buffered the whole body.
    private static async Task<IMessage> ReadRequestAsync(HttpContext context, JsonCall call)
    {
        var reader = context.Request.BodyReader;
        var buffer = (await reader.ReadAtLeastAsync(MaxBodyBytes + 1, context.RequestAborted)).Buffer;
        var length = buffer.Length;
        try
        {
            ApiErrors.ThrowIf(length > MaxBodyBytes ? ApiErrors.BodyTooLarge(MaxBodyBytes) : null);

            // A large body would otherwise be garbage on the large object heap, which is slow to allocate.
            using var body = MemoryPool<byte>.Shared.Rent((int)length);
            buffer.CopyTo(body.Memory.Span);
            return call.ParseRequest(body.Memory[..(int)length], context.Request);
        }
        finally
        {
            reader.AdvanceTo(buffer.End);
        }
    }
}
