using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Sched.Wire.Api;

namespace Sched.Server.Http;

/// <summary>
/// Adds a reason and a hint to errors raised by the gRPC library itself, such as for an oversized request.
/// </summary>
internal static class GrpcErrors
{
    public const string ContentType = "application/grpc";

    private const string EncodingHeader = "grpc-encoding";
    private const string StatusHeader = "grpc-status";
    private const string ErrorMessageHeader = "grpc-message";

    public static async Task AddErrorDetailsAsync(HttpContext context, RequestDelegate next)
    {
        await next(context);
        var trailers = GetTrailers(context);
        if (GetStatusCode(context) is { } code
            && !trailers.ContainsKey(ErrorTrailer.Name)
            && MapLibraryError(code, trailers[ErrorMessageHeader].ToString(), context.Request.Path) is { } error)
        {
            SetErrorTrailers(trailers, error.ToException());
        }
    }

    /// <summary>The status of a finished call; null if the call was aborted without one.</summary>
    public static StatusCode? GetStatusCode(HttpContext context) =>
        int.TryParse(GetTrailers(context)[StatusHeader], CultureInfo.InvariantCulture, out var code)
            ? (StatusCode)code
            : null;

    /// <summary>Rejects a request before it is served, as a gRPC or an HTTP error.</summary>
    public static Task RejectAsync(HttpContext context, RpcException error)
    {
        if (RequestClass.FromContext(context).Kind != RequestKind.Grpc)
        {
            return HttpResponseWriter.SendErrorAsync(context, error);
        }

        WriteErrorResponse(context, error);
        return Task.CompletedTask;
    }

    /// <summary>Rejects a call before the gRPC library sees it.</summary>
    public static void WriteErrorResponse(HttpContext context, RpcException error)
    {
        context.Response.ContentType = ContentType;
        SetErrorTrailers(context.Response.Headers, error);
    }

    /// <summary>Takes the message of an <see cref="InvalidProtocolBufferException"/>.</summary>
    public static ApiError MapParseError(string message) =>
        message.Contains("levels of nesting", StringComparison.Ordinal)
            ? ApiErrors.NestingTooDeep()
            : ApiErrors.MalformedRequest();

    private static void SetErrorTrailers(IHeaderDictionary trailers, RpcException error)
    {
        trailers[StatusHeader] = ((int)error.StatusCode).ToString(CultureInfo.InvariantCulture);
        trailers[ErrorMessageHeader] = Uri.EscapeDataString(error.Status.Detail);
        if (error.Trailers.GetValueBytes(ErrorTrailer.Name) is { } details)
        {
            trailers[ErrorTrailer.Name] = Convert.ToBase64String(details);
        }
    }

    // Maps errors raised by the gRPC library itself. Sched's own errors already have details.
    private static ApiError? MapLibraryError(StatusCode code, string message, string method) => code switch
    {
        StatusCode.ResourceExhausted => ApiErrors.MessageTooLarge(),
        StatusCode.Unimplemented => ApiErrors.NotSupported(
            message.Contains(EncodingHeader, StringComparison.Ordinal) ? EncodingHeader : method),
        StatusCode.Unknown when message.Contains(nameof(InvalidProtocolBufferException), StringComparison.Ordinal) =>
            MapParseError(message),
        StatusCode.Unknown => ApiErrors.Internal("The request failed with an internal error. See the node's log."),
        _ => null,
    };

    // An RPC that fails before its first response sends its status in the headers.
    private static IHeaderDictionary GetTrailers(HttpContext context) =>
        context.Response.HasStarted && context.Features.Get<IHttpResponseTrailersFeature>() is { } feature
            ? feature.Trailers
            : context.Response.Headers;
}
