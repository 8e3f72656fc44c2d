namespace Sched.Sdk;

/// <summary>
/// Ends a handler whose job was suspended, because it waits for children, other jobs, capacity or another build. It is
/// not a failure, so let it propagate. A handler that catches it cannot run further steps, and its result is ignored.
/// </summary>
public sealed class JobSuspendedException : OperationCanceledException
{
    internal JobSuspendedException(string id)
        : base($"Job '{id}' is suspended. Its handler starts again when the wait has ended.")
    {
    }

    internal JobSuspendedException(string message, Exception? cause)
        : base(message, cause)
    {
    }
}
