using Sched.Engine;

namespace Sched.Tests.Checker.History;

/// <summary>
/// A client sent a request. A request may take effect even if it never gets a response, and each retry is recorded as a
/// new request. Jobs are identified by their execution ID, which includes the namespace.
/// </summary>
/// <param name="Submits">The submitted job; null for other requests.</param>
/// <param name="DueAt">The job's due time, in true time; null if the job was submitted with a delay.</param>
/// <param name="Content">Identifies the job's content, to distinguish different jobs with the same ID.</param>
internal sealed record CallStarted(
    long At, long Call, string? Submits = null, long? DueAt = null, string? Content = null) : Event(At);

/// <summary>A submit completed: accepted, duplicate, or permanently rejected.</summary>
/// <param name="Revision">The log revision reported in the response; 0 if the response has none.</param>
internal sealed record SubmitCompleted(long At, long Call, string Job, ResultCode Code, long Revision) : Event(At);

/// <summary>A cancel completed.</summary>
/// <param name="State">The resulting job state; None if the response omits it.</param>
internal sealed record CancelCompleted(long At, long Call, string Job, ResultCode Code, RunState State) : Event(At);

/// <summary>A requeue, move or reschedule completed.</summary>
/// <param name="State">The resulting job state; None if the response omits it.</param>
internal sealed record ChangeCompleted(long At, long Call, string Job, ResultCode Code, RunState State) : Event(At);

/// <summary>A job was read.</summary>
/// <param name="State">None if the job does not exist.</param>
/// <param name="Revision">The log revision reported in the response; 0 if the response has none.</param>
internal sealed record JobRead(long At, long Call, string Job, RunState State, long Revision) : Event(At);

/// <summary>A queue's unfinished jobs were listed, in one or more pages.</summary>
/// <param name="Revision">The revision of the first page.</param>
internal sealed record JobsListed(long At, long Call, string Queue, JobSeen[] Jobs, long Revision) : Event(At);

/// <summary>The queues of a namespace were listed.</summary>
internal sealed record QueuesListed(long At, long Call, string Namespace, QueueSeen[] Queues, long Revision)
    : Event(At);

internal readonly record struct JobSeen(string Job, RunState State);

/// <summary>How many jobs of a queue are in each state.</summary>
/// <param name="Queue">The namespace-qualified queue name.</param>
internal readonly record struct QueueSeen(
    string Queue, long Scheduled, long Ready, long Leased, long Succeeded, long Dead, long Cancelled);
