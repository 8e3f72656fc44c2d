using System.Text.Json;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>Lets a job read the results of the jobs that it follows or has waited for.</summary>
public static class JobContextResultExtensions
{
    /// <summary>Returns the result of the job that this job follows.</summary>
    /// <typeparam name="TResult">The result type of that job's <see cref="IJob{TMessage, TResult}"/>.</typeparam>
    /// <param name="job">The follow-up job.</param>
    /// <exception cref="JobFailedException">
    /// The predecessor has no result of this type. Unless the handler catches it, the job fails without a retry.
    /// </exception>
    public static TResult GetPredecessorResult<TResult>(this JobContext job)
    {
        ArgumentNullException.ThrowIfNull(job);
        if (job.PredecessorResult.IsEmpty)
        {
            throw new JobFailedException(
                $"Job '{job.Id}' has no predecessor result. It must follow a job whose handler returns a result.");
        }

        return Read<TResult>(
            job, $"The predecessor result of job '{job.Id}'", job.PredecessorResult, job.IsPredecessorResultTruncated);
    }

    /// <summary>Returns the result of a job that this job has waited for.</summary>
    /// <typeparam name="TResult">The result type of the target's <see cref="IJob{TMessage, TResult}"/>.</typeparam>
    /// <param name="target">A dependency of the job, or a target of a wait.</param>
    /// <param name="job">The running job.</param>
    /// <exception cref="JobFailedException">
    /// The target has not succeeded, was deleted, or has no result of this type. Unless the handler catches it, the
    /// job fails without a retry.
    /// </exception>
    public static TResult GetResult<TResult>(this AwaitedTarget target, JobContext job)
    {
        ArgumentNullException.ThrowIfNull(target);
        ArgumentNullException.ThrowIfNull(job);
        var name = target.BatchName.Length > 0 ? $"batch '{target.BatchName}'" : $"job '{target.JobId}'";
        if (target.Status != TargetStatus.Succeeded)
        {
            throw new JobFailedException(
                $"The awaited {name} has no result, because its status is {target.Status}. {target.Error}".TrimEnd());
        }

        if (target.IsResultDeleted)
        {
            throw new JobFailedException($"The awaited {name} succeeded, but was deleted together with its result.");
        }

        if (target.Result.IsEmpty)
        {
            throw new JobFailedException(
                $"The awaited {name} has no result. It must be a job whose handler returns one.");
        }

        return Read<TResult>(job, $"The result of the awaited {name}", target.Result, target.IsResultTruncated);
    }

    private static TResult Read<TResult>(JobContext job, string subject, ReadOnlyMemory<byte> result, bool isTruncated)
    {
        if (isTruncated)
        {
            throw new JobFailedException(
                $"{subject} exceeded {JobResult.MaxResultBytes} bytes and was truncated. "
                + "Store large results elsewhere and return a reference.");
        }

        try
        {
            return PayloadSerializer.ReadResult<TResult>(result, AmbientJobFactory.Of(job).Json);
        }
        catch (JsonException error)
        {
            throw JobFailedException.OfSerializer($"{subject} is not a {typeof(TResult).Name}", error);
        }
    }
}
