using System.Buffers;
using System.Runtime.InteropServices;

namespace Sched.Wheel;

// Snapshot format, with sizes in bytes: version (1), page count (8), then for each used page in order: page number (8),
// set bit count (8), encoding (1) and the bits. The shorter of two encodings is used: an 8,192-byte bitmap, or two
// bytes per position. The output does not depend on a page's in-memory representation.
public sealed unsafe partial class SeqBits
{
    private const byte Version = 1;
    private const byte FormWords = 0;
    private const byte FormPositions = 1;

    // Above this many set bits, the bitmap encoding is shorter than two bytes per position.
    private const int MaxPositions = (BitPage.Words * 8 / 2) - 1;

    public void WriteTo(IBufferWriter<byte> output)
    {
        output.WriteByte(Version);
        output.WriteInt64(PagesInUse);
        for (var number = NextPage(0); number >= 0; number = NextPage(number + 1))
        {
            WritePage(output, number);
        }
    }

    /// <summary>Replaces the contents with a snapshot.</summary>
    public void ReadFrom(ref SnapshotInput reader)
    {
        ReplaceAll(new nint[16]);
        Invariant.Holds(reader.ReadByte() == Version);
        for (var pages = reader.ReadInt64(); pages > 0; pages--)
        {
            ReadPage(ref reader);
        }
    }

    private void WritePage(IBufferWriter<byte> output, long number)
    {
        var page = Find(_nodes, number << BitPage.PositionBits);
        Invariant.Holds(page->Count > 0);
        Invariant.Holds(BitConverter.IsLittleEndian);
        output.WriteInt64(number);
        output.WriteInt64(page->Count);
        if (page->Count > MaxPositions)
        {
            output.WriteByte(FormWords);
            output.Write(BitPage.AsWords(page));
            return;
        }

        output.WriteByte(FormPositions);
        for (var position = BitPage.Next(page, 0); position >= 0; position = BitPage.Next(page, position + 1))
        {
            output.WriteUInt16((ushort)position);
        }
    }

    private void ReadPage(ref SnapshotInput reader)
    {
        var number = reader.ReadInt64();
        var count = reader.ReadInt32();
        Invariant.Holds(number is >= 0 and <= Ticket.MaxSeq >> BitPage.PositionBits);
        Invariant.Holds(count is > 0 and <= 1 << BitPage.PositionBits);
        var isWords = reader.ReadByte() == FormWords;
        var bits = reader.ReadPiece(isWords ? BitPage.Words * sizeof(ulong) : count * sizeof(ushort));
        if (reader.IsCheck)
        {
            return;
        }

        var page = isWords
            ? BitPage.FromWords(MemoryMarshal.Cast<byte, ulong>(bits), count)
            : BitPage.FromPositions(MemoryMarshal.Cast<byte, ushort>(bits));
        ref var place = ref FindOrAddPlace(number);
        Invariant.Holds(place == 0);
        Replace(ref place, page);
        NodeAt(_nodes, number >> NodeBits)->Count++;
        Count += count;
    }
}
