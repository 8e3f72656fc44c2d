namespace Sched.Engine;

/// <summary>Who paused a key or a queue. Each source has its own pause. The values are persisted.</summary>
public enum PauseSource : byte
{
    Operator = 1,
    Application = 2,

    /// <summary>A handler reported a rate limit.</summary>
    Handler = 3,
}

/// <summary>One source's pause of a key or a queue.</summary>
/// <param name="Source">Who paused it.</param>
/// <param name="UntilMs">When the pause ends, in cluster time; <see cref="long.MaxValue"/> for no end.</param>
/// <param name="Note">A human-readable reason. Empty for a handler's pause.</param>
public readonly record struct PauseView(PauseSource Source, long UntilMs, string Note)
{
    /// <summary>Whether this stands for the absence of a pause.</summary>
    internal bool IsNone => UntilMs == 0;

    internal static PauseView None(PauseSource source) => new(source, 0, "");
}
