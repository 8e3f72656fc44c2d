namespace Sched.Sdk;

/// <summary>A pause of a fairness key or a queue that is in effect.</summary>
/// <param name="message">The response message. Do not modify it afterwards.</param>
public sealed class PauseInfo(V1.Pause message)
{
    /// <summary>The raw protobuf message, including fields unknown to this version.</summary>
    public V1.Pause Proto { get; } = message;

    /// <summary>Who caused the pause.</summary>
    public PauseSource Source => (PauseSource)Proto.Source;

    /// <summary>When the pause ends; null if it lasts until it is resumed.</summary>
    public DateTimeOffset? Until => Messages.ToTime(Proto.Until);

    /// <summary>The reason for the pause; empty if none was given.</summary>
    public string Note => Proto.Note;

    /// <summary>The paused fairness key; empty if the whole queue is paused.</summary>
    public string Key => Proto.Key;
}

/// <summary>
/// Who paused a key or a queue. Each source has its own pause, which no other source shortens or ends. Jobs start only
/// when no pause is left.
/// </summary>
public enum PauseSource
{
    /// <summary>In a request: the operator if the caller has the operate role, otherwise the application.</summary>
    Unspecified = 0,

    /// <summary>An operator, through <see cref="SchedAdmin"/>, the CLI or the dashboard.</summary>
    Operator = 1,

    /// <summary>An application, through <see cref="KeyClient"/> or an outbox.</summary>
    Application = 2,

    /// <summary>A handler that reported a rate limit. A request can only end this pause.</summary>
    Handler = 3,
}
