using System.Runtime.InteropServices;
using FASTER.core;

namespace Sched.Store;

/// <summary>A read requested by FASTER.</summary>
internal readonly record struct FileRead(
    ulong From, IntPtr To, uint Count, DeviceIOCompletionCallback Done, object Context);

/// <summary>
/// Coalesces small reads, exploiting the fact that jobs submitted together are adjacent in the file and are leased
/// together. The second read within the same 64 KB block loads the whole block, and later reads in that block are
/// served from memory. Isolated reads go directly to the file.
/// </summary>
/// <param name="readFile">Performs the underlying file read.</param>
internal sealed class ReadAhead(Action<FileRead> readFile)
{
    private const int BlockBytes = 64 * 1024;
    private const int BlocksMax = 32;

    private readonly Block[] _blocks = [.. Enumerable.Range(0, BlocksMax).Select(_ => new Block(readFile))];

    public void Read(in FileRead read)
    {
        var number = (long)(read.From / BlockBytes);
        if (EndOf(in read) > BlockBytes)
        {
            readFile(read);
        }
        else
        {
            _blocks[number % BlocksMax].Read(number, in read);
        }
    }

    /// <summary>Invalidates the cached blocks in a range. Call this after a write, before notifying FASTER.</summary>
    public void Invalidate(ulong from, uint count)
    {
        foreach (var block in _blocks)
        {
            block.Invalidate((long)(from / BlockBytes), (long)((from + count) / BlockBytes));
        }
    }

    private static uint EndOf(in FileRead read) => (uint)(read.From % BlockBytes) + read.Count;

    private sealed class Block(Action<FileRead> readFile)
    {
        private readonly Lock _blockLock = new();
        private byte[] _bytes = [];
        private long _number = -1;

        // The number of buffered bytes; 0 until a second read loads the block.
        private uint _count;

        // Reads waiting for the block to load; null if it is not loading.
        private List<FileRead>? _waiting;

        // The block was written to during the read, so the result may be stale.
        private bool _isOutdated;

        public void Read(long number, in FileRead read)
        {
            bool isCached, isSecond;
            lock (_blockLock)
            {
                if (_number == number && _waiting is not null && !_isOutdated)
                {
                    _waiting.Add(read);
                    return;
                }

                isCached = _number == number && TryCopy(in read);
                isSecond = _number == number && _count == 0 && _waiting is null;
                if (isSecond)
                {
                    _waiting = [read];
                }
                else if (!isCached && _waiting is null)
                {
                    (_number, _count) = (number, 0);
                }
            }

            if (isSecond)
            {
                Fill();
            }
            else if (isCached)
            {
                read.Done(0, read.Count, read.Context);
            }
            else
            {
                readFile(read);
            }
        }

        public void Invalidate(long first, long last)
        {
            lock (_blockLock)
            {
                if (_number >= first && _number <= last)
                {
                    _count = 0;
                    _isOutdated = _waiting is not null;
                }
            }
        }

        private void Fill()
        {
            _bytes = _bytes.Length > 0 ? _bytes : GC.AllocateUninitializedArray<byte>(BlockBytes, pinned: true);
            readFile(new FileRead(
                (ulong)_number * BlockBytes, Marshal.UnsafeAddrOfPinnedArrayElement(_bytes, 0), BlockBytes,
                (error, count, _) => Complete(error == 0 ? count : 0), this));
        }

        // Completes the reads that were waiting for the block to load. They may use the loaded bytes even if a write
        // has since invalidated the block, because they began before that write.
        private void Complete(uint count)
        {
            var waiting = _waiting!;
            bool[] isCached;
            lock (_blockLock)
            {
                _count = count;
                isCached = [.. waiting.Select(read => TryCopy(in read))];
                _count = _isOutdated ? 0 : count;
                _isOutdated = false;
                _waiting = null;
            }

            for (var i = 0; i < isCached.Length; i++)
            {
                if (isCached[i])
                {
                    waiting[i].Done(0, waiting[i].Count, waiting[i].Context);
                }
                else
                {
                    readFile(waiting[i]);
                }
            }
        }

        private bool TryCopy(in FileRead read)
        {
            if (EndOf(in read) > _count)
            {
                return false;
            }

            Marshal.Copy(_bytes, (int)(read.From % BlockBytes), read.To, (int)read.Count);
            return true;
        }
    }
}
