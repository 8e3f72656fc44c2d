using Sched.Engine;

namespace Sched.Leader;

/// <summary>Finds the next jobs for a bulk operation.</summary>
public interface IBulkStepSource
{
    Task<BulkStep> NextAsync(BulkView change);
}
