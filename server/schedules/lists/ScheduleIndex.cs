using System.Text;
using Sched.Engine;
using Sched.Server.Membership;
using ScheduleSpec = Sched.V1.ScheduleSpec;

namespace Sched.Server.Schedules;

/// <summary>
/// Finds one namespace's schedules by name prefix, fairness key and labels. Only a schedule's record has those, so this
/// node reads each revision once. Revisions never change and their numbers only grow, so the index stays valid across
/// leader changes. It may also return slots that do not match, such as those of deleted schedules. Use it on the
/// scheduler.
/// </summary>
internal sealed class ScheduleIndex(Replica node, string ns)
{
    // Keeps the scheduler and the engine's lock available to other requests while a large namespace is read.
    private const int MaxGroupsPerYield = 16;

    private readonly List<ScheduleIndexBlock?> _blocks = [];
    private long _indexedSeq;
    private Task _update = Task.CompletedTask;

    /// <summary>
    /// Reads the schedules that have changed in this node's state. Concurrent requests share an update, and none
    /// cancels it, or a slow first update might never finish.
    /// </summary>
    /// <exception cref="Grpc.Core.RpcException">The namespace does not exist.</exception>
    public async Task UpdateAsync()
    {
        for (var seq = node.LastJobSeq; _indexedSeq < seq;)
        {
            await (_update = _update.IsCompleted ? ReadChangesAsync() : _update);
        }
    }

    /// <summary>The slots of the schedule table that may match, in ascending order.</summary>
    public IEnumerable<int> FindSlots(string namePrefix, ulong[] terms, int fromSlot) => _blocks
        .Skip(fromSlot / ScheduleIndexBlock.SlotCount)
        .SelectMany(block => block?.FindSlots(namePrefix, terms) ?? [])
        .Where(slot => slot >= fromSlot);

    /// <summary>Hashes a fairness key, which may be empty, and labels.</summary>
    public static ulong[] GetTerms(ReadOnlySpan<byte> key, IEnumerable<KeyValuePair<string, string>> labels) =>
    [
        .. key.IsEmpty ? [] : new[] { ContentHash.HashBytes(key) },
        .. labels.Select(static label => ContentHash.HashBytes(Encoding.UTF8.GetBytes($"{label.Key}\n{label.Value}"))),
    ];

    private async Task ReadChangesAsync()
    {
        var (lastSeq, position, groups) = (node.LastJobSeq, 0, 0);
        var changed = new List<(int Slot, long Revision)>();
        do
        {
            changed.Clear();
            position = node.Host.Read(engine => engine.Schedules.ListPutAfter(
                RequestDefaults.GetNamespaceId(engine, ns), _indexedSeq, position, changed));
            var revisions = changed.Select(static each => each.Revision);
            var entries = await node.RecordReader.SelectJobsAsync(revisions, ToEntry);
            changed.ForEach(each => GetOrAddBlock(each.Slot).Set(each.Slot, entries[each.Revision]));
            if (++groups % MaxGroupsPerYield == 0 || changed.Count > MaxGroupsPerYield)
            {
                await node.Scheduler.YieldAsync();
            }
        }
        while (position != 0);

        _indexedSeq = lastSeq;
    }

    private ScheduleIndexBlock GetOrAddBlock(int slot)
    {
        var number = slot / ScheduleIndexBlock.SlotCount;
        while (_blocks.Count <= number)
        {
            _blocks.Add(null);
        }

        return _blocks[number] ??= new ScheduleIndexBlock(number * ScheduleIndexBlock.SlotCount);
    }

    // Returns null if the record is corrupt, or has just been replaced.
    private static (string Name, ulong[] Terms)? ToEntry(JobRecord revision) =>
        revision.ScheduleTemplate is { } template
            ? (Encoding.UTF8.GetString(revision.Id.Span),
                GetTerms(revision.Spec.Key.Span, ScheduleSpec.Parser.ParseFrom(template.Definition.Span).Labels))
            : null;
}
