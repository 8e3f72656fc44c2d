namespace Sched.ClusterBench.Peers;

/// <summary>
/// A request to a driver: a process that runs one scheduler's client library and workers (bench/drivers,
/// bench/bullmq). A driver gets the server's address as its last argument, reads one JSON request per line, and writes
/// one JSON response per line. It exits on an error or at the end of its input.
/// </summary>
/// <param name="Operation">
/// <c>version</c> returns the library's version. <c>work</c> starts the workers. <c>submit</c> runs the submission and
/// returns the number of acknowledged jobs. <c>time</c> runs it with one caller and returns <see cref="SubmitStats"/>.
/// <c>schedule</c> puts <c>Count</c> schedules that fire every minute from <c>DueMs</c>. <c>count</c> returns the
/// number of stored jobs that have not succeeded. <c>wait</c> returns after <c>Count</c> handler starts. <c>starts</c>
/// returns <see cref="StartStats"/> and resets them.
/// </param>
internal sealed record DriverRequest(
    string Operation, Submission? Submission = null, int Count = 0, long DueMs = 0, DueWindow? Window = null);

/// <summary>A workload in which concurrent callers submit jobs until a job or time limit is reached.</summary>
internal sealed record Submission(int Callers, int BatchSize = 1)
{
    public const int PayloadBytes = 100;

    public int MaxJobs { get; init; } = int.MaxValue;

    public double MaxSeconds { get; init; } = 3_600;

    /// <summary>The due time of all jobs in Unix milliseconds; 0 makes them ready immediately.</summary>
    public long DueMs { get; init; }

    /// <summary>
    /// The total submit rate across callers, one job at a time; 0 submits as fast as possible. A job's due time follows
    /// from its planned submit time, even if it is submitted later.
    /// </summary>
    public int JobsPerSecond { get; init; }

    /// <summary>The number of fairness keys of single jobs, in a system that has keys; 0 for no key.</summary>
    public int Keys { get; init; }

    /// <summary>The range over which the delays of single jobs are spread evenly; 0 for no delay.</summary>
    public int DueWithinMs { get; init; }

    /// <summary>Whether the jobs of concurrent callers may share a request.</summary>
    public bool MayCoalesce { get; init; } = true;
}

/// <summary>A range of due times in Unix milliseconds, without its end.</summary>
internal sealed record DueWindow(long FromMs, long ToMs);

/// <summary>The number of handler starts, and percentiles of the time from due to start.</summary>
/// <param name="Count">All starts. The other values cover only the request's window, if it has one.</param>
/// <param name="MediansMs">The median of the jobs due in each second of the window; empty without a window.</param>
internal sealed record StartStats(int Count, double P50Ms, double P99Ms, double[] MediansMs);

/// <summary>The number of acknowledged jobs, and the median time from the call to the response.</summary>
internal sealed record SubmitStats(int Count, double P50Ms);
