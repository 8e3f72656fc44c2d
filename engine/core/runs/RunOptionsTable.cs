using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// The options rows of live runs. A hundred million runs may have a fairness key and no other option, so a row takes
/// 24 bytes, and the rarer options are in a second table. A snapshot has whole rows.
/// </summary>
internal sealed class RunOptionsTable : ISnapshotPart, IDisposable
{
    private const int NoSlot = -1;

    private readonly PagedTable<CommonOptions> _rows = new();
    private readonly PagedTable<RareOptions> _rareRows = new();
    private readonly RowIndex<CommonOptions> _slotBySeq;

    public RunOptionsTable() => _slotBySeq = new RowIndex<CommonOptions>(_rows);

    public int Count => _rows.Count;

    /// <summary>Returns a copy of a row. Use <see cref="Set"/> to change it.</summary>
    public RunOptionsRow this[int slot]
    {
        get
        {
            ref readonly var row = ref _rows.GetReadOnly(slot);
            return row.Expand(row.RareSlot == NoSlot ? RareOptions.None : _rareRows.GetReadOnly(row.RareSlot));
        }
    }

    public IEnumerable<int> EnumerateUsedSlots() => _rows.EnumerateUsedSlots(0, _rows.SlotCount);

    public bool TryGetSlot(long seq, out int slot) => _slotBySeq.TryGetSlot(seq, out slot);

    public long GetKeyHash(int slot) => _rows.GetReadOnly(slot).FairnessKeyHash;

    public void SetKeyHash(int slot, long keyHash) => _rows[slot].FairnessKeyHash = keyHash;

    public int Add(in RunOptionsRow row)
    {
        var slot = _rows.Add();
        _rows[slot] = Compact(in row);
        _slotBySeq.Add(slot);
        return slot;
    }

    /// <summary>Replaces a run's row.</summary>
    public void Set(int slot, in RunOptionsRow row)
    {
        Invariant.Holds(row.RunSeq == _rows.GetReadOnly(slot).Key);
        RemoveRareOptions(slot);
        _rows[slot] = Compact(in row);
    }

    public void Remove(int slot)
    {
        Invariant.Holds(_rows.GetReadOnly(slot).Key > 0);
        RemoveRareOptions(slot);
        _slotBySeq.RemoveRow(slot);
    }

    public void Dispose()
    {
        _rows.Dispose();
        _rareRows.Dispose();
        _slotBySeq.Dispose();
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        var rareRows = fields.Pin(_rareRows);
        fields.Serialize(
            _rows,
            row => row.Expand(row.RareSlot == NoSlot ? RareOptions.None : rareRows![row.RareSlot]),
            row => Compact(in row),
            _slotBySeq.Add);
    }

    private CommonOptions Compact(in RunOptionsRow row)
    {
        var rare = new RareOptions(
            row.ScheduleId, row.Options.StartDeadlineMs, row.Options.PolicyIndex, row.Options.OccurrenceDay);
        var rareSlot = rare == RareOptions.None ? NoSlot : _rareRows.Add();
        if (rareSlot != NoSlot)
        {
            _rareRows[rareSlot] = rare;
        }

        return new CommonOptions(in row, rareSlot);
    }

    private void RemoveRareOptions(int slot)
    {
        if (_rows.GetReadOnly(slot).RareSlot is var rareSlot and not NoSlot)
        {
            _rareRows.Remove(rareSlot);
        }
    }

    private readonly record struct RareOptions(
        long ScheduleId, long StartDeadlineMs, int PolicyIndex, int OccurrenceDay)
    {
        public static RareOptions None => new(0, 0, PolicyIndex: -1, 0);
    }

    private struct CommonOptions : IKeyedRow
    {
        private const int SeqShift = 16;
        private const int ManualTriggerFlag = 1 << 8;
        private const int OnSuccessFlag = 1 << 9;
        private const int OnDeadFlag = 1 << 10;

        // The sequence number, the flags, and the size in the lowest byte.
        private readonly ulong _packed;
        public long FairnessKeyHash;
        private readonly uint _originalQueueId;

        // May differ between nodes, because a snapshot does not have it.
        public readonly int RareSlot;

        public CommonOptions(in RunOptionsRow row, int rareSlot)
        {
            Invariant.Holds(row.RunSeq is > 0 and <= Ticket.MaxSeq);
            var flags = (row.Options.IsManualTrigger ? ManualTriggerFlag : 0)
                | (row.Options.HasOnSuccess ? OnSuccessFlag : 0) | (row.Options.HasOnDead ? OnDeadFlag : 0);
            _packed = ((ulong)row.RunSeq << SeqShift) | (uint)flags | row.Options.SizeBytesLog2;
            (FairnessKeyHash, _originalQueueId) = (row.Options.FairnessKeyHash, row.Options.OriginalQueueId);
            RareSlot = rareSlot;
        }

        public readonly long Key => (long)(_packed >> SeqShift);

        public readonly RunOptionsRow Expand(in RareOptions rare) => new()
        {
            RunSeq = Key,
            ScheduleId = rare.ScheduleId,
            Options = new RunOptions
            {
                FairnessKeyHash = FairnessKeyHash,
                StartDeadlineMs = rare.StartDeadlineMs,
                PolicyIndex = rare.PolicyIndex,
                OriginalQueueId = _originalQueueId,
                OccurrenceDay = rare.OccurrenceDay,
                SizeBytesLog2 = (byte)_packed,
                IsManualTrigger = (_packed & ManualTriggerFlag) != 0,
                HasOnSuccess = (_packed & OnSuccessFlag) != 0,
                HasOnDead = (_packed & OnDeadFlag) != 0,
            },
        };
    }
}
