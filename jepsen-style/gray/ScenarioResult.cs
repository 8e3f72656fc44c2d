using Sched.Tests.Production;

namespace Sched.JepsenStyle.Gray;

/// <summary>
/// The result of a scenario: whether it passed (null if it was skipped), and a description of what happened.
/// </summary>
internal sealed record ScenarioResult(bool? IsCorrect, string What)
{
    public string Word => IsCorrect switch { true => "passed", false => "failed", null => "skipped" };

    public static ScenarioResult NotTried(string why) => new(null, why);

    /// <summary>Adds the findings of the cluster's own check. Call this when the fault has ended.</summary>
    public async Task<ScenarioResult> CheckAsync(ProductionCluster cluster, CancellationToken cancellation)
    {
        var findings = await cluster.CheckAsync(cancellation);
        return findings.Length == 0 ? this : new ScenarioResult(false, string.Join("; ", [What, .. findings]));
    }
}
