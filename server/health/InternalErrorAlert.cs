using Sched.Server.Platform;

namespace Sched.Server.Health;

/// <summary>Raises and resolves <see cref="NodeAlerts.InternalError"/>.</summary>
internal sealed class InternalErrorAlert(NodeAlerts alerts, TimeProvider time)
{
    private static readonly TimeSpan ResolvesAfter = TimeSpan.FromMinutes(15);

    // Guards the fields below.
    private readonly Lock _failedLock = new();
    private readonly SortedSet<string> _failed = new(StringComparer.Ordinal);
    private long _failedAt;

    /// <param name="part">
    /// What failed, such as an RPC's name. Every namespace sees node alerts, so it must contain no caller's data.
    /// </param>
    public void Report(string part)
    {
        lock (_failedLock)
        {
            if (!alerts.IsRaised(NodeAlerts.InternalError))
            {
                _failed.Clear();
            }

            _failed.Add(part);
            _failedAt = time.GetTimestamp();
            alerts.Set(
                NodeAlerts.InternalError,
                $"Failed with an internal error: {string.Join(", ", _failed)}. The node's log has the exception.");
        }
    }

    /// <summary>Reports the bugs of a loop that reads what callers have committed, and returns the loop.</summary>
    public PeriodicTask Watch(string part, PeriodicTask loop)
    {
        loop.Failed += error =>
        {
            if (ErrorTranslator.IsBug(error))
            {
                Report(part);
            }
        };
        return loop;
    }

    public void ResolveIfQuiet()
    {
        lock (_failedLock)
        {
            if (time.GetElapsedTime(_failedAt) >= ResolvesAfter)
            {
                alerts.End(NodeAlerts.InternalError);
            }
        }
    }
}
