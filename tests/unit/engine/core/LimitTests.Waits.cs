using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <content>The limits of saved state, dependencies and suspensions.</content>
public sealed partial class LimitTests
{
    private static readonly Dictionary<string, Func<long, bool>> WaitRows = new()
    {
        [nameof(Limits.MaxSavedStateBytes)] = n => InGroup(cluster =>
            cluster.Apply(new SaveState(LeaseFirstJob(cluster), 1, new byte[n], "")).Code == ResultCode.Done),
        [nameof(Limits.MaxSavedStates)] = n => SavesAfter(n - 1, "other"),
        [nameof(Limits.MaxWaitReferences)] = n => InGroup(cluster =>
        {
            cluster.FinishBatches(1);
            cluster.Waits.AdjustReferenceCount(PutNamespaceNamed(cluster, "other"), n - 1);
            return cluster.Submit(1, WaitJobs.AfterBatch(1)).Items[0].Code != ResultCode.TooManyWaitReferences;
        }),
        [nameof(Limits.MaxWaitTargets)] = n => InGroup(cluster =>
        {
            long[] parents = [.. cluster.Submit((int)n).Items.Select(static item => item.RunSeq)];
            return cluster.Submit(1, WaitJobs.After(parents)).Items[0].Code == ResultCode.Done;
        }),
        [nameof(Limits.MaxChildrenPerJob)] = n => InGroup(cluster =>
        {
            var lease = LeaseFirstJob(cluster);
            cluster.SavedStates.Put(new SavedStateView(1, 1) { ChildCount = (int)n - 1 });
            return cluster.Submit(1, WaitJobs.Child(lease, "c")).Items[0].Code == ResultCode.Done;
        }),
        [nameof(Limits.MaxSuspensionsPerJob)] = n => Suspends(Limits.DefaultSuspensionMs, earlierCount: (int)n - 1),
        [nameof(Limits.MinSuspensionMs)] = n => Suspends(n),
        [nameof(Limits.MaxSuspensionMs)] = n => Suspends(n),
        [nameof(Limits.QuotaBytesPerWaitTarget)] = n => InGroup(cluster =>
        {
            // The job itself takes one byte.
            cluster.FinishBatches(1);
            cluster.Apply(new PutNamespace("default", null) { Limits = new NamespaceLimits(PayloadBytes: n) });
            return cluster.Submit(1, WaitJobs.AfterBatch(1)).Items[0].Code == ResultCode.PayloadQuota;
        }),
        [nameof(Limits.MaxWaitUpdatesPerEntry)] = n => InGroup(cluster =>
        {
            cluster.Submit(1);
            cluster.Submit((int)n, WaitJobs.After(1));
            cluster.Apply(new CancelJobs("default", KeyedEngine.Ids(1), Force: true));
            return cluster.Engine.Runs.LiveCount == 0;
        }),
        [nameof(Limits.MaxUnpinsPerEntry)] = n => InGroup(cluster =>
        {
            var lease = LeaseFirstJob(cluster);
            cluster.Apply(new SubmitJobs(
                "default", ["q"], [.. Enumerable.Range(0, (int)n).Select(i => WaitJobs.Child(lease, $"c{i}"))]));
            cluster.Apply(new CancelJobs("default", KeyedEngine.Ids(1), Force: true));
            return !cluster.Engine.Waits.IsPinned(n + 1);
        }),
    };

    [Theory]
    [InlineData(Limits.MaxSavedStates / 2, true)]
    [InlineData((Limits.MaxSavedStates / 2) + 1, false)]
    public void A_lone_namespace_gets_half_of_the_saved_states(int count, bool isAccepted) =>
        Assert.Equal(isAccepted, SavesAfter(count - 1, "default"));

    [Theory]
    [InlineData(0, Limits.MaxWaitReferences / 2, ResultCode.Done)]
    [InlineData(0, (Limits.MaxWaitReferences / 2) + 1, ResultCode.TooManyWaitReferences)]
    [InlineData(Limits.MaxWaitReferences / 2, Limits.MaxWaitReferences / 4, ResultCode.Done)]
    [InlineData(Limits.MaxWaitReferences / 2, (Limits.MaxWaitReferences / 4) + 1, ResultCode.TooManyWaitReferences)]
    public void A_namespace_gets_half_of_the_wait_references_that_others_leave(int others, int own, ResultCode expected)
    {
        // The child takes one reference, and the suspension two.
        using var cluster = new NearLimitEngine();
        var lease = LeaseFirstJob(cluster);
        cluster.Waits.AdjustReferenceCount(PutNamespaceNamed(cluster, "other"), others);
        cluster.Waits.AdjustReferenceCount(1, own - 3);
        cluster.Submit(1, WaitJobs.Child(lease, "c"));
        var suspension = new Suspension([new WaitTarget(2, IsBatch: false)], Limits.DefaultSuspensionMs);

        Assert.Equal(expected, cluster.Apply(new SaveState(lease, 1, default, "") { Suspension = suspension }).Code);
    }

    private static LeaseRef LeaseFirstJob(NearLimitEngine cluster)
    {
        cluster.Submit(1);
        cluster.Grant();
        return new LeaseRef(1, 1, cluster.Effects.GrantedLeases[0].FirstToken);
    }

    private static uint PutNamespaceNamed(NearLimitEngine cluster, string name)
    {
        cluster.Apply(new PutNamespace(name, null));
        return cluster.Engine.Namespaces.TryGetNumber(name, out var number) ? number : 0;
    }

    private static bool SavesAfter(long earlierCount, string earlierNamespace) => InGroup(cluster =>
    {
        var (lease, ns) = (LeaseFirstJob(cluster), PutNamespaceNamed(cluster, earlierNamespace));
        for (var i = 0; i < earlierCount; i++)
        {
            cluster.SavedStates.Put(new SavedStateView(i + 2, ns));
        }

        return cluster.Apply(new SaveState(lease, 1, default, "")).Code == ResultCode.Done;
    });

    private static bool Suspends(long timeoutMs, int earlierCount = 0) => InGroup(cluster =>
    {
        var lease = LeaseFirstJob(cluster);
        cluster.Submit(1);
        cluster.SavedStates.Put(new SavedStateView(1, 1) { SuspensionCount = earlierCount });
        var suspension = new Suspension([new WaitTarget(2, IsBatch: false)], timeoutMs);
        return cluster.Apply(new SaveState(lease, 1, default, "") { Suspension = suspension }).Code == ResultCode.Done;
    });
}
