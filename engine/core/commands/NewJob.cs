namespace Sched.Engine;

/// <summary>One job in a <see cref="SubmitJobs"/> command.</summary>
public readonly record struct NewJob
{
    /// <summary>The client-supplied ID, 1 to 128 UTF-8 characters; empty to have the engine generate one.</summary>
    public ReadOnlyMemory<byte> Id { get; init; }

    /// <summary>
    /// Hash of the requested fields, computed by the receiving node: <see cref="Engine.ContentHash"/>.
    /// </summary>
    public ulong ContentHash { get; init; }

    /// <summary>Index into <see cref="SubmitJobs.Queues"/>.</summary>
    public int QueueIndex { get; init; }

    /// <summary>Due time in ms since the cluster epoch; a delay in ms if <see cref="DueIsDelay"/>.</summary>
    public long DueMs { get; init; }

    public bool DueIsDelay { get; init; }

    public JobSpec Spec { get; init; }

    /// <summary>Set if the leader created this job from a follow-up template.</summary>
    public FollowUp? SourceFollowUp { get; init; }

    /// <summary>
    /// If this job is a manually triggered run of a schedule, the schedule's name; otherwise empty. Such a job is due
    /// immediately.
    /// </summary>
    public ReadOnlyMemory<byte> TriggeredScheduleName { get; init; }

    /// <summary>The name of the batch to which the job belongs; empty for none.</summary>
    public ReadOnlyMemory<byte> BatchName { get; init; }

    /// <summary>What must finish first. Set if and only if <see cref="JobSpec.After"/> is not empty.</summary>
    public Dependencies? Dependencies { get; init; }

    /// <summary>Set if the job is a child.</summary>
    public ChildRef? Child { get; init; }

    /// <inheritdoc cref="RunChildren.GetQuotaBytes"/>
    internal long ChildQuotaBytes => RunChildren.GetQuotaBytes(Spec, Dependencies?.Targets.Length ?? 0);

    internal bool IsDependentOrChild => Dependencies is not null || Child is not null || !Spec.After.IsEmpty;
}
