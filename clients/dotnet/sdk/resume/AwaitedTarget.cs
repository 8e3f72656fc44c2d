namespace Sched.Sdk;

/// <summary>A job or batch that another job waits for, or has waited for.</summary>
public sealed record AwaitedTarget
{
    /// <summary>The job's ID; empty for a batch.</summary>
    public string JobId { get; init; } = "";

    /// <summary>The batch's name; empty for a job.</summary>
    public string BatchName { get; init; } = "";

    /// <summary>The target's status. It does not change after the wait has ended.</summary>
    public TargetStatus Status { get; init; }

    /// <summary>The result of a job that has succeeded. Not set in <see cref="JobInfo.WaitsFor"/>.</summary>
    public ReadOnlyMemory<byte> Result { get; init; }

    /// <summary>True if <see cref="Result"/> is only the start of a result that exceeded its limit.</summary>
    public bool IsResultTruncated { get; init; }

    /// <summary>True if <see cref="Result"/> is empty because the job was deleted after it had succeeded.</summary>
    public bool IsResultDeleted { get; init; }

    /// <summary>The last error of a job that has not succeeded. Not set in <see cref="JobInfo.WaitsFor"/>.</summary>
    public string Error { get; init; } = "";
}
