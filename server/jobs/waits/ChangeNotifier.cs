using System.Text;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Server.Membership;

namespace Sched.Server.Jobs;

/// <summary>
/// Wakes the requests that wait for a job or a batch. A notification only says that the state should be read again, so
/// subscribe before reading. The engine reports changes only while there are subscriptions. Runs on the scheduler.
/// </summary>
internal sealed class ChangeNotifier
{
    private readonly Replica _node;
    private readonly Dictionary<long, Subscription> _subscriptionsByRun = [];
    private readonly Dictionary<long, Subscription> _subscriptionsByBatch = [];
    private readonly Dictionary<long, Subscription> _subscriptionsByLease = [];

    // Jobs that have not been submitted yet. The same ID in another namespace causes only a needless read.
    private readonly Dictionary<string, Subscription> _submitSubscriptionsByJobId = new(StringComparer.Ordinal);

    public ChangeNotifier(Replica node)
    {
        _node = node;
        var entries = new Mailbox<AppliedEntry>(node.Scheduler, OnEntryApplied);
        node.Host.EntryApplied += applied =>
        {
            if (applied.Effects.StateChanges is not null)
            {
                entries.Post(applied);
            }
        };
        node.Runtime.ProgressReported += token =>
            _subscriptionsByLease.GetValueOrDefault(token.Value)?.Notify(isFinal: false);
        node.Runtime.TermEnded += NotifyAll;
    }

    public Subscription SubscribeToRun(long seq) => Subscribe(_subscriptionsByRun, seq);

    public Subscription SubscribeToBatch(long number) => Subscribe(_subscriptionsByBatch, number);

    /// <summary>Subscribes to the creation of a job. A generated ID contains the number of its run.</summary>
    public Subscription SubscribeToSubmit(string id) =>
        JobIds.TryGetSeq(Encoding.UTF8.GetBytes(id), out var seq)
            ? SubscribeToRun(seq)
            : Subscribe(_submitSubscriptionsByJobId, id);

    /// <summary>Makes progress reports for this lease, instead of an earlier one, count as changes of a run.</summary>
    public void TrackLeaseProgress(Subscription run, FencingToken lease)
    {
        _subscriptionsByLease.Remove(run.WatchedLeaseToken.Value);
        run.WatchedLeaseToken = lease;
        if (!lease.IsNone)
        {
            _subscriptionsByLease[lease.Value] = run;
        }
    }

    private Subscription Subscribe<TKey>(Dictionary<TKey, Subscription> table, TKey key)
        where TKey : notnull
    {
        if (!table.TryGetValue(key, out var subscription))
        {
            table[key] = subscription = new Subscription(unused =>
            {
                table.Remove(key);
                TrackLeaseProgress(unused, FencingToken.None);
                _node.Host.ReportsStateChanges =
                    _subscriptionsByRun.Count + _subscriptionsByBatch.Count + _submitSubscriptionsByJobId.Count > 0;
            });
        }

        _node.Host.ReportsStateChanges = true;
        return subscription.AddSubscriber();
    }

    private void OnEntryApplied(AppliedEntry applied)
    {
        foreach (var change in applied.Effects.StateChanges!)
        {
            (change.IsBatch ? _subscriptionsByBatch : _subscriptionsByRun)
                .GetValueOrDefault(change.RunOrBatchSeq)?.Notify(change.IsFinal);
        }

        if (applied.Effects.StateChanges.Exists(
            static change => change is { IsBatch: false, RunOrBatchSeq: StateChange.ManyRunsMarker }))
        {
            Array.ForEach([.. _subscriptionsByRun.Values], static run => run.Notify(isFinal: false));
        }

        // Plain runs are leased without a row, so the engine reports no change for them.
        foreach (var block in applied.Effects.GrantedLeases)
        {
            foreach (var run in block.Runs)
            {
                _subscriptionsByRun.GetValueOrDefault(run.Seq)?.Notify(isFinal: false);
            }
        }

        if (_submitSubscriptionsByJobId.Count > 0)
        {
            foreach (var id in applied.Entry.Commands.SelectMany(GetSubmittedJobIds))
            {
                _submitSubscriptionsByJobId.GetValueOrDefault(Encoding.UTF8.GetString(id.Span))?.Notify(isFinal: false);
            }
        }
    }

    private static IEnumerable<ReadOnlyMemory<byte>> GetSubmittedJobIds(Command command) => command switch
    {
        SubmitJobs submit => submit.Jobs.Select(static job => job.Id),
        SubmitBlock { Jobs: var jobs } =>
            Enumerable.Range(0, jobs.Count).Select(i => new ReadOnlyMemory<byte>(jobs.GetJobId(i))),
        _ => [],
    };

    private void NotifyAll()
    {
        foreach (var subscription in _subscriptionsByRun.Values
            .Concat(_subscriptionsByBatch.Values)
            .Concat(_submitSubscriptionsByJobId.Values))
        {
            subscription.Notify(isFinal: true);
        }
    }
}
