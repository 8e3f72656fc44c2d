using Sched.Wire.Format;
using JobSpec = Sched.Engine.JobSpec;

namespace Sched.Server.Requests;

/// <summary>
/// Identifies shell jobs, which a worker with <c>--allow-commands</c> executes on its host, and Kubernetes Jobs,
/// which count as commands. Any request that causes either to run requires the <c>command</c> role.
/// </summary>
internal static class ShellJobDetector
{
    /// <summary>Marks the payload as a command. Workers check the content type, not the job type.</summary>
    public const string ContentType = JobContentTypes.Command;

    /// <summary>Marks the payload as a Job template for <c>schedctl worker kubernetes</c>.</summary>
    public const string KubernetesContentType = JobContentTypes.KubernetesJob;

    private const string Type = "command";

    public static bool Has(string type, string contentType) =>
        type == Type || contentType is ContentType or KubernetesContentType;

    /// <summary>Whether the job or any of its follow-ups is a command.</summary>
    public static bool Has(JobSpec job)
    {
        var body = JobBody.Read(job.Body);
        return Has(body.Type, body.ContentType) || HasFollowUp(job);
    }

    /// <summary>Whether any of the job's follow-ups is a command.</summary>
    public static bool HasFollowUp(JobSpec job) => HasFollowUp(job.OnSuccess) || HasFollowUp(job.OnDead);

    private static bool HasFollowUp(ReadOnlyMemory<byte> template) =>
        !template.IsEmpty && Has(FollowUpTemplate.Read(template).Job);
}
