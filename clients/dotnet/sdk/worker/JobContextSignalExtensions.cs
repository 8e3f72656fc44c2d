namespace Sched.Sdk;

/// <summary>Waits for signals whose values are structs, so that a timeout differs from 0 and false.</summary>
public static class JobContextSignalExtensions
{
    /// <inheritdoc cref="JobContext.WaitForSignalAsync{T}"/>
    public static async Task<T?> WaitForSignalAsync<T>(
        this JobContext job, string name, TimeSpan? timeout = null, CancellationToken cancellationToken = default)
        where T : struct
    {
        ArgumentNullException.ThrowIfNull(job);
        return (T?)await job.ReadSignalAsync<T>(name, timeout, cancellationToken);
    }
}
