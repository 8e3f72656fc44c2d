using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Sched.Engine;

/// <summary>
/// Writes the fields of one row. Fields are copied as raw bytes for speed, because a snapshot can have millions of
/// rows.
/// </summary>
/// <param name="capacity">The output buffer, which must hold at least <see cref="BytesMax"/> bytes.</param>
internal ref struct RowOutput(Span<byte> capacity) : IRowFields
{
    /// <summary>An upper bound on the size of a serialized row.</summary>
    public const int BytesMax = 2_048;

    private readonly Span<byte> _capacity = capacity;

    public int Written { get; private set; }

    // Writes a field in native byte order. This is always little-endian in practice, because the ticket list writer
    // rejects big-endian machines.
    public void Serialize<T>(ref T field)
        where T : unmanaged
    {
        MemoryMarshal.Write(_capacity[Written..], in field);
        Written += Unsafe.SizeOf<T>();
    }
}

/// <summary>Reads the fields of one row.</summary>
internal ref struct RowInput(ReadOnlySpan<byte> bytes) : IRowFields
{
    private ReadOnlySpan<byte> _left = bytes;

    public void Serialize<T>(ref T field)
        where T : unmanaged
    {
        if (typeof(T) == typeof(bool))
        {
            Invariant.Holds(_left[0] <= 1);
        }

        field = MemoryMarshal.Read<T>(_left);
        _left = _left[Unsafe.SizeOf<T>()..];
    }
}
