extern alias server;

using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Raft;
using Sched.Store;
using server::Sched.Server.Storage;
using Xunit;

namespace Sched.Tests.Integration.Store;

/// <summary>Checks <see cref="StoreFormat.MaxBytesWritten"/> against FASTER, whose log is moved close to it.</summary>
public sealed class WriteLimitTests
{
    [Theory]
    [InlineData(StoreFormat.MaxBytesWritten - (2L << StoreFormat.PageSizeBits), true)]
    [InlineData(StoreFormat.MaxBytesWritten + (2L << StoreFormat.PageSizeBits), false)]
    public void A_record_is_readable_only_below_the_limit(long address, bool isReadable)
    {
        using var directory = new TestDirectory();
        using var store = Stores.Open(directory.Path);
        store.MoveLog(address);

        store.Put(new JobRecord { Seq = 1 });

        var found = new JobRecord[1];
        store.ReadJobs([1], found);
        Assert.InRange(store.BytesWritten, address, address + 1_024);
        Assert.Equal(isReadable, found[0].Seq == 1);
    }

    [Fact]
    public void The_store_fails_at_the_first_checkpoint_near_the_limit()
    {
        using var directory = new TestDirectory();
        var failures = 0;
        using var store = JobStore.Open(JobStoreOptions.SmallPreset, directory.Path, null, _ => failures++);
        store.MoveLog(StoreFormat.MaxBytesWritten - (1L << 39));

        Assert.Throws<StoreFailedException>(() => store.BeginCheckpoint(1, withIndex: false));

        Assert.Equal(1, failures);
    }

    [Fact]
    public async Task The_write_count_is_reported_when_the_store_opens()
    {
        using var directory = new TestDirectory();
        StoreCheckpoint checkpoint;
        using (var store = Stores.Open(Path.Combine(directory.Path, "store")))
        {
            store.Apply(0, 10);
            checkpoint = await store.CheckpointAsync(10);
        }

        List<long> reported = [];
        using var host = new EngineHost(new UnopenedStore());
        using var part = new StoreCheckpointPart(directory.Path, JobStoreOptions.SmallPreset, host, static _ => { })
        {
            ReportBytesWritten = reported.Add,
        };

        part.LoadState(new PartManifest(part.Name, checkpoint.ToBytes(), []), checkpointDirectory: null);

        Assert.Equal(checkpoint.LogEndAddress, Assert.Single(reported));
    }
}
