using System.Runtime.CompilerServices;
using System.Text.Json;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>A job that was submitted, or added to a database transaction.</summary>
public class JobHandle
{
    // Null if the job was submitted directly.
    private readonly OutboxOperation? _operation;

    internal JobHandle(SchedClient client, SubmittedJob job) =>
        (Client, Id, IsDuplicate, State) = (client, job.Id, job.IsDuplicate || job.IsExisting, job.State);

    internal JobHandle(SchedClient client, OutboxOperation operation) =>
        (Client, Id, _operation) = (client, operation.Id, operation);

    /// <summary>The job's ID.</summary>
    public string Id { get; }

    /// <summary>
    /// True if no job was created, and the handle refers to the existing job with the same ID or unique key. Always
    /// false in a transaction, because the cluster has not seen the job yet.
    /// </summary>
    public bool IsDuplicate { get; }

    /// <summary>
    /// The job's state when it was submitted; a duplicate may already have finished. In a transaction, it is
    /// <see cref="JobState.Unspecified"/>.
    /// </summary>
    public JobState State { get; }

    private protected SchedClient Client { get; }

    /// <summary>
    /// Waits until the job has finished, through retries and leader changes. For a job from a transaction, call it
    /// after the commit: it first waits for the job to reach the cluster.
    /// </summary>
    /// <param name="cancellationToken">Ends the wait. The job continues.</param>
    /// <returns>The job in its final state, which need not be <see cref="JobState.Succeeded"/>.</returns>
    /// <exception cref="JobNotSubmittedException">The job from a transaction will not reach the cluster.</exception>
    public async Task<JobInfo> WaitAsync(CancellationToken cancellationToken = default)
    {
        // An ID that the caller chose may belong to a different job, which only the relay finds out.
        if (_operation is not { HasGeneratedId: true })
        {
            await WaitForArrivalAsync(cancellationToken);
            return await Client.WaitAsync(Id, cancellationToken);
        }

        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            var finished = Client.WaitForPendingAsync(Id, isExpected: null, end.Token);
            await await Task.WhenAny(finished, WaitForArrivalAsync(end.Token));
            return await finished;
        }
        finally
        {
            await end.CancelAsync();
        }
    }

    /// <summary>
    /// Streams the job's updates like <see cref="IJobClient.WatchAsync"/>, after the job has reached the cluster.
    /// </summary>
    /// <param name="cancellationToken">Ends the stream. The job continues.</param>
    /// <exception cref="JobNotSubmittedException">The job from a transaction will not reach the cluster.</exception>
    public async IAsyncEnumerable<JobInfo> WatchAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await WaitForArrivalAsync(cancellationToken);
        await foreach (var update in Client.WatchAsync(Id, cancellationToken))
        {
            yield return update;
        }
    }

    /// <summary>Returns the job's ID.</summary>
    public override string ToString() => Id;

    private Task WaitForArrivalAsync(CancellationToken cancellationToken) => _operation is null
        ? Task.CompletedTask
        : new OutboxArrival(Client, _operation).WaitAsync(cancellationToken);
}

/// <summary>A job whose handler returns a result.</summary>
/// <typeparam name="TResult">The result type.</typeparam>
public sealed class JobHandle<TResult> : JobHandle
{
    private readonly JsonSerializerOptions _json;

    internal JobHandle(SchedClient client, SubmittedJob job, JsonSerializerOptions json)
        : base(client, job) => _json = json;

    internal JobHandle(SchedClient client, OutboxOperation operation, JsonSerializerOptions json)
        : base(client, operation) => _json = json;

    /// <summary>Waits like <see cref="JobHandle.WaitAsync"/>, and returns the job's result.</summary>
    /// <param name="cancellationToken">Ends the wait. The job continues.</param>
    /// <exception cref="JobNotSubmittedException">The job from a transaction will not reach the cluster.</exception>
    /// <exception cref="JobResultException">The job did not succeed, or its result exceeded 256 KiB.</exception>
    /// <exception cref="JsonException">The result is not a <typeparamref name="TResult"/>.</exception>
    public async Task<TResult> GetResultAsync(CancellationToken cancellationToken = default) =>
        PayloadSerializer.ReadResult<TResult>((await WaitAsync(cancellationToken)).EnsureResult(), _json);
}
