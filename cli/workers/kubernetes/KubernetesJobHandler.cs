using Sched.Sdk;

namespace Sched.Cli.Workers;

/// <summary>Checks a job's template against the allow list, and runs it as a Kubernetes Job.</summary>
internal sealed class KubernetesJobHandler(KubernetesApi api, KubernetesAllowList allowed, TimeProvider time)
{
    /// <summary>The time between two reads of a running Job, and between retries during an outage.</summary>
    public TimeSpan PollInterval { get; init; } = TimeSpan.FromSeconds(2);

    public async ValueTask<JobResult> HandleAsync(JobContext job, CancellationToken cancelled)
    {
        // The cluster requires the command role for exactly this content type, whatever the job's type is.
        if (job.ContentType != JobTemplate.ContentType)
        {
            return JobResult.Unsupported(
                $"This worker runs only Kubernetes Jobs, which have the content type {JobTemplate.ContentType}.");
        }

        KubernetesAttempt attempt;
        try
        {
            var template = JobTemplate.Parse(job.Payload.Span);
            if (allowed.WhyNot(template) is { } whyNot)
            {
                return JobResult.Unsupported(whyNot);
            }

            attempt = new KubernetesAttempt(api, job, template, time, PollInterval);
        }
        catch (Exception error) when (error is FormatException or InvalidOperationException)
        {
            return JobResult.Fail(error.Message);
        }

        return await attempt.RunAsync(cancelled);
    }
}
