namespace Sched.Sdk;

/// <summary>
/// Ends a handler whose job was suspended; see <see cref="JobContext.SuspendAsync"/>. It is not a failure, so let it
/// propagate.
/// </summary>
public sealed class JobSuspendedException : OperationCanceledException
{
    internal JobSuspendedException(string id)
        : base($"Job '{id}' is suspended. Its handler starts again when the wait has ended.")
    {
    }
}
