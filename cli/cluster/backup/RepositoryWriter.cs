using System.Globalization;
using Sched.Store.Disk;
using Sched.Wire.Api;

namespace Sched.Cli.Cluster;

/// <summary>
/// Adds files to a repository, of which it is the only writer. A file gets its name only when it is complete and on
/// disk. Until then it is in <c>.tmp</c>, which a copy of the repository does not need.
/// </summary>
internal sealed class RepositoryWriter : IDisposable
{
    public const string TemporaryDirectoryName = ".tmp";

    private const string LockFileName = "lock";

    private readonly string _temporaryDirectory;
    private readonly FileStream _lock;

    /// <summary>Opens a repository, and creates it if it is missing.</summary>
    /// <exception cref="IOException">Another process writes to it, or the directory cannot be used.</exception>
    public RepositoryWriter(BackupRepository repository)
    {
        Repository = repository;
        _temporaryDirectory = Path.Combine(repository.Root, TemporaryDirectoryName);
        string[] emptied = [_temporaryDirectory, repository.FilesDirectory];
        if (!Directory.Exists(repository.RangesDirectory) && Array.Find(emptied, Path.Exists) is { } foreign)
        {
            throw new IOException(
                $"'{repository.Root}' is not a repository, but has '{foreign}'. Use a new or empty directory.");
        }

        Array.ForEach([repository.Root, repository.RangesDirectory, .. emptied], CreateDirectory);
        _lock = Lock(Path.Combine(_temporaryDirectory, LockFileName));
        foreach (var unfinished in Directory.GetFiles(_temporaryDirectory).Where(BackupRepository.IsOwnFile))
        {
            File.Delete(unfinished);
        }
    }

    public BackupRepository Repository { get; }

    /// <summary>Whether a process has opened the repository for writing.</summary>
    public static bool IsRunning(BackupRepository repository)
    {
        try
        {
            File.OpenHandle(Path.Combine(repository.Root, TemporaryDirectoryName, LockFileName)).Dispose();
            return false;
        }
        catch (IOException e)
        {
            return e is not (FileNotFoundException or DirectoryNotFoundException);
        }
    }

    /// <summary>Creates a range. Returns its name, which sorts last even if the clock went back.</summary>
    public string CreateRange(DateTimeOffset now)
    {
        var earliest = Repository.ListRangeNames() is [.., var last]
            ? BackupRepository.ParseRangeName(last)!.Value.AddSeconds(1)
            : now;
        var name = (now > earliest ? now : earliest).UtcDateTime
            .ToString(BackupRepository.RangeNameFormat, CultureInfo.InvariantCulture);
        CreateDirectory(Path.Combine(Repository.RangesDirectory, name));
        return name;
    }

    public void Write(string path, byte[] content) => Write(path, output => output.Write(content));

    /// <param name="path">The file's final path.</param>
    /// <param name="write">Writes the content. If it throws, the file does not appear.</param>
    public void Write(string path, Action<Stream> write)
    {
        var temporary = Path.Combine(_temporaryDirectory, Path.GetFileName(path));
        try
        {
            using (var output = AtomicFile.CreatePrivate(temporary))
            {
                write(output);
                AtomicFile.Sync(output);
            }

            AtomicFile.Publish(temporary, path);
        }
        finally
        {
            File.Delete(temporary);
        }
    }

    public void Dispose() => _lock.Dispose();

    private static void CreateDirectory(string path)
    {
        if (!Directory.Exists(path))
        {
            var created = OperatingSystem.IsWindows()
                ? Directory.CreateDirectory(path)
                : Directory.CreateDirectory(
                    path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            CheckedFile.FsyncPath(created.Parent!.FullName);
        }
    }

    private static FileStream Lock(string path)
    {
        try
        {
            return new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException e) when (File.Exists(path))
        {
            throw new IOException(
                $"Another 'schedctl backup --follow' holds '{path}'. Stop it, or use another directory.", e);
        }
    }
}
