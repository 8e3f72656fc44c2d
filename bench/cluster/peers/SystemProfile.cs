namespace Sched.ClusterBench.Peers;

/// <summary>Describes one of the systems being compared. Each system is a column in the report.</summary>
/// <param name="Id">The name that selects this system in the <c>--systems</c> option.</param>
/// <param name="Setup">How the system is deployed and used, for the report.</param>
/// <param name="Create">Creates an instance that keeps its data in the given directory.</param>
internal sealed record SystemProfile(string Id, string Name, string Setup, Func<string, ISystemUnderTest> Create)
{
    public const string ExternalLoadGenerator = "The load generator is an external program, whose calls are not timed.";

    /// <summary>
    /// True for a plain data store, as opposed to a scheduler. Data stores do not support due times, and the report
    /// lists them in a separate table.
    /// </summary>
    public bool IsReference { get; init; }

    /// <summary>
    /// The number of jobs in the spike workload, chosen so that this system needs several seconds to run them.
    /// </summary>
    public int SpikeJobs { get; init; }

    /// <summary>
    /// The number of submissions that may await a response in the sustained workload. The default suits a client
    /// library that needs a database connection for each submission.
    /// </summary>
    public int MaxPendingSubmits { get; init; } = 64;

    /// <summary>The programs that must be installed, or absolute paths of files that must exist.</summary>
    public IReadOnlyList<string> Requires { get; init; } = [];

    /// <summary>The Debian command that installs everything in <see cref="Requires"/>.</summary>
    public string InstallCommand { get; init; } = "";

    /// <summary>The reason that each unsupported workload cannot run, by workload ID.</summary>
    public Dictionary<string, string> NotApplicable { get; init; } = [];

    /// <summary>
    /// Builds <see cref="NotApplicable"/> for a data store. It lists the given workloads and every workload that needs
    /// workers or schedules.
    /// </summary>
    public static Dictionary<string, string> DataStoreGaps(params (string Workload, string Reason)[] others)
    {
        string[] timed = ["light", "steady", "sustained", "schedules", "many-schedules"];
        var gaps = timed.ToDictionary(static id => id, static _ => "A data store has no workers and no schedules.");
        Array.ForEach(others, gap => gaps.Add(gap.Workload, gap.Reason));
        return gaps;
    }
}
