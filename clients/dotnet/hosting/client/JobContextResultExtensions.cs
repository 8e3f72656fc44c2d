using System.Runtime.CompilerServices;
using System.Text.Json;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>Lets a follow-up job (continuation) read the result of its parent.</summary>
public static class JobContextResultExtensions
{
    private static readonly ConditionalWeakTable<JobContext, JsonSerializerOptions> Options = [];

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

        if (job.IsParentResultTruncated)
        {
            throw new JobFailedException(
                $"The parent result of job '{job.Id}' exceeded {JobResult.MaxResultBytes} bytes and was truncated. "
                + "Store large results elsewhere and return a reference.");
        }

        try
        {
            // A context from JobContext.ForTest has no application, so it uses the default options.
            return PayloadSerializer.ReadResult<TResult>(
                job.ParentResult, Options.GetValue(job, static _ => PayloadSerializer.NewCompleteOptions()));
        }
        catch (JsonException error)
        {
            throw new JobFailedException(
                $"The parent result of job '{job.Id}' is not a {typeof(TResult).Name}: {error.Message}", error);
        }
    }

    internal static void Give(JobContext job, JsonSerializerOptions json) => Options.Add(job, json);
}
