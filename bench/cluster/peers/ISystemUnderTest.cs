namespace Sched.ClusterBench.Peers;

/// <summary>
/// A running system in the comparison. It must persist every write before it responds. Methods with a default
/// implementation are optional; list the resulting unsupported workloads in <see cref="SystemProfile.NotApplicable"/>.
/// </summary>
internal interface ISystemUnderTest : IAsyncDisposable
{
    /// <summary>Starts the servers with empty storage, and returns the system's version.</summary>
    Task<string> StartAsync(CancellationToken cancellation);

    /// <summary>Submits the jobs of a load, and returns the number of jobs that were acknowledged.</summary>
    Task<int> SubmitAsync(Submission load, CancellationToken cancellation);

    /// <summary>Submits the jobs of a load one at a time, and measures each call.</summary>
    Task<SubmitStats> TimeSubmitsAsync(Submission load, CancellationToken cancellation) =>
        throw new NotSupportedException();

    /// <summary>Reads from the server how many stored jobs have not succeeded.</summary>
    Task<long> CountUnfinishedAsync(CancellationToken cancellation);

    Task StartWorkersAsync(CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>Waits until workers have started this many jobs since the last <see cref="TakeStartsAsync"/>.</summary>
    Task ConsumeAsync(int jobs, CancellationToken cancellation) => throw new NotSupportedException();

    /// <summary>Returns and resets the recorded handler starts; null if the system has no handlers.</summary>
    Task<StartStats?> TakeStartsAsync(DueWindow? window, CancellationToken cancellation) =>
        Task.FromResult<StartStats?>(null);

    /// <summary>Creates or replaces schedules that fire every minute. The first firing is within a minute.</summary>
    Task PutSchedulesAsync(int count, DateTimeOffset first, CancellationToken cancellation) =>
        throw new NotSupportedException();

    /// <summary>Sends SIGKILL to the leader. The next submission retries until a new leader accepts it.</summary>
    Task KillLeaderAsync(CancellationToken cancellation) => throw new NotSupportedException();
}
