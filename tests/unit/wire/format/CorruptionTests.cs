using FsCheck.Xunit;
using Sched.Engine;
using Sched.Tests.Wording;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Format;

[Properties(Arbitrary = [typeof(FormatGenerators)], MaxTest = 1_000)]
public sealed class CorruptionTests
{
    private static byte[] WholeEntry => ProposedEntry.Of([.. Samples.Commands, .. Samples.ExtendedCommands]).Write();

    [Fact]
    public void An_entry_with_any_bit_flipped_is_rejected() => Assert.All(
        Corruptor.EachBitFlipped(WholeEntry),
        bytes => Assert.Throws<FormatException>(() => EntryReader.Read(bytes)));

    [Fact]
    public void An_entry_truncated_anywhere_is_rejected() => Assert.All(
        Corruptor.EachPrefix(WholeEntry),
        bytes => Assert.Throws<FormatException>(() => EntryReader.Read(bytes)));

    [Fact]
    public void A_truncated_entry_is_rejected_even_with_a_valid_checksum() => Assert.All(
        Corruptor.EachPrefix(WholeEntry).Where(prefix => prefix.Length >= EntryLayout.MinBytes),
        bytes => Assert.Throws<FormatException>(() => EntryReader.Read(Corruptor.Resealed(bytes))));

    [Property]
    public void An_entry_with_a_bit_flipped_is_rejected(ProposedEntry proposed, int where)
    {
        var bytes = proposed.Write();
        var bit = (int)((uint)where % (uint)(bytes.Length * 8));
        bytes[bit / 8] ^= (byte)(1 << (bit % 8));
        Assert.Throws<FormatException>(() => EntryReader.Read(bytes));
    }

    [Property]
    public void Reading_a_forged_entry_never_throws_another_exception(ProposedEntry proposed, byte[] noise, int where)
    {
        var bytes = proposed.Write();
        foreach (var (one, i) in noise.Select((one, i) => (one, i)))
        {
            // Skip the start of the header, because Resealed overwrites the length field there.
            var position = EntryLayout.TermAt + (uint)(where + (i * 7919)) % (uint)(bytes.Length - EntryLayout.TermAt);
            bytes[position] = one;
        }

        Corruptor.ReadsOrIsRejected(bytes.Length, () => EntryReader.Read(Corruptor.Resealed(bytes)));
    }

    [Fact]
    public void Reading_with_a_forged_bit_never_throws_another_exception() => Assert.All(
        Corruptor.EachBitFlipped(WholeEntry),
        bytes => Corruptor.ReadsOrIsRejected(bytes.Length, () => EntryReader.Read(Corruptor.Resealed(bytes))));

    [Fact]
    public void An_unknown_tag_is_reported()
    {
        var bytes = ProposedEntry.Of(new NewTerm()).Write();
        bytes[EntryLayout.HeaderBytes] = 100;
        var fault = Assert.Throws<FormatException>(() => EntryReader.Read(Corruptor.Resealed(bytes)));
        MessageAssert.Mentions(fault.Message, "command tag|100");
    }

    [Fact]
    public void An_unknown_version_is_reported_first()
    {
        var bytes = ProposedEntry.Of(new NewTerm()).Write();
        bytes[EntryLayout.VersionAt] = 9;
        var fault = Assert.Throws<FormatException>(() => EntryReader.Read(bytes));
        Assert.Contains("version 9", fault.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ffffffffffffffffff01", "")]
    [InlineData("ffffffffffffffffff02", "64")]
    [InlineData("ffffffffffffffffffffff", "64")]
    [InlineData("8000", "")]
    [InlineData("05", "")]
    [InlineData("80", "1|0")]
    [InlineData("02c328", "UTF-8")]
    public void An_invalid_length_is_rejected_with_a_reason(string hex, string data)
    {
        var fault = Assert.Throws<FormatException>(() =>
        {
            var input = new ByteReader(Convert.FromHexString(hex), "Text");
            input.ReadString("word");
        });
        Golden.Check(fault.Message, data);
    }

    [Fact]
    public void A_snapshot_with_any_bit_flipped_is_rejected() => Assert.All(
        Corruptor.EachBitFlipped(SnapshotSamples.Write()),
        bytes => Assert.Throws<InvalidDataException>(() => SnapshotSamples.Read(bytes)));

    [Fact]
    public void A_snapshot_truncated_anywhere_is_rejected() => Assert.All(
        Corruptor.EachPrefix(SnapshotSamples.Write()),
        bytes => Assert.Throws<InvalidDataException>(() => SnapshotSamples.Read(bytes)));

    [Fact]
    public void A_flipped_bit_in_a_snapshot_is_reported_with_its_section()
    {
        var bytes = SnapshotSamples.Write();
        bytes[^22] ^= 1;
        var fault = Assert.Throws<InvalidDataException>(() => SnapshotSamples.Read(bytes));
        MessageAssert.Mentions(fault.Message, "'wheel'|checksum");
    }

    [Fact]
    public void A_snapshot_with_trailing_bytes_is_rejected() =>
        Assert.Throws<InvalidDataException>(() => SnapshotSamples.Read([.. SnapshotSamples.Write(), 0]));

    [Fact]
    public void A_snapshot_that_lacks_a_whole_section_is_rejected()
    {
        var whole = SnapshotSamples.Write();
        const int FirstSectionBytes = 4 + 8 + 3 + 8;
        Assert.Throws<InvalidDataException>(
            () => SnapshotSamples.Read([.. whole[..16], .. whole[(16 + FirstSectionBytes)..]]));
    }

    [Fact]
    public void A_corrupt_block_length_causes_no_large_allocation()
    {
        var bytes = SnapshotSamples.Write();
        bytes[16 + 4 + 3] = 0x70; // About 1.9 GB.
        Corruptor.ReadsOrIsRejected(
            bytes.Length + (SnapshotLayout.MaxBlockBytes / 16), () => SnapshotSamples.Read(bytes));
    }
}
