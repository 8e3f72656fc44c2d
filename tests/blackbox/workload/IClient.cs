using Google.Protobuf;

namespace Sched.Tests.BlackBox;

/// <summary>A client library or program, driven through the equivalent RPCs.</summary>
internal interface IClient
{
    string Name { get; }

    /// <summary>How many jobs one call needs for the client to send more than one request.</summary>
    int JobsToSplit { get; }

    bool Supports(string method);

    Task<Reply> CallAsync(string method, IMessage request);
}

/// <summary>An application instance with an outbox.</summary>
internal interface IOutboxClient
{
    string Name { get; }

    /// <summary>Returns whether the transaction certainly ended as requested.</summary>
    Task<bool> WriteAsync(OutboxStep[] steps, bool commits);

    /// <summary>Whether the outbox table is certainly empty.</summary>
    Task<bool> IsDrainedAsync();
}
