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
    private const int WaitingMax = 256;

    // Serializes disk access, so that a hung disk blocks only one thread.
    private readonly SerialScheduler _disk = new(isPumpedByPool: true);
    private readonly OutputDays _days = new(directory);
    private int _waiting;
    private string? _lastError;

    public OutputDays Days => _days;

    /// <summary>Appends pieces. Returns, for each piece, how many bytes of its output this node has accepted.</summary>
    public Task<long[]> AppendAsync(IReadOnlyList<OutputPiece> pieces) => AskDiskAsync(
        () => isDiskLow() ? Lose(pieces) : [.. pieces.Select(Append)], () => Lose(pieces));

    /// <summary>Reads retained output at or after an offset; empty if there is no more.</summary>
    public Task<OutputPiece> ReadAsync(long token, long offset) => AskDiskAsync(
        () => Read(token, offset), () => new OutputPiece { Offset = offset });

    /// <summary>
    /// Returns the output lengths as if the pieces had been stored, so that the sender does not retry output that had
    /// to be dropped.
    /// </summary>
    public static long[] Lose(IReadOnlyList<OutputPiece> pieces) =>
        [.. pieces.Select(static piece => piece.Offset + piece.Data.Length)];

    private async Task<T> AskDiskAsync<T>(Func<T> ask, Func<T> instead)
    {
        if (Interlocked.Increment(ref _waiting) > WaitingMax)
        {
            Interlocked.Decrement(ref _waiting);
            return instead();
        }

        try
        {
            return await _disk.Factory.StartNew(ask);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (_lastError != e.Message)
            {
                _lastError = e.Message;
                Log.Failed(logger, directory, e.Message);
            }

            return instead();
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }

    [SuppressMessage("ApiDesign", "RS0030", Justification = "A ring buffer, whose header is written last.")]
    private long Append(OutputPiece piece)
    {
        var name = NameOf(piece.FencingToken);
        var day = _days.Find(name) ?? _days.Open(time.GetUtcNow());
        using var file = File.OpenHandle(
            day.PathOf(name), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        var before = RandomAccess.GetLength(file);
        var length = OutputFile.Append(file, piece);
        day.Grow(before, RandomAccess.GetLength(file));
        return length;
    }

    private OutputPiece Read(long token, long offset)
    {
        var name = NameOf(token);
        if (_days.Find(name) is not { } day)
        {
            return new OutputPiece { FencingToken = token, Offset = offset };
        }

        using var file = CheckedFile.OpenRead(day.PathOf(name));
        var piece = OutputFile.Read(file, offset);
        piece.FencingToken = token;
        return piece;
    }

    private static string NameOf(long token) => token.ToString(CultureInfo.InvariantCulture);

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning,
            "Cannot store job output in '{Folder}': {Why} The jobs themselves are not affected.")]
        public static partial void Failed(ILogger logger, string folder, string why);
    }
}
