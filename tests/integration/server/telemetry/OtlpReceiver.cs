using System.Collections.Concurrent;
using System.Text;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Sched.Tests.Integration.Raft;

namespace Sched.Tests.Integration.Server;

/// <summary>Receives traces, logs and metrics by OTLP over HTTP. The field numbers are the protocol's.</summary>
internal sealed class OtlpReceiver : IAsyncDisposable
{
    private readonly ConcurrentQueue<(string Signal, ByteString Body)> _requests = new();
    private readonly WebApplication _web = NewApplication();

    public string Address => _web.Urls.Single();

    /// <summary>Everything received, for searching.</summary>
    public string Text => string.Concat(_requests.Select(static each => Encoding.Latin1.GetString(each.Body.Span)));

    public IEnumerable<ExportedSpan> Spans =>
        from item in Items("traces")
        select new ExportedSpan(
            item.Node, Hex(item.Body, 1), Hex(item.Body, 2), Hex(item.Body, 4), Field(item.Body, 5).ToStringUtf8(),
            Attribute(item.Body, 9, "error.type"), [.. Fields(item.Body, 13).Select(static link => Hex(link, 1))]);

    public IEnumerable<(string Node, string Message)> Logs =>
        Items("logs").Select(static item => (item.Node, Field(Field(item.Body, 5), 1).ToStringUtf8()));

    public IEnumerable<(string Node, string Name)> Metrics =>
        Items("metrics").Select(static item => (item.Node, Field(item.Body, 1).ToStringUtf8()));

    /// <summary>Creates a web application that will listen on a free loopback port.</summary>
    public static WebApplication NewApplication()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        var web = builder.Build();
        web.Urls.Add("http://127.0.0.1:0");
        return web;
    }

    public Task StartAsync()
    {
        _web.MapPost("/v1/{signal}", async (string signal, HttpRequest request) =>
            _requests.Enqueue((signal, await ByteString.FromStreamAsync(request.Body))));
        return _web.StartAsync();
    }

    /// <summary>Waits for a span.</summary>
    public async Task<ExportedSpan> SpanAsync(string traceId, string name, string node = "")
    {
        ExportedSpan? found = null;
        await Eventually.Holds(
            () => (found = Spans.LastOrDefault(span => (span.TraceId, span.Name, span.Node) == (traceId, name, node)))
                is not null,
            $"the span '{name}' of node '{node}' arrives");
        return found!;
    }

    public ValueTask DisposeAsync() => _web.DisposeAsync();

    // A request contains resources, which contain scopes, which contain spans, log records or metrics.
    private IEnumerable<(string Node, ByteString Body)> Items(string signal) =>
        from request in _requests
        where request.Signal == signal
        from resource in Fields(request.Body, 1)
        from scope in Fields(resource, 2)
        from item in Fields(scope, 2)
        select (Attribute(Field(resource, 1), 1, "service.instance.id"), item);

    private static string Attribute(ByteString message, int number, string key) => Fields(message, number)
        .Where(pair => Field(pair, 1).ToStringUtf8() == key)
        .Select(static pair => Field(Field(pair, 2), 1).ToStringUtf8())
        .FirstOrDefault("");

    private static string Hex(ByteString message, int number) => Convert.ToHexStringLower(Field(message, number).Span);

    private static ByteString Field(ByteString message, int number) =>
        Fields(message, number).FirstOrDefault(ByteString.Empty);

    private static IEnumerable<ByteString> Fields(ByteString message, int number)
    {
        using var input = message.CreateCodedInput();
        while (input.ReadTag() is not 0 and var tag)
        {
            if (WireFormat.GetTagFieldNumber(tag) == number)
            {
                yield return input.ReadBytes();
            }
            else
            {
                input.SkipLastField();
            }
        }
    }
}

/// <param name="Node">The node's name; empty for the test's own spans.</param>
/// <param name="Links">The IDs of the linked traces.</param>
internal sealed record ExportedSpan(
    string Node, string TraceId, string Id, string ParentId, string Name, string ErrorType, string[] Links);
