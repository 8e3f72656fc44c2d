namespace Sched.Raft;

/// <summary>The next step for a node that has stopped before a failed entry.</summary>
public enum FailedEntryStep
{
    /// <summary>Waits for more reports from other members.</summary>
    Wait,

    /// <summary>Skips the entry on all nodes. Only the leader appends the skip record.</summary>
    SkipEntry,

    /// <summary>Another member can apply the entry, so this node transfers leadership.</summary>
    LetLead,

    /// <summary>The leader has applied the entry, so this node fetches a checkpoint from it.</summary>
    TakeCheckpoint,

    /// <summary>Retries the entry.</summary>
    TryAgain,

    /// <summary>
    /// Serves reads from the state before the entry, and rejects writes until a fixed build is deployed.
    /// </summary>
    StayReadOnly,
}

/// <summary>The action to take for a failed entry, and the reason for it.</summary>
/// <param name="NextStep">The action to take.</param>
/// <param name="Reason">The explanation shown in the status, the alert and error responses.</param>
/// <param name="MemberName">The member involved in the action, if any.</param>
public sealed record FailedEntryDecision(FailedEntryStep NextStep, string Reason, string? MemberName = null);
