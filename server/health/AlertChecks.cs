using Sched.Engine.Applier;
using Sched.Leader;

namespace Sched.Server.Health;

/// <summary>
/// Runs a monitor's alert checks, isolating each from the others' exceptions. A failed check raises
/// <see cref="NodeAlerts.AlertCheckFailed"/> until the first round in which it does not fail. Not thread-safe.
/// </summary>
internal sealed partial class AlertChecks(NodeAlerts alerts, ILogger logger)
{
    private HashSet<string> _failedThisRound = [];
    private HashSet<string> _failedLastRound = [];

    /// <summary>Runs a check. Returns false if it has failed.</summary>
    /// <param name="name">The name by which the check is reported if it fails. Must be unique on this node.</param>
    /// <param name="check">The check.</param>
    public async Task<bool> TryRunCheckAsync(string name, Func<Task> check)
    {
        try
        {
            await check();
            return true;
        }
        catch (Exception error)
        {
            ReportFailure(name, error);
            return false;
        }
    }

    /// <inheritdoc cref="TryRunCheckAsync"/>
    public bool TryRunCheck(string name, Action check)
    {
        try
        {
            check();
            return true;
        }
        catch (Exception error)
        {
            ReportFailure(name, error);
            return false;
        }
    }

    /// <summary>
    /// Ends a round of checks, clearing the reported error of each check that did not fail in this round.
    /// </summary>
    public void EndRoundAndClearErrors()
    {
        foreach (var name in _failedLastRound.Except(_failedThisRound))
        {
            alerts.SetCheckError(name, null);
        }

        (_failedLastRound, _failedThisRound) = (_failedThisRound, []);
    }

    /// <summary>Records that a check has failed in this round.</summary>
    public void ReportFailure(string name, Exception error)
    {
        // These are expected when the node loses leadership or shuts down.
        if (error is NotLeaderException or CommitUnknownException or OperationCanceledException
            || !_failedThisRound.Add(name))
        {
            return;
        }

        if (!_failedLastRound.Contains(name))
        {
            Log.Failed(logger, name, error);
        }

        alerts.SetCheckError(name, error.Message);
    }

    private static partial class Log
    {
        [LoggerMessage(100, LogLevel.Warning, "The alert check '{Check}' has failed. The other checks continue.")]
        public static partial void Failed(ILogger logger, string check, Exception error);
    }
}
