namespace Sched.JepsenStyle.Gray;

/// <summary>A fault that degrades nodes without stopping them.</summary>
internal interface IGrayScenario
{
    /// <summary>
    /// The name that selects this scenario in the <c>--only</c> option and identifies it in the report.
    /// </summary>
    string Name { get; }

    /// <summary>Injects the fault into a new cluster and checks its behavior.</summary>
    /// <param name="directory">An empty directory for data and logs.</param>
    /// <param name="isShort">Whether to use short mode, in which all scenarios together take three minutes.</param>
    /// <param name="cancellation">Cancels the scenario.</param>
    Task<ScenarioResult> RunAsync(string directory, bool isShort, CancellationToken cancellation);
}
