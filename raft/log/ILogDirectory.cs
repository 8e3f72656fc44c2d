namespace Sched.Raft;

/// <summary>The directory of log files. Abstracted so that tests can simulate the loss of unflushed data.</summary>
internal interface ILogDirectory : IDisposable
{
    /// <summary>The names of all log files, in any order.</summary>
    IReadOnlyList<string> FileNames { get; }

    /// <summary>Opens a file for reading.</summary>
    ILogFile OpenFile(string name);

    /// <summary>
    /// Creates a zero-filled file, replacing any file of the same name. The directory entry is durable when the call
    /// returns.
    /// </summary>
    ILogFile CreateFile(string name, int bytes);

    /// <summary>Deletes a file. The deletion is durable when the call returns.</summary>
    void DeleteFile(string name);
}

internal interface ILogFile : IDisposable
{
    long Length { get; }

    /// <summary>Reads up to the end of the file. Returns the number of bytes.</summary>
    int Read(Span<byte> target, long offset);

    void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long offset);

    /// <summary>Returns when everything that was written is on the disk.</summary>
    void Flush();
}
