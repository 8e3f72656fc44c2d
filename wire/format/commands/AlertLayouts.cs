using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>The tags and layouts of the commands for alerts and notifications.</summary>
internal static class AlertLayouts
{
    private static readonly Alert BlankAlert = new(default, 0, 0);
    private static readonly NewNotification BlankNotification = new("", default);

    public static readonly CommandLayout[] All =
    [
        CommandLayout.FromFields(34, new ChangeAlerts([], []), static (ref fields, change) => change with
        {
            Firing = fields.SerializeList(change.Firing, minItemBytes: 7, BlankAlert, SerializeAlert),
            Resolved = fields.SerializeList(change.Resolved, minItemBytes: 3, default(AlertKey), SerializeKey),
            Notifications = fields.SerializeList(
                change.Notifications, minItemBytes: 2, BlankNotification, SerializeNotification),
        }),
        CommandLayout.FromFields(35, new SilenceAlert(default, false), static (ref fields, silence) => silence with
        {
            Key = SerializeKey(ref fields, silence.Key),
            IsSilenced = fields.Serialize(silence.IsSilenced),
        }),
        CommandLayout.FromFields(37, new AckNotifications([]), static (ref fields, ack) => ack with
        {
            Numbers = fields.SerializeVarints(ack.Numbers),
        }),
    ];

    // The silenced flag is omitted, because a new alert is never silenced.
    private static Alert SerializeAlert(ref LayoutFields fields, Alert alert) => alert with
    {
        Key = SerializeKey(ref fields, alert.Key),
        FiringSinceMs = fields.SerializeVarint(alert.FiringSinceMs),
        Count = fields.SerializeVarint(alert.Count),
        RetriesEndAtMs = fields.SerializeVarint(alert.RetriesEndAtMs),
        Cause = fields.Serialize(alert.Cause),
    };

    private static AlertKey SerializeKey(ref LayoutFields fields, AlertKey key) =>
        new(fields.Serialize(key.Namespace), fields.Serialize(key.Kind), fields.Serialize(key.SubjectName));

    private static NewNotification SerializeNotification(ref LayoutFields fields, NewNotification notification) =>
        new(fields.Serialize(notification.ChannelName), fields.Serialize(notification.Body));
}
