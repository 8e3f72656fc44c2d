using Google.Protobuf.WellKnownTypes;
using V1Jobs = Sched.V1.JobService.JobServiceClient;

namespace Sched.Sdk;

/// <content>Waits for jobs and their results.</content>
public sealed partial class SchedClient
{
    // How long the cluster waits for a missing job before the caller is asked whether it still expects the job.
    private static readonly TimeSpan SubmitPoll = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Waits until a job has finished, in any final state. The wait continues through retries, leader changes and
    /// outages, and <see cref="SchedClientOptions.Timeout"/> does not limit it. A handler that waits keeps its
    /// slot; the worker logs a warning if that prevents the job from starting.
    /// </summary>
    /// <param name="id">The job's ID.</param>
    /// <param name="cancellationToken">Ends the wait. The job is not cancelled.</param>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.JobNotFound"/>: the job does not exist, or its retention has expired;
    /// <see cref="ErrorReasons.Overloaded"/>: the caller has too many waiters.
    /// </exception>
    public Task<JobInfo> WaitAsync(string id, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(id);
        var handlerWait = WaitingHandlers.BeginWait();
        return _core.Executor.RunAsync(async () =>
        {
            using var recorded = handlerWait;
            JobInfo job;
            do
            {
                job = await PollAsync(id, PollTimeOf(recorded), waitsForSubmit: false, cancellationToken);
                recorded?.Check(job);
            }
            while (!job.IsFinished);
            return job;
        });
    }

    /// <summary>
    /// Like <see cref="WaitAsync"/>, for a job that may not have reached the cluster yet, such as a job in an outbox.
    /// </summary>
    /// <param name="id">The job's ID.</param>
    /// <param name="isExpected">
    /// Called about once a second while the job does not exist. If it returns false, the job is looked up once more,
    /// and the wait fails if it is still missing. An exception ends the wait. Null: wait until cancelled.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. The job is not cancelled.</param>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.JobNotFound"/>: the job does not exist and is no longer expected;
    /// <see cref="ErrorReasons.Overloaded"/>: the caller has too many waiters.
    /// </exception>
    public async Task<JobInfo> WaitForPendingAsync(
        string id, Func<CancellationToken, Task<bool>>? isExpected, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(id);
        using var handlerWait = WaitingHandlers.BeginWait();
        var wait = isExpected is null ? PollTimeOf(handlerWait) : SubmitPoll;
        JobInfo? job;
        do
        {
            job = await _core.Executor.RunAsync(() => PollPendingAsync(id, wait, cancellationToken));
        }
        while (job is null && (isExpected is null || await isExpected(cancellationToken)));
        return job is { IsFinished: true } ? job : await WaitAsync(id, cancellationToken);
    }

    /// <summary>Waits like <see cref="WaitAsync"/>, and returns the result of the job's handler.</summary>
    /// <param name="id">The job's ID.</param>
    /// <param name="cancellationToken">Ends the wait. The job is not cancelled.</param>
    /// <returns>The result; empty if the handler returned none.</returns>
    /// <exception cref="JobResultException">See <see cref="JobInfo.EnsureResult"/>.</exception>
    /// <exception cref="SchedException">See <see cref="WaitAsync"/>.</exception>
    public async Task<ReadOnlyMemory<byte>> GetResultAsync(string id, CancellationToken cancellationToken = default) =>
        (await WaitAsync(id, cancellationToken)).EnsureResult();

    /// <summary>
    /// Yields a job's current state and then its changes, such as attempts and progress, and ends after the final
    /// state. Intermediate updates may be skipped or repeated; the final update is yielded exactly once. Updates omit
    /// the payload. The stream resumes like <see cref="WaitAsync"/>.
    /// </summary>
    /// <param name="id">The job's ID.</param>
    /// <param name="cancellationToken">Ends the stream. The job is not cancelled.</param>
    /// <exception cref="SchedException">See <see cref="WaitAsync"/>.</exception>
    public IAsyncEnumerable<JobInfo> WatchAsync(string id, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(id);
        var request = new V1.WatchJobRequest { Namespace = Namespace, Id = id };
        return _core.Waits.WatchAsync(
            (invoker, options) => new V1Jobs(invoker).WatchJob(request, options),
            static job => new JobInfo(job),
            static job => job.IsFinished,
            cancellationToken);
    }

    private static TimeSpan PollTimeOf(WaitingHandlers.Wait? handlerWait) =>
        handlerWait is null ? WaitCaller.LongPoll : WaitingHandlers.CheckInterval;

    private async Task<JobInfo?> PollPendingAsync(string id, TimeSpan wait, CancellationToken cancellationToken)
    {
        try
        {
            return await PollAsync(id, wait, waitsForSubmit: true, cancellationToken);
        }
        catch (SchedException error) when (error.Reason == ErrorReasons.JobNotFound)
        {
            return null;
        }
    }

    private async Task<JobInfo> PollAsync(
        string id, TimeSpan wait, bool waitsForSubmit, CancellationToken cancellationToken)
    {
        var request = new V1.GetJobRequest
        {
            Namespace = Namespace,
            Id = id,
            Wait = Duration.FromTimeSpan(wait),
            WaitForSubmit = waitsForSubmit,
        };
        return new JobInfo(await _core.Waits.PollAsync(
            (invoker, options) => new V1Jobs(invoker).GetJobAsync(request, options), wait, cancellationToken));
    }
}
