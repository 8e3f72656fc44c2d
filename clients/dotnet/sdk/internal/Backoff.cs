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

    public TimeSpan Next()
    {
        var range = Math.Min(LongestMs, FirstMs * (1 << Math.Min(_failures, MaxDoublings)));
        _failures++;
        var share = (random() >> 11) * (1.0 / (1UL << 53));
        return TimeSpan.FromMilliseconds(range * (0.5 + (share / 2)));
    }

    public void Reset() => _failures = 0;
}
