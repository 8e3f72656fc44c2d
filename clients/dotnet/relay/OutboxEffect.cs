namespace Sched.Sdk.Relay;

/// <summary>What supersedes a versioned operation. The values are stored in the column <c>is_cancel</c>.</summary>
public enum OutboxEffect
{
    /// <summary>It sets a value, which any later operation replaces.</summary>
    Set = 0,

    /// <summary>It cancels a unique key's jobs or deletes a schedule. Only a later cancel supersedes it.</summary>
    Cancel = 1,

    /// <summary>
    /// It puts a schedule. Only a cancel supersedes it, because a later put may be rejected, or keep its pause.
    /// </summary>
    Put = 2,

    /// <summary>It deletes a schedule and cancels its running jobs. Only another such delete supersedes it.</summary>
    CancelRunning = 3,
}
