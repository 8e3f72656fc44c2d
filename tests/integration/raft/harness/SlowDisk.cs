using Sched.Raft;

namespace Sched.Tests.Integration.Raft;

/// <summary>Simulates a log disk with slow or hanging flushes.</summary>
internal sealed class SlowDisk : IDisposable
{
    private readonly ManualResetEventSlim _isWorking = new(initialState: true);
    private readonly ManualResetEventSlim _never = new();

    public SlowDisk() => Hooks.CreateLogDirectory = path => new Directory(new LogDirectory(path), this);

    /// <summary>Pass these hooks in the node's options.</summary>
    public LogTestHooks Hooks { get; init; } = new();

    /// <summary>Duration of each flush.</summary>
    public TimeSpan Pause { get; set; }

    /// <summary>Blocks all flushes until the returned object is disposed.</summary>
    public IDisposable Hang()
    {
        _isWorking.Reset();
        return new Hanging(_isWorking);
    }

    public void Dispose()
    {
        _isWorking.Dispose();
        _never.Dispose();
    }

    private void Wait()
    {
        _isWorking.Wait();
        _never.Wait(Pause);
    }

    private sealed class Hanging(ManualResetEventSlim isWorking) : IDisposable
    {
        public void Dispose() => isWorking.Set();
    }

    private sealed class Directory(LogDirectory directory, SlowDisk disk) : ILogDirectory
    {
        public IReadOnlyList<string> FileNames => directory.FileNames;

        public ILogFile OpenFile(string name) => new LogFile(directory.OpenFile(name), disk);

        public ILogFile CreateFile(string name, int bytes) => new LogFile(directory.CreateFile(name, bytes), disk);

        public void DeleteFile(string name) => directory.DeleteFile(name);

        public void Dispose() => directory.Dispose();
    }

    private sealed class LogFile(ILogFile file, SlowDisk disk) : ILogFile
    {
        public long Length => file.Length;

        public int Read(Span<byte> target, long offset) => file.Read(target, offset);

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long offset) => file.Write(buffers, offset);

        public void Flush()
        {
            disk.Wait();
            file.Flush();
        }

        public void Dispose() => file.Dispose();
    }
}
