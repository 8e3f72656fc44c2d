using System.Buffers;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Wire.Format;

namespace Sched.Tests.Simulation.Fakes;

/// <summary>
/// A replicated log that is as adversarial as its contract allows: entries commit in any order, some are rejected, some
/// commit after an unknown outcome was reported, and leadership is lost with entries in flight. Between this node's
/// terms, other nodes are simulated as the leader.
/// </summary>
internal sealed class FakeLog(VirtualTime time, EngineHost host, Random random, Transcript transcript) : IReplicatedLog
{
    private readonly List<InFlight> _inFlight = [];
    private long _index;
    private long _lastTerm;
    private long _quorumLostAt;

    public event Action<long>? LeadershipAcquired;

    public event Action<long>? LeadershipLost;

    public long LeaderTerm { get; private set; } = -1;

    public int BarrierCount { get; private set; }

    public long LastQuorumTimestamp => IsolatedAt ?? (LeaderTerm < 0 ? _quorumLostAt : time.GetTimestamp());

    /// <summary>If set, the timestamp since which no other member has responded to this node.</summary>
    public long? IsolatedAt { get; set; }

    /// <summary>Set to false to stop injecting faults.</summary>
    public bool HasFaults { get; set; } = true;

    /// <summary>If true, all entries are rejected.</summary>
    public bool IsRejecting { get; set; }

    /// <summary>If true, each entry's outcome is reported as unknown, and the entry commits 20 ms later.</summary>
    public bool IsUncertain { get; set; }

    /// <summary>If set, each entry commits after this time instead of a random time.</summary>
    public TimeSpan? CommitDelay { get; set; }

    /// <summary>Size of the largest entry in bytes.</summary>
    public int LongestEntry { get; private set; }

    public Task<ProposalOutcome> ProposeAsync(ReadOnlyMemory<byte> entry, long term, object context)
    {
        LongestEntry = Math.Max(LongestEntry, entry.Length);
        if (term != LeaderTerm || IsRejecting || Happens(1, 200))
        {
            return Task.FromResult(ProposalOutcome.NotAppended);
        }

        var proposal = new InFlight(entry.ToArray(), term, context);
        _inFlight.Add(proposal);
        time.After(IsUncertain ? TimeSpan.FromMilliseconds(20) : CommitDelay ?? Delay(), () => Commit(proposal));
        if (Happens(1, 200))
        {
            // Report an unknown outcome, even though the entry will still commit unless the leader changes.
            time.After(Delay() / 2, () => proposal.Fate.TrySetResult(ProposalOutcome.Unknown));
        }

        return IsUncertain ? Task.FromResult(ProposalOutcome.Unknown) : proposal.Fate.Task;
    }

    public async Task<long> ReadBarrierAsync(long term, CancellationToken token)
    {
        BarrierCount++;
        await Task.Delay(Delay(), time, token);
        return term == LeaderTerm ? host.AppliedIndex : throw new NotLeaderException();
    }

    /// <summary>Makes this node the leader.</summary>
    public void Elect()
    {
        var term = _lastTerm += random.Next(1, 3);
        LeaderTerm = term;
        transcript.Add($"elected {term}");
        time.After(TimeSpan.FromMilliseconds(random.Next(20)), () => LeadershipAcquired?.Invoke(term));
    }

    /// <summary>Ends this node's leadership. Entries in flight randomly succeed or fail.</summary>
    public void Depose()
    {
        var term = LeaderTerm;
        transcript.Add($"deposed {term}");
        _quorumLostAt = time.GetTimestamp();
        LeaderTerm = -1;
        foreach (var proposal in _inFlight.ToArray())
        {
            Settle(proposal);
        }

        time.After(TimeSpan.FromMilliseconds(random.Next(100)), () => LeadershipLost?.Invoke(term));
        if (Happens(1, 2))
        {
            LetAnotherLead();
        }
    }

    /// <summary>Applies the first entry of another leader, which ends with the given command, if any.</summary>
    public void LetAnotherLead(Command? command = null)
    {
        var (isBootstrapped, epochMs, level) = host.Read(
            static engine => (engine.IsBootstrapped, engine.EpochUnixMs, engine.FeatureLevel));
        if (!isBootstrapped)
        {
            return;
        }

        var nowMs = time.UnixMs - epochMs;
        var writer = new EntryWriter();
        writer.Begin(++_lastTerm, nowMs, level);
        writer.TryAdd(1, "another", new NewTerm());
        writer.TryAdd(2, "another", new AdvanceTime(nowMs));
        if (command is not null)
        {
            writer.TryAdd(3, "another", command);
        }

        Apply(writer.Finish().ToArray(), _lastTerm, null);
    }

    private void Settle(InFlight proposal)
    {
        _inFlight.Remove(proposal);
        var outcome = random.Next(5) switch
        {
            0 => ProposalOutcome.NotAppended,
            1 => ProposalOutcome.Overwritten,
            2 => ProposalOutcome.Applied,
            _ => ProposalOutcome.Unknown,
        };
        if (outcome == ProposalOutcome.Applied || (outcome == ProposalOutcome.Unknown && random.Next(2) == 0))
        {
            var keepsContext = outcome == ProposalOutcome.Applied || random.Next(2) == 0;
            Apply(proposal.Entry, proposal.Term, keepsContext ? proposal.Context : null);
        }

        time.After(Delay(), () => proposal.Fate.TrySetResult(outcome));
    }

    private void Commit(InFlight proposal)
    {
        if (_inFlight.Remove(proposal))
        {
            Apply(proposal.Entry, proposal.Term, proposal.Context);
            proposal.Fate.TrySetResult(ProposalOutcome.Applied);
        }
    }

    private void Apply(byte[] entry, long term, object? context)
    {
        _index += random.Next(20) == 0 ? 2 : 1;
        host.Apply(_index, term, new ReadOnlySequence<byte>(entry), context);
    }

    private bool Happens(int times, int of) => HasFaults && random.Next(of) < times;

    private TimeSpan Delay() => TimeSpan.FromMicroseconds(
        Happens(1, 50) ? random.Next(20_000, 200_000) : random.Next(200, 4_000));

    private sealed record InFlight(byte[] Entry, long Term, object Context)
    {
        public TaskCompletionSource<ProposalOutcome> Fate { get; } = new();
    }
}
