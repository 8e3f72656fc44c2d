using Sched.Engine;
using Sched.Tests.Model;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>The externally visible events: acknowledged submits, started handlers, and accepted acks.</summary>
internal sealed class RecordedHistory
{
    private readonly SortedSet<long> _acknowledged = [];
    private readonly SortedDictionary<long, FencingToken> _successes = [];
    private readonly HashSet<FencingToken> _started = [];

    public int Acknowledged => _acknowledged.Count;

    /// <summary>Number of started handlers.</summary>
    public int Starts => _started.Count;

    public void Acknowledge(long seq) => Assert.True(_acknowledged.Add(seq));

    public void Start(FencingToken token) =>
        Assert.True(_started.Add(token), $"Token {token} was started twice.");

    public void Accept(long seq, FencingToken token)
    {
        if (!_successes.TryAdd(seq, token))
        {
            Assert.Equal(_successes[seq], token);
        }
    }

    /// <summary>
    /// Checks that every acknowledged job has exactly one success, which was reported to its worker, and that every
    /// follow-up job exists once and succeeded.
    /// </summary>
    public void Check(InMemoryJobStore store, HashKey hashKey)
    {
        Assert.NotEmpty(_acknowledged);
        long[] seqs = [.. _acknowledged];
        var outcomes = new OutcomeRecord[seqs.Length];
        store.ReadOutcomes(seqs, outcomes);
        foreach (var outcome in outcomes)
        {
            Assert.Equal(RunState.Succeeded, outcome.State);
            if (_successes.TryGetValue(outcome.Seq, out var token))
            {
                Assert.Equal(token, outcome.FencingToken);
            }
        }

        var owed = Array.FindAll(outcomes, static outcome => outcome.HasOnSuccess);
        Assert.All(owed, outcome => Assert.Equal(RunState.Succeeded, StateOfFollowUp(store, hashKey, in outcome)));
        Assert.Equal(_acknowledged.Count + owed.Length, store.JobsCount);
    }

    private static RunState StateOfFollowUp(InMemoryJobStore store, HashKey hashKey, in OutcomeRecord outcome)
    {
        var id = JobIds.CreateFollowUpId(
            hashKey, new FollowUp(outcome.Seq, outcome.ClusterOutcomeSeq, FollowUpKind.OnSuccess));
        var (name, found) = (new NameRecord[1], new OutcomeRecord[1]);
        store.ReadNames([JobIds.ComputeIdKey(hashKey, namespaceNumber: 1, id)], name);
        store.ReadOutcomes([name[0].JobSeq], found);
        return found[0].State;
    }
}
