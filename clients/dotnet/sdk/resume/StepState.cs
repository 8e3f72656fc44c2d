namespace Sched.Sdk;

/// <summary>The state of a <see cref="StepInfo"/>.</summary>
public enum StepState
{
    /// <summary>The step has saved a cursor.</summary>
    Started = 1,

    /// <summary>The step has suspended the job.</summary>
    Waiting = 2,

    /// <summary>The step has finished.</summary>
    Finished = 3,

    /// <summary>Only from a node of 1.0.0-rc.2: the step's value could not be stored.</summary>
    ValueLost = 4,
}
