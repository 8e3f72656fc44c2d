using Google.Protobuf;
using Grpc.Core;

namespace Sched.Server.Http;

/// <summary>A response stream that passes each message to a function.</summary>
internal sealed class MessageStream<T>(Func<IMessage, Task> write) : IServerStreamWriter<T>
{
    public WriteOptions? WriteOptions { get; set; }

    public Task WriteAsync(T message) => write((IMessage)message!);

    public Task WriteAsync(T message, CancellationToken cancellationToken) =>
        WriteAsync(message).WaitAsync(cancellationToken);
}
