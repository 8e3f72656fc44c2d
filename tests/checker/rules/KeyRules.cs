using Sched.Engine;
using Sched.Tests.Checker.Log;

namespace Sched.Tests.Checker.Rules;

/// <summary>
/// Checks versioned operations on unique keys (P15): exactly those with a new highest version apply, and the job of an
/// earlier version gets no further lease unless an operator requeues it.
/// </summary>
internal sealed class KeyRules(JobTable jobs, Counts counts)
{
    private readonly Dictionary<string, KeyOperation> _newest = new(StringComparer.Ordinal);
    private readonly HashSet<long> _outdatedRuns = [];

    public void Check(Fact fact)
    {
        switch (fact)
        {
            case KeyOperation { Code: not ResultCode.Duplicate } operation:
                Check(operation);
                break;
            case LeaseGranted granted:
                Rule.Hold("P15", !_outdatedRuns.Contains(granted.Seq), $"{granted} follows a newer version.");
                break;
            case RunRequeued requeued:
                _outdatedRuns.Remove(requeued.Seq);
                break;
            case JobChanged { Code: ResultCode.Done, Queue: null } changed:
                _outdatedRuns.Remove(jobs[changed.Job].Run?.Seq ?? 0);
                break;
        }
    }

    private void Check(KeyOperation operation)
    {
        var newest = _newest.GetValueOrDefault(operation.Key);
        var isStale = operation.Version <= newest?.Version
            && operation.SteadyMs < newest.SteadyMs + Limits.KeyVersionRetentionMs;
        var expected = isStale ? ResultCode.Superseded : ResultCode.Done;
        Rule.Hold("P15", operation.Code == expected, $"{operation} follows {newest}.");
        if (isStale)
        {
            counts.Superseded++;
            return;
        }

        _outdatedRuns.Add(newest?.Seq ?? 0);
        _newest[operation.Key] = operation;
    }
}
