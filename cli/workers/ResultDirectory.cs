using Sched.Sdk;

namespace Sched.Cli.Workers;

/// <summary>A private temporary directory with the files of each running command.</summary>
internal sealed class ResultDirectory : IDisposable
{
    // Protects _path.
    private readonly Lock _lock = new();
    private string _path = Create();

    /// <summary>The path where the job's command may write its result. The file does not exist yet.</summary>
    public string FileOf(JobContext job)
    {
        lock (_lock)
        {
            // A cleaner of temporary files can remove the directory of an idle worker.
            _path = Directory.Exists(_path) ? _path : Create();
            return Path.Combine(_path, $"{job.FencingToken}");
        }
    }

    /// <summary>Reads and deletes a result file; null if it is missing or empty. Large files are truncated.</summary>
    /// <param name="file">The path that the command was given.</param>
    public static byte[]? Take(string file)
    {
        if (!File.Exists(file))
        {
            return null;
        }

        try
        {
            // The size is read first. A named pipe has none, and opening it would wait for a writer forever.
            var size = new FileInfo(File.ResolveLinkTarget(file, returnFinalTarget: true)?.FullName ?? file).Length;
            if (size == 0)
            {
                return null;
            }

            using var input = File.OpenRead(file);

            // Read one byte more than the limit, so that an oversized result is detected and marked as truncated.
            var beginning = new byte[Math.Min(size, JobResult.MaxResultBytes + 1)];
            input.ReadExactly(beginning);
            return beginning;
        }
        finally
        {
            TryDelete(() => File.Delete(file));
        }
    }

    /// <summary>
    /// Deletes files if that is possible. A command can remove or replace them, which must not change its outcome.
    /// </summary>
    public static void TryDelete(Action delete)
    {
        try
        {
            delete();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // What remains is in a temporary directory.
        }
    }

    public void Dispose() => TryDelete(() => Directory.Delete(_path, recursive: true));

    private static string Create()
    {
        try
        {
            return Directory.CreateTempSubdirectory("schedctl-").FullName;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new UsageException(
                $"Cannot create a directory for command results: {error.Message} Set TMPDIR to a writable "
                + "directory.",
                error);
        }
    }
}
