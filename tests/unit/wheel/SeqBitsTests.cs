using System.Buffers;
using FsCheck;
using FsCheck.Xunit;
using Sched.Tests.Fakes;
using Sched.Wheel;
using Xunit;

namespace Sched.Tests.Wheel;

public sealed class SeqBitsTests
{
    [Property(MaxTest = 200)]
    public void SeqBits_behaves_like_a_set((bool IsSet, PositiveInt Number, byte Spread)[] steps)
    {
        ArgumentNullException.ThrowIfNull(steps);
        using var bits = new SeqBits();
        var model = new SortedSet<long>();

        foreach (var (isSet, number, spread) in steps)
        {
            // Spread the numbers across pages and tree nodes, with many repeats and a few near the maximum.
            var seq = (number.Get % 16) + ((long)(spread % 4) << (spread % 3 * 15)) + (spread == 255 ? 1L << 44 : 0);
            seq = Math.Max(1, seq);
            if (isSet)
            {
                bits.Set(seq);
                model.Add(seq);
            }
            else
            {
                Assert.Equal(model.Remove(seq), bits.Clear(seq));
            }

            Assert.Equal(model.Count, bits.Count);
            Assert.Equal(model.Contains(seq), bits[seq]);
            Assert.Equal(model.Contains(seq + 1), bits[seq + 1]);
        }

        Assert.All(model, seq => Assert.True(bits[seq]));
        AssertRestores(bits);
    }

    [Fact]
    public void A_page_with_many_bits_restores_as_well()
    {
        using var bits = new SeqBits();
        for (var seq = 1; seq < 200_000; seq += seq < 70_000 ? 1 : 3)
        {
            bits.Set(seq);
        }

        AssertRestores(bits);
    }

    [Fact]
    public void A_snapshot_depends_on_the_bits_alone()
    {
        using var straight = new SeqBits();
        using var crooked = new SeqBits();
        crooked.Set(Ticket.MaxSeq);
        crooked.Set(1L << 30);
        straight.Set(7);
        crooked.Set(7);
        Assert.True(crooked.Clear(1L << 30));
        Assert.True(crooked.Clear(Ticket.MaxSeq));

        Assert.Equal(Bytes(straight), Bytes(crooked));
    }

    [Fact]
    public void The_bytes_of_a_snapshot_never_change()
    {
        using var bits = new SeqBits();
        bits.Set(3);
        bits.Set(0x0002_0104);
        bits.Set(0x0002_0105);

        const string expected =
            "01" + "0200000000000000"
            + "0000000000000000" + "0100000000000000" + "01" + "0300"
            + "0200000000000000" + "0200000000000000" + "01" + "0401" + "0501";
        Assert.Equal(expected, Convert.ToHexString(Bytes(bits)));
    }

    [Fact]
    public void Reading_a_snapshot_replaces_all_bits()
    {
        using var bits = new SeqBits();
        bits.Set(5);
        using var other = new SeqBits();
        other.Set(6);
        other.Set(90_000_000);

        var input = new SnapshotInput(Blocks.Of(Bytes(bits)));
        other.ReadFrom(ref input);

        Assert.Equal(1, other.Count);
        Assert.True(other[5]);
        Assert.False(other[6]);
        Assert.False(other[90_000_000]);
    }

    private static void AssertRestores(SeqBits bits)
    {
        var bytes = Bytes(bits);
        using var restored = new SeqBits();

        var input = new SnapshotInput(Blocks.Of([.. bytes, 9]));
        restored.ReadFrom(ref input);

        Assert.Equal(9, input.ReadByte());
        Assert.Equal(bits.Count, restored.Count);
        Assert.Equal(bytes, Bytes(restored));
    }

    private static byte[] Bytes(SeqBits bits)
    {
        var output = new ArrayBufferWriter<byte>();
        bits.WriteTo(output);
        return output.WrittenSpan.ToArray();
    }
}
