using V1Jobs = Sched.V1.JobService.JobServiceClient;

namespace Sched.Sdk;

public sealed partial class SchedClient
{
    private const int MaxJobsPerBatch = 10_000_000;

    // An operation is complete once its jobs reach this size, so that it is not much larger than the largest job.
    private const int BatchOperationBytes = 64 * 1_024;

    /// <summary>
    /// Serializes a whole batch; see <see cref="PrepareSubmit"/>. The operations open the batch, add its jobs and close
    /// it. Apply each only after the previous operation has succeeded. All are idempotent.
    /// </summary>
    /// <param name="name">The batch's name, 1 to 100 characters.</param>
    /// <param name="jobs">Up to 10,000,000 jobs, each with its own ID.</param>
    /// <param name="onSuccess">A job to submit when the batch has succeeded. Default: none.</param>
    /// <param name="onFinish">A job to submit when the batch is done, regardless of the outcome. Default: none.</param>
    /// <exception cref="ArgumentException">
    /// There are too many jobs, or a job has a batch, a unique key, no ID or the ID of another job.
    /// </exception>
    /// <exception cref="SchedException">As for a job.</exception>
    public IReadOnlyList<PreparedOperation> PrepareBatch(
        string name, IEnumerable<JobRequest> jobs, JobRequest? onSuccess = null, JobRequest? onFinish = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(jobs);
        List<PreparedOperation> operations = [PrepareOpenBatch(name, onSuccess, onFinish)];
        var (ids, add, bytes) = (new HashSet<string>(StringComparer.Ordinal), new V1.SubmitJobsRequest(), 0);
        foreach (var job in jobs)
        {
            Check(job);
            if (job is not { Id: { } id, Batch: null, Unique: null } || !ids.Add(id))
            {
                throw new ArgumentException(
                    $"Job '{job.Id}' of batch '{name}' needs its own ID, and can have no unique key or other batch.",
                    nameof(jobs));
            }

            ArgumentOutOfRangeException.ThrowIfGreaterThan(ids.Count, MaxJobsPerBatch, nameof(jobs));
            if (bytes >= BatchOperationBytes)
            {
                operations.Add(Serialize(OperationKind.AddToBatch, add));
                (add, bytes) = (new V1.SubmitJobsRequest(), 0);
            }

            add.Jobs.Add(ToValidSpec(job with { Batch = name }, id));
            bytes += add.Jobs[^1].CalculateSize();
        }

        operations.Add(Serialize(OperationKind.AddToBatch, add));
        operations.Add(Serialize(OperationKind.CloseBatch, new V1.CloseBatchRequest { Name = name }));
        return operations;
    }

    private static PreparedOperation PrepareOpenBatch(string name, JobRequest? onSuccess, JobRequest? onFinish)
    {
        // The cluster stores a batch as a job with follow-ups, and applies the same limits.
        var batch = new JobRequest { Type = "batch", OnSuccess = onSuccess, OnDead = onFinish };
        Check(batch);
        var job = batch.ToMessage(name);
        FieldErrors.ThrowIfAny(errors => errors.CheckPrefixName("name", name));
        FieldErrors.ThrowIfAny(errors => JobValidator.Validate(errors, job));
        var open = new V1.OpenBatchRequest { Name = name, OnSuccess = job.OnSuccess, OnFinish = job.OnDead };
        return Serialize(OperationKind.OpenBatch, open);
    }

    private async Task<SchedException?> ApplyAsync(V1.OpenBatchRequest open, CancellationToken cancellationToken)
    {
        open.Namespace = Namespace;
        await _core.Caller.CallAsync(
            (invoker, options) => new V1Jobs(invoker).OpenBatchAsync(open, options), cancellationToken);
        return null;
    }

    private async Task<SchedException?> ApplyAsync(V1.SubmitJobsRequest add, CancellationToken cancellationToken)
    {
        var results = await SendAllAsync([.. add.Jobs], CanResubmit, cancellationToken);

        // The caller decides from one error whether to send the jobs again, so report the error that a retry can most
        // likely fix.
        return results.Where(static result => result.Error is not null)
            .MinBy(static result => result.CanResubmit ? 0 : result.Error!.Reason == ErrorReasons.JobIdReused ? 2 : 1)
            ?.Error;
    }

    private async Task<SchedException?> ApplyAsync(V1.CloseBatchRequest close, CancellationToken cancellationToken)
    {
        close.Namespace = Namespace;
        await _core.Caller.CallAsync(
            (invoker, options) => new V1Jobs(invoker).CloseBatchAsync(close, options), cancellationToken);
        return null;
    }
}
