using System.Runtime.Loader;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Tests.Architecture;
using Sched.Tests.Model;
using Sched.Tests.Mutants;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>
/// At a given feature level, this build must behave like the released versions, or nodes would diverge during an
/// upgrade. <c>make record-release</c> records the log of a new release.
/// </summary>
public sealed class FeatureLevelTests
{
    private const string Dir = "tests/unit/engine/core/releases";

    // The path of the newest recorded log. If SCHED_RECORD is set, the log is recorded first, but only in the default
    // load context: upgrade tests load a second copy of this assembly.
    internal static readonly string Newest = PathOf(
        Environment.GetEnvironmentVariable("SCHED_RECORD") is { } release
            && AssemblyLoadContext.GetLoadContext(typeof(FeatureLevelTests).Assembly) == AssemblyLoadContext.Default
                ? Record(release)
                : "0.1");

    public static TheoryData<string> Releases =>
        [.. Directory.GetFiles(Repository.Absolute(Dir), "*.log").Select(static it => Path.GetFileName(it)[..^4])];

    [Theory, MemberData(nameof(Releases))]
    public void Replaying_a_release_log_gives_the_recorded_digests(string release) =>
        RecordedLog.Replay(PathOf(release));

    // A rolled-back node must be able to load the checkpoints that this build has written at the old level.
    [Theory, MemberData(nameof(Releases))]
    public void Replaying_a_release_log_gives_the_recorded_snapshots(string release) =>
        Assert.Equal(File.ReadAllLines(SnapshotsPathOf(release)), RecordedLog.HashSnapshots(PathOf(release)));

    [Theory, MemberData(nameof(Releases))]
    [Trait("Category", "Slow")]
    public void A_restarted_node_stays_equal_when_a_release_log_continues_at_the_latest_level(string release) =>
        RecordedLog.ReplayWithUpgrade(PathOf(release));

    [Fact]
    [Trait("Category", "Slow")]
    public void A_change_takes_effect_from_its_feature_level()
    {
        var next = NextVersion.Compile();

        NextVersion.Run(next, RecordedLog.Replay, Newest);
        NextVersion.Run(next, RecordedLog.RaiseLevel, Newest);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void An_ungated_change_is_detected_and_its_command_is_reported()
    {
        var next = NextVersion.Compile(hasLevel: false);

        var error = Assert.ThrowsAny<Exception>(() => NextVersion.Run(next, RecordedLog.Replay, Newest));

        Assert.Contains("Such a change needs a level: ", error.Message, StringComparison.Ordinal);
        Assert.Matches("PauseQueue|ack of session|expire session|AdvanceTime", error.Message);
    }

    [Fact]
    public void A_node_stops_before_an_entry_of_an_unknown_level()
    {
        using var host = new EngineHost(new InMemoryJobStore());
        var first = RecordedLog.Read(Newest).First()[0].Bytes;

        var error = Assert.Throws<UnsupportedFormatException>(
            () => RecordedLog.Apply(host, 1, RecordedLog.WithLevel(first, FeatureLevels.MaxSupported + 1)));

        MessageAssert.Mentions(error.Message, $"{FeatureLevels.MaxSupported + 1}");
        RecordedLog.Apply(host, 1, first);
        Assert.Equal(1, host.AppliedIndex);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_checkpoint_of_an_unknown_level_does_not_count_as_corrupt()
    {
        var path = Path.GetTempFileName();
        NextVersion.Run(NextVersion.Compile(), RecordedLog.Checkpoint, path);
        using var host = new EngineHost(new InMemoryJobStore());
        using var input = File.OpenRead(path);

        Assert.Throws<UnsupportedFormatException>(() => host.RestoreSnapshot(input));

        File.Delete(path);
    }

    private static string PathOf(string release) => Repository.Absolute($"{Dir}/{release}.log");

    private static string SnapshotsPathOf(string release) => Repository.Absolute($"{Dir}/{release}.snapshots");

    private static string Record(string release)
    {
        RecordedLog.Write(PathOf(release));
        File.WriteAllLines(SnapshotsPathOf(release), RecordedLog.HashSnapshots(PathOf(release)));
        return release;
    }
}
