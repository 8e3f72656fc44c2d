namespace Sched.Engine;

/// <summary>An alert notification for one channel. The leader creates and sends it; the engine stores it.</summary>
/// <param name="ChannelName">The name of the notification channel, such as "ops".</param>
/// <param name="Body">The content. Opaque to the engine.</param>
public readonly record struct NewNotification(string ChannelName, ReadOnlyMemory<byte> Body);

/// <summary>A notification that has not been delivered yet.</summary>
/// <param name="Number">A unique ID that is never reused, so receivers can deduplicate.</param>
/// <param name="ChannelName">See <see cref="NewNotification.ChannelName"/>.</param>
/// <param name="CreatedAtMs">When the notification was created.</param>
/// <param name="Body">See <see cref="NewNotification.Body"/>.</param>
public sealed record Notification(long Number, string ChannelName, long CreatedAtMs, ReadOnlyMemory<byte> Body);

/// <summary>Removes delivered or expired notifications.</summary>
public sealed record AckNotifications(long[] Numbers) : Command
{
    internal override Result Apply(JobEngine engine) => engine.State.Notifications.RemoveAcked(this);
}

/// <summary>Pending notifications.</summary>
internal sealed class NotificationTable : ISnapshotPart
{
    private readonly Queue<Notification> _pendingNotifications = [];
    private long _lastNotificationNumber;

    /// <summary>All pending notifications, oldest first.</summary>
    public IReadOnlyList<Notification> PendingNotifications => [.. _pendingNotifications];

    /// <summary>
    /// When the table is full, the oldest notifications are dropped, because they are the least relevant.
    /// </summary>
    public void Add(NewNotification[] notifications, long nowMs)
    {
        foreach (var notification in notifications)
        {
            if (_pendingNotifications.Count == Limits.MaxPendingNotifications)
            {
                _pendingNotifications.Dequeue();
            }

            _pendingNotifications.Enqueue(new Notification(
                ++_lastNotificationNumber, notification.ChannelName, nowMs, notification.Body.ToArray()));
        }
    }

    /// <summary>Removes acked notifications. The result value is the number still pending.</summary>
    public Result RemoveAcked(AckNotifications ack)
    {
        var numbers = ack.Numbers.ToHashSet();
        for (var left = _pendingNotifications.Count; left > 0; left--)
        {
            var notification = _pendingNotifications.Dequeue();
            if (!numbers.Contains(notification.Number))
            {
                _pendingNotifications.Enqueue(notification);
            }
        }

        return Result.FromCode(ResultCode.Done, _pendingNotifications.Count);
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        _lastNotificationNumber = fields.Serialize(_lastNotificationNumber);
        fields.SerializeList(
            _pendingNotifications,
            new Notification(0, "", 0, default),
            static (ref fields, notification) => new(
                fields.Serialize(notification.Number),
                fields.Serialize(notification.ChannelName),
                fields.Serialize(notification.CreatedAtMs),
                fields.Serialize(notification.Body)),
            _pendingNotifications.Enqueue);
    }
}
