namespace Sched.ClusterBench.Peers;

/// <summary>
/// The state in which a system is measured. Each stage starts a fresh instance, shared by the stage's workloads.
/// </summary>
internal enum Stage
{
    /// <summary>The system is warmed up and has no workers.</summary>
    Submission,

    /// <summary>The system is warmed up and has running workers.</summary>
    Execution,

    /// <summary>The system has just started and has running workers.</summary>
    ColdStart,

    /// <summary>The system has just started and has no workers.</summary>
    Failover,
}

/// <summary>A group of rows in the report, and the code that measures them.</summary>
/// <param name="Id">The name that selects this workload in the <c>--rows</c> option.</param>
internal sealed record Workload(string Id, string Title, Stage Stage, Func<Experiment, Task<Measurement[]>> RunAsync)
{
    /// <summary>
    /// Returns all workloads in execution order. The schedule workloads come last in their stage, because their
    /// schedules keep firing and would disturb later workloads.
    /// </summary>
    public static IReadOnlyList<Workload> All(bool isSmoke)
    {
        var (few, many) = isSmoke ? (20, 500) : (1_000, 50_000);
        return
        [
            new("cold", "Cold start: submit to new servers, 64 callers", Stage.Submission,
                static run => Task.FromResult(run.DescribeColdStart())),
            new("submit", "Submit through the client library, 64 callers", Stage.Submission,
                static run => run.SubmitAsync(new Submission(Callers: 64))),
            new("rpc", "Submit with one request per job, 64 callers", Stage.Submission,
                static run => run.SubmitAsync(new Submission(Callers: 64) { MayCoalesce = false })),
            new("serial", "Submit through the client library, 1 caller", Stage.Submission,
                static run => run.SubmitAsync(new Submission(Callers: 1))),
            new("latency", "Submit latency, 1 caller", Stage.Submission,
                static run => run.TimeSubmitsAsync()) { IsDefault = false },
            new("batch", "Submit 1,000 jobs per request, 4 callers", Stage.Submission,
                static run => run.SubmitAsync(new Submission(Callers: 4, BatchSize: 1_000))),
            new("light", "Steady 100 jobs/s", Stage.Execution, static run => run.SteadyAsync(100)),
            new("steady", "Steady 1,000 jobs/s", Stage.Execution, static run => run.SteadyAsync(1_000)),
            new("sustained", "Sustained load with keys and delays", Stage.Execution,
                static run => run.SustainedAsync()),
            new("spike", "Drain a spike of delayed jobs due together", Stage.Execution, static run => run.SpikeAsync()),
            new("schedules", $"{few:N0} schedules every minute", Stage.Execution,
                run => run.SchedulesAsync(few, minutes: 1)),
            new("many-schedules", $"{many:N0} schedules every minute", Stage.ColdStart,
                run => run.SchedulesAsync(many, minutes: isSmoke ? 2 : 3)) { IsDefault = false },
            new("failover", "Leader killed", Stage.Failover, static run => run.FailoverAsync()),
        ];
    }

    /// <summary>False for workloads that run only when selected with <c>--rows</c>.</summary>
    public bool IsDefault { get; init; } = true;
}
