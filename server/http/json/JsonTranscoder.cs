using System.Buffers;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Sched.Dashboard;
using Sched.Server.Auth;
using Sched.Server.Telemetry;
using Sched.V1;
using Sched.Wire.Api;
using Sched.Wire.Api.Json;

namespace Sched.Server.Http;

/// <summary>
/// Serves every public RPC as HTTP with JSON. A request is transcoded to its gRPC message and goes through the same
/// authentication, authorization, forwarding and auditing.
/// </summary>
internal sealed class JsonTranscoder(
    InProcessInvoker calls, PingHandler pings, Authenticator authenticator, TimeProvider time)
{
    public const string OpenApiPath = "/v1/openapi.json";

    private const int BodyBytesMax = 4 << 20;
    private const string IdempotencyKey = "Idempotency-Key";
    private const string Id = "id";

    private static readonly Lazy<SharedBytes> OpenApi = new(static () => new SharedBytes(OpenApiPage.Write()));

    public async Task HandleAsync(HttpContext context)
    {
        HttpRoute? route = null;
        try
        {
            // Check Sec-Fetch-Site, because some cross-site requests have no 'Origin' header.
            ApiErrors.ThrowIf(context.Request.Headers["Sec-Fetch-Site"] == "cross-site"
                ? AuthErrors.Foreign("it is a cross-origin request")
                : null);
            if (RawPathOf(context) == OpenApiPath)
            {
                context.Response.ContentType = "application/json";
                await OpenApi.Value.SendAsync(context);
                return;
            }

            if (RequestClass.Of(context).Kind == RequestKind.Ping)
            {
                await pings.RespondAsync(context, context.Request.Path.Value![PingQueue.Path.Length..]);
                return;
            }

            // Reading a large body is expensive, so authenticate and check the role first.
            var principal = await authenticator.FindAsync(context);
            (route, var path) = Find(context);
            context.Features.Set(route);
            RoleFilter.ThrowIfDenied(NameOf(route), principal);
            var request = route.Read(path, context.Request.Query, await BodyAsync(context));
            TakeKeyAsId(context, request, route);
            TraceHeaders.CopyToJobs(context.Request, request);
            if (route.IsEventStream)
            {
                var method = NameOf(route);
                using var events = new EventStreamWriter(context, time);
                await events.RunAsync(write => calls.StreamAsync(method, request, context, write));
                return;
            }

            if (route.Call.IsServerStreaming)
            {
                context.Response.ContentType = "application/octet-stream";
                await calls.StreamAsync(NameOf(route), request, context, message =>
                    context.Response.BodyWriter.WriteAsync(((BackupChunk)message).Data.Memory).AsTask());
                return;
            }

            var answer = await calls.CallAsync(NameOf(route), request, context);
            await HttpResponseWriter.SendAsync(context, answer);
        }
        catch (JsonFieldException failure)
        {
            FieldViolation[] fields =
                [.. failure.All.Select(
                    static each => new FieldViolation { Path = each.Path, Description = $"it {each.Why}" })];
            await HttpResponseWriter.RejectAsync(
                context, new ApiError(StatusCode.InvalidArgument, ErrorReason.InvalidField, fields).ToItem());
        }
        catch (OverflowException) when (!context.Response.HasStarted)
        {
            await HttpResponseWriter.RejectAsync(context, ApiErrors.Unreadable().ToItem());
        }
        catch (RpcException error) when (!context.Response.HasStarted)
        {
#pragma warning disable CA1508 // The route is null only if matching it has failed.
            await HttpResponseWriter.RejectAsync(context, error, route?.Body ?? "");
#pragma warning restore CA1508
        }
    }

    /// <summary>The path of the RPC that a request is for, even if it was rejected early; empty if unknown.</summary>
    public static string MethodOf(HttpContext context)
    {
        try
        {
            return NameOf(context.Features.Get<HttpRoute>() ?? Find(context).Route);
        }
        catch (RpcException)
        {
            return "";
        }
    }

    // The decoded path does not distinguish '%2F' from '/'.
    private static string RawPathOf(HttpContext context) =>
        context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Split('?')[0];

    private static string NameOf(HttpRoute route) => $"/{route.Call.Service.FullName}/{route.Call.Name}";

    private static (HttpRoute Route, Dictionary<string, string> Path) Find(HttpContext context)
    {
        var parts = RawPathOf(context).Split('/');
        var (allowed, isKnown) = (new SortedSet<string>(StringComparer.Ordinal), false);
        foreach (var route in HttpRoute.All)
        {
            // Once a route such as '/v1/queues/{name}:poll' has matched, even with the wrong HTTP method, do not fall
            // back to a route that would treat ':poll' as part of the name.
            if (isKnown && route.Path.EndsWith('}'))
            {
                break;
            }

            if (route.Match(parts) is { } path)
            {
                if (route.Method == context.Request.Method)
                {
                    return (route, path);
                }

                allowed.Add(route.Method);
                isKnown |= !route.Path.EndsWith('}');
            }
        }

        throw (allowed.Count > 0
            ? ApiErrors.WrongMethod(context.Request.Method, string.Join(", ", allowed))
            : ApiErrors.NoSuchPath(OpenApiPath)).ToException();
    }

    // RequestMemoryGuard has already buffered the whole body.
    private static async Task<ReadOnlyMemory<byte>> BodyAsync(HttpContext context)
    {
        var reader = context.Request.BodyReader;
        var buffer = (await reader.ReadAtLeastAsync(BodyBytesMax + 1, context.RequestAborted)).Buffer;
        var isTooLarge = buffer.Length > BodyBytesMax;
        var body = isTooLarge ? [] : buffer.ToArray();
        reader.AdvanceTo(buffer.End);
        return isTooLarge ? throw ApiErrors.BodyTooLarge(BodyBytesMax).ToException() : body;
    }

    // If the request has no ID, uses the Idempotency-Key header instead, so that an HTTP library's automatic retries
    // are deduplicated.
    private static void TakeKeyAsId(HttpContext context, IMessage request, HttpRoute route)
    {
        var named = route.Body is "" or "*"
            ? request
            : (IMessage)request.Descriptor.FindFieldByName(route.Body).Accessor.GetValue(request);
        if (context.Request.Headers[IdempotencyKey] is [{ Length: > 0 } key]
            && named?.Descriptor.FindFieldByName(Id)?.Accessor is { } id && id.GetValue(named) is "")
        {
            id.SetValue(named, key.Trim('"'));
        }
    }
}
