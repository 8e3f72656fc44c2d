using System.Buffers;
using System.Text;
using Grpc.Core;
using Sched.V1;
using Sched.Wire.Api;
using Sched.Wire.Api.Json;

namespace Sched.Server.Http;

/// <summary>
/// Writes HTTP responses. All errors have the same JSON shape: a reason, a suggested fix, and details.
/// </summary>
internal static class HttpResponseWriter
{
    private const int ClientClosedRequestStatus = 499;
    private const string RetryAfterSeconds = "1";

    /// <summary>Sends a line of text.</summary>
    public static Task SendAsync(HttpContext context, string line)
    {
        // Do not flush here, so that the request has given back its seats before it waits for the client.
        Encoding.UTF8.GetBytes($"{line}\n", context.Response.BodyWriter);
        return Task.CompletedTask;
    }

    public static Task SendAsync(HttpContext context, ReadOnlyMemory<byte> json, int status = StatusCodes.Status200OK)
    {
        context.Response.StatusCode = status;
        context.Response.ContentType = "application/json";
        context.Response.ContentLength = json.Length + 1;
        context.Response.Headers.CacheControl = "no-store";
        context.Response.Headers.XContentTypeOptions = "nosniff";
        context.Response.BodyWriter.Write(json.Span);
        context.Response.BodyWriter.Write("\n"u8);
        return Task.CompletedTask;
    }

    public static Task SendErrorAsync(HttpContext context, RpcException error) =>
        SendErrorAsync(context, ToItemError(error));

    public static Task SendErrorAsync(HttpContext context, ItemError response)
    {
        context.Features.Set(response);
        var status = MapStatus((StatusCode)response.Code, response.Reason);
        if (response.Metadata.TryGetValue("allow", out var allowed))
        {
            status = StatusCodes.Status405MethodNotAllowed;
            context.Response.Headers.Allow = allowed;
        }
        else if (status is StatusCodes.Status503ServiceUnavailable or StatusCodes.Status429TooManyRequests)
        {
            context.Response.Headers.RetryAfter = RetryAfterSeconds;
        }
        else if (status == StatusCodes.Status401Unauthorized)
        {
            context.Response.Headers.WWWAuthenticate = "Bearer";
        }

        return SendAsync(context, JsonWriter.Write(response), status);
    }

    public static ItemError ToItemError(RpcException error) =>
        ErrorTrailer.Read(error) ?? new ItemError { Code = (int)error.StatusCode, Message = error.Status.Detail };

    /// <summary>The gRPC status that corresponds to the response.</summary>
    public static StatusCode MapStatus(HttpContext context) => context.Features.Get<ItemError>() switch
    {
        { } error => (StatusCode)error.Code,

        // Only the listener's filter rejects requests with plain text.
        _ when context.Response.StatusCode >= StatusCodes.Status400BadRequest => StatusCode.PermissionDenied,
        _ => StatusCode.OK,
    };

    private static int MapStatus(StatusCode code, string reason) => (code, reason) switch
    {
        (_, "LEASE_LOST" or "LEASE_NOT_OWNED" or "ALREADY_ACKED" or "SESSION_EXPIRED") => StatusCodes.Status410Gone,
        (_, "MESSAGE_TOO_LARGE" or "PAYLOAD_TOO_LARGE") => StatusCodes.Status413PayloadTooLarge,
        (StatusCode.InvalidArgument or StatusCode.OutOfRange, _) => StatusCodes.Status400BadRequest,
        (StatusCode.Unauthenticated, _) => StatusCodes.Status401Unauthorized,
        (StatusCode.PermissionDenied, _) => StatusCodes.Status403Forbidden,
        (StatusCode.NotFound or StatusCode.Unimplemented, _) => StatusCodes.Status404NotFound,
        (StatusCode.AlreadyExists or StatusCode.FailedPrecondition or StatusCode.Aborted, _) =>
            StatusCodes.Status409Conflict,
        (StatusCode.ResourceExhausted, _) => StatusCodes.Status429TooManyRequests,
        (StatusCode.Unavailable, _) => StatusCodes.Status503ServiceUnavailable,
        (StatusCode.Cancelled, _) => ClientClosedRequestStatus,
        _ => StatusCodes.Status500InternalServerError,
    };
}
