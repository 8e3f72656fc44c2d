namespace Sched.Raft;

/// <summary>A problem in a stopped node's data directory.</summary>
/// <param name="Message">Describes the problem and names the file.</param>
/// <param name="IsFatal">
/// True if the node would refuse to start, or would start with corrupt data. False if it recovers by itself.
/// </param>
public sealed record DataDirFault(string Message, bool IsFatal);
