using Sched.Engine;

namespace Sched.Leader;

/// <summary>The result of a command, with its log index and the engine's clock after it was applied.</summary>
public sealed record AppliedCommand(Result Result, long LogIndex, long ClockMs);
