using System.Text;

namespace Sched.Raft;

/// <summary>
/// What a leader sends in place of a snapshot: the manifest of its previous checkpoint, and the address from which the
/// files can be downloaded. The Raft library could send the files itself, but the whole transfer would have to finish
/// within one heartbeat.
/// </summary>
internal sealed record CheckpointOffer(string DownloadAddress, CheckpointManifest Manifest)
{
    public static byte[] Encode(string address, ReadOnlySpan<byte> manifest)
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream, Encoding.UTF8);
        writer.Write(address);
        writer.Write(manifest);
        return stream.ToArray();
    }

    /// <exception cref="IOException">The bytes are corrupt.</exception>
    public static CheckpointOffer Decode(byte[] bytes)
    {
        using var stream = new MemoryStream(bytes);
        using var reader = new BinaryReader(stream, Encoding.UTF8);
        var address = reader.ReadString();
        var manifest = CheckpointManifest.Decode(bytes.AsSpan((int)stream.Position), "The offered manifest");
        return new CheckpointOffer(address, manifest);
    }
}
