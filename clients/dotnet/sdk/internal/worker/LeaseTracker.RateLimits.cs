namespace Sched.Sdk.Internal;

/// <content>
/// Reports rate limits. Until the server confirms the report, the prefetched jobs of the same key or queue are
/// withheld: started, they would hit the same limit, and released, they would be redelivered before the pause begins.
/// </content>
internal sealed partial class LeaseTracker
{
    // The rate-limited jobs whose acks are unconfirmed.
    private readonly List<Lease> _rateLimited = [];
    private readonly List<Lease> _withheld = [];

    private static bool IsPausedBy(Lease rateLimited, Lease job) => job.Context.Queue == rateLimited.Context.Queue
        && (rateLimited.Result!.PausesQueue || job.Context.Key == rateLimited.Context.Key);

    private void ReportRateLimit(Lease job, JobResult result)
    {
        if (result.Until is { } until)
        {
            result = JobResult.RateLimited(until - options.TimeProvider.GetUtcNow(), result.PausesQueue, result.Error);
        }

        // An ack pauses nothing if its lease has expired, or if there is no key to pause.
        var pauses = job.State == LeaseState.Running && (result.PausesQueue || job.Context.Key.Length > 0);
        Report(job, result);
        if (pauses)
        {
            _rateLimited.Add(job);
            GiveBackWaiting(other => IsPausedBy(job, other), _withheld.Add);
        }
    }

    // A loop instead of a lambda, because this runs for every lease and must not allocate.
    private bool IsWithheld(Lease job)
    {
        foreach (var rateLimited in _rateLimited)
        {
            if (IsPausedBy(rateLimited, job))
            {
                return true;
            }
        }

        return false;
    }

    // Releases the withheld jobs whose pause the server has confirmed or rejected.
    private void ReturnWithheld()
    {
        if (_rateLimited.RemoveAll(static job => job.State == LeaseState.Gone) == 0)
        {
            return;
        }

        _withheld.FindAll(job => job.State == LeaseState.Waiting && !IsWithheld(job)).ForEach(ReturnPrefetched);
        _withheld.RemoveAll(static job => job.State != LeaseState.Waiting);
    }
}
