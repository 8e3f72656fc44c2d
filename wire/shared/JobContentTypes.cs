namespace Sched;

/// <summary>The content types of the jobs that the workers of schedctl run.</summary>
public static class JobContentTypes
{
    public const string Command = "application/vnd.sched.command+json";
    public const string HttpCall = "application/vnd.sched.call+json";
    public const string KubernetesJob = "application/vnd.sched.kubernetes-job+json";
}
