using Sched.Server.Platform;

namespace Sched.Server.Health;

/// <summary>Raises and resolves <see cref="NodeAlerts.InternalError"/>.</summary>
internal sealed class InternalErrorAlert(NodeAlerts alerts, TimeProvider time)
{
    private static readonly TimeSpan ResolveDelay = TimeSpan.FromMinutes(15);

    // Guards the fields below.
    private readonly Lock _lock = new();
    private readonly SortedSet<string> _failedComponents = new(StringComparer.Ordinal);
    private long _lastFailureTimestamp;

    /// <param name="component">
    /// What failed, such as an RPC's name. Every namespace sees node alerts, so it must contain no caller's data.
    /// </param>
    public void ReportFailure(string component)
    {
        lock (_lock)
        {
            if (!alerts.IsFiring(NodeAlerts.InternalError))
            {
                _failedComponents.Clear();
            }

            _failedComponents.Add(component);
            _lastFailureTimestamp = time.GetTimestamp();
            alerts.RaiseOrResolve(
                NodeAlerts.InternalError,
                $"Failed with an internal error: {string.Join(", ", _failedComponents)}. "
                    + "The node's log has the exception.");
        }
    }

    /// <summary>Reports the bugs of a loop that reads what callers have committed, and returns the loop.</summary>
    public PeriodicTask ReportFailuresOf(string component, PeriodicTask loop)
    {
        loop.Failed += error =>
        {
            if (ErrorTranslator.IsBug(error))
            {
                ReportFailure(component);
            }
        };
        return loop;
    }

    public void ResolveIfNoRecentFailure()
    {
        lock (_lock)
        {
            if (time.GetElapsedTime(_lastFailureTimestamp) >= ResolveDelay)
            {
                alerts.Resolve(NodeAlerts.InternalError);
            }
        }
    }
}
