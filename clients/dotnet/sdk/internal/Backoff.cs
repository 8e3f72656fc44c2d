namespace Sched.Sdk.Internal;

/// <summary>
/// Exponential backoff from 25 ms to 1 s, reduced by up to 50% jitter so that callers that failed together do not retry
/// together.
/// </summary>
internal sealed class Backoff(Func<ulong> random)
{
    private const double FirstMs = 25;
    private const double LongestMs = 1_000;
    private const int MaxDoublings = 6;
    private int _failures;

    /// <param name="endpoints">
    /// How many endpoints the retries take turns on. They share the longest delay, so that a node that is down does not
    /// keep the caller from the others for another second.
    /// </param>
    public TimeSpan Next(int endpoints = 1)
    {
        var range = Math.Min(LongestMs / endpoints, FirstMs * (1 << Math.Min(_failures, MaxDoublings)));
        _failures++;
        var share = (random() >> 11) * (1.0 / (1UL << 53));
        return TimeSpan.FromMilliseconds(range * (0.5 + (share / 2)));
    }

    public void Reset() => _failures = 0;
}
