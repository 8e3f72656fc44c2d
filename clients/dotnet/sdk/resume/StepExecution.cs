namespace Sched.Sdk;

/// <summary>
/// One execution of a step's body. A step that runs again, even in the same attempt, has a new instance. Libraries use
/// it to create IDs that stay the same when a later attempt skips the finished steps.
/// </summary>
public sealed class StepExecution
{
    private readonly RunningStep _step;

    internal StepExecution(RunningStep step, string name) => (_step, Name) = (step, name);

    /// <summary>The execution whose body is calling; null outside a step.</summary>
    public static StepExecution? Current => RunningStep.Calling?.Execution;

    /// <summary>The step's name.</summary>
    public string Name { get; }

    /// <summary>Whether the step has saved a cursor, in this attempt or an earlier attempt.</summary>
    public bool HasCursor => !_step.Cursor.IsEmpty;
}
