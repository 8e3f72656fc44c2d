using System.Buffers.Binary;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Tests.Format;
using Sched.Wire.Format;

namespace Sched.Tests.Fuzz;

/// <summary>
/// Fuzzes snapshot loading into the engine with the raw input, and again with corrected checksums. Loading must either
/// succeed or throw InvalidDataException.
/// </summary>
internal static class SnapshotTarget
{
    public static FuzzTarget Target { get; } = new("snapshot", Read,
    [
        ("engine", OfEngine()),
    ]);

    private static SectionKind[] Kinds { get; } =
    [
        new(0x1000, "host", 1),
        .. Enum.GetValues<EngineSection>()
            .Select(each => new SectionKind((ushort)each, each.ToString(), SectionVersions.GetNewest(each))),
    ];

    public static bool Read(ReadOnlySpan<byte> input)
    {
        var bytes = input.ToArray();
        using var host = new EngineHost(new Model.InMemoryJobStore());
        var isTaken = IsTaken(() => host.RestoreSnapshot(new MemoryStream(bytes)));
        return isTaken | IsTaken(() => SnapshotSamples.Read(Resealed(bytes), Kinds));
    }

    private static bool IsTaken(Action read)
    {
        try
        {
            read();
            return true;
        }
        catch (InvalidDataException)
        {
            return false;
        }
    }

    private static byte[] Resealed(byte[] bytes)
    {
        var crc = Crc32C.Of(bytes.AsSpan(0, Math.Min(bytes.Length, SnapshotLayout.HeaderBytes)));
        var at = SnapshotLayout.HeaderBytes;
        var isInSection = false;
        while (at + SnapshotLayout.BlockHeadBytes <= bytes.Length)
        {
            if (!isInSection)
            {
                crc = Crc32C.Append(crc, bytes.AsSpan(at, SnapshotLayout.SectionHeadBytes));
                at += SnapshotLayout.SectionHeadBytes;
                isInSection = true;
                continue;
            }

            var block = bytes.AsSpan(at);
            var length = BinaryPrimitives.ReadUInt32LittleEndian(block);
            if (length > block.Length - SnapshotLayout.BlockHeadBytes)
            {
                break;
            }

            crc = Crc32C.Append(crc, block[..SnapshotLayout.BlockCrcAt]);
            crc = Crc32C.Append(crc, block.Slice(SnapshotLayout.BlockHeadBytes, (int)length));
            BinaryPrimitives.WriteUInt32LittleEndian(block[SnapshotLayout.BlockCrcAt..], crc);
            at += SnapshotLayout.BlockHeadBytes + (int)length;
            isInSection = length > 0;
        }

        return bytes;
    }

    private static byte[] OfEngine()
    {
        using var fuzzed = new FuzzedEngine();
        fuzzed.Apply(new OpenSession(new SessionId(1, 2), JobEngine.DefaultNamespace, ["mail"], 15_000, "w"));
        fuzzed.Apply(new GrantLeases(1, 2, 2, 1 << 20));
        using var output = new MemoryStream();
        fuzzed.Host.WriteSnapshot(output);
        return output.ToArray();
    }
}
