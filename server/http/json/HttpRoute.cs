using Google.Api;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Sched.V1;
using Sched.Wire.Api.Json;

namespace Sched.Server.Http;

/// <summary>An RPC's HTTP mapping, declared in the proto files with the <c>google.api.http</c> option.</summary>
internal sealed class HttpRoute
{
    // In a path, it stands for a field of the query or body. Proxies decode paths, and resolve '.' and '..' in them.
    private const string Placeholder = "-";

    private readonly string[] _pathSegments;

    private HttpRoute(MethodDescriptor method, HttpRule rule)
    {
        (RpcMethod, RpcPath, BodyField) = (method, RpcOptions.PathOf(method), rule.Body);
        (HttpVerb, PathTemplate) = rule.PatternCase switch
        {
            HttpRule.PatternOneofCase.Get => (HttpMethods.Get, rule.Get),
            HttpRule.PatternOneofCase.Put => (HttpMethods.Put, rule.Put),
            HttpRule.PatternOneofCase.Post => (HttpMethods.Post, rule.Post),
            _ => (HttpMethods.Delete, rule.Delete),
        };
        _pathSegments = PathTemplate.Split('/');
    }

    public static IReadOnlyList<HttpRoute> AllRoutes { get; } =
    [
        .. PublicCalls.All.Where(static method => GetHttpRule(method) is not null)
            .Select(static method => new HttpRoute(method, GetHttpRule(method)!))

            // '/v1/bulk-operations/{id}:stop' must be tried before '/v1/bulk-operations/{id}'.
            .OrderBy(static route => route.PathTemplate.EndsWith('}')),
    ];

    // By the segment after '/v1', which is never a field.
    private static ILookup<string, HttpRoute> RoutesByCollection { get; } =
        AllRoutes.ToLookup(static route => route._pathSegments[2], StringComparer.Ordinal);

    public MethodDescriptor RpcMethod { get; }

    /// <summary>The path of the RPC: <c>/package.Service/Method</c>.</summary>
    public string RpcPath { get; }

    public string HttpVerb { get; }

    /// <summary>Such as <c>/v1/schedules/{name}:trigger</c>. The names in braces are fields of the request.</summary>
    public string PathTemplate { get; }

    /// <summary>
    /// The request field that the body maps to; <c>*</c> for the whole request; empty if there is no body.
    /// </summary>
    public string BodyField { get; }

    /// <summary>Whether the response is server-sent events. The only other stream is the bytes of a backup.</summary>
    public bool IsEventStream => RpcMethod.IsServerStreaming && RpcMethod.OutputType != BackupChunk.Descriptor;

    /// <summary>The request field that a path segment maps to.</summary>
    public static string? GetSegmentFieldName(string part) =>
        part.StartsWith('{') ? part[1..part.IndexOf('}', StringComparison.Ordinal)] : null;

    /// <summary>Finds the route of a request, and the fields in its path.</summary>
    /// <param name="verb">The HTTP method.</param>
    /// <param name="target">The undecoded path, with or without a query string.</param>
    /// <exception cref="Grpc.Core.RpcException">No route matches.</exception>
    public static (HttpRoute Route, Dictionary<string, string> Path) Match(string verb, string target)
    {
        var parts = target.Split('?', 2)[0].Split('/');
        var (allowed, isKnown) = (new SortedSet<string>(StringComparer.Ordinal), false);
        foreach (var route in RoutesByCollection[parts.Length > 2 ? Uri.UnescapeDataString(parts[2]) : ""])
        {
            // Once a route such as '/v1/queues/{name}:poll' has matched, even with the wrong HTTP method, do not fall
            // back to a route that would treat ':poll' as part of the name.
            if (isKnown && route.PathTemplate.EndsWith('}'))
            {
                break;
            }

            if (route.MatchPath(parts) is { } path)
            {
                if (route.HttpVerb == verb)
                {
                    return (route, path);
                }

                allowed.Add(route.HttpVerb);
                isKnown |= !route.PathTemplate.EndsWith('}');
            }
        }

        throw (allowed.Count > 0
            ? ApiErrors.HttpMethodNotAllowed(verb, string.Join(", ", allowed))
            : ApiErrors.NoSuchPath(JsonTranscoder.OpenApiPath)).ToException();
    }

    /// <summary>Matches the raw, undecoded path: '%2F' is part of a name, and '/' is a separator.</summary>
    /// <param name="raw">The path segments.</param>
    public Dictionary<string, string>? MatchPath(string[] raw)
    {
        if (raw.Length != _pathSegments.Length)
        {
            return null;
        }

        var fields = new Dictionary<string, string>(StringComparer.Ordinal);
        for (var i = 0; i < raw.Length; i++)
        {
            if (GetSegmentFieldName(_pathSegments[i]) is not { } field)
            {
                // Some clients write ':' as '%3A'.
                if (Uri.UnescapeDataString(raw[i]) != _pathSegments[i])
                {
                    return null;
                }

                continue;
            }

            var end = _pathSegments[i][(field.Length + 2)..];
            if (raw[i].Length <= end.Length || !raw[i].EndsWith(end, StringComparison.Ordinal))
            {
                return null;
            }

            fields[field] = Uri.UnescapeDataString(raw[i][..^end.Length]);
        }

        return fields;
    }

    /// <summary>Builds the RPC request from the HTTP path, query and body.</summary>
    /// <exception cref="JsonFieldException">A field is invalid.</exception>
    public IMessage CreateRequest(
        IReadOnlyDictionary<string, string> path, IQueryCollection query, ReadOnlyMemory<byte> body)
    {
        var request = RpcMethod.InputType.Parser.ParseFrom(ByteString.Empty);
        QueryReader.PopulateRequest(query, request);
        if (!body.IsEmpty)
        {
            JsonReader.Read(body, BodyField switch
            {
                "" => throw new JsonFieldException(
                    "", $"must be empty. For {HttpVerb}, put fields in the query string."),
                "*" => request,
                _ => GetBodyMessage(request),
            });
        }

        foreach (var (name, value) in path)
        {
            var field = RpcMethod.InputType.FindFieldByName(name).Accessor;
            var given = field.GetValue(request);
            field.SetValue(request, given is "" ? value
                : given.Equals(value) || value == Placeholder ? given
                : throw new JsonFieldException(name, $"is '{given}', but '{value}' in the path."));
        }

        return request;
    }

    private static HttpRule? GetHttpRule(MethodDescriptor method) =>
        method.GetOptions().GetExtension(AnnotationsExtensions.Http);

    private IMessage GetBodyMessage(IMessage request) =>
        JsonField.GetOrAdd(request, RpcMethod.InputType.FindFieldByName(BodyField));
}
