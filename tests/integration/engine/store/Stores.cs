using System.Reflection;
using Sched.Store;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Integration.Store;

/// <summary>Shared helpers for store tests.</summary>
internal static class Stores
{
    /// <summary>Opens a store. Any store failure fails the test.</summary>
    public static JobStore Open(string directory, StoreCheckpoint? from = null, JobStoreOptions? options = null) =>
        JobStore.Open(options ?? JobStoreOptions.SmallPreset, directory, from, reason => Assert.Fail(reason));

    /// <summary>Applies the model's entries in the index range (after, upTo].</summary>
    public static void Apply(this JobStore store, long after, long upTo)
    {
        for (var index = after + 1; index <= upTo; index++)
        {
            StoreModel.Apply(store, index);
        }
    }

    public static async Task<StoreCheckpoint> CheckpointAsync(this JobStore store, long index, bool withIndex = false)
    {
        store.BeginCheckpoint(index, withIndex);
        return await store.CompleteCheckpointAsync(TestContext.Current.CancellationToken);
    }

    /// <summary>Runs blocking work on a dedicated thread, because store reads need thread pool threads.</summary>
    public static Task<T> OnOwnThread<T>(Func<T> work) =>
        Task.Factory.StartNew(
            work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Makes an empty store look as if it had written this many bytes.</summary>
    public static void MoveLog(this JobStore store, long address)
    {
        const BindingFlags AnyMember = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
        var faster = typeof(JobStore).GetField("_faster", AnyMember)!.GetValue(store)!;
        var log = faster.GetType().GetField("hlog", AnyMember)!.GetValue(faster)!;
        log.GetType().GetMethod("RecoveryReset", AnyMember)!.Invoke(log, [address, address, address, address]);
    }

    public static void MustMatchModel(this JobStore store, long index) =>
        Assert.Empty(StoreModel.Faults(store, index).Take(5));
}
