using Sched.Engine;
using Sched.Server.Membership;
using static Sched.Server.Health.AlertKinds;

namespace Sched.Server.Jobs;

/// <summary>The errors of jobs that firing alerts quote.</summary>
internal static class QuotedErrors
{
    private const int MaxAlertsPerProposal = 25;

    /// <summary>
    /// Removes them from a namespace's alerts, because an alert does not record whose error it quotes. If its condition
    /// still holds, the alert monitor looks up a new cause within a minute.
    /// </summary>
    public static async Task RemoveAsync(Replica node, string ns)
    {
        var alerts = from alert in node.Host.Read(static engine => engine.Cluster.FiringAlerts)
                     where alert.Key.Namespace == ns && alert.Cause.Length > 0
                     let cause = FindNeutralCause(alert.Key.Kind)
                     where cause is not null && cause != alert.Cause
                     select alert with { Cause = cause };
        foreach (var chunk in alerts.Chunk(MaxAlertsPerProposal))
        {
            var applied = await node.Runtime.ProposeAsync(EntryHeader.LeaderCallerName, new ChangeAlerts(chunk, []));
            if (applied.Result.Code != ResultCode.Done)
            {
                throw new InvalidOperationException($"The alerts could not be changed: {applied.Result.Code}.");
            }
        }
    }

    // Returns null for the kinds that quote no error.
    private static string? FindNeutralCause(string kind) => kind switch
    {
        QueueFailing or JobsFailing => "the error is not shown after an erasure.",
        ScheduleLate or PoisonJob or JobsReleased or JobsSnoozedTooLong or RateLimitPersists => "",
        _ => null,
    };
}
