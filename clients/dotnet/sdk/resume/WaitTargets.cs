namespace Sched.Sdk;

/// <summary>What a job waits for: 1 to 100 distinct jobs and batches of its namespace.</summary>
public sealed record WaitTargets
{
    /// <summary>The IDs of jobs. The ID of a job in a batch is <c>BATCH/ID</c>. Default: none.</summary>
    public IReadOnlyList<string> Jobs { get; init; } = [];

    /// <summary>The names of batches that are no longer open. Default: none.</summary>
    public IReadOnlyList<string> Batches { get; init; } = [];

    /// <summary>Creates targets from job IDs.</summary>
    /// <param name="ids">The jobs' IDs.</param>
    public static WaitTargets ForJobs(params IEnumerable<string> ids) => new() { Jobs = [.. ids] };

    /// <summary>Creates a target from a batch's name.</summary>
    /// <param name="name">The batch's name.</param>
    public static WaitTargets ForBatch(string name) => new() { Batches = [name] };
}
