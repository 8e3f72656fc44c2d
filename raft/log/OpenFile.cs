using System.Globalization;

namespace Sched.Raft;

/// <summary>An open log file.</summary>
/// <param name="Start">The position of its first record.</param>
/// <param name="File">The underlying file.</param>
/// <param name="WritableUntil">Records may be written up to this position; 0 when the file is only read.</param>
internal sealed record OpenFile(long Start, ILogFile File, long WritableUntil = 0)
{
    public string Name => NameOf(Start);

    /// <summary>The path in the data directory, for messages.</summary>
    public string Path => $"wal/{Name}.log";

    public static string NameOf(long start) => start.ToString("x16", CultureInfo.InvariantCulture);

    public static long StartOf(string name) =>
        long.TryParse(name, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var start)
            ? start
            : throw new InvalidDataException($"'{name}' is not a log file. Move it out of the log's directory.");
}
