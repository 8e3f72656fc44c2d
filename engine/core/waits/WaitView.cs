namespace Sched.Engine;

/// <summary>A job's wait for its dependencies, or one of its suspensions. Immutable.</summary>
/// <param name="Number">Numbers the cluster's waits in the order of their start, from 1.</param>
/// <param name="RunSeq">The job that waits.</param>
/// <param name="NamespaceNumber">The namespace of the job and its targets.</param>
/// <param name="Kind">What ends the wait.</param>
/// <param name="Targets">The targets, in the order of the request. Do not modify the array.</param>
public sealed record WaitView(long Number, long RunSeq, uint NamespaceNumber, WaitKind Kind, TargetView[] Targets)
{
    /// <summary>Whether the wait is over. The statuses of its targets then no longer change.</summary>
    public bool HasEnded { get; init; }

    /// <summary>When the wait ended, on <see cref="ClockQueries.SteadyMs"/>; 0 until then.</summary>
    public long EndedSteadyMs { get; init; }

    /// <summary>When a suspended job may start again at the earliest, on <see cref="ClockQueries.SteadyMs"/>.</summary>
    public long NotBeforeSteadyMs { get; init; }

    /// <summary>Whether a suspension ended before all its targets had finished.</summary>
    public bool HasTimedOut => Kind == WaitKind.Suspension && HasEnded
        && Array.Exists(Targets, static each => each.Status == TargetStatus.Pending);

    /// <summary>The wait's contribution to the state digest.</summary>
    internal ulong ComputeStateHash()
    {
        var hash = HashMixer.Combine(HashMixer.Mix((ulong)Number), (ulong)RunSeq);
        hash = HashMixer.Combine(hash, (ulong)NotBeforeSteadyMs);
        hash = HashMixer.Combine(hash, (ulong)EndedSteadyMs);
        hash = HashMixer.Combine(hash, ((ulong)NamespaceNumber << 16) | ((ulong)Kind << 8) | (HasEnded ? 1UL : 0));
        foreach (var (target, _, status) in Targets)
        {
            hash = HashMixer.Combine(
                hash, ((ulong)target.Seq << 16) | ((ulong)status << 8) | (target.IsBatch ? 1UL : 0));
        }

        return hash;
    }
}

/// <summary>A wait's target and its status.</summary>
/// <param name="Target">The job or batch.</param>
/// <param name="BatchName">The batch's name, which outlives the batch; empty for a job.</param>
/// <param name="Status">The status that the wait has last seen.</param>
public readonly record struct TargetView(WaitTarget Target, string BatchName, TargetStatus Status);

/// <summary>The dependents of one namespace that wait for a failed dependency to be requeued.</summary>
/// <param name="NamespaceNumber">The namespace.</param>
/// <param name="Count">The number of these dependents.</param>
/// <param name="FirstRunSeq">The oldest of them.</param>
public readonly record struct BlockedDependents(uint NamespaceNumber, int Count, long FirstRunSeq);
