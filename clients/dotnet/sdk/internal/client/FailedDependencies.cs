namespace Sched.Sdk.Internal;

/// <summary>
/// The failed jobs of one call. Their dependents must not be sent in a later request, because the cluster would let an
/// older job with the same ID take the dependency's place.
/// </summary>
internal sealed class FailedDependencies
{
    private readonly Dictionary<string, SubmitResult> _resultsById = [];

    public void AddIfFailed(V1.JobSpec job, SubmitResult result)
    {
        if (result.Job is null or { Superseded: true })
        {
            _resultsById[job.Batch.Length > 0 ? $"{job.Batch}/{result.Id}" : result.Id] = result;
        }
    }

    /// <summary>Returns the error for a job with a failed dependency, as the cluster would; otherwise null.</summary>
    public SchedException? FindError(V1.JobSpec job)
    {
        if (job.After?.Jobs.FirstOrDefault(_resultsById.ContainsKey) is not { } id)
        {
            return null;
        }

        var dependency = _resultsById[id];
        return dependency.CanResubmit ? dependency.Error : new SchedException(
            ErrorCode.NotFound,
            ErrorReasons.JobNotFound,
            $"Cannot wait for job '{id}', because it was rejected earlier in this call. Fix that job first.",
            new Dictionary<string, string> { ["id"] = id },
            dependency.Error);
    }
}
