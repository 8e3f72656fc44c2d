namespace Sched.Sdk;

/// <summary>How a job's last suspension ended.</summary>
/// <param name="Targets">The jobs and then the batches that it waited for, in their order.</param>
/// <param name="HasTimedOut">True if the suspension ended before all its targets had finished.</param>
public sealed record WaitOutcome(IReadOnlyList<AwaitedTarget> Targets, bool HasTimedOut);
