extern alias server;

using Microsoft.Extensions.Logging.Abstractions;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Raft;
using Sched.Store;
using Sched.Tests.Fakes;
using server::Sched.Server.Storage;
using Xunit;

namespace Sched.Tests.Integration.Store;

/// <summary>
/// A new checkpoint verifies the log segments that have grown, and the scrub verifies the older segments. The log
/// begins on the last page of its first segment, so that a few megabytes reach the second segment.
/// </summary>
public sealed class NewCheckpointTests : IDisposable
{
    private const string FirstSegment = "hlog.0";
    private const string SecondSegment = "hlog.1";
    private const long SegmentBytes = StoreFormat.SegmentBytes;
    private const long PageBytes = 1L << StoreFormat.PageSizeBits;

    // The offsets of a record's header, and of the highest byte of its length.
    private const int Header = 0;
    private const int LengthEnd = 27;

    private readonly TestDirectory _directory = new();
    private readonly EngineHost _host = new(new UnopenedStore());
    private readonly StoreCheckpointPart _part;
    private readonly CheckpointStore _checkpoints;
    private long _lastSeq;

    public NewCheckpointTests()
    {
        _part = new StoreCheckpointPart(_directory.Path, JobStoreOptions.SmallPreset, _host, static _ => { });
        _checkpoints = new CheckpointStore(_directory.Path, [_part], NullLogger.Instance);
        _checkpoints.LoadLatest();
        _part.Store.MoveLog(SegmentBytes - PageBytes);
    }

    [Fact]
    public async Task Corruption_in_each_segment_that_has_grown_since_the_previous_checkpoint_is_found()
    {
        var inFirstSegment = await CheckpointAsync(1, minLogEnd: SegmentBytes - PageBytes + 1);
        var inSecondSegment = await CheckpointAsync(2, minLogEnd: SegmentBytes + 1);
        var latest = await CheckpointAsync(3, minLogEnd: SegmentBytes + PageBytes);

        AssertFound(SecondSegment, PageBytes / 2, previous: inSecondSegment);
        AssertFound(FirstSegment, SegmentBytes - (PageBytes / 2), previous: inFirstSegment);

        // The byte changes after the checkpoint has hashed it, so only another read can find the change.
        void AssertFound(string segment, long offset, PartManifest previous)
        {
            Flip(segment, offset);
            var error = Assert.Throws<IOException>(() => _part.VerifyNewFiles(latest, _directory.Path, previous));
            MessageAssert.Has(error.Message, segment);
            Flip(segment, offset);
            _part.VerifyNewFiles(latest, _directory.Path, previous);
        }
    }

    [Fact]
    public async Task Corruption_in_an_older_segment_is_left_to_the_scrub()
    {
        await CheckpointAsync(1, minLogEnd: SegmentBytes + 1);
        await CheckpointAsync(2, minLogEnd: SegmentBytes + PageBytes);
        var found = new List<string?>();
        await using var scrub = new CheckpointScrubber(_directory.Path, _checkpoints, found.Add, NullLogger.Instance);

        // A record with an impossible length stops the scrub at once. Its rate limit allows a segment in 13 s.
        Flip(FirstSegment, Header);
        Flip(FirstSegment, LengthEnd);
        await CheckpointAsync(3, minLogEnd: SegmentBytes + (2 * PageBytes));
        Assert.Null(_checkpoints.LastCorruption);
        scrub.VerifyCheckpoints();

        MessageAssert.Has(Assert.Single(found), FirstSegment);
    }

    [Fact]
    public async Task Corruption_in_a_large_index_is_left_to_the_scrub_and_then_heals()
    {
        using var directory = new TestDirectory();
        var isKnown = false;
        var options = new JobStoreOptions { ExpectedJobs = 2 * JobStoreOptions.DefaultExpectedJobs };
        using var part = new StoreCheckpointPart(directory.Path, options, _host, static _ => { })
        {
            IsCorruptionKnown = () => isKnown,
        };
        part.LoadState(null, null);
        await part.Store.CheckpointAsync(1, withIndex: true);
        var manifest = await WriteAsync();
        FileDamage.Flip(Path.Combine(directory.Path, part.GetFiles(manifest).MaxBy(static it => it.Length)!.Path), 100);

        part.VerifyNewFiles(manifest, directory.Path, null);
        isKnown = true;
        Assert.Throws<IOException>(() => part.VerifyNewFiles(manifest, directory.Path, null));

        part.VerifyNewFiles(await WriteAsync(), directory.Path, null);

        Task<PartManifest> WriteAsync()
        {
            part.CaptureState(1);
            return part.WriteStateAsync(directory.Path, TestContext.Current.CancellationToken);
        }
    }

    public void Dispose()
    {
        _part.Dispose();
        _host.Dispose();
        _directory.Dispose();
    }

    // Stores jobs until the log has reached an address, and then commits a checkpoint.
    private async Task<PartManifest> CheckpointAsync(long index, long minLogEnd)
    {
        var spec = new JobSpec { Body = StoreModel.BodyOf(1, 60_000) };
        while (_part.Store.BytesWritten < minLogEnd)
        {
            _part.Store.Put(new JobRecord { Seq = ++_lastSeq, Spec = spec });
        }

        var id = new CheckpointId(index, Term: 1);
        _part.CaptureState(index);
        await _checkpoints.WriteAsync(
            new PendingCheckpoint(id, 0, [], []), static () => false, TestContext.Current.CancellationToken);
        return CheckpointManifest.Read(_checkpoints.GetDirectory(id)).GetPart(_part);
    }

    private void Flip(string segment, long offset) =>
        FileDamage.Flip(Path.Combine(_directory.Path, "store", segment), offset);
}
