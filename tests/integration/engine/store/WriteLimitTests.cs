using System.Reflection;
using Sched.Engine;
using Sched.Store;
using Xunit;

namespace Sched.Tests.Integration.Store;

/// <summary>Checks <see cref="StoreFormat.MaxBytesWritten"/> against FASTER, whose log is moved close to it.</summary>
public sealed class WriteLimitTests
{
    private const BindingFlags AnyMember = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    [Theory]
    [InlineData(StoreFormat.MaxBytesWritten - (2L << StoreFormat.PageSizeBits), true)]
    [InlineData(StoreFormat.MaxBytesWritten + (2L << StoreFormat.PageSizeBits), false)]
    public void A_record_is_readable_only_below_the_limit(long address, bool isReadable)
    {
        using var directory = new TestDirectory();
        using var store = Stores.Open(directory.Path);
        MoveLog(store, address);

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
        MoveLog(store, StoreFormat.MaxBytesWritten - (1L << 39));

        Assert.Throws<StoreFailedException>(() => store.BeginCheckpoint(1, withIndex: false));

        Assert.Equal(1, failures);
    }

    private static void MoveLog(JobStore store, long address)
    {
        var faster = typeof(JobStore).GetField("_faster", AnyMember)!.GetValue(store)!;
        var log = faster.GetType().GetField("hlog", AnyMember)!.GetValue(faster)!;
        log.GetType().GetMethod("RecoveryReset", AnyMember)!.Invoke(log, [address, address, address, address]);
    }
}
