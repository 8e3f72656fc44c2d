using FASTER.core;
using Sched.Wire.Format;

namespace Sched.Store;

/// <summary>
/// FASTER callbacks for copying values. Values are never updated in place: each update appends a new record, so that
/// concurrent readers never see a torn value.
/// </summary>
/// <param name="onDiskRead">Called on the session's thread for each read that had to wait for the disk.</param>
internal sealed class RecordFunctions(Action? onDiskRead = null) : FunctionsBase<RecordKey, SpanByte, Slot, Slot, long>
{
    public override bool SingleReader(
        ref RecordKey key, ref Slot input, ref SpanByte value, ref Slot dst, ref ReadInfo readInfo)
    {
        dst.SetValue(value.AsReadOnlySpan());
        return true;
    }

    public override bool ConcurrentReader(
        ref RecordKey key, ref Slot input, ref SpanByte value, ref Slot dst, ref ReadInfo readInfo)
    {
        dst.SetValue(value.AsReadOnlySpan());
        return true;
    }

    public override bool SingleWriter(
        ref RecordKey key,
        ref Slot input,
        ref SpanByte src,
        ref SpanByte dst,
        ref Slot output,
        ref UpsertInfo upsertInfo,
        WriteReason reason)
    {
        src.CopyTo(ref dst);
        return true;
    }

    /// <summary>Refuses in-place updates, which makes FASTER append a new record.</summary>
    public override bool ConcurrentWriter(
        ref RecordKey key,
        ref Slot input,
        ref SpanByte src,
        ref SpanByte dst,
        ref Slot output,
        ref UpsertInfo upsertInfo) => false;

    public override void ReadCompletionCallback(
        ref RecordKey key, ref Slot input, ref Slot output, long ctx, Status status, RecordMetadata recordMetadata)
    {
        onDiskRead?.Invoke();
        if (!status.Found)
        {
            output.Clear();
        }
    }
}
