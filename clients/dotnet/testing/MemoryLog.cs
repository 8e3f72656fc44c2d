using System.Buffers;
using Sched.Engine.Applier;
using Sched.Raft;

namespace Sched.Testing;

/// <summary>
/// The log of a single-member cluster. Each entry is committed and applied immediately and then discarded, because the
/// node never restarts.
/// </summary>
/// <param name="name">The member's name.</param>
/// <param name="engine">Applies the entries.</param>
/// <param name="silence">The clock that the leader uses to detect unresponsive workers.</param>
internal sealed class MemoryLog(string name, ILogApplier engine, TimeProvider silence) : IReplicatedLog, IClusterLog
{
    private const int OnlyTerm = 1;

    private long _index;

    public event Action<long>? LeadershipAcquired;

    // This member never loses leadership.
    public event Action<long> LeadershipLost
    {
        add { }
        remove { }
    }

    /// <summary>Delays each entry, so that a test can overlap requests. Entries must be released in order.</summary>
    public Func<Task>? Delay { get; set; }

    public long LeaderTerm { get; private set; } = -1;

    public long LastQuorumTimestamp => silence.GetTimestamp();

    public long Term => OnlyTerm;

    public string? LeaderName => LeaderTerm < 0 ? null : name;

    public long LastIndex => Volatile.Read(ref _index);

    public long CommitIndex => LastIndex;

    public long AppliedIndex => LastIndex;

    public long MembersVersion => 0;

    public ReadOnlyMemory<byte> EncodedMemberList => default;

    public long RetainedEntryCount => 0;

    public long LatestCheckpointIndex => 0;

    public FailedEntry? FailedEntry => null;

    public (long Bytes, long TotalBytes) CheckpointFetchProgress => default;

    public IReadOnlyList<ClusterMember> Members => [];

    public void Lead()
    {
        LeaderTerm = OnlyTerm;
        LeadershipAcquired?.Invoke(OnlyTerm);
    }

    /// <summary>
    /// Applies the entry immediately. It needs no lock, because it is called only on the leader's serial scheduler.
    /// </summary>
    public async Task<ProposalOutcome> ProposeAsync(ReadOnlyMemory<byte> entry, long term, object context)
    {
        await (Delay?.Invoke() ?? Task.CompletedTask);
        engine.Apply(++_index, term, new ReadOnlySequence<byte>(entry), context);

        // Yield, so that the leader handles the effects of this entry before it builds the next entry.
        await Task.Yield();
        return ProposalOutcome.Applied;
    }

    public Task<long> ReadBarrierAsync(long term, CancellationToken token) => Task.FromResult(LastIndex);

    public Task<long> TakeCheckpointAsync(CancellationToken token) => Task.FromResult(LatestCheckpointIndex);

    // The membership never changes.
    public bool IsNodeRemoved(string nodeId) => false;

    public bool IsRemovedName(string name) => false;
    public Task<bool> AddMemberAsync(ClusterMember member, CancellationToken token) => Task.FromResult(false);
    public Task<bool> RemoveMemberAsync(ClusterMember member, CancellationToken token) => Task.FromResult(false);
    public Task AdoptMembersAsync(ReadOnlyMemory<byte> list, long version) => throw new NotSupportedException();
    public Task UpdateMemberAddressAsync(ClusterMember member) => throw new NotSupportedException();
    public Task SuspendCandidacyAsync(CancellationToken token) => throw new NotSupportedException();
    public Task ResumeCandidacyAsync(CancellationToken token) => throw new NotSupportedException();
    public Task CampaignAsync(CancellationToken token) => throw new NotSupportedException();
    public IDisposable PauseProposals() => throw new NotSupportedException();
}
