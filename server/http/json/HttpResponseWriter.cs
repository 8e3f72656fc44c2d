using System.Buffers;
using System.Collections;
using System.Text;
using Google.Protobuf;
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
    private const int ClientHasGone = 499;
    private const string SoonAgain = "1";

    /// <summary>Sends a line of text.</summary>
    public static Task SendAsync(HttpContext context, string line)
    {
        // Do not flush here. RequestMemoryGuard flushes large responses, with a timeout for clients that read slowly.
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
        context.Response.BodyWriter.Write([.. json.Span, (byte)'\n']);
        return Task.CompletedTask;
    }

    /// <summary>
    /// Sends an RPC response. If it contains exactly one result and that result is an error, sends it as an HTTP error
    /// instead.
    /// </summary>
    public static Task SendAsync(HttpContext context, IMessage answer) => OnlyErrorOf(answer) is { } error
        ? RejectAsync(context, error)
        : SendAsync(context, JsonWriter.Write(answer));

    /// <param name="context">The request.</param>
    /// <param name="error">Why it is rejected.</param>
    /// <param name="body">
    /// The field that the request body maps to. Its name is stripped from error paths, since the client never wrote it.
    /// </param>
    public static Task RejectAsync(HttpContext context, RpcException error, string body = "")
    {
        var answer = ErrorOf(error);
        if (body.Length > 1 && answer.Fields.Count > 0)
        {
            foreach (var field in answer.Fields)
            {
                field.Path = field.Path == body ? "body"
                    : field.Path.StartsWith($"{body}.", StringComparison.Ordinal) ? field.Path[(body.Length + 1)..]
                    : field.Path;
            }

            answer.Message = ErrorTrailer.TextOf(answer.Fields);
        }

        return RejectAsync(context, answer);
    }

    public static Task RejectAsync(HttpContext context, ItemError answer)
    {
        context.Features.Set(answer);
        var status = StatusOf((StatusCode)answer.Code, answer.Reason);
        if (answer.Metadata.TryGetValue("allow", out var allowed))
        {
            status = StatusCodes.Status405MethodNotAllowed;
            context.Response.Headers.Allow = allowed;
        }
        else if (status is StatusCodes.Status503ServiceUnavailable or StatusCodes.Status429TooManyRequests)
        {
            context.Response.Headers.RetryAfter = SoonAgain;
        }
        else if (status == StatusCodes.Status401Unauthorized)
        {
            context.Response.Headers.WWWAuthenticate = "Bearer";
        }

        return SendAsync(context, JsonWriter.Write(answer), status);
    }

    public static ItemError ErrorOf(RpcException error) =>
        ErrorTrailer.Read(error) ?? new ItemError { Code = (int)error.StatusCode, Message = error.Status.Detail };

    /// <summary>The gRPC status that corresponds to the response.</summary>
    public static StatusCode StatusOf(HttpContext context) => context.Features.Get<ItemError>() switch
    {
        { } error => (StatusCode)error.Code,

        // Only the listener's filter rejects requests with plain text.
        _ when context.Response.StatusCode >= StatusCodes.Status400BadRequest => StatusCode.PermissionDenied,
        _ => StatusCode.OK,
    };

    private static ItemError? OnlyErrorOf(IMessage answer) =>
        answer.Descriptor.FindFieldByName("results")?.Accessor.GetValue(answer) is IList { Count: 1 } results
            && results[0] is IMessage only
            ? only.Descriptor.FindFieldByName("error")?.Accessor.GetValue(only) as ItemError
            : null;

    private static int StatusOf(StatusCode code, string reason) => (code, reason) switch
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
        (StatusCode.Cancelled, _) => ClientHasGone,
        _ => StatusCodes.Status500InternalServerError,
    };
}
