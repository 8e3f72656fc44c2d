namespace Sched.Sdk;

/// <summary>
/// Whether the jobs of each fairness key start one at a time, in the order in which they became due. A job that is
/// retrying or snoozed keeps its place. Jobs without a key are unordered.
/// </summary>
public enum QueueOrdering
{
    /// <summary>Jobs of one key may run at the same time and in any order.</summary>
    None = 0,

    /// <summary>Ordered. A dead or unknown job blocks its key until it is requeued, cancelled or deleted.</summary>
    Block = 1,

    /// <summary>Ordered. The next job starts after a dead or unknown job.</summary>
    Continue = 2,
}
