using FASTER.core;
using Sched.Wire.Format;

namespace Sched.Store;

/// <summary>
/// The records that are no longer needed. During compaction, FASTER checks each record against this set before copying
/// it.
/// </summary>
/// <param name="RunSeqs">Runs whose records are all obsolete.</param>
/// <param name="NonRunKeys">The other obsolete records.</param>
internal readonly record struct ObsoleteRecords(HashSet<long> RunSeqs, HashSet<RecordKey> NonRunKeys)
    : ICompactionFunctions<RecordKey, SpanByte>
{
    /// <summary>The run to which a record belongs; 0 when it belongs to none.</summary>
    public static long GetRunSeq(RecordKey key, ReadOnlySpan<byte> value) =>
        key.IsJob || key.IsOutcome ? key.Seq
        : key.IsName ? NameRecordLayout.SeqOf(value)
        : key.IsAttempt ? AttemptRecordLayout.SeqOf(value)
        : key is { IsValue: true, Value.LastsWithJob: true } ? key.Value.RunSeq
        : 0;

    public bool Contains(RecordKey key, ReadOnlySpan<byte> value) =>
        key.IsOpening || NonRunKeys.Contains(key) || RunSeqs.Contains(GetRunSeq(key, value));

    public bool IsDeleted(ref RecordKey key, ref SpanByte value) => Contains(key, value.AsReadOnlySpan());
}
