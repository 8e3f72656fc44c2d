using System.Text;
using Sched.Server.Membership;

namespace Sched.Server.Schedules;

/// <summary>A schedule that belongs to a set.</summary>
/// <param name="Set">The set's name.</param>
/// <param name="Name">The schedule's name.</param>
/// <param name="OwnerId">See <see cref="ScheduleAuthorizer.GetOwnerId"/>.</param>
/// <param name="IsBackfill">Whether the schedule is a backfill.</param>
internal sealed record ScheduleSetMember(string Set, string Name, long OwnerId, bool IsBackfill);

/// <summary>
/// Finds the schedules of a set. Only a schedule's record names its set, so this node reads each revision once, and
/// remembers the schedules that are in a set. Revisions never change and their numbers only grow, so the index stays
/// valid across leader changes. Use it on the scheduler.
/// </summary>
internal sealed class ScheduleSetIndex(Replica node)
{
    private readonly ScheduleLookup _scheduleLookup = new(node);
    private readonly Dictionary<string, NamespaceIndex> _indexByNamespace = new(StringComparer.Ordinal);

    /// <summary>Lists a set's schedules in this node's state.</summary>
    /// <exception cref="Grpc.Core.RpcException">The namespace does not exist, or a record is unreadable.</exception>
    public async Task<List<ScheduleSetMember>> ListMembersAsync(string ns, string set, CancellationToken token)
    {
        var index = GetOrAddIndex(ns);
        while (index.Update is { IsCompleted: false } running)
        {
            await running;
        }

        // An update is not cancelled once it has begun, or a slow first update might never finish.
        token.ThrowIfCancellationRequested();
        var finished = new TaskCompletionSource();
        index.Update = finished.Task;
        try
        {
            return await UpdateAndListAsync(index, ns, set);
        }
        finally
        {
            finished.SetResult();
        }
    }

    private NamespaceIndex GetOrAddIndex(string ns)
    {
        if (!_indexByNamespace.TryGetValue(ns, out var index))
        {
            var existing = node.Host.Read(static engine => engine.Namespaces.Names);
            foreach (var deleted in _indexByNamespace.Keys.Except(existing).ToArray())
            {
                _indexByNamespace.Remove(deleted);
            }

            _indexByNamespace.Add(ns, index = new NamespaceIndex());
        }

        return index;
    }

    private async Task<List<ScheduleSetMember>> UpdateAndListAsync(NamespaceIndex index, string ns, string set)
    {
        var (found, lastSeq, scan) = (new List<ScheduleSetMember>(), node.LastJobSeq, ++index.ScanCount);
        await foreach (var chunk in _scheduleLookup.ScanAsync(ns))
        {
            var changed = chunk.Where(schedule => schedule.Revision > index.IndexedSeq);
            await foreach (var (schedule, revision, spec) in _scheduleLookup.ReadAsync(changed))
            {
                index.MembersBySeq.Remove(schedule.Seq);
                if (spec.Set.Length > 0)
                {
                    var name = Encoding.UTF8.GetString(revision.Id.Span);
                    var owner = ScheduleAuthorizer.GetOwnerId(in revision);
                    index.MembersBySeq[schedule.Seq] = (new(spec.Set, name, owner, schedule.IsBackfill), scan);
                }
            }

            foreach (var schedule in chunk)
            {
                if (index.MembersBySeq.TryGetValue(schedule.Seq, out var known))
                {
                    index.MembersBySeq[schedule.Seq] = known with { LastScan = scan };
                    if (known.Member.Set == set)
                    {
                        found.Add(known.Member);
                    }
                }
            }
        }

        foreach (var (deleted, _) in index.MembersBySeq.Where(each => each.Value.LastScan != scan))
        {
            index.MembersBySeq.Remove(deleted);
        }

        index.IndexedSeq = lastSeq;
        return found;
    }

    private sealed class NamespaceIndex
    {
        /// <summary>The schedules that are in a set, each with the number of the last scan that saw it.</summary>
        public Dictionary<long, (ScheduleSetMember Member, long LastScan)> MembersBySeq { get; } = [];

        /// <summary>The current revisions up to this sequence number have been read.</summary>
        public long IndexedSeq { get; set; }

        public long ScanCount { get; set; }

        /// <summary>The latest update. Requests take turns, so that they do not all read the same records.</summary>
        public Task Update { get; set; } = Task.CompletedTask;
    }
}
