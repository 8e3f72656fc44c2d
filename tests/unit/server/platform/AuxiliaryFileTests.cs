using Microsoft.Extensions.Logging.Abstractions;
using Sched.Server.Platform;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>An auxiliary file returns what was written or nothing, and never throws.</summary>
public sealed class AuxiliaryFileTests : IDisposable
{
    private static readonly Note Saved = new("a+b", 7);

    private readonly string _directory = Directory.CreateTempSubdirectory("sched-auxiliary-").FullName;

    internal sealed record Note(string Text, int Number);

    private string Place => Path.Combine(_directory, AuxiliaryFile.OutageFileName);

    private AuxiliaryFile Subject => new(_directory, AuxiliaryFile.OutageFileName, NullLogger.Instance);

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void Every_truncation_and_every_flipped_bit_makes_the_file_count_as_missing()
    {
        Assert.True(Subject.TryWrite(Saved));
        Assert.Equal(Saved, Subject.Read<Note>());
        var whole = File.ReadAllBytes(Place);
        for (var at = 0; at < whole.Length; at++)
        {
            AssertUnreadable(whole[..at]);
            for (var bit = 0; bit < 8; bit++)
            {
                AssertUnreadable([.. whole[..at], (byte)(whole[at] ^ (1 << bit)), .. whole[(at + 1)..]]);
            }
        }

        void AssertUnreadable(byte[] bytes)
        {
            File.WriteAllBytes(Place, bytes);
            Assert.Equal([Place], AuxiliaryFile.FindUnreadableFiles(_directory));
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("null")]
    [InlineData("{}")]
    [InlineData("[]")]
    [InlineData("""{"Checksum":null,"Value":null}""")]
    public void An_unreadable_file_is_discarded(string text)
    {
        File.WriteAllText(Place, text);

        Assert.Null(Subject.Read<Note>());
        Assert.False(File.Exists(Place));
    }

    [Fact]
    public void A_file_with_the_fields_of_another_version_counts_as_missing()
    {
        Subject.TryWrite(new { Number = 1 });
        Assert.Null(Subject.Read<Note>());
    }

    [Fact]
    public void A_failed_write_keeps_the_old_content()
    {
        Subject.TryWrite(Saved);
        Directory.CreateDirectory(Place + ".tmp");

        Assert.False(Subject.TryWrite(Saved with { Number = 8 }));
        Assert.Equal(Saved, Subject.Read<Note>());
    }
}
