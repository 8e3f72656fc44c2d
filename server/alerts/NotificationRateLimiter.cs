using Sched.Engine;
using Sched.V1;

namespace Sched.Server.Alerts;

/// <summary>
/// Limits the messages sent to one channel per hour. More severe alerts are sent first, and less severe alerts never
/// use up the quota of more severe ones.
/// </summary>
internal sealed class NotificationRateLimiter(TimeProvider time)
{
    public const int MaxMessagesPerHour = 20;
    private static readonly TimeSpan WindowDuration = TimeSpan.FromHours(1);

    private readonly List<(long At, AlertSeverity Severity)> _recentSends = [];

    /// <summary>
    /// Returns the notifications for the next message, or none if the channel is rate limited. If only one more message
    /// is allowed this hour, it includes all waiting notifications of the same severity.
    /// </summary>
    public Notification[] SelectNextBatch(IEnumerable<Notification> waiting)
    {
        _recentSends.RemoveAll(sent => time.GetElapsedTime(sent.At) >= WindowDuration);
        foreach (var severityGroup in waiting.GroupBy(GetSeverity)
            .OrderByDescending(static severityGroup => severityGroup.Key))
        {
            var left = MaxMessagesPerHour - _recentSends.Count(sent => sent.Severity >= severityGroup.Key);
            if (left > 0)
            {
                return [.. left == 1 ? severityGroup : severityGroup.Take(1)];
            }
        }

        return [];
    }

    /// <summary>Counts a message against the limit. Call this after the channel has accepted the message.</summary>
    public void RecordSend(Notification[] message) => _recentSends.Add((time.GetTimestamp(), GetSeverity(message[0])));

    private static AlertSeverity GetSeverity(Notification notification) =>
        AlertNotification.Parser.ParseFrom(notification.Body.Span).Alert.Severity;
}
