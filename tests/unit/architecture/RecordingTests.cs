using System.Security.Cryptography;
using Xunit;

namespace Sched.Tests.Architecture;

/// <summary>The recorded data of a release is the proof that it still opens, so nothing may replace it.</summary>
public sealed class RecordingTests
{
    private static readonly string[] Directories =
        ["tests/unit/engine/core/releases", "tests/integration/server/releases", "tests/stored-data/recordings"];

    [Fact]
    public void No_recording_is_changed_removed_or_unlisted() => Assert.Equal(
        File.ReadAllLines(Repository.Absolute("tests/recordings.sha256")).Order(StringComparer.Ordinal),
        Directories.SelectMany(static directory => Directory.GetFiles(Repository.Absolute(directory)).Select(path =>
                $"{Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(path)))}  "
                + $"{directory}/{Path.GetFileName(path)}"))
            .Order(StringComparer.Ordinal));
}
