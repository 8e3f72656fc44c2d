namespace Sched.Hosting;

/// <summary>
/// The follow-up jobs of a batch. For a follow-up with options, use <see cref="IJobClient.JobFor"/> as its message.
/// </summary>
public sealed record BatchOptions
{
    /// <summary>The message of a job to run when all jobs have succeeded. Default: none.</summary>
    public object? OnSuccess { get; init; }

    /// <summary>The message of a job to run when all jobs have finished, even if some failed. Default: none.</summary>
    public object? OnFinish { get; init; }
}
