using Sched.Engine;

namespace Sched.Leader;

/// <summary>A worker's first message: its name, its queues and the session to resume, if any.</summary>
/// <param name="ResumeSessionId">The ID of the session to resume; empty for a new session.</param>
/// <param name="HeldTokens">
/// The fencing tokens of all leases that the worker still holds, including those whose ack has not been confirmed yet.
/// </param>
/// <param name="StartedTokens">The held tokens whose handlers have started.</param>
public sealed record WorkerHello(
    string Namespace,
    string[] Queues,
    string WorkerName,
    string WorkerVersion,
    long TtlMs,
    string ResumeSessionId,
    long[] HeldTokens,
    long[] StartedTokens)
{
    /// <summary>
    /// The job types the worker has handlers for; empty if it accepts all types or did not list them.
    /// </summary>
    public IReadOnlyList<string> JobTypes { get; init; } = [];

    /// <summary>The worker's address, for display. Defaults to the client's name.</summary>
    public string? Address { get; init; }

    /// <summary>
    /// Called just before an open session is resumed. It throws if the caller may not have that session, which then
    /// keeps its connection. An earlier check is not enough, because the leader may not have known the session yet.
    /// </summary>
    public Action? AuthorizeResume { get; init; }

    /// <summary>The ID for a new session. If null, the leader generates one.</summary>
    public SessionId? NewSessionId { get; init; }

    /// <summary>
    /// True if the worker polls for jobs instead of keeping a stream open. Such a worker need not send keep-alives
    /// while a handler runs, and never closes its session.
    /// </summary>
    public bool IsPolling { get; init; }

    /// <summary>
    /// The slots that a polling worker reports, or null. They are only shown: each poll's credit limits the grants.
    /// </summary>
    public int? DeclaredSlotCount { get; init; }

    /// <summary>
    /// True if the session serves a single poll and closes when the jobs from that poll have finished.
    /// </summary>
    public bool IsSinglePoll { get; init; }

    /// <summary>The most leases to resend over this connection. The others wait for the next one.</summary>
    public int MaxResentJobs { get; init; } = int.MaxValue;

    /// <summary>Like <see cref="MaxResentJobs"/>, for the jobs' sizes. It must exceed the largest job.</summary>
    public long MaxResentBytes { get; init; } = long.MaxValue;

    /// <summary>Strict queue order: a queue is served only when all earlier queues are empty.</summary>
    public bool HasStrictQueueOrder { get; init; }

    /// <summary>What the worker passes to its handlers. It gets no job that has anything else.</summary>
    public WorkerCapabilities Capabilities { get; init; }
}
