namespace Sched.Sdk;

/// <summary>The status of an <see cref="AwaitedTarget"/>.</summary>
public enum TargetStatus
{
    /// <summary>The job or batch has not finished.</summary>
    Pending = 1,

    /// <summary>The job or batch has succeeded.</summary>
    Succeeded = 2,

    /// <summary>
    /// The job is dead, its outcome is unknown, or the batch has failed. A requeue can still make it succeed.
    /// </summary>
    Failed = 3,

    /// <summary>The job or batch was cancelled.</summary>
    Cancelled = 4,

    /// <summary>The job did not start before its deadline.</summary>
    Expired = 5,

    /// <summary>The job was deleted before it succeeded.</summary>
    Deleted = 6,

    /// <summary>The job or batch failed, and its retention has ended.</summary>
    Gone = 7,
}
