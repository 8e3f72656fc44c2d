using Microsoft.Win32.SafeHandles;
using Sched.Store.Disk;

namespace Sched.Server.Peers;

/// <summary>Streams file ranges in chunks, rate-limited because the Raft log is on the same disk.</summary>
internal sealed class FileStreamer(long bytesPerSecond)
{
    private const int ChunkBytes = 256 << 10;

    private readonly IoThrottle _throttle = new(bytesPerSecond);

    /// <summary>Returns false if the file was truncated in the meantime.</summary>
    public async Task<bool> SendAsync(
        SafeFileHandle file, long offset, long length, Func<ReadOnlyMemory<byte>, Task> send, CancellationToken token)
    {
        for (var position = offset; position < length;)
        {
            var bytes = new byte[Math.Min(ChunkBytes, length - position)];
            var read = await RandomAccess.ReadAsync(file, bytes, position, token);
            if (read == 0)
            {
                return false;
            }

            await send(bytes.AsMemory(0, read));
            position += read;
            _throttle.AddBytes(read);
            await Task.Delay(_throttle.RequiredDelay, token);
        }

        return true;
    }
}
