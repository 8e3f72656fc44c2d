using Sched.Engine;

namespace Sched.Server.Alerts;

/// <summary>
/// Shares the <see cref="Limits.MaxPendingNotifications"/> between namespaces. The engine cannot see a notification's
/// namespace and would drop the oldest, so the leader makes room first, at the cost of the namespaces with the most.
/// </summary>
internal static class NotificationCapacity
{
    // Choosing parses every notification, so it makes room for many proposals at once.
    private const int CountAfterEviction = Limits.MaxPendingNotifications * 9 / 10;

    /// <summary>The numbers of the notifications to drop before adding others. Node alerts are dropped last.</summary>
    /// <param name="pending">The pending notifications, oldest first.</param>
    /// <param name="addedCount">The number of new notifications, which is less than a tenth of the limit.</param>
    public static long[] SelectEvicted(IReadOnlyList<Notification> pending, int addedCount) =>
        pending.Count + addedCount <= Limits.MaxPendingNotifications
            ? []
            : [
                .. pending.GroupBy(static each => V1.AlertNotification.Parser.ParseFrom(each.Body.Span).Alert.Namespace)
                    .SelectMany(static ns => ns.Reverse().Select(
                        (each, newerCount) => (each.Number, Rank: ns.Key.Length == 0 ? -1 : newerCount)))
                    .OrderByDescending(static each => each.Rank).ThenBy(static each => each.Number)
                    .Take(pending.Count - CountAfterEviction).Select(static each => each.Number),
            ];
}
