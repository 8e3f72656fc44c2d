using Sched.Sdk;

namespace Sched.Testing;

/// <summary>A job that the application has enqueued.</summary>
/// <typeparam name="T">The message type.</typeparam>
/// <param name="Message">The message, as its handler would receive it.</param>
/// <param name="Job">The job's current state, due time, queue and options.</param>
public sealed record EnqueuedJob<T>(T Message, JobInfo Job);
