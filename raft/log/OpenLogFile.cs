using System.Globalization;

namespace Sched.Raft;

/// <summary>An open log file.</summary>
/// <param name="StartPosition">The position of its first record.</param>
/// <param name="File">The underlying file.</param>
/// <param name="WritableEndPosition">Records may be written up to this position; 0 when the file is only read.</param>
internal sealed record OpenLogFile(long StartPosition, ILogFile File, long WritableEndPosition = 0)
{
    public string Name => FormatName(StartPosition);

    /// <summary>The path in the data directory, for messages.</summary>
    public string RelativePath => $"wal/{Name}.log";

    public static string FormatName(long start) => start.ToString("x16", CultureInfo.InvariantCulture);

    public static long ParseStartPosition(string name) =>
        long.TryParse(name, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var start)
            ? start
            : throw new InvalidDataException($"'{name}' is not a log file. Move it out of the log's directory.");
}
