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
    private readonly Dictionary<long, Subscription> _runs = [];
    private readonly Dictionary<long, Subscription> _batches = [];
    private readonly Dictionary<long, Subscription> _leases = [];

    // Jobs that have not been submitted yet. The same ID in another namespace causes only a needless read.
    private readonly Dictionary<string, Subscription> _ids = new(StringComparer.Ordinal);

    public ChangeNotifier(Replica node)
    {
        _node = node;
        var entries = new Mailbox<AppliedEntry>(node.Scheduler, OnApplied);
        node.Host.Applied += applied =>
        {
            if (applied.Effects.Changes is not null)
            {
                entries.Post(applied);
            }
        };
        node.Runtime.ProgressReported += token => _leases.GetValueOrDefault(token.Value)?.Notify(isFinal: false);
        node.Runtime.TermEnded += NotifyAll;
    }

    public Subscription SubscribeToRun(long seq) => Subscribe(_runs, seq);

    public Subscription SubscribeToBatch(long number) => Subscribe(_batches, number);

    /// <summary>Subscribes to the creation of a job. A generated ID contains the number of its run.</summary>
    public Subscription SubscribeToSubmit(string id) =>
        JobIds.TryGetSeq(Encoding.UTF8.GetBytes(id), out var seq) ? SubscribeToRun(seq) : Subscribe(_ids, id);

    /// <summary>Makes progress reports for this lease, instead of an earlier one, count as changes of a run.</summary>
    public void FollowProgress(Subscription run, FencingToken lease)
    {
        _leases.Remove(run.Lease.Value);
        run.Lease = lease;
        if (!lease.IsNone)
        {
            _leases[lease.Value] = run;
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
                FollowProgress(unused, FencingToken.None);
                _node.Host.ReportsChanges = _runs.Count + _batches.Count + _ids.Count > 0;
            });
        }

        _node.Host.ReportsChanges = true;
        return subscription.AddSubscriber();
    }

    private void OnApplied(AppliedEntry applied)
    {
        foreach (var change in applied.Effects.Changes!)
        {
            (change.IsBatch ? _batches : _runs).GetValueOrDefault(change.Number)?.Notify(change.IsFinal);
        }

        if (applied.Effects.Changes.Exists(static change => change is { IsBatch: false, Number: StateChange.AnyRun }))
        {
            Array.ForEach([.. _runs.Values], static run => run.Notify(isFinal: false));
        }

        // Plain runs are leased without a row, so the engine reports no change for them.
        foreach (var block in applied.Effects.Granted)
        {
            foreach (var run in block.Runs)
            {
                _runs.GetValueOrDefault(run.Seq)?.Notify(isFinal: false);
            }
        }

        if (_ids.Count > 0)
        {
            foreach (var id in applied.Entry.Commands.SelectMany(SubmittedIdsOf))
            {
                _ids.GetValueOrDefault(Encoding.UTF8.GetString(id.Span))?.Notify(isFinal: false);
            }
        }
    }

    private static IEnumerable<ReadOnlyMemory<byte>> SubmittedIdsOf(Command command) => command switch
    {
        SubmitJobs submit => submit.Jobs.Select(static job => job.Id),
        SubmitBlock { Jobs: var jobs } =>
            Enumerable.Range(0, jobs.Count).Select(i => new ReadOnlyMemory<byte>(jobs.IdAt(i))),
        _ => [],
    };

    private void NotifyAll()
    {
        foreach (var subscription in _runs.Values.Concat(_batches.Values).Concat(_ids.Values))
        {
            subscription.Notify(isFinal: true);
        }
    }
}
