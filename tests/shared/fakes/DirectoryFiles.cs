using System.Runtime.CompilerServices;
using Sched.Raft;

namespace Sched.Tests.Fakes;

/// <summary>
/// Reads another node's checkpoint files directly from disk. The node's address is taken to be the path of its data
/// directory.
/// </summary>
public sealed class DirectoryFiles : ICheckpointSource
{
    /// <summary>Chunk size in bytes.</summary>
    public int PieceBytes { get; set; } = 64 << 10;

    /// <summary>Called before each chunk, with the number of chunks read so far.</summary>
    public Action<int> Reading { get; set; } = static _ => { };

    /// <summary>The requested files, in order.</summary>
    public List<string> Asked { get; } = [];

    /// <summary>Number of chunks read so far.</summary>
    public int Pieces { get; private set; }

    public async IAsyncEnumerable<ReadOnlyMemory<byte>> DownloadFileAsync(
        string address,
        long checkpointIndex,
        string path,
        long offset,
        long length,
        [EnumeratorCancellation] CancellationToken token)
    {
        Asked.Add(path);
        using var file = File.OpenHandle(Path.Combine(address, path));
        for (var position = offset; position < length;)
        {
            Reading(Pieces++);
            var piece = new byte[Math.Min(PieceBytes, length - position)];
            position += await RandomAccess.ReadAsync(file, piece, position, token);
            yield return piece;
        }
    }
}
