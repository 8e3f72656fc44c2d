using Sched.Raft;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Raft;

public sealed class FailedEntryTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("failed-entry");

    private string Path => System.IO.Path.Combine(_directory.FullName, "failed-entry");

    private static FailedEntry Entry => new()
    {
        Index = 17,
        Term = 3,
        Checksum = 0xfeed,
        CommandKind = "SubmitJobs",
        Caller = "billing",
        ErrorText = "Index was outside the bounds of the array.",
        LastFailedBuild = "0.1.0",
        ClusterTimeMs = 1_000,
        IsUnacknowledged = true,
        IsInternalCommand = false,
    };

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public void A_record_round_trips()
    {
        Entry.Save(Path);

        Assert.Equal(Entry, FailedEntry.Read(Path, out var fault));
        Assert.Null(fault);
    }

    [Fact]
    public void A_missing_file_gives_no_record_and_no_error()
    {
        Assert.Null(FailedEntry.Read(Path, out var fault));
        Assert.Null(fault);
    }

    [Fact]
    public void Any_corruption_of_the_record_is_reported()
    {
        Entry.Save(Path);
        var whole = File.ReadAllBytes(Path);
        for (var i = 0; i < whole.Length; i++)
        {
            byte[] corrupt = [.. whole];
            corrupt[i] ^= 0x10;
            File.WriteAllBytes(Path, corrupt);

            Assert.Null(FailedEntry.Read(Path, out var fault));
            MessageAssert.Mentions(fault, "checksum");

            File.WriteAllBytes(Path, whole[..i]);

            Assert.Null(FailedEntry.Read(Path, out fault));
            MessageAssert.Mentions(fault, "checksum");
        }
    }

    [Fact]
    public void A_second_failure_keeps_the_details_of_the_first()
    {
        var second = Entry with { IsUnacknowledged = false, LastFailedBuild = "0.2.0" };

        Assert.Equal(Entry with { FailureCount = 2, LastFailedBuild = "0.2.0" }, second.MergeWith(Entry));
        Assert.Equal(second, second.MergeWith(Entry with { Term = 2 }));
    }
}
