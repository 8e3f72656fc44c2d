using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Sched.Engine.Applier;
using Sched.Store.Disk;
using Sched.V1;

namespace Sched.Server.Output;

/// <summary>
/// This node's copy of job output: one directory per day, one file per lease. Output must never block an ack, so a full
/// or failed disk only loses output.
/// </summary>
/// <param name="directory">The root output directory.</param>
/// <param name="isDiskLow">While this is true, nothing is written.</param>
/// <param name="time">Provides the current date.</param>
/// <param name="logger">Receives disk errors.</param>
internal sealed partial class OutputStore(
    string directory, Func<bool> isDiskLow, TimeProvider time, ILogger logger)
{
    // Bounds the requests queued behind a hung disk.
    private const int MaxQueuedDiskRequests = 256;

    // Serializes disk access, so that a hung disk blocks only one thread.
    private readonly SerialScheduler _diskScheduler = new(usesThreadPool: true);
    private readonly OutputDirectories _dayDirectories = new(directory);
    private int _queuedDiskRequestCount;
    private string? _lastLoggedError;

    public OutputDirectories DayDirectories => _dayDirectories;

    /// <summary>Appends pieces. Returns, for each piece, how many bytes of its output this node has accepted.</summary>
    public Task<long[]> AppendAsync(IReadOnlyList<OutputPiece> pieces) => RunDiskOperationAsync(
        () => isDiskLow() ? GetLengthsAsIfStored(pieces) : [.. pieces.Select(Append)],
        () => GetLengthsAsIfStored(pieces));

    /// <summary>Reads retained output at or after an offset; empty if there is no more.</summary>
    public Task<OutputPiece> ReadAsync(long fencingToken, long offset) => RunDiskOperationAsync(
        () => Read(fencingToken, offset), () => new OutputPiece { Offset = offset });

    /// <summary>
    /// Returns the output lengths as if the pieces had been stored, so that the sender does not retry output that had
    /// to be dropped.
    /// </summary>
    public static long[] GetLengthsAsIfStored(IReadOnlyList<OutputPiece> pieces) =>
        [.. pieces.Select(static piece => piece.Offset + piece.Data.Length)];

    private async Task<T> RunDiskOperationAsync<T>(Func<T> operation, Func<T> fallback)
    {
        if (Interlocked.Increment(ref _queuedDiskRequestCount) > MaxQueuedDiskRequests)
        {
            Interlocked.Decrement(ref _queuedDiskRequestCount);
            return fallback();
        }

        try
        {
            return await _diskScheduler.Factory.StartNew(operation);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (_lastLoggedError != e.Message)
            {
                _lastLoggedError = e.Message;
                Log.Failed(logger, directory, e.Message);
            }

            return fallback();
        }
        finally
        {
            Interlocked.Decrement(ref _queuedDiskRequestCount);
        }
    }

    [SuppressMessage("ApiDesign", "RS0030", Justification = "A ring buffer, whose header is written last.")]
    private long Append(OutputPiece piece)
    {
        var name = GetFileName(piece.FencingToken);
        var day = _dayDirectories.FindDayContaining(name) ?? _dayDirectories.GetOrCreateDay(time.GetUtcNow());
        using var file = File.OpenHandle(
            day.GetFilePath(name), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        var before = RandomAccess.GetLength(file);
        var length = OutputFile.Append(file, piece);
        var after = RandomAccess.GetLength(file);
        day.RecordFileResize(before, after);
        if (after == 0)
        {
            // An empty file uses an inode, but none of the output budget.
            File.Delete(day.GetFilePath(name));
        }

        return length;
    }

    private OutputPiece Read(long fencingToken, long offset)
    {
        var name = GetFileName(fencingToken);
        if (_dayDirectories.FindDayContaining(name) is not { } day)
        {
            return new OutputPiece { FencingToken = fencingToken, Offset = offset };
        }

        using var file = CheckedFile.OpenRead(day.GetFilePath(name));
        var piece = OutputFile.Read(file, offset);
        piece.FencingToken = fencingToken;
        return piece;
    }

    private static string GetFileName(long fencingToken) => fencingToken.ToString(CultureInfo.InvariantCulture);

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning,
            "Cannot store job output in '{Folder}': {Why} The jobs themselves are not affected.")]
        public static partial void Failed(ILogger logger, string folder, string why);
    }
}
