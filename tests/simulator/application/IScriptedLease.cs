using Sched.Tests.BlackBox;

namespace Sched.Tests.Simulator.Actors;

/// <summary>
/// What a scripted handler can do with its lease. Values are fencing tokens. As in the SDK, a suspension or a lost
/// lease throws an <see cref="OperationCanceledException"/>, and a rejection a <see cref="Sdk.SchedException"/>.
/// </summary>
internal interface IScriptedLease
{
    ReadOnlyMemory<byte> Payload { get; }

    /// <summary>The running step's cursor; null if it has none.</summary>
    string? Cursor { get; }

    Task<string> StepAsync(string name, Func<Task<string>> step);

    Task SleepAsync(string name, TimeSpan duration);

    /// <summary>Returns null after the timeout.</summary>
    Task<string?> WaitForSignalAsync(string name, TimeSpan timeout);

    Task SaveCursorAsync(string cursor);

    Task WaitForAsync(string[] jobs, TimeSpan timeout);

    /// <summary>
    /// Returns each child's result, with null for a failed child. Unless the handler catches failures, a failed child
    /// makes the call return null instead, and the worker reports that with the job's failure.
    /// </summary>
    Task<string?[]?> RunChildrenAsync(string name, Stage group, bool catches);
}
