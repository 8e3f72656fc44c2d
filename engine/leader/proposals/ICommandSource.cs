namespace Sched.Leader;

/// <summary>Adds the leader's own commands to each log entry that <see cref="ProposalLanes"/> builds.</summary>
internal interface ICommandSource
{
    /// <summary>Adds commands at the start of a log entry, before the queued client commands.</summary>
    void AddLeadingCommands(PendingEntry entry);

    /// <summary>
    /// Adds commands at the end of a log entry, after the queued client commands, so that they can depend on the
    /// entry's contents.
    /// </summary>
    void AddTrailingCommands(PendingEntry entry);

    /// <summary>Called when the entry is no longer in flight, regardless of outcome.</summary>
    void OnEntryFinished(PendingEntry entry);
}
