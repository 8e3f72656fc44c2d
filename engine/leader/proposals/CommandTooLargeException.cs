using Sched.Wire.Format;

namespace Sched.Leader;

/// <summary>Nothing was proposed, because a caller's command cannot be split to fit into a log entry.</summary>
public sealed class CommandTooLargeException()
    : Exception(
        $"it does not fit into a log entry of {EntryWriter.MaxEnlargedBytes} bytes. Shorten its longest field.");
