namespace Sched.JepsenStyle.Durability;

/// <summary>Takes the free space of a file system, like another program that shares a node's disk.</summary>
/// <param name="directory">A directory on the file system.</param>
internal sealed class DiskFiller(string directory) : IAsyncDisposable
{
    private const int BlockBytes = 4_096;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    private readonly string _files = Directory.CreateDirectory(Path.Combine(directory, "filler")).FullName;
    private readonly DriveInfo _drive = new(directory);
    private readonly CancellationTokenSource _stopping = new();
    private Task? _refilling;
    private int _count;

    /// <summary>Takes all but this much of the free space.</summary>
    public void Leave(int megabytes) => TryTake(_drive.AvailableFreeSpace - ((long)megabytes << 20));

    /// <summary>
    /// Takes every free byte, including the blocks that are reserved for root, and keeps taking what the node frees.
    /// </summary>
    public void Exhaust()
    {
        if (_refilling is null)
        {
            TakeAll();
            _refilling = Task.Run(RefillAsync);
        }
    }

    /// <summary>Whether writing a single byte to a new file fails.</summary>
    public bool IsFull()
    {
        try
        {
            File.WriteAllBytes(NewPath(), [1]);
            return false;
        }
        catch (IOException)
        {
            return true;
        }
    }

    /// <summary>Frees the space.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await (_refilling ?? Task.CompletedTask);
        _stopping.Dispose();
        Directory.Delete(_files, recursive: true);
    }

    private async Task RefillAsync()
    {
        while (!_stopping.IsCancellationRequested)
        {
            await Task.Delay(Interval);
            TakeAll();
        }
    }

    // The reported free space includes blocks that nobody can allocate, so only a failure shows that none is left.
    private void TakeAll()
    {
        while (TryTake(1))
        {
            for (var bytes = _drive.TotalFreeSpace; bytes >= BlockBytes; bytes /= 2)
            {
                TryTake(bytes);
            }
        }
    }

    // Allocates the blocks without writing them.
    private bool TryTake(long bytes)
    {
        try
        {
            File.OpenHandle(NewPath(), FileMode.CreateNew, FileAccess.Write, preallocationSize: Math.Max(0, bytes))
                .Dispose();
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private string NewPath() => Path.Combine(_files, $"{Interlocked.Increment(ref _count)}");
}
