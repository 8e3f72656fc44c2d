using System.Buffers;

namespace Sched.Wire.Format;

/// <summary>
/// A reusable write buffer. Unlike .NET's, it can be truncated, to roll back a partly written command, and patched, to
/// fill in lengths later.
/// </summary>
internal sealed class ByteBuffer(int sizeAtStart) : IBufferWriter<byte>
{
    // Allocated at the first write, because most nodes never propose anything.
    private byte[] _bytes = [];

    public int Length { get; private set; }

    /// <summary>The size limit. Writing past it throws an <see cref="InternalBufferOverflowException"/>.</summary>
    public int MaxLength { get; set; } = int.MaxValue;

    public ReadOnlyMemory<byte> Written => _bytes.AsMemory(0, Length);

    public Span<byte> Patch(int start, int length) => _bytes.AsSpan(0, Length).Slice(start, length);

    public void CutTo(int length)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)length, (uint)Length, nameof(length));
        Length = length;
    }

    public void Advance(int count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)count, (uint)(_bytes.Length - Length), nameof(count));
        if (Length + count > MaxLength) { throw new InternalBufferOverflowException(); }
        Length += count;
    }

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _bytes.AsMemory(Length);
    }

    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _bytes.AsSpan(Length);
    }

    private void Reserve(int count)
    {
        count = Math.Max(count, 1);
        if (_bytes.Length - Length >= count) { return; }

        // Doubles the size, up to the largest possible array.
        var needed = (long)Length + count;
        var doubled = Math.Min(Math.Max(2L * _bytes.Length, sizeAtStart), Array.MaxLength);
        Array.Resize(ref _bytes, checked((int)Math.Max(needed, doubled)));
    }
}
