using System.IO.Pipes;
using Sched.Store.Disk;
using Xunit;

namespace Sched.Tests.Integration.Store;

/// <summary>
/// Flushing a file to disk must report I/O errors, because ignoring them could lose acknowledged jobs.
/// </summary>
public sealed class CheckedFileTests
{
    [Fact]
    public void Disk_errors_reach_the_caller()
    {
        using var pipe = new AnonymousPipeServerStream();

        CheckedFile.VerifyOsReportsDiskErrors();

        Assert.Throws<FsyncFailedException>(() => CheckedFile.Fsync(pipe.SafePipeHandle, "pipe"));
    }

    [Fact]
    public void Files_and_directories_are_synced_and_missing_paths_are_reported()
    {
        using var directory = new TestDirectory();
        var file = Path.Combine(directory.Path, "file");
        File.WriteAllText(file, "content");

        CheckedFile.FsyncPath(file);
        CheckedFile.FsyncPath(directory.Path);

        var fault = Assert.Throws<IOException>(() => CheckedFile.FsyncPath(file + ".missing"));
        Assert.Contains("file.missing", fault.Message, StringComparison.Ordinal);
    }
}
