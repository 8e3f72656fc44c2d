using System.Collections;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.WebUtilities;
using Sched.Server.Telemetry;
using Sched.V1;
using Sched.Wire.Api;
using Sched.Wire.Api.Json;

namespace Sched.Server.Http;

/// <summary>Converts one call of the HTTP API to its RPC and back, whether or not it shares its request.</summary>
/// <param name="route">The call's route.</param>
/// <param name="path">The fields in its path.</param>
/// <param name="query">Its query string, which is parsed with its body.</param>
/// <param name="number">Its client-assigned number; 0 for none.</param>
internal sealed class JsonCall(HttpRoute route, Dictionary<string, string> path, string? query, long number)
    : ICallCodec
{
    private readonly MalformedJobs _malformedJobs = new();

    public string RpcPath => route.RpcPath;

    /// <summary>Reads a call's HTTP method and target, such as <c>GET /v1/jobs/7?namespace=shop</c>.</summary>
    /// <exception cref="RpcException">No route matches.</exception>
    public static JsonCall FromRequestLine(string line, long number)
    {
        var (verb, target) = line.Split(' ', 2) is [var first, var rest] ? (first, rest) : ("", line);
        var (route, path) = HttpRoute.Match(verb, target);
        var query = target.IndexOf('?', StringComparison.Ordinal) is var mark and >= 0 ? target[mark..] : null;
        return new JsonCall(route, path, query, number);
    }

    public static ApiError ToApiError(JsonFieldException failure)
    {
        FieldViolation[] fields =
            [.. failure.All.Select(
                static each => new FieldViolation { Path = each.Path, Description = $"it {each.Why}" })];
        var isUnknown = failure.All.Any(static each => each.IsUnknown);
        var reason = isUnknown ? ErrorReason.UnknownField : ErrorReason.InvalidField;
        return new ApiError(StatusCode.InvalidArgument, reason, fields);
    }

    public IMessage ParseRequest(ReadOnlyMemory<byte> body, HttpRequest http)
    {
        var parameters = query is null or "" ? QueryCollection.Empty : new(QueryHelpers.ParseQuery(query));
        var request = _malformedJobs.CreateRequest(route, path, parameters, body);
        QueueResets.Apply(body, request);
        IdempotencyKey.Apply(http, route, request, number);
        TraceHeaders.CopyToJobs(http, request);
        return request;
    }

    /// <summary>A response whose only result is an error becomes that error.</summary>
    public MulticallResult ToResult(IMessage response)
    {
        _malformedJobs.SetErrors(response);
        return FindSingleResultError(response) is { } error
            ? new MulticallResult { Error = error }
            : new MulticallResult { Response = UnsafeByteOperations.UnsafeWrap(JsonWriter.Write(response)) };
    }

    public ItemError? ToError(Exception failure) => failure switch
    {
        JsonFieldException field => ToApiError(field).ToItemError(),
        OverflowException => ApiErrors.MalformedRequest().ToItemError(),
        RpcException rpc => StripBodyField(HttpResponseWriter.ToItemError(rpc)),
        _ => null,
    };

    private static ItemError? FindSingleResultError(IMessage response) =>
        JsonShape.Of(response.Descriptor).Find("results")?.Field.Accessor.GetValue(response)
            is IList { Count: 1 } results && results[0] is IMessage only
            ? only.Descriptor.FindFieldByName("error")?.Accessor.GetValue(only) as ItemError
            : null;

    // The client has never written the name of the field that the body maps to.
    private ItemError StripBodyField(ItemError error)
    {
        var body = route.BodyField;
        if (body.Length > 1 && error.Fields.Count > 0)
        {
            foreach (var field in error.Fields)
            {
                field.Path = field.Path == body ? "body"
                    : field.Path.StartsWith($"{body}.", StringComparison.Ordinal) ? field.Path[(body.Length + 1)..]
                    : field.Path;
            }

            error.Message = ErrorTrailer.TextOf(error.Fields);
        }

        return error;
    }
}
