using Sched.Sdk;

namespace Sched.JepsenStyle.History;

/// <summary>One job's submit and all of its history events.</summary>
internal sealed class RunHistory(string job)
{
    private readonly List<RunStarted> _starts = [];
    private readonly HashSet<long> _endedWell = [];
    private readonly HashSet<long> _readBack = [];
    private readonly List<long> _accepted = [];

    public string Job => job;

    /// <summary>The requested due time; null if this job was never submitted.</summary>
    public long? DueUs { get; set; }

    /// <summary>Whether the submit was acknowledged, so that the job must not be lost.</summary>
    public bool IsAcknowledged { get; set; }

    public IReadOnlyList<RunStarted> Starts => _starts;

    /// <summary>The job as stored in the cluster; null if it was not read.</summary>
    public JobInfo? Stored { get; set; }

    /// <summary>
    /// Whether a handler succeeded and its ack was accepted. If the worker died before the ack response, this is
    /// inferred from the fencing token that the cluster recorded for the success.
    /// </summary>
    public bool HasSucceeded => _accepted.Count > 0 || _readBack.Overlaps(_endedWell);

    public void Add(HistoryEvent entry)
    {
        switch (entry)
        {
            case RunStarted start:
                _starts.Add(start);
                break;
            case RunEnded { Outcome: HandlerOutcome.Success }:
                _endedWell.Add(entry.Token);
                break;
            case RunAcked { Answer: AckResponse.Accepted }:
                _accepted.Add(entry.Token);
                break;
            case RunAcked { Answer: AckResponse.ReadBack }:
                _readBack.Add(entry.Token);
                break;
            default:
                break;
        }
    }

    public bool AwaitsAnswer => !HasSucceeded && _endedWell.Count > 0;

    /// <summary>
    /// Returns whether the job ran twice without the cluster recording it: two success acks were accepted, two handlers
    /// shared a fencing token, a start does not match the job's attempts, or a rerun after a lost or interrupted lease
    /// is not flagged.
    /// </summary>
    public bool IsSilentDouble() =>
        _accepted.Count + _readBack.Except(_accepted).Count() > 1
        || _starts.DistinctBy(start => start.Token).Count() < _starts.Count
        || !(Stored is null ? IsInOrder() : IsRemembered(Stored.History) && IsFlaggedIfRerun(Stored));

    /// <summary>
    /// Returns the first start whose fencing token is larger than the given one, or null if there is none.
    /// </summary>
    public RunStarted? NextStart(long token) =>
        _starts.Where(start => start.Token > token).MinBy(start => start.Token);

    public bool IsEarly() => _starts.Any(start => start.WallUs < DueUs);

    /// <summary>Time from the due time to the first start; null if the job never started.</summary>
    public long? DueToStartUs() => _starts.MinBy(static start => start.WallUs)?.WallUs - DueUs;

    // Checks the order of starts, for use when the stored attempts were not read. Each start must increment the attempt
    // number. After a release, the number may repeat with a larger fencing token.
    private bool IsInOrder()
    {
        var attempt = 0;
        foreach (var start in _starts.OrderBy(start => start.Token))
        {
            var isNext = start.Attempt == attempt + 1;
            var isFreeReturn = start.Attempt == attempt && attempt > 0;
            if (!(isNext || isFreeReturn))
            {
                return false;
            }

            attempt = start.Attempt;
        }

        return true;
    }

    // Checks the handler starts against the attempts stored in the cluster. Every start except the last must have a
    // stored attempt, and each earlier lease that was not a free return must have advanced the attempt number. This
    // assumes that the job has fewer than ten earlier leases and that no worker is quarantined, as in every demo.
    private bool IsRemembered(IReadOnlyList<JobAttempt> leases) => _starts.All(start =>
        (NextStart(start.Token) is null || leases.Any(lease => lease.FencingToken == start.Token))
        && start.Attempt == 1 + leases.Count(lease => lease.FencingToken < start.Token && !lease.IsFreeReturn));

    private bool IsFlaggedIfRerun(JobInfo stored) => stored.MayHaveRunTwice
        || !stored.History.Any(lease => IsLostOrInterrupted(lease) && NextStart(lease.FencingToken) is not null);

    // A timeout that the worker reports needs no flag, but no handler of a demo reaches its run timeout.
    private bool IsLostOrInterrupted(JobAttempt lease) =>
        lease.Outcome is AttemptOutcome.WorkerLost or AttemptOutcome.TimedOut
        || (lease.Outcome == AttemptOutcome.Released && _starts.Exists(start => start.Token == lease.FencingToken));
}
