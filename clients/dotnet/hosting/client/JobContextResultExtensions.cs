using System.Runtime.CompilerServices;
using System.Text.Json;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>Lets a job read the results of the jobs that it follows or has waited for.</summary>
public static class JobContextResultExtensions
{
    private static readonly ConditionalWeakTable<JobContext, JsonSerializerOptions> Options = [];

    // A lease does not show whether its job has parents, and an entry in Options for every job would be expensive.
    private static readonly AsyncLocal<JsonSerializerOptions?> AmbientOptions = new();

    /// <summary>Returns the result of the job that this job follows.</summary>
    /// <typeparam name="TResult">The result type of the parent's <see cref="IJob{TMessage, TResult}"/>.</typeparam>
    /// <param name="job">The follow-up job.</param>
    /// <exception cref="JobFailedException">
    /// The job has no parent result of this type. Unless the handler catches it, the job fails without a retry.
    /// </exception>
    public static TResult GetParentResult<TResult>(this JobContext job)
    {
        ArgumentNullException.ThrowIfNull(job);
        if (job.ParentResult.IsEmpty)
        {
            throw new JobFailedException(
                $"Job '{job.Id}' has no parent result. It must follow a job whose handler returns a result.");
        }

        return Read<TResult>(
            job, $"The parent result of job '{job.Id}'", job.ParentResult, job.IsParentResultTruncated);
    }

    /// <summary>Returns the result of a job that this job has waited for.</summary>
    /// <typeparam name="TResult">The result type of the target's <see cref="IJob{TMessage, TResult}"/>.</typeparam>
    /// <param name="target">A parent of the job, or a target of its last suspension.</param>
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

    internal static void Give(JobContext job, JsonSerializerOptions json) => Options.Add(job, json);

    /// <summary>Sets the options for the rest of the calling async method. Repeating them allocates nothing.</summary>
    internal static void Use(JsonSerializerOptions json) => AmbientOptions.Value = json;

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
            // A context from JobContext.ForTest has no application, so it uses the default options.
            return PayloadSerializer.ReadResult<TResult>(
                result,
                Options.GetValue(job, static _ => AmbientOptions.Value ?? PayloadSerializer.NewCompleteOptions()));
        }
        catch (JsonException error)
        {
            throw new JobFailedException($"{subject} is not a {typeof(TResult).Name}: {error.Message}", error);
        }
    }
}
