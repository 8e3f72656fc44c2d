namespace Sched.Server.Output;

/// <summary>The directory for job output that started on a given day.</summary>
/// <param name="path">The directory.</param>
/// <param name="date">The day, in UTC.</param>
internal sealed class DailyOutputDirectory(string path, DateTime date)
{
    // The allocation unit of most file systems.
    private const long FileSystemBlockBytes = 4_096;

    private long _usedBytes;
    private bool _isSizeMeasured;

    public string Path => path;

    public DateTime Date => date;

    /// <summary>The disk space used by the files. It is accurate only after MeasureSizeOnce has run.</summary>
    public long UsedBytes => Interlocked.Read(ref _usedBytes);

    public string GetFilePath(string name) => System.IO.Path.Combine(path, name);

    /// <summary>Call this when the length of a file has changed.</summary>
    public void RecordFileResize(long oldLength, long newLength) =>
        Interlocked.Add(ref _usedBytes, RoundUpToBlocks(newLength) - RoundUpToBlocks(oldLength));

    /// <summary>Deletes the oldest files until the rest fit in this many bytes.</summary>
    public void DeleteOldestFiles(long maxBytes)
    {
        foreach (var file in new DirectoryInfo(path).EnumerateFiles().OrderBy(static file => file.LastWriteTimeUtc))
        {
            if (UsedBytes <= maxBytes)
            {
                return;
            }

            RecordFileResize(file.Length, 0);
            file.Delete();
        }
    }

    /// <summary>
    /// Computes the total size of the files on the first call. There may be a million files, so this is not done during
    /// startup.
    /// </summary>
    public void MeasureSizeOnce()
    {
        if (!_isSizeMeasured)
        {
            _isSizeMeasured = true;
            Interlocked.Exchange(
                ref _usedBytes,
                new DirectoryInfo(path).EnumerateFiles().Sum(static file => RoundUpToBlocks(file.Length)));
        }
    }

    private static long RoundUpToBlocks(long length) =>
        (length + FileSystemBlockBytes - 1) / FileSystemBlockBytes * FileSystemBlockBytes;
}
