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
        var faster = typeof(JobStore).GetField("_faster", AnyMember)!.GetValue(store)!;
        var log = faster.GetType().GetField("hlog", AnyMember)!.GetValue(faster)!;
        log.GetType().GetMethod("RecoveryReset", AnyMember)!.Invoke(log, [address, address, address, address]);

        store.Put(new JobRecord { Seq = 1 });

        var found = new JobRecord[1];
        store.ReadJobs([1], found);
        Assert.InRange(store.BytesWritten, address, address + 1_024);
        Assert.Equal(isReadable, found[0].Seq == 1);
    }
}
