namespace Sched.Engine;

/// <summary>An alert notification for one channel. The leader creates and sends it; the engine stores it.</summary>
/// <param name="Target">The name of the notification channel, such as "ops".</param>
/// <param name="Body">The content. Opaque to the engine.</param>
public readonly record struct NewNotification(string Target, ReadOnlyMemory<byte> Body);

/// <summary>A notification that has not been delivered yet.</summary>
/// <param name="Number">A unique ID that is never reused, so receivers can deduplicate.</param>
/// <param name="Target">See <see cref="NewNotification.Target"/>.</param>
/// <param name="AtMs">When the notification was created.</param>
/// <param name="Body">See <see cref="NewNotification.Body"/>.</param>
public sealed record Notification(long Number, string Target, long AtMs, ReadOnlyMemory<byte> Body);

/// <summary>Removes delivered or expired notifications.</summary>
public sealed record AckNotifications(long[] Numbers) : Command
{
    internal override Result Apply(JobEngine engine) => engine.NotificationTable.Ack(this);
}

/// <summary>Pending notifications.</summary>
internal sealed class NotificationTable : ISnapshotPart
{
    private readonly Queue<Notification> _pending = [];
    private long _lastNumber;

    /// <summary>All pending notifications, oldest first.</summary>
    public IReadOnlyList<Notification> All => [.. _pending];

    /// <summary>
    /// When the table is full, the oldest notifications are dropped, because they are the least relevant.
    /// </summary>
    public void Add(NewNotification[] notifications, long nowMs)
    {
        foreach (var notification in notifications)
        {
            if (_pending.Count == Limits.NotificationsMax)
            {
                _pending.Dequeue();
            }

            _pending.Enqueue(new Notification(++_lastNumber, notification.Target, nowMs, notification.Body.ToArray()));
        }
    }

    /// <summary>Removes acked notifications. The result value is the number still pending.</summary>
    public Result Ack(AckNotifications ack)
    {
        var numbers = ack.Numbers.ToHashSet();
        for (var left = _pending.Count; left > 0; left--)
        {
            var notification = _pending.Dequeue();
            if (!numbers.Contains(notification.Number))
            {
                _pending.Enqueue(notification);
            }
        }

        return Result.Of(ResultCode.Done, _pending.Count);
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        _lastNumber = fields.Serialize(_lastNumber);
        fields.SerializeList(
            _pending,
            new Notification(0, "", 0, default),
            static (ref fields, notification) => new(
                fields.Serialize(notification.Number),
                fields.Serialize(notification.Target),
                fields.Serialize(notification.AtMs),
                fields.Serialize(notification.Body)),
            _pending.Enqueue);
    }
}
