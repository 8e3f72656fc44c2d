using System.Numerics;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Wire.Format;

namespace Sched.Leader;

/// <summary>
/// An in-flight log entry: its commands and their waiting callers. The log returns this object with the applied entry,
/// so that results can be routed to the callers.
/// </summary>
/// <param name="delayStartMs">See <see cref="LeaderClock.DelayStartMsIfBehind"/>.</param>
internal sealed class PendingEntry(long term, long nowMs, EntryWriter writer, long? delayStartMs = null)
{
    /// <summary>
    /// The most wait targets in one entry. A target takes few bytes, but applying it may read the store. This is far
    /// above <see cref="Limits.MaxWaitTargets"/>, so one job or save always fits.
    /// </summary>
    public const int MaxWaitTargetsPerEntry = 4_096;

    // The bytes reserved in each entry for the leader's own commands: enough for one time advance and 64 grants of 34
    // bytes each.
    private const int BytesReservedForLeaderCommands = 4 * 1024;

    private readonly List<Proposal> _proposals = [];
    private readonly Dictionary<uint, int> _freedLeasesBySession = [];
    private bool _hasClientCommand;
    private int _waitTargetCount;

    public long Term => term;
    public long NowMs => nowMs;
    public EntryWriter Writer => writer;
    public IReadOnlyList<Proposal> Proposals => _proposals;

    /// <summary>True if the entry contains a time advance.</summary>
    public bool HasTimeAdvance { get; private set; }

    /// <summary>The entry's last proposal that makes cluster time jump forward; null if it has none.</summary>
    public Proposal? TimeStep { get; private set; }

    /// <summary>The sessions that get grants in this entry.</summary>
    public List<LiveSession> GrantedSessions { get; } = [];

    public List<SubmitJobs> SubmitJobsCommands { get; } = [];

    public List<SubmitBlock> SubmitBlockCommands { get; } = [];

    /// <summary>True once the command sources have been notified that this entry is no longer in flight.</summary>
    public bool AreSourcesNotifiedOfFinish { get; set; }

    // How far cluster time lags when the next command of this entry is applied.
    private long LagMs => (delayStartMs - Math.Max(nowMs, (TimeStep?.Command as StepTime)?.ToMs ?? 0)) ?? 0;

    /// <summary>
    /// Adds one of the leader's own commands. It always fits, because space is reserved for such commands.
    /// </summary>
    public void AddLeaderProposal(Proposal proposal)
    {
        var fits = TryEncodeProposal(proposal, reservedBytes: 0);
        Invariant.Holds(fits);
    }

    /// <summary>
    /// Adds a client command; returns false if it does not fit. The first client command in an entry is always
    /// accepted, and is split or enlarges the entry if it is too large. An encoding error fails only that command.
    /// </summary>
    public bool TryAddClientProposal(Proposal proposal)
    {
        try
        {
            return TryAddOrSplit(proposal);
        }
        catch (Exception error)
        {
            proposal.Fail(error);
            return true;
        }
    }

    /// <summary>How many of a session's leases this entry frees, if all its acks are accepted.</summary>
    public int CountLeasesFreedBy(uint session) => _freedLeasesBySession.GetValueOrDefault(session);

    /// <summary>Passes the engine's results to the callers.</summary>
    public void CompleteProposals(AppliedEntry applied)
    {
        for (var i = 0; i < _proposals.Count; i++)
        {
            if (applied.Entry.ProposalIds[i] != _proposals[i].Id)
            {
                throw new InvalidOperationException($"Entry {applied.Index} was matched to another entry's callers.");
            }

            _proposals[i].RecordResult(applied.Results[i], applied.Index, applied.ClockMs);
        }
    }

    /// <summary>Fails all callers that are still waiting for a result.</summary>
    public void FailProposals(ProposalOutcome outcome)
    {
        foreach (var proposal in _proposals)
        {
            proposal.Fail(outcome == ProposalOutcome.Unknown ? new CommitUnknownException() : new NotLeaderException());
        }
    }

    private bool TryAddOrSplit(Proposal proposal)
    {
        while (!TryEncodeProposal(proposal, BytesReservedForLeaderCommands))
        {
            if (_hasClientCommand)
            {
                return false;
            }

            if (!proposal.TryHalveCommand())
            {
                if (TryEncodeProposal(proposal, BytesReservedForLeaderCommands, mayEnlargeEntry: true))
                {
                    return true;
                }

                // The leader's own commands are bounded, so for them this is a bug.
                throw proposal.Caller == EntryHeader.LeaderCallerName
                    ? new InvalidOperationException(
                        $"One item of {proposal.Command.GetType().Name} is larger than a log entry.")
                    : new CommandTooLargeException();
            }
        }

        return true;
    }

    private bool TryEncodeProposal(Proposal proposal, int reservedBytes, bool mayEnlargeEntry = false)
    {
        var (targets, lengthBefore) = (CountWaitTargets(proposal.Command), writer.Length);
        if (_waitTargetCount + targets > MaxWaitTargetsPerEntry
            || !writer.TryAdd(
                proposal.Id, proposal.Caller, DelayExtension.Apply(proposal.Command, LagMs), reservedBytes,
                mayEnlargeEntry))
        {
            return false;
        }

        proposal.EncodedBytes = writer.Length - lengthBefore;
        _proposals.Add(proposal);
        _waitTargetCount += targets;
        _hasClientCommand |= reservedBytes > 0;
        TrackProposal(proposal);
        return true;
    }

    private void TrackProposal(Proposal proposal)
    {
        switch (proposal.Command)
        {
            case StepTime:
                TimeStep = proposal;
                break;
            case AdvanceTime:
                HasTimeAdvance = true;
                break;
            case SubmitJobs submit:
                SubmitJobsCommands.Add(submit);
                break;
            case SubmitBlock submit:
                SubmitBlockCommands.Add(submit);
                break;
            case AckRuns ack:
                AddFreedLeases(ack.Session, ack.Items.Length + CountSetBits(ack.Bitmap.Span));
                break;
            case ReleaseRuns release:
                AddFreedLeases(release.Session, release.Runs.Length);
                break;
            case SaveCommand { Suspension: not null } suspend:
                AddFreedLeases(suspend.Lease.Session, 1);
                break;
        }
    }

    private void AddFreedLeases(uint session, int count) =>
        _freedLeasesBySession[session] = CountLeasesFreedBy(session) + count;

    private static int CountWaitTargets(Command command) => command switch
    {
        SubmitJobs submit => submit.Jobs.Sum(static job => job.Dependencies?.Targets.Length ?? 0),
        SaveCommand save => save.Suspension?.Targets.Length ?? 0,
        _ => 0,
    };

    private static int CountSetBits(ReadOnlySpan<byte> bitmap)
    {
        var count = 0;
        foreach (var bits in bitmap)
        {
            count += BitOperations.PopCount(bits);
        }

        return count;
    }
}
