using Sched.V1;

namespace Sched.Server.Alerts;

/// <summary>
/// This node's failed deliveries to each channel since its last success. A channel that is redefined starts afresh.
/// </summary>
internal sealed class ChannelFailures(TimeProvider time)
{
    // A receiver's restart should raise no alert. The third attempt is 30 seconds after the first.
    private const int MinFailuresForAlert = 3;

    private static readonly TimeSpan MinRetryDelay = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromMinutes(5);

    // A mistaken header must not silence a channel until its notifications have expired.
    private static readonly TimeSpan MaxRetryAfter = TimeSpan.FromHours(1);

    // Protects _failuresByChannel, because test notifications are sent beside the others.
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Failure> _failuresByChannel = new(StringComparer.Ordinal);

    public void Record(NotificationChannel channel, Delivery delivery)
    {
        lock (_lock)
        {
            if (delivery.Status == DeliveryStatus.Delivered)
            {
                _failuresByChannel.Remove(channel.Name);
                return;
            }

            var count = (Find(channel)?.Count ?? 0) + 1;
            _failuresByChannel[channel.Name] = new Failure(channel, delivery, count, time.GetTimestamp());
        }
    }

    /// <summary>Forgets the channels other than these.</summary>
    public void Retain(IEnumerable<string> names)
    {
        lock (_lock)
        {
            foreach (var name in _failuresByChannel.Keys.Except(names).ToArray())
            {
                _failuresByChannel.Remove(name);
            }
        }
    }

    /// <summary>Empty if the last delivery succeeded.</summary>
    public string GetLastError(NotificationChannel channel) => Find(channel)?.Last.Error ?? "";

    public bool IsBroken(NotificationChannel channel) =>
        Find(channel) is { Count: >= MinFailuresForAlert } or { Last.Status: DeliveryStatus.Rejected };

    /// <summary>Whether the next attempt must still wait.</summary>
    public bool IsBackingOff(NotificationChannel channel)
    {
        if (Find(channel) is not { } failure)
        {
            return false;
        }

        var elapsed = time.GetElapsedTime(failure.Timestamp);
        var backoffSeconds = failure.Last.Status == DeliveryStatus.Rejected ? 0
            : Math.Min(MinRetryDelay.TotalSeconds * Math.Pow(2, failure.Count - 1), MaxRetryDelay.TotalSeconds);
        return elapsed.TotalSeconds < backoffSeconds || (elapsed < failure.Last.RetryAfter && elapsed < MaxRetryAfter);
    }

    private Failure? Find(NotificationChannel channel)
    {
        lock (_lock)
        {
            return _failuresByChannel.GetValueOrDefault(channel.Name) is { } failure && failure.Channel.Equals(channel)
                ? failure
                : null;
        }
    }

    private sealed record Failure(NotificationChannel Channel, Delivery Last, int Count, long Timestamp);
}
