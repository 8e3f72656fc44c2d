namespace Sched.Sdk;

/// <summary>A named part of a handler; see <see cref="JobContext.RunStepsAsync"/>.</summary>
/// <param name="Name">The step's name, 1 to 128 characters. Keep it unchanged while jobs are unfinished.</param>
/// <param name="RunAsync">Does the step's work, starting at <see cref="StepContext.Cursor"/>.</param>
public sealed record JobStep(string Name, Func<StepContext, CancellationToken, Task> RunAsync);
