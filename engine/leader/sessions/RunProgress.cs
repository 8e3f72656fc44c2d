namespace Sched.Leader;

/// <summary>The progress that a handler has reported. Only the leader keeps it, in memory, so it may be lost.</summary>
/// <param name="Percent">0 to 100.</param>
/// <param name="Note">A free-form message from the handler.</param>
/// <param name="ReportedAtMs">When the report arrived, on the engine's clock.</param>
public readonly record struct RunProgress(int Percent, string Note, long ReportedAtMs);
