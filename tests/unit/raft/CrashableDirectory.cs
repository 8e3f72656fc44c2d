using Sched.Raft;

namespace Sched.Tests.Raft;

/// <summary>
/// An in-memory log directory that simulates power failures. Each unflushed sector randomly survives or is lost.
/// </summary>
internal sealed class CrashableDirectory : ILogDirectory
{
    private const int SectorBytes = 512;

    private readonly Dictionary<string, Content> _files = [];

    public IReadOnlyList<string> FileNames => [.. _files.Keys];

    /// <summary>Number of operations until the simulated power failure, or null for none.</summary>
    public int? StepsLeft { get; set; }

    public ILogFile OpenFile(string name) => new OpenedFile(this, _files[name]);

    public ILogFile CreateFile(string name, int bytes)
    {
        Step();
        _files[name] = new Content(bytes);
        return OpenFile(name);
    }

    public void DeleteFile(string name)
    {
        Step();
        _files.Remove(name);
    }

    /// <summary>Simulates a power failure: loses a random part of everything that was not flushed.</summary>
    public void LosePower(Random random)
    {
        foreach (var file in _files.Values)
        {
            file.LosePower(random);
        }
    }

    /// <summary>Flips a random bit on disk.</summary>
    public void Flip(Random random)
    {
        var file = _files.Values.ElementAt(random.Next(_files.Count));
        file.Disk[random.Next(file.Disk.Length)] ^= (byte)(1 << random.Next(8));
        file.Disk.CopyTo(file.Written, 0);
    }

    public void Dispose()
    {
    }

    /// <summary>Counts one operation, which may trigger the power failure.</summary>
    public void Step()
    {
        if (StepsLeft is { } left)
        {
            StepsLeft = Math.Max(left - 1, 0);
            if (left == 0)
            {
                throw new PowerFailedException();
            }
        }
    }

    private sealed class Content(int bytes)
    {
        public byte[] Disk { get; } = new byte[bytes];

        public byte[] Written { get; } = new byte[bytes];

        public void LosePower(Random random)
        {
            for (var at = 0; at < bytes; at += SectorBytes)
            {
                var length = Math.Min(SectorBytes, bytes - at);
                var (from, to) = random.Next(2) == 0 ? (Written, Disk) : (Disk, Written);
                from.AsSpan(at, length).CopyTo(to.AsSpan(at));
            }
        }
    }

    private sealed class OpenedFile(CrashableDirectory directory, Content content) : ILogFile
    {
        public long Length => content.Written.Length;

        public int Read(Span<byte> target, long offset)
        {
            var rest = content.Written.AsSpan((int)offset);
            var length = Math.Min(rest.Length, target.Length);
            rest[..length].CopyTo(target);
            return length;
        }

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long offset)
        {
            foreach (var buffer in buffers)
            {
                directory.Step();
                buffer.Span.CopyTo(content.Written.AsSpan((int)offset));
                offset += buffer.Length;
            }
        }

        public void Flush()
        {
            directory.Step();
            content.Written.CopyTo(content.Disk, 0);
        }

        public void Dispose()
        {
        }
    }
}

internal sealed class PowerFailedException : IOException
{
    public PowerFailedException()
    {
    }

    public PowerFailedException(string message)
        : base(message)
    {
    }

    public PowerFailedException(string message, Exception inner)
        : base(message, inner)
    {
    }
}
