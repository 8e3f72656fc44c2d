namespace Sched.Sdk.Internal;

/// <summary>The names of a call's headers. They must match the server's.</summary>
internal static class CallHeaders
{
    /// <summary>The client's name, for the audit log.</summary>
    public const string Client = "sched-client";

    /// <summary>A random number that all attempts of a call share.</summary>
    public const string Number = "sched-call";

    public const string AllowStale = "sched-allow-stale";
}
