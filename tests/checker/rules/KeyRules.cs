using Sched.Engine;
using Sched.Tests.Checker.Log;

namespace Sched.Tests.Checker.Rules;

/// <summary>
/// Checks versioned operations on unique keys (P15): exactly those with a new highest version apply, and the job of an
/// earlier version gets no further lease unless an operator requeues it, it regains its key, or it has saved state or
/// children and no cancel has followed.
/// </summary>
internal sealed class KeyRules(JobTable jobs, Counts counts)
{
    private readonly Dictionary<string, KeyOperation> _newest = new(StringComparer.Ordinal);
    private readonly HashSet<long> _outdatedRuns = [];
    private readonly HashSet<long> _begunRuns = [];
    private readonly HashSet<long> _cancelledRuns = [];

    // For the run of each key's highest version: the runs of the earlier sets since the key's last cancel.
    private readonly Dictionary<long, List<long>> _olderRunsByNewestRun = [];
    private readonly HashSet<long> _regainedRuns = [];

    /// <summary>If a key's newest job finishes without success, an older job that is leased regains the key.</summary>
    public void Check(Move[] moves)
    {
        foreach (var move in moves)
        {
            if (move.State is RunState.Cancelled or RunState.Expired or RunState.Dead or RunState.Unknown
                && _olderRunsByNewestRun.TryGetValue(move.Seq, out var older))
            {
                var leased = older.FindAll(seq => jobs.RunOf(seq).State == RunState.Leased);
                _regainedRuns.UnionWith(leased);
                _outdatedRuns.ExceptWith(leased);
            }
        }
    }

    public void Check(Fact fact)
    {
        switch (fact)
        {
            case KeyOperation { Code: not ResultCode.Duplicate } operation:
                Check(operation);
                break;
            case LeaseGranted granted:
                var mayFinish = _begunRuns.Contains(granted.Seq) && !_cancelledRuns.Contains(granted.Seq);
                Rule.Hold(
                    "P15", mayFinish || !_outdatedRuns.Contains(granted.Seq), $"{granted} follows a newer version.");
                break;
            case StateSaved saved when jobs.FindLease(saved.Token) is { } lease:
                _begunRuns.Add(lease.Run.Seq);
                break;
            case LeaseSuspended suspended when jobs.FindLease(suspended.Token) is { } lease:
                _begunRuns.Add(lease.Run.Seq);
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

        List<long> older = [];
        if (newest is { Seq: > 0 })
        {
            older = _olderRunsByNewestRun.Remove(newest.Seq, out var earlier) ? earlier : older;
            _outdatedRuns.UnionWith([newest.Seq, .. older.Where(_regainedRuns.Remove)]);
            older.Add(newest.Seq);
            _cancelledRuns.UnionWith(operation.Seq == 0 ? older : []);
        }

        _olderRunsByNewestRun[operation.Seq] = older;
        _newest[operation.Key] = operation;
    }
}
