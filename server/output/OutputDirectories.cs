using System.Globalization;

namespace Sched.Server.Output;

/// <summary>The daily output directories, such as <c>output/2031-07-01</c>, and their sizes.</summary>
internal sealed class OutputDirectories
{
    private const string DirectoryNameFormat = "yyyy-MM-dd";

    private readonly string _rootDirectory;

    // Guards changes. The array is replaced as a whole, so reading it needs no lock.
    private readonly Lock _changeLock = new();
    private volatile DailyOutputDirectory[] _dayDirectories;

    public OutputDirectories(string directory)
    {
        _rootDirectory = directory;
        _dayDirectories = !Directory.Exists(directory) ? [] :
        [
            .. Directory.GetDirectories(directory)
                .Select(static path => DateTime.TryParseExact(
                    Path.GetFileName(path), DirectoryNameFormat, CultureInfo.InvariantCulture,
                    DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal, out var date)
                        ? new DailyOutputDirectory(path, date)
                        : null)
                .OfType<DailyOutputDirectory>()
                .OrderByDescending(static day => day.Date),
        ];
    }

    /// <summary>All directories, newest first.</summary>
    public IReadOnlyList<DailyOutputDirectory> All => _dayDirectories;

    /// <summary>The directory that contains this file; null if there is none.</summary>
    public DailyOutputDirectory? FindDayContaining(string name) =>
        Array.Find(_dayDirectories, day => File.Exists(day.GetFilePath(name)));

    /// <summary>The directory for new files.</summary>
    public DailyOutputDirectory GetOrCreateDay(DateTimeOffset now)
    {
        var date = now.UtcDateTime.Date;
        if (Array.Find(_dayDirectories, day => day.Date == date) is { } open)
        {
            // An operator may have deleted the directory to free space.
            Directory.CreateDirectory(open.Path);
            return open;
        }

        var path = Path.Combine(_rootDirectory, date.ToString(DirectoryNameFormat, CultureInfo.InvariantCulture));
        Directory.CreateDirectory(path);
        var created = new DailyOutputDirectory(path, date);
        lock (_changeLock)
        {
            _dayDirectories = [.. _dayDirectories.Append(created).OrderByDescending(static day => day.Date)];
        }

        return created;
    }

    public void Delete(DailyOutputDirectory day)
    {
        // This fails if a file is being written there. OutputBudget retries later.
        if (Directory.Exists(day.Path))
        {
            Directory.Delete(day.Path, recursive: true);
        }

        lock (_changeLock)
        {
            _dayDirectories = [.. _dayDirectories.Where(each => each != day)];
        }
    }
}
