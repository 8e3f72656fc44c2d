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
    public const string CommandContentType = JobContentTypes.Command;

    /// <summary>Marks the payload as a Job template for <c>schedctl worker kubernetes</c>.</summary>
    public const string KubernetesContentType = JobContentTypes.KubernetesJob;

    private const string CommandJobType = "command";

    public static bool HasCommand(string type, string contentType) =>
        type == CommandJobType || contentType is CommandContentType or KubernetesContentType;

    /// <summary>Whether the job or any of its follow-ups is a command.</summary>
    public static bool HasCommand(JobSpec job)
    {
        var body = JobBody.Read(job.Body);
        return HasCommand(body.Type, body.ContentType) || HasCommandFollowUp(job);
    }

    /// <summary>Whether any of the job's follow-ups is a command.</summary>
    public static bool HasCommandFollowUp(JobSpec job) =>
        HasCommandFollowUp(job.OnSuccess) || HasCommandFollowUp(job.OnDead);

    private static bool HasCommandFollowUp(ReadOnlyMemory<byte> template) =>
        !template.IsEmpty && HasCommand(FollowUpTemplate.Read(template).Job);
}
