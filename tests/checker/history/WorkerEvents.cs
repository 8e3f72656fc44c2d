using Sched.Engine;

namespace Sched.Tests.Checker.History;

/// <summary>A worker's session is valid until the given time. No other worker may hold its jobs before then.</summary>
/// <param name="Until">The expiry, in true time.</param>
internal sealed record SessionHeld(long At, string Worker, string Session, long Until) : Event(At);

/// <summary>A worker closed its session.</summary>
internal sealed record SessionLeft(long At, string Session) : Event(At);

/// <summary>A handler has started.</summary>
/// <param name="Queue">The queue name passed to the handler: <c>namespace/queue</c>.</param>
internal sealed record HandlerStarted(long At, string Worker, string Job, long Token, string Queue) : Event(At)
{
    /// <summary>The saved state that the handler received, as text.</summary>
    public string SavedState { get; init; } = "";
}

/// <summary>A handler was cancelled because its lease was lost or recalled.</summary>
internal sealed record HandlerStopped(long At, string Job, long Token) : Event(At);

/// <summary>A handler finished.</summary>
internal sealed record HandlerEnded(long At, string Job, long Token) : Event(At);

/// <summary>A worker received confirmation that its ack was accepted.</summary>
/// <param name="AckType">The type of the ack; None if the worker released the lease instead.</param>
internal sealed record AckAccepted(long At, string Job, long Token, AckType AckType) : Event(At);
