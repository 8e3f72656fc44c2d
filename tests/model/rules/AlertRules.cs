using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// Rules for alerts: there is at most one open alert per kind and subject, and at most 1,000 in total. Each
/// notification stays pending until it is acknowledged.
/// </summary>
internal sealed class AlertRules
{
    private readonly HashSet<AlertKey> _open = [];
    private readonly List<long> _notices = [];
    private long _lastNotice;

    public void Retire(string space)
    {
        AlertKey[] keys = [.. _open.Where(key => key.Namespace == space)];
        _open.ExceptWith(keys);
        _open.UnionWith(keys.Select(key => key with { Namespace = $"{space} (deleted)" }));
    }

    public void Check(Command command, Result result)
    {
        if (command is SilenceAlert quiet)
        {
            Expect.Code(result, _open.Contains(quiet.Key) ? ResultCode.Done : ResultCode.AlertNotFound);
            return;
        }

        if (command is AckNotifications take)
        {
            _notices.RemoveAll(take.Numbers.Contains);
            Expect.Code(result, ResultCode.Done);
            Expect.Number(result.ReturnValue, _notices.Count, "The number of messages that wait");
            return;
        }

        var change = (ChangeAlerts)command;
        if (change.Firing.Any(static alert => alert.Cause.Length > 512 || alert.Key.SubjectName.Length > 128
            || alert.Key.Namespace.Length > 128 || alert.Key.Kind.Length is 0 or > 128)
            || change.Notifications.Any(
                static notice => notice.ChannelName.Length is 0 or > 128 || notice.Body.Length > 4_096))
        {
            Expect.Code(result, ResultCode.OutOfBounds);
            return;
        }

        _open.ExceptWith(change.Resolved);
        foreach (var alert in change.Firing.Where(_ => _open.Count < 1_000))
        {
            _open.Add(alert.Key);
        }

        foreach (var _ in change.Notifications)
        {
            _notices.Add(++_lastNotice);
            _notices.RemoveRange(0, Math.Max(0, _notices.Count - 10_000));
        }

        Expect.Code(result, ResultCode.Done);
        Expect.Number(result.ReturnValue, _open.Count, "The number of open alerts");
    }
}
