using System.Buffers;

namespace Sched.Wheel;

/// <summary>
/// A snapshot's output that takes extents apart from the other bytes. An <i>extent</i> is a run of tickets or rows that
/// has the same bytes in the next snapshot unless these change. Nothing in it may affect the layout of the section.
/// </summary>
/// <param name="output">Receives the other bytes.</param>
/// <param name="writeExtent">Receives each extent, at its place among the other bytes.</param>
public sealed class ExtentOutput(IBufferWriter<byte> output, Action<ReadOnlySpan<byte>> writeExtent)
    : IBufferWriter<byte>
{
    /// <summary>The size of the largest chunk of tickets. A change rewrites this much of a snapshot.</summary>
    public const int MaxExtentBytes = 8 * 1024;

    // A reference to fewer bytes would save too little.
    private const int MinExtentBytes = 256;

    /// <summary>Writes an extent to any output.</summary>
    public static void Write(IBufferWriter<byte> output, ReadOnlySpan<byte> extent)
    {
        Invariant.Holds(extent.Length <= MaxExtentBytes);
        if (output is ExtentOutput separate && extent.Length >= MinExtentBytes)
        {
            separate.WriteExtent(extent);
        }
        else
        {
            output.Write(extent);
        }
    }

    public void Advance(int count) => output.Advance(count);

    public Memory<byte> GetMemory(int sizeHint = 0) => output.GetMemory(sizeHint);

    public Span<byte> GetSpan(int sizeHint = 0) => output.GetSpan(sizeHint);

    private void WriteExtent(ReadOnlySpan<byte> extent) => writeExtent(extent);
}
