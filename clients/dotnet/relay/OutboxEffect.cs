namespace Sched.Sdk.Relay;

/// <summary>What supersedes a versioned operation. The values are stored in the column <c>is_cancel</c>.</summary>
public enum OutboxEffect
{
    /// <summary>It sets a value, which any later operation replaces.</summary>
    Set = 0,

    /// <summary>It cancels a unique key's jobs or deletes a schedule. Only a later cancel supersedes it.</summary>
    Cancel = 1,

    /// <summary>It pauses or resumes a schedule, which a later put may keep. Only a cancel supersedes it.</summary>
    Pause = 2,
}
