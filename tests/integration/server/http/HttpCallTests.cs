using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Google.Api;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Grpc.Net.Client;
using Sched.Tests.Integration.Server;
using Sched.V1;
using Sched.Wire.Api.Json;
using Xunit;

namespace Sched.Tests.Integration.Http;

/// <summary>Compares every public RPC over HTTP with the same RPC over gRPC on a second fresh node.</summary>
public sealed partial class HttpCallTests : IAsyncLifetime
{
    private static readonly Dictionary<string, MethodDescriptor> Methods = PublicCalls.All
        .Where(static method => !method.IsClientStreaming)
        .ToDictionary(static method => method.Name);

    private readonly OneNode _byHttp = new();
    private readonly OneNode _byGrpc = new();
    private readonly HttpClient _http = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await _byHttp.InitializeAsync();
        await _byGrpc.InitializeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _byHttp.DisposeAsync();
        await _byGrpc.DisposeAsync();
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task Every_RPC_returns_the_same_response_over_HTTP_and_gRPC()
    {
        Assert.Equal(Methods.Keys.Order(), HttpExamples.All.Select(static example => example.Call).Order());
        using var channel = GrpcChannel.ForAddress(_byGrpc.Endpoint);
        var differences = new StringBuilder();
        foreach (var (call, json) in HttpExamples.All)
        {
            var fields = (JsonObject)JsonNode.Parse(json)!;
            var byGrpc = await CallAsync(channel.CreateCallInvoker(), Methods[call], fields.ToJsonString());
            var byHttp = await AskAsync(Methods[call], fields);

            // The operation may finish before the response is sent. GetBulkOperation compares the finished ones.
            if (call == "StartBulkOperation")
            {
                (byHttp, byGrpc) = (Progress().Replace(byHttp, ""), Progress().Replace(byGrpc, ""));
            }

            if (Plain(byHttp) != Plain(byGrpc))
            {
                differences.AppendLine(CultureInfo.InvariantCulture, $"{call}\n  {Plain(byHttp)}\n  {Plain(byGrpc)}");
            }
        }

        Assert.True(differences.Length == 0, $"{differences}");
    }

    /// <summary>Maps the request's fields to the HTTP path, query and body.</summary>
    private async Task<string> AskAsync(MethodDescriptor method, JsonObject fields)
    {
        var rule = method.GetOptions().GetExtension(AnnotationsExtensions.Http);
        var (verb, path) = rule.PatternCase switch
        {
            HttpRule.PatternOneofCase.Get => (HttpMethod.Get, rule.Get),
            HttpRule.PatternOneofCase.Put => (HttpMethod.Put, rule.Put),
            HttpRule.PatternOneofCase.Post => (HttpMethod.Post, rule.Post),
            _ => (HttpMethod.Delete, rule.Delete),
        };
        path = InBraces().Replace(path, match => Uri.EscapeDataString(Take(match.Groups[1].Value)));
        var body = rule.Body.Length == 0 ? null
            : rule.Body == "*" ? fields
            : fields[rule.Body];
        if (body != fields)
        {
            path += "?" + string.Join('&', fields.Where(field => field.Key != rule.Body).SelectMany(InQuery));
        }

        using var request = new HttpRequestMessage(verb, $"http://{_byHttp.Http}{path}");
        request.Content = body is null ? null : new StringContent(body.ToJsonString());
        using var answer = await _http.SendAsync(request, Stop);

        // The watched objects have finished, so their streams have one event.
        var isEvent = method.IsServerStreaming && answer.IsSuccessStatusCode;
        return method.OutputType == BackupChunk.Descriptor
            ? $"{(await answer.Content.ReadAsByteArrayAsync(Stop)).Length > 10_000}"
            : (await answer.Content.ReadAsStringAsync(Stop))[(isEvent ? "data: ".Length : 0)..];

        string Take(string name)
        {
            var value = (string)fields[name]!;
            fields.Remove(name);
            return value;
        }
    }

    private static IEnumerable<string> InQuery(KeyValuePair<string, JsonNode?> field) => field.Value switch
    {
        JsonObject map => map.SelectMany(each => InQuery(KeyValuePair.Create($"{field.Key}.{each.Key}", each.Value))),
        JsonArray list => list.SelectMany(each => InQuery(KeyValuePair.Create(field.Key, each))),
        var value => [$"{field.Key}={Uri.EscapeDataString($"{value}")}"],
    };

    private static async Task<string> CallAsync(CallInvoker invoker, MethodDescriptor method, string json)
    {
        var request = method.InputType.Parser.ParseFrom(ByteString.Empty);
        JsonReader.Read(Encoding.UTF8.GetBytes(json), request);
        var bytes = Marshallers.Create(static (byte[] sent) => sent, static read => read);
        var call = new Method<byte[], byte[]>(
            method.OutputType == BackupChunk.Descriptor ? MethodType.ServerStreaming : MethodType.Unary,
            method.Service.FullName, method.Name, bytes, bytes);
        try
        {
            if (call.Type == MethodType.ServerStreaming)
            {
                using var stream = invoker.AsyncServerStreamingCall(
                    call, null, new CallOptions(cancellationToken: Stop), request.ToByteArray());
                var length = 0;
                while (await stream.ResponseStream.MoveNext(Stop))
                {
                    length += stream.ResponseStream.Current.Length;
                }

                return $"{length > 10_000}";
            }

            var answer = await invoker.AsyncUnaryCall(
                call, null, new CallOptions(cancellationToken: Stop), request.ToByteArray());
            return Encoding.UTF8.GetString(JsonWriter.Write(method.OutputType.Parser.ParseFrom(answer)).Span);
        }
        catch (RpcException error)
        {
            return $"{Rejection.Of(error).Reason} {error.Status.Detail}";
        }
    }

    /// <summary>Masks times, revisions and addresses, which differ between nodes.</summary>
    private static string Plain(string answer)
    {
        // Over HTTP, a rejected single-item request returns an error status instead of a per-item error.
        if (answer.StartsWith("{\"code\"", StringComparison.Ordinal)
            || (answer.StartsWith("{\"results\":[{\"error\":", StringComparison.Ordinal)
                && JsonNode.Parse(answer)!["results"]!.AsArray().Count == 1))
        {
            var whole = JsonNode.Parse(answer)!;
            var error = whole["results"]?[0]!["error"] ?? whole;
            answer = $"{error["reason"]} {error["message"]}";
        }

        return Differs().Replace(NextPage().Replace(answer, ""), "~").TrimEnd();
    }

    // Matches the next-page token, which the comparison ignores because a busy node may end a page early.
    [GeneratedRegex(@",?""next_page_token"":""[^""]*""")]
    private static partial Regex NextPage();

    [GeneratedRegex(@"""state"":""BULK_(RUNNING|DONE)"",|""finished_at"":""[^""]*"",")]
    private static partial Regex Progress();

    [GeneratedRegex(@"\{(\w+)\}")]
    private static partial Regex InBraces();

    [GeneratedRegex(
        @"\d{4}-\d\d-\d\dT[\d:.]+Z|127\.0\.0\.1:\d+|[0-9a-f]{8}-[0-9a-f-]{27}|[0-9a-f]{16,32}(@\d+)?"
        + @"|""\w*(bytes|revision|index|entries|retry_window|number|change|etag"
        + @"|time|in|mean|median|p95|member_list)\w*"":""[^""]*"""
        + @"|in \w+, at|[0-9a-f]+-[0-9a-f]+")]
    private static partial Regex Differs();
}
