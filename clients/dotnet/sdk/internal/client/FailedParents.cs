namespace Sched.Sdk.Internal;

/// <summary>
/// The failed jobs of one call. Their dependents must not be sent in a later request, because the cluster would let an
/// older job with the same ID take the parent's place.
/// </summary>
internal sealed class FailedParents
{
    private readonly Dictionary<string, SchedException> _errorsById = [];

    public bool IsEmpty => _errorsById.Count == 0;

    /// <summary>Whether the caller may submit the job again unchanged.</summary>
    public static bool InvitesRetry(SchedException error) => error.Reason != ErrorReasons.MessageTooLarge
        && error.Code is ErrorCode.Unavailable or ErrorCode.ResourceExhausted or ErrorCode.DeadlineExceeded
            or ErrorCode.Internal or ErrorCode.Unknown;

    public void AddIfFailed(V1.JobSpec job, SubmitResult result)
    {
        // The ID of a rejected child is only its name.
        if (result.Error is { } error && job.ParentLease.Length == 0)
        {
            _errorsById[job.Batch.Length > 0 ? $"{job.Batch}/{result.Id}" : result.Id] = error;
        }
    }

    /// <summary>Returns the error for a job with a failed parent, as the cluster would; otherwise null.</summary>
    public SchedException? FindError(V1.JobSpec job)
    {
        if (job.After?.Jobs.FirstOrDefault(_errorsById.ContainsKey) is not { } id)
        {
            return null;
        }

        var error = _errorsById[id];
        return InvitesRetry(error) ? error : new SchedException(
            ErrorCode.NotFound,
            ErrorReasons.JobNotFound,
            $"Cannot wait for job '{id}', because it was rejected earlier in this call. Fix that job first.",
            new Dictionary<string, string> { ["id"] = id },
            error);
    }
}
