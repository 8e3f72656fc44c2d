using Microsoft.Extensions.Logging.Abstractions;
using Sched.Raft;
using Sched.Store.Disk;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Integration.Raft;

/// <summary>
/// Tests fetching checkpoints when successive leaders each offer one, as can happen to a node that was suspended.
/// </summary>
public sealed class CheckpointFetchTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("sched-fetch-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    // Regression test: a node deleted a fetched checkpoint's files when a newer checkpoint was offered, then installed
    // the older checkpoint anyway and could not restart.
    [Fact]
    public async Task A_fetched_checkpoint_is_not_ready_when_the_next_one_is_fetched()
    {
        var (own, leader) = (Path.Combine(_directory, "own"), Path.Combine(_directory, "leader"));
        var files = new DirectoryFiles();
        var stop = new FailStop(static (_, _) => { }, NullLogger.Instance);
        await using var fetch = new CheckpointFetcher(
            own, [new RecordingState(own)], files, new StandaloneHost(), static _ => false, stop,
            NullLogger.Instance);
        var (first, second) = (Offer(leader, 100), Offer(leader, 200));
        fetch.StartDownload(first);
        await Eventually.Holds(() => fetch.IsReadyToInstall(first.Manifest), "the first checkpoint is here");

        var isRead = new TaskCompletionSource();
        files.Reading = _ =>
        {
            isRead.TrySetResult();
            throw new IOException("The leader has gone.");
        };
        fetch.StartDownload(second);
        Assert.False(fetch.IsReadyToInstall(first.Manifest));
        await isRead.Task;
        Assert.False(fetch.IsReadyToInstall(first.Manifest));

        files.Reading = static _ => { };
        fetch.StartDownload(first);
        await Eventually.Holds(() => fetch.IsReadyToInstall(first.Manifest), "the first checkpoint is here again");
    }

    // A busy leader may replace its checkpoint during a long download. The follower must not rehash the files it
    // already has, or with a large state it would never catch up.
    [Fact]
    public async Task Files_that_two_checkpoints_share_are_fetched_and_read_once()
    {
        var (own, leader) = (Path.Combine(_directory, "own"), Path.Combine(_directory, "leader"));
        var files = new DirectoryFiles();
        var stop = new FailStop(static (_, _) => { }, NullLogger.Instance);
        await using var fetch = new CheckpointFetcher(
            own, [new RecordingState(own)], files, new StandaloneHost(), static _ => false, stop,
            NullLogger.Instance);
        foreach (var offer in new[] { Offer(leader, 100, "store"), Offer(leader, 200, "store") })
        {
            fetch.StartDownload(offer);
            await Eventually.Holds(() => fetch.IsReadyToInstall(offer.Manifest), "the checkpoint is here");
        }

        Assert.Equal(["checkpoints/100/records", "store", "checkpoints/200/records"], files.Asked);

        // Installing a checkpoint moves its files out of the fetch directory. The node may need to fetch them again
        // later.
        Directory.Delete(fetch.IncomingDir, recursive: true);
        var next = Offer(leader, 300, "store");
        fetch.StartDownload(next);
        await Eventually.Holds(() => fetch.IsReadyToInstall(next.Manifest), "the next checkpoint is here");
    }

    private static CheckpointOffer Offer(string leader, long index, params string[] shared)
    {
        var directory = Directory.CreateDirectory(Path.Combine(leader, "checkpoints", $"{index}")).FullName;
        string[] paths = [Path.Combine(directory, "records"), .. shared.Select(name => Path.Combine(leader, name))];
        foreach (var path in paths.Where(static path => !File.Exists(path)))
        {
            File.WriteAllText(path, $"The state at {index}.");
        }

        var part = new PartManifest(
            "records", Array.Empty<byte>(), [.. paths.Select(path => HashedFile.FromFile(leader, path))]);
        return new CheckpointOffer(leader, new CheckpointManifest(new CheckpointId(index, 1), 0, [], [], [part]));
    }
}
