namespace Sched.Server.Auth;

/// <summary>
/// Counts rejected tokens by address. Reports each address at most once a minute, and at most ten addresses a minute.
/// </summary>
internal sealed partial class AuthFailureTracker(TimeProvider time, ILogger logger)
{
    // The maximum number of addresses tracked, which bounds the memory that an attacker can consume.
    private const int MaxTrackedAddresses = 1_000;

    private const int MaxFailuresForLeaderLookup = 60;
    private const int MaxReportsPerInterval = 10;

    private static readonly TimeSpan ReportInterval = TimeSpan.FromMinutes(1);

    // Guards the counts.
    private readonly Lock _countLock = new();
    private readonly Dictionary<string, AuthFailures> _failuresByAddress = new(StringComparer.Ordinal);
    private readonly Queue<long> _recentReportTimestamps = new();

    /// <summary>
    /// Whether an unknown token from this address may be checked with the leader. False after too many recent failures.
    /// </summary>
    public bool IsBelowFailureLimit(string address)
    {
        lock (_countLock)
        {
            return !_failuresByAddress.TryGetValue(address, out var failures)
                || failures.Count < MaxFailuresForLeaderLookup;
        }
    }

    /// <summary>Records a failure and returns whether to report it now.</summary>
    public bool RecordFailure(string address)
    {
        lock (_countLock)
        {
            if (!_failuresByAddress.TryGetValue(address, out var failures))
            {
                if (_failuresByAddress.Count == MaxTrackedAddresses)
                {
                    _failuresByAddress.Clear();
                }

                _failuresByAddress.Add(address, failures = new AuthFailures());
            }

            failures.Count++;
            if (failures.LoggedAt is { } at && time.GetElapsedTime(at) < ReportInterval)
            {
                return false;
            }

            var count = failures.Count;
            (failures.Count, failures.LoggedAt) = (0, time.GetTimestamp());
            if (_recentReportTimestamps.Count == MaxReportsPerInterval
                && time.GetElapsedTime(_recentReportTimestamps.Peek()) < ReportInterval)
            {
                return false;
            }

            if (_recentReportTimestamps.Count == MaxReportsPerInterval)
            {
                _recentReportTimestamps.Dequeue();
            }

            _recentReportTimestamps.Enqueue(time.GetTimestamp());
            Log.Rejected(logger, address, count);
            return true;
        }
    }

    private sealed class AuthFailures
    {
        public int Count { get; set; }

        public long? LoggedAt { get; set; }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "{Address} presented {Count} invalid API tokens.")]
        public static partial void Rejected(ILogger logger, string address, int count);
    }
}
