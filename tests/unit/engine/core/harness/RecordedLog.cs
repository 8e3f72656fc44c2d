using System.Buffers;
using System.IO.Compression;
using System.Security.Cryptography;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Tests.Model;
using Sched.Wire.Format;
using Xunit;
using ReadEntry = Sched.Wire.Format.Entry;

namespace Sched.Tests.Engine;

/// <summary>
/// Random command sequences recorded by a released version. Each log entry is stored with the resulting state digest.
/// </summary>
internal static class RecordedLog
{
    private const int MinCommands = 10_000;

    // The maximum size of one recorded command sequence. Larger ones are left out, because the file is checked into the
    // repository.
    private const int MaxListBytes = 400_000;

    public static void Write(string path)
    {
        using var output = new BinaryWriter(
            new BrotliStream(new FileStream(path, FileMode.CreateNew), CompressionLevel.SmallestSize));
        for (var (seed, left) = (0, MinCommands); left > 0; seed++)
        {
            var list = RandomList.Run(seed);
            var lines = list.Select(Encode).OfType<byte[]>().ToArray();
            if (lines.Length < list.Count || lines.Sum(static line => line.Length) > MaxListBytes)
            {
                continue;
            }

            left -= list.Sum(static entry => entry.Commands.Length);
            using var host = new EngineHost(new InMemoryJobStore());
            output.Write(lines.Length);
            for (var i = 0; i < lines.Length; i++)
            {
                Apply(host, i + 1, lines[i]);
                output.Write(lines[i].Length);
                output.Write(lines[i]);
                output.Write(DigestOf(host));
            }
        }

        output.Write(0);
    }

    public static IEnumerable<(byte[] Bytes, ulong Digest)[]> Read(string path)
    {
        using var input = new BinaryReader(new BrotliStream(File.OpenRead(path), CompressionMode.Decompress));
        while (input.ReadInt32() is > 0 and var count)
        {
            var list = new (byte[], ulong)[count];
            for (var i = 0; i < count; i++)
            {
                list[i] = (input.ReadBytes(input.ReadInt32()), input.ReadUInt64());
            }

            yield return list;
        }
    }

    /// <summary>Replays the log and reports the first entry whose state differs, with its commands.</summary>
    public static void Replay(string path)
    {
        var commands = 0;
        foreach (var list in Read(path))
        {
            using var host = CreateHost(path);
            for (var i = 0; i < list.Length; i++)
            {
                var entry = Apply(host, i + 1, list[i].Bytes);
                Assert.True(
                    DigestOf(host) == list[i].Digest,
                    $"These commands have another result than in the release, after {commands} others. Such a change "
                    + $"needs a level: {string.Join("; ", entry.Commands.Select(CommandText.Of))}");
                commands += entry.Commands.Length;
            }
        }

        Assert.InRange(commands, MinCommands, int.MaxValue);
    }

    /// <summary>Returns the hash of a snapshot taken halfway through each recorded command sequence.</summary>
    public static string[] HashSnapshots(string path) => [.. Read(path).Select(list =>
    {
        using var host = CreateHost(path);
        for (var i = 0; i < list.Length / 2; i++)
        {
            Apply(host, i + 1, list[i].Bytes);
        }

        using var snapshot = new MemoryStream();
        host.WriteSnapshot(snapshot);
        return Convert.ToHexStringLower(SHA256.HashData(snapshot.ToArray()));
    })];

    /// <summary>Like <see cref="ReplayWithUpgrade"/>, but the latest level must change a result.</summary>
    public static void RaiseLevel(string path) =>
        Assert.True(ReplayWithUpgrade(path) > 0, "No list meets a rule of the new level.");

    /// <summary>
    /// Replays each recorded command sequence on two engines and raises the feature level halfway through. One engine
    /// restarts repeatedly, and the two must stay identical.
    /// </summary>
    /// <returns>The number of sequences whose final digest differs from the recorded digest.</returns>
    public static int ReplayWithUpgrade(string path)
    {
        var changed = 0;
        foreach (var list in Read(path))
        {
            using var steady = CreateHost(path);
            using var restarted = CreateHost(path);
            for (var i = 0; i < list.Length; i++)
            {
                var bytes = i < list.Length / 2
                    ? list[i].Bytes
                    : WithLevel(list[i].Bytes, FeatureLevels.MaxSupported, steady.IsLevel2Rc1);
                Apply(steady, i + 1, bytes);
                Apply(restarted, i + 1, bytes);
                Assert.Equal(DigestOf(steady), DigestOf(restarted));
                if (i % 16 == 0)
                {
                    using var snapshot = new MemoryStream();
                    restarted.WriteSnapshot(snapshot);
                    snapshot.Position = 0;
                    restarted.RestoreSnapshot(snapshot);
                }
            }

            Assert.Equal(FeatureLevels.MaxSupported, steady.Read(static engine => engine.FeatureLevel));
            changed += DigestOf(steady) == list[^1].Digest ? 0 : 1;
        }

        return changed;
    }

    /// <summary>Writes a checkpoint at the latest feature level.</summary>
    public static void Checkpoint(string path)
    {
        using var host = new EngineHost(new InMemoryJobStore());
        var list = Read(FeatureLevelTests.Newest).First();
        Apply(host, 1, list[0].Bytes);
        Apply(host, 2, WithLevel(list[1].Bytes, FeatureLevels.MaxSupported));
        using var output = File.Create(path);
        host.WriteSnapshot(output);
    }

    public static ReadEntry Apply(EngineHost host, long index, byte[] bytes)
    {
        var entry = EntryReader.Read(bytes, host.IsLevel2Rc1);
        host.Apply(index, entry.Term, new ReadOnlySequence<byte>(bytes), null);
        return entry;
    }

    public static byte[] WithLevel(byte[] bytes, int level, bool isLevel2Rc1 = false)
    {
        var entry = EntryReader.Read(bytes, isLevel2Rc1);
        var writer = new EntryWriter();
        writer.Begin(entry.Term, entry.ClockMs, level, entry.Rewinds);
        for (var i = 0; i < entry.Commands.Length; i++)
        {
            Assert.True(writer.TryAdd(entry.ProposalIds[i], entry.Callers[i], entry.Commands[i]));
        }

        return writer.Finish().ToArray();
    }

    private static EngineHost CreateHost(string path) =>
        new(new InMemoryJobStore()) { IsLevel2Rc1 = Path.GetFileName(path).Contains("rc.1", StringComparison.Ordinal) };

    private static ulong DigestOf(EngineHost host) => host.Read(static engine => engine.Digest);

    // Returns null if the entry is too large for a leader to write.
    private static byte[]? Encode(Entry entry)
    {
        var writer = new EntryWriter();
        writer.Begin(
            entry.Header.Term, entry.Header.ClockMs, FeatureLevels.MaxSupported, entry.Header.ClockRewindCount);
        return entry.Commands.All(command => writer.TryAdd(1, "anna", command)) ? writer.Finish().ToArray() : null;
    }
}
