using Google.Protobuf;
using Grpc.Core;
using Sched.Wire.Api.Json;

namespace Sched.Server.Http;

/// <summary>
/// Sends the messages of a streaming RPC as server-sent events. An error before the first message is thrown, so that it
/// becomes an HTTP status. A later error becomes an event named <c>error</c>.
/// </summary>
internal sealed class EventStreamWriter(HttpContext context, TimeProvider time) : IDisposable
{
    public const string ContentType = "text/event-stream";

    // Well below the usual idle timeout of proxies, 60 s.
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(15);

    // Messages and keep-alive comments are written by different tasks.
    private readonly SemaphoreSlim _writeLock = new(1);
    private volatile bool _hasResponseStarted;

    /// <param name="call">Runs the RPC, and passes each message to its argument.</param>
    public async Task StreamCallAsync(Func<Func<IMessage, Task>, Task> call)
    {
        var running = call(message => SendAsync(EncodeEvent("data: "u8, message)));
        while (!running.IsCompleted)
        {
            await running.WaitAsync(KeepAliveInterval, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!running.IsCompleted && _hasResponseStarted)
            {
                await SendAsync(": keep-alive\n\n"u8.ToArray());
            }
        }

        try
        {
            await running;
        }
        catch (RpcException error) when (_hasResponseStarted)
        {
            await SendAsync(EncodeEvent("event: error\ndata: "u8, HttpResponseWriter.ToItemError(error)));
        }
    }

    public void Dispose() => _writeLock.Dispose();

    private static byte[] EncodeEvent(ReadOnlySpan<byte> prefix, IMessage message)
    {
        // An event's data must be one line. In JSON, a line break can only be whitespace, such as in a result.
        byte[] encoded = [.. prefix, .. JsonWriter.Write(message).Span, .. "\n\n"u8];
        var json = encoded.AsSpan(prefix.Length..^2);
        json.Replace((byte)'\n', (byte)' ');
        json.Replace((byte)'\r', (byte)' ');
        return encoded;
    }

    private async Task SendAsync(byte[] bytes)
    {
        await _writeLock.WaitAsync(CancellationToken.None);
        try
        {
            if (!_hasResponseStarted)
            {
                context.Response.ContentType = ContentType;
                context.Response.Headers.CacheControl = "no-store";
                context.Response.Headers.XContentTypeOptions = "nosniff";

                // Keeps nginx from buffering the events.
                context.Response.Headers["X-Accel-Buffering"] = "no";
                _hasResponseStarted = true;
            }

            await context.Response.BodyWriter.WriteAsync(bytes, CancellationToken.None);
        }
        finally
        {
            _writeLock.Release();
        }
    }
}
