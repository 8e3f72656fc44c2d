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

    private const int MaxBodyBytes = 4 << 20;

    // A task, so that the requests that arrive while the document is generated block no threads.
    private static readonly Lazy<Task<SharedBytes>> OpenApiDocument =
        new(static () => Task.Run(static () => new SharedBytes(OpenApiGenerator.GenerateJson())));

    public async Task HandleAsync(HttpContext context)
    {
        HttpRoute? route = null;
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
            (route, var path) = MatchRoute(context);
            context.Features.Set(route);
            RoleFilter.ThrowIfDenied(GetRpcPath(route), principal);
            var malformedJobs = new MalformedJobs();
            var request = CreateRequest(route, path, context, malformedJobs, await ReadBodyAsync(context));
            IdempotencyKey.Apply(context.Request, route, request);
            TraceHeaders.CopyToJobs(context.Request, request);
            if (route.IsEventStream)
            {
                var method = GetRpcPath(route);
                using var events = new EventStreamWriter(context, time);
                await events.StreamCallAsync(write => calls.InvokeStreamingAsync(method, request, context, write));
                return;
            }

            if (route.RpcMethod.IsServerStreaming)
            {
                context.Response.ContentType = "application/octet-stream";
                await calls.InvokeStreamingAsync(GetRpcPath(route), request, context, message =>
                    context.Response.BodyWriter.WriteAsync(((BackupChunk)message).Data.Memory).AsTask());
                return;
            }

            var response = await calls.InvokeUnaryAsync(GetRpcPath(route), request, context);
            malformedJobs.SetErrors(response);
            await HttpResponseWriter.SendAsync(context, response);
        }
        catch (JsonFieldException failure)
        {
            await HttpResponseWriter.SendErrorAsync(context, ToItemError(failure));
        }
        catch (OverflowException) when (!context.Response.HasStarted)
        {
            await HttpResponseWriter.SendErrorAsync(context, ApiErrors.MalformedRequest().ToItemError());
        }
        catch (RpcException error) when (!context.Response.HasStarted)
        {
#pragma warning disable CA1508 // The route is null only if matching it has failed.
            await HttpResponseWriter.SendErrorAsync(context, error, route?.BodyField ?? "");
#pragma warning restore CA1508
        }
    }

    private static IMessage CreateRequest(
        HttpRoute route, IReadOnlyDictionary<string, string> path, HttpContext context, MalformedJobs malformedJobs,
        ReadOnlyMemory<byte> body)
    {
        var request = malformedJobs.CreateRequest(route, path, context.Request.Query, body);
        QueueResets.Apply(body, request);
        return request;
    }

    public static ItemError ToItemError(JsonFieldException failure)
    {
        FieldViolation[] fields =
            [.. failure.All.Select(
                static each => new FieldViolation { Path = each.Path, Description = $"it {each.Why}" })];
        var isUnknown = failure.All.Any(static each => each.IsUnknown);
        var reason = isUnknown ? ErrorReason.UnknownField : ErrorReason.InvalidField;
        return new ApiError(StatusCode.InvalidArgument, reason, fields).ToItemError();
    }

    /// <summary>The path of the RPC that a request is for, even if it was rejected early; empty if unknown.</summary>
    public static string FindRpcPath(HttpContext context)
    {
        try
        {
            return GetRpcPath(context.Features.Get<HttpRoute>() ?? MatchRoute(context).Route);
        }
        catch (RpcException)
        {
            return "";
        }
    }

    // The decoded path does not distinguish '%2F' from '/'.
    private static string GetRawPath(HttpContext context) =>
        context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Split('?')[0];

    private static string GetRpcPath(HttpRoute route) => $"/{route.RpcMethod.Service.FullName}/{route.RpcMethod.Name}";

    private static (HttpRoute Route, Dictionary<string, string> Path) MatchRoute(HttpContext context)
    {
        var parts = GetRawPath(context).Split('/');
        var (allowed, isKnown) = (new SortedSet<string>(StringComparer.Ordinal), false);
        foreach (var route in HttpRoute.AllRoutes)
        {
            // Once a route such as '/v1/queues/{name}:poll' has matched, even with the wrong HTTP method, do not fall
            // back to a route that would treat ':poll' as part of the name.
            if (isKnown && route.PathTemplate.EndsWith('}'))
            {
                break;
            }

            if (route.MatchPath(parts) is { } path)
            {
                if (route.HttpVerb == context.Request.Method)
                {
                    return (route, path);
                }

                allowed.Add(route.HttpVerb);
                isKnown |= !route.PathTemplate.EndsWith('}');
            }
        }

        throw (allowed.Count > 0
            ? ApiErrors.HttpMethodNotAllowed(context.Request.Method, string.Join(", ", allowed))
            : ApiErrors.NoSuchPath(OpenApiPath)).ToException();
    }

    // RequestMemoryGuard has already buffered the whole body.
    private static async Task<ReadOnlyMemory<byte>> ReadBodyAsync(HttpContext context)
    {
        var reader = context.Request.BodyReader;
        var buffer = (await reader.ReadAtLeastAsync(MaxBodyBytes + 1, context.RequestAborted)).Buffer;
        var isTooLarge = buffer.Length > MaxBodyBytes;
        var body = isTooLarge ? [] : buffer.ToArray();
        reader.AdvanceTo(buffer.End);
        return isTooLarge ? throw ApiErrors.BodyTooLarge(MaxBodyBytes).ToException() : body;
    }
}
