using Sched.Tests.Format;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Fuzz;

/// <summary>
/// Fuzzes the log entry decoder with the raw input, and again with a corrected length and checksum. Decoding must
/// either round-trip to the same bytes or throw FormatException.
/// </summary>
internal static class EntryTarget
{
    public static FuzzTarget Target { get; } = new("entry", Read,
    [
        ("all-commands", ProposedEntry.Of(Samples.Commands).Write()),
        ("extended-commands", ProposedEntry.Of(Samples.ExtendedCommands).Write()),
        ("two-callers", Samples.Entry.Write()),
        ("empty", new ProposedEntry(1, 0, 1, []).Write()),
    ]);

    public static bool Read(ReadOnlySpan<byte> input)
    {
        var bytes = input.ToArray();
        var isTaken = IsTaken(bytes);
        return isTaken | (bytes.Length >= EntryLayout.MinBytes && IsTaken(Corruptor.Resealed(bytes)));
    }

    private static bool IsTaken(byte[] bytes)
    {
        Entry entry;
        try
        {
            entry = EntryReader.Read(bytes);
        }
        catch (FormatException)
        {
            return false;
        }

        // The writer stores each caller name only once, so an input with duplicate or empty names cannot round-trip
        // exactly. Compare with its normalized form instead.
        var written = Write(entry);
        if (entry.Callers.Contains("") || entry.Callers.Distinct(StringComparer.Ordinal).Count()
            < entry.Callers.Distinct(ReferenceEqualityComparer.Instance).Count())
        {
            bytes = Write(EntryReader.Read(written));
        }

        Assert.Equal(Convert.ToHexString(bytes), Convert.ToHexString(written));
        return true;
    }

    private static byte[] Write(Entry entry)
    {
        var writer = new EntryWriter();
        writer.Begin(entry.Term, entry.ClockMs, entry.Level, entry.Rewinds);
        for (var i = 0; i < entry.Commands.Length; i++)
        {
            Assert.True(writer.TryAdd(entry.ProposalIds[i], entry.Callers[i], entry.Commands[i]));
        }

        return writer.Finish().ToArray();
    }
}
