namespace Sched.Engine;

/// <summary>What a worker can read, and what a run needs. The values are persisted.</summary>
[Flags]
public enum WorkerCapabilities
{
    None = 0,

    /// <summary>Raw state, and groups of children.</summary>
    SavedState = 1,

    /// <summary>Step records.</summary>
    Steps = 2,
}
