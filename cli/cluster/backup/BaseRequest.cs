using Sched.Wire.Api;

namespace Sched.Cli.Cluster;

/// <summary>
/// Asks a running continuous backup for a new base. The request is an empty file, which the backup deletes when the
/// base is complete.
/// </summary>
internal sealed class BaseRequest(BackupRepository repository)
{
    private readonly string _path = Path.Combine(repository.Root, RepositoryWriter.TemporaryDirectoryName, "new-base");

    public bool IsPending => File.Exists(_path);

    /// <exception cref="IOException">No backup is running, or the request cannot be written.</exception>
    public void Send()
    {
        if (!RepositoryWriter.IsRunning(repository))
        {
            throw new IOException(
                $"No continuous backup is writing to '{repository.Root}'. Start it, and then repeat this command.");
        }

        if (!IsPending)
        {
            AtomicFile.CreatePrivate(_path).Dispose();
        }
    }

    public void Complete() => File.Delete(_path);
}
