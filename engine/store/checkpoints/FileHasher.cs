using System.IO.Hashing;
using Sched.Engine;
using Sched.Store.Disk;

namespace Sched.Store;

/// <summary>
/// Hashes the store's files for checkpoints. A hash that is simply read from the disk would certify whatever is there,
/// so every byte is first compared with an older hash: that of an earlier checkpoint, or that of the write, which was
/// computed from memory. Thread-safe.
/// </summary>
/// <param name="directory">The store's directory.</param>
/// <param name="opened">The files of the checkpoint from which the store was opened.</param>
internal sealed class FileHasher(string directory, IEnumerable<HashedFile> opened)
{
    // A large index does not stay in the page cache, and deliveries need the disk too.
    private const long LargeFileBytesPerSecond = 80L << 20;

    // Guards both collections. They hold only hashes of intact data, so a mismatch is found again each time.
    private readonly Lock _lock = new();
    private readonly Dictionary<string, HashedFile> _hashedByName =
        opened.ToDictionary(static file => file.Path, StringComparer.Ordinal);
    private readonly List<Write> _unhashedWrites = [];

    /// <summary>Remembers the hash of a completed write. These bytes of the file must never change again.</summary>
    public void RecordWrite(string path, long offset, ReadOnlySpan<byte> bytes)
    {
        var write = new Write(
            HashedFile.GetRelativePath(directory, path), offset, offset + bytes.Length, XxHash3.HashToUInt64(bytes));
        lock (_lock)
        {
            _unhashedWrites.Add(write);
        }
    }

    /// <summary>Hashes the log segments between two addresses.</summary>
    public IEnumerable<HashedFile> HashLogSegments(long begin, long end) => StoreDirectory.ListSegments(begin, end)
        .Select(segment => Hash(segment.Name, Math.Min(end - segment.Start, StoreFormat.SegmentBytes)));

    /// <summary>Hashes the files of one FASTER log or index checkpoint.</summary>
    public IEnumerable<HashedFile> HashTokenDirectory(string tokenDirectory) =>
        Directory.GetFiles(tokenDirectory).Order(StringComparer.Ordinal)
            .Select(path => Hash(HashedFile.GetRelativePath(directory, path), new FileInfo(path).Length));

    /// <summary>Compares a log segment with all its hashes, and checks its records.</summary>
    /// <exception cref="CorruptRecordException">The segment is corrupt or unreadable.</exception>
    public void VerifySegment(string name)
    {
        var (hashed, writes) = GetKnownHashes(name);
        try
        {
            if (hashed is not null)
            {
                CheckpointFileCheck.Run(hashed, directory);
            }

            if (!Array.TrueForAll(writes, IsOnDisk))
            {
                throw new CorruptRecordException(CheckpointFiles.DescribeCorruption(Path.Combine(directory, name)));
            }
        }
        catch (IOException e)
        {
            throw new CorruptRecordException(e.Message);
        }
    }

    /// <summary>Forgets the hashes of the files that have been deleted.</summary>
    public void ForgetDeletedFiles()
    {
        string[] names;
        lock (_lock)
        {
            names = [.. _hashedByName.Keys.Union(_unhashedWrites.Select(static write => write.Name))];
        }

        var deleted = names.Where(name => !File.Exists(Path.Combine(directory, name))).ToList();
        lock (_lock)
        {
            deleted.ForEach(name => _hashedByName.Remove(name));
            _unhashedWrites.RemoveAll(write => deleted.Contains(write.Name));
        }
    }

    // The true hash of a corrupt file is unknown, so it gets one that fails every verification.
    private HashedFile Hash(string name, long length)
    {
        var (hashed, writes) = GetKnownHashes(name);
        if (hashed?.Length == length)
        {
            return hashed;
        }

        var file = new HashedFile(name, length, ComputeHash(name, length, hashed, writes));
        if (!file.IsKnownCorrupt)
        {
            lock (_lock)
            {
                _hashedByName[name] = file;
                _unhashedWrites.RemoveAll(write => write.Name == name && write.End <= length);
            }
        }

        return file;
    }

    private ulong ComputeHash(string name, long length, HashedFile? hashed, Write[] writes)
    {
        var (path, hash, hashedBytes) = (Path.Combine(directory, name), new XxHash3(), hashed?.Length ?? 0);
        try
        {
            HashedFile.ReadBlocks(path, 0, hashedBytes, hash.Append);
            var isIntact = hashed is null || hash.GetCurrentHashAsUInt64() == hashed.Hash;

            // Compare a write after hashing its bytes, so that the new hash includes no change that this comparison
            // misses. Do it soon, while they are still in the page cache.
            var (position, throttle) = (hashedBytes, new IoThrottle(LargeFileBytesPerSecond));
            foreach (var write in writes.Where(write => write.Start < length).OrderBy(static write => write.End))
            {
                var end = Math.Max(position, Math.Min(write.End, length));
                HashedFile.ReadBlocks(path, position, end, hash.Append);
                throttle.AddBytes(length > StoreFormat.SegmentBytes ? end - position : 0);
                (position, isIntact) = (end, isIntact && IsOnDisk(write));
                Thread.Sleep(throttle.RequiredDelay);
            }

            HashedFile.ReadBlocks(path, position, length, hash.Append);
            return isIntact ? hash.GetCurrentHashAsUInt64() : HashedFile.KnownCorruptHash;
        }
        catch (IOException)
        {
            return HashedFile.KnownCorruptHash;
        }
    }

    private (HashedFile? Hashed, Write[] Writes) GetKnownHashes(string name)
    {
        lock (_lock)
        {
            return (_hashedByName.GetValueOrDefault(name), [.. _unhashedWrites.Where(write => write.Name == name)]);
        }
    }

    private bool IsOnDisk(Write write)
    {
        var hash = new XxHash3();
        HashedFile.ReadBlocks(Path.Combine(directory, write.Name), write.Start, write.End, hash.Append);
        return hash.GetCurrentHashAsUInt64() == write.Hash;
    }

    private readonly record struct Write(string Name, long Start, long End, ulong Hash);
}
