using System.Collections.Immutable;
using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Pins keep the ID, outcome and result of a finished job beyond its retention, for as long as a job that waited for it
/// or submitted it can run again. A pinned job counts toward the byte quota once, however many pins it has.
/// </summary>
/// <remarks>
/// A holder's pins are released in groups. A group is a wait's number, and so is never used again.
/// <see cref="FamilyTable"/> keeps the pins of children itself, and only counts them here.
/// </remarks>
internal sealed class PinTable(ApplyContext entry, QueueTable queues, UndoTable undo) : ISnapshotPart, IDisposable
{
    private readonly SortedDictionary<long, int> _pinCountBySeq = [];
    private readonly SeqBits _pinnedSeqs = new();

    // Immutable, so that a snapshot copies neither of them.
    private ImmutableSortedSet<(long Holder, long Group, long Seq, uint Namespace)> _pins = [];
    private ImmutableList<(long Holder, long Group)> _releasedGroups = [];

    /// <summary>The number of waits' pins, including released pins that have yet to be removed.</summary>
    public int Count => _pins.Count;

    /// <summary>Whether released pins have yet to be removed.</summary>
    public bool HasLeftoverWork => !_releasedGroups.IsEmpty;

    public bool IsPinned(long seq) => _pinCountBySeq.ContainsKey(seq);

    /// <summary>The next pinned job of any namespace; 0 if there is none.</summary>
    public long FindNextPinned(long afterSeq) => _pinnedSeqs.Next(afterSeq);

    /// <summary>Pins a job, which must be live or still have its records. Repeating a pin changes nothing.</summary>
    public void Add(long holder, long group, uint ns, long seq)
    {
        // The holder acts on a cancelled job's outcome, so that must not be undone, even after the pin is released.
        undo.Withdraw(seq, UndoSkipReason.HasDependents);
        var pin = (holder, group, seq, ns);
        if (!_pins.Contains(pin))
        {
            Store(pin);
            entry.XorIntoStateHash(ComputeStateHash(holder, group, seq));
        }
    }

    /// <summary>Counts a new pin of a job if the delta is 1, and a removed pin if it is -1.</summary>
    public void AdjustPinCount(uint ns, long seq, int delta)
    {
        var old = _pinCountBySeq.GetValueOrDefault(seq);
        if ((_pinCountBySeq[seq] = old + delta) == 0)
        {
            _pinCountBySeq.Remove(seq);
            _pinnedSeqs.Clear(seq);
        }
        else if (old == 0)
        {
            _pinnedSeqs.Set(seq);
        }

        queues.GetNamespace(ns).ResumeBytes += (Math.Sign(old + delta) - Math.Sign(old)) * Limits.MaxInlineResultBytes;
    }

    /// <summary>
    /// Queues a group's pins for <see cref="ContinueReleasing"/>, because an entry may end many waits.
    /// </summary>
    public void Release(long holder, long group)
    {
        if (FindFirstPin(holder, group) >= 0)
        {
            _releasedGroups = _releasedGroups.Add((holder, group));
        }
    }

    /// <summary>Removes up to <see cref="Limits.MaxUnpinsPerEntry"/> released pins, oldest release first.</summary>
    public void ContinueReleasing()
    {
        for (var left = Limits.MaxUnpinsPerEntry; left > 0 && HasLeftoverWork; left--)
        {
            var (holder, group) = _releasedGroups[0];
            if (FindFirstPin(holder, group) is >= 0 and var index)
            {
                Remove(_pins[index]);
            }

            if (FindFirstPin(holder, group) < 0)
            {
                _releasedGroups = _releasedGroups.RemoveAt(0);
            }
        }
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        fields.SerializeImmutable<(long Holder, long Group, long Seq, uint Namespace)>(
            _pins,
            default,
            static (ref fields, pin) => (
                fields.Serialize(pin.Holder), fields.Serialize(pin.Group), fields.Serialize(pin.Seq),
                fields.Serialize(pin.Namespace)),
            Store);
        fields.SerializeImmutable<(long Holder, long Group)>(
            _releasedGroups,
            default,
            static (ref fields, released) => (fields.Serialize(released.Holder), fields.Serialize(released.Group)),
            released => _releasedGroups = _releasedGroups.Add(released));
    }

    public void Dispose() => _pinnedSeqs.Dispose();

    // Returns the pin's index, or -1. No pin has the sequence number 0, so the search ends before the group.
    private int FindFirstPin(long holder, long group)
    {
        var index = ~_pins.IndexOf((holder, group, 0, 0));
        return index < _pins.Count && _pins[index].Holder == holder && _pins[index].Group == group ? index : -1;
    }

    private void Store((long Holder, long Group, long Seq, uint Namespace) pin)
    {
        Invariant.Holds(pin.Seq > 0);
        _pins = _pins.Add(pin);
        queues.GetNamespace(pin.Namespace).WaitReferenceCount++;
        AdjustPinCount(pin.Namespace, pin.Seq, 1);
    }

    private void Remove((long Holder, long Group, long Seq, uint Namespace) pin)
    {
        _pins = _pins.Remove(pin);
        queues.GetNamespace(pin.Namespace).WaitReferenceCount--;
        entry.XorIntoStateHash(ComputeStateHash(pin.Holder, pin.Group, pin.Seq));
        AdjustPinCount(pin.Namespace, pin.Seq, -1);
    }

    private static ulong ComputeStateHash(long holder, long group, long seq) =>
        HashMixer.Combine(HashMixer.Combine(HashMixer.Mix((ulong)holder), (ulong)group), (ulong)seq);
}
