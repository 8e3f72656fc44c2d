namespace Sched.Sdk.Internal;

/// <content>
/// Reports rate limits. Until the server confirms the report, the prefetched jobs of the same key or queue are
/// withheld: started, they would hit the same limit, and released, they would be redelivered before the pause begins.
/// </content>
internal sealed partial class LeaseTracker
{
    private const int MinRateLimitFeatureLevel = 2;

    // The default of QueuePolicy.MaxHandlerPause.
    private static readonly TimeSpan MaxSnoozeForRateLimit = TimeSpan.FromHours(1);

    // The rate-limited jobs whose acks are unconfirmed.
    private readonly List<Lease> _rateLimited = [];
    private readonly List<Lease> _withheld = [];
    private bool _canPause;
    private bool _hasLoggedSnooze;

    public void SetFeatureLevel(int level)
    {
        (var couldPause, _canPause) = (_canPause, level >= MinRateLimitFeatureLevel);
        if (couldPause && !_canPause)
        {
            // The cluster was restored from an older backup, and would reject the acks that are about to be resent.
            foreach (var job in _jobs.Values.Where(static job => job.Result?.Kind == JobResultKind.RateLimited))
            {
                job.Result = ToSnooze(job, job.Result!);
            }
        }
    }

    private static bool IsPausedBy(Lease rateLimited, Lease job) => job.Context.Queue == rateLimited.Context.Queue
        && (rateLimited.Result!.PausesQueue || job.Context.Key == rateLimited.Context.Key);

    private void ReportRateLimit(Lease job, JobResult result)
    {
        if (result.Until is { } until)
        {
            result = JobResult.RateLimited(until - options.TimeProvider.GetUtcNow(), result.PausesQueue, result.Error);
        }

        // An ack pauses nothing if its lease has expired, or if there is no key to pause.
        var pauses = _canPause && job.State == LeaseState.Running && (result.PausesQueue || job.Context.Key.Length > 0);
        Report(job, _canPause ? result : ToSnooze(job, result));
        if (pauses)
        {
            _rateLimited.Add(job);
            GiveBackWaiting(other => IsPausedBy(job, other), _withheld.Add);
        }
    }

    private JobResult ToSnooze(Lease job, JobResult rateLimit)
    {
        if (!_hasLoggedSnooze)
        {
            _hasLoggedSnooze = true;
            Log.RateLimitSnoozed(options.Logger, job.Context.Id, MinRateLimitFeatureLevel);
        }

        return JobResult.Snooze(
            rateLimit.Delay < MaxSnoozeForRateLimit ? rateLimit.Delay : MaxSnoozeForRateLimit, rateLimit.Error);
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
