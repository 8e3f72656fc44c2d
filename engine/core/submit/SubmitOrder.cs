namespace Sched.Engine;

/// <summary>
/// Keeps a key's jobs in order when a limit rejects part of a request. The caller may submit the rejected job again, so
/// later jobs with the same queue and fairness key, or the same unique key, are rejected too.
/// </summary>
public static class SubmitOrder
{
    /// <summary>Whether a job was rejected by a limit that may allow it later.</summary>
    public static bool IsLimitRejection(ResultCode code) => code
        is ResultCode.JobQuota or ResultCode.PayloadQuota or ResultCode.SubmitQuota or ResultCode.VersionQuota
        or ResultCode.QueueQuota or ResultCode.TooManyJobs or ResultCode.TooManyPolicies or ResultCode.TooManyQueues
        or ResultCode.TooManyWaitReferences or Rc1Limits.TooManySavedStates;

    /// <summary>Returns the rejection of the last job that a job must not overtake, or Done if there is none.</summary>
    /// <param name="submit">The request.</param>
    /// <param name="results">The results of its first jobs.</param>
    /// <param name="index">The position of a later job.</param>
    public static ResultCode FindEarlierRejection(SubmitJobs submit, ReadOnlySpan<ItemResult> results, int index)
    {
        ref readonly var job = ref submit.Jobs[index];
        if (job is { SourceFollowUp: not null } or { Spec: { Key.IsEmpty: true, Unique: null } })
        {
            return ResultCode.Done;
        }

        for (var i = results.Length - 1; i >= 0; i--)
        {
            if (IsLimitRejection(results[i].Code) && HaveSameKey(submit.Queues, in submit.Jobs[i], in job))
            {
                return results[i].Code;
            }
        }

        return ResultCode.Done;
    }

    private static bool HaveSameKey(string[] queues, in NewJob one, in NewJob other) =>
        (!one.Spec.Key.IsEmpty && one.Spec.Key.Span.SequenceEqual(other.Spec.Key.Span)
            && queues[one.QueueIndex] == queues[other.QueueIndex])
        || (one.Spec.Unique is { } first && other.Spec.Unique is { } second
            && first.Key.Span.SequenceEqual(second.Key.Span));
}
