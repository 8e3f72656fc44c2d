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
        [nameof(Limits.MaxValueBytes)] = n => SavesSteps([(int)n]),
        [nameof(Limits.MaxStepsPerJob)] = n => SavesSteps(new int[n]),
        [nameof(Limits.MaxValueBytesPerJob)] = n => SavesSteps(Split(n)) || SendsSignals(Split(n)),
        [nameof(Limits.MaxEarlySignalsPerJob)] = n => SendsSignals([.. Enumerable.Repeat(1, (int)n)]),
        [nameof(Limits.MaxResultBytesPerGroup)] = n =>
            new ChildGroupView(1, 1, 1, "g", 256, default) { ResultBytes = n + 256 }.ReturnsWholeResults,
        [nameof(Limits.MaxSavedStates)] = n => SavesAfter(n - 1, "other"),
        [nameof(Limits.MaxWaitReferences)] = n => InGroup(cluster =>
        {
            cluster.FinishBatches(1);
            cluster.Waits.AdjustReferenceCount(PutNamespaceNamed(cluster, "other"), n - 1);
            return cluster.Submit(1, WaitJobs.AfterBatch(1)).Items[0].Code != ResultCode.TooManyWaitReferences;
        }),
        [nameof(Limits.MaxWaitTargets)] = n => InGroup(cluster =>
        {
            long[] dependencies = [.. cluster.Submit((int)n).Items.Select(static item => item.RunSeq)];
            return cluster.Submit(1, WaitJobs.After(dependencies)).Items[0].Code == ResultCode.Done;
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
    };

    [Theory]
    [InlineData(Limits.MaxSavedStates / 2, true)]
    [InlineData((Limits.MaxSavedStates / 2) + 1, false)]
    public void A_lone_namespace_gets_half_of_the_saved_states(int count, bool isAccepted) =>
        Assert.Equal(isAccepted, SavesAfter(count - 1, "default"));

    [Theory]
    [InlineData(0, Limits.MaxWaitReferences / 2, true)]
    [InlineData(0, (Limits.MaxWaitReferences / 2) + 1, false)]
    [InlineData(Limits.MaxWaitReferences / 2, Limits.MaxWaitReferences / 4, true)]
    [InlineData(Limits.MaxWaitReferences / 2, (Limits.MaxWaitReferences / 4) + 1, false)]
    public void A_namespace_gets_half_of_the_wait_references_that_others_leave(int others, int own, bool fits)
    {
        // The group takes four references, its child two, and the suspension two.
        using var cluster = new NearLimitEngine();
        var lease = LeaseFirstJob(cluster);
        cluster.Waits.AdjustReferenceCount(PutNamespaceNamed(cluster, "other"), others);
        cluster.Waits.AdjustReferenceCount(1, own - 8);
        cluster.Apply(FamilyCommands.Group(lease, 1));
        cluster.Submit(1, cluster.Engine.CreateChild(lease, 0, default));
        var suspension = new Suspension([new WaitTarget(2, IsBatch: false)], Limits.DefaultSuspensionMs);

        Assert.Equal(fits, SavesWithinShare(cluster, new SaveState(lease, 1, default, "") { Suspension = suspension }));
    }

    [Fact]
    public void One_entry_releases_a_bounded_number_of_pins()
    {
        const int Dependents = 50;
        using var cluster = new NearLimitEngine();
        long[] targets = [.. cluster.Submit(Limits.MaxWaitTargets).Items.Select(static item => item.RunSeq)];
        var dependents = cluster.Submit(Dependents, WaitJobs.After(targets)).Items;
        JobRef[] jobs = [.. dependents.SelectMany(static each => KeyedEngine.Ids(each.RunSeq))];

        cluster.Apply(new CancelJobs("default", jobs, Force: false));

        Assert.Equal((Dependents * Limits.MaxWaitTargets) - Limits.MaxUnpinsPerEntry, cluster.Waits.ReferenceCount);
    }

    private static int[] Split(long bytes) =>
        [.. new byte[bytes].Chunk(Limits.MaxValueBytes).Select(static each => each.Length)];

    private static bool SavesSteps(int[] sizes) => InGroup(cluster =>
    {
        var lease = LeaseFirstJob(cluster);
        return sizes.Select((size, i) => new SaveStep(lease, i + 1, $"{i}", StepStatus.Finished, new byte[size]))
            .All(step => cluster.Apply(step).Code == ResultCode.Done);
    });

    private static bool SendsSignals(int[] sizes) => InGroup(cluster =>
    {
        cluster.Submit(1);
        return sizes.Select((size, i) => new SendSignal("default", 1, $"{i}", new byte[size]))
            .All(signal => cluster.Apply(signal).Code == ResultCode.Done);
    });

    // Beyond its namespace's share, a job needs precedence and the reserve.
    private static bool SavesWithinShare(NearLimitEngine cluster, SaveState save)
    {
        Assert.Equal(ResultCode.Done, cluster.Apply(save).Code);
        return cluster.Engine.Capacity.GetPrecedence(1).HolderSeq == 0;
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

    private static bool SavesAfter(long earlierCount, string earlierNamespace)
    {
        using var cluster = new NearLimitEngine(FeatureLevels.Version1);
        var (lease, ns) = (LeaseFirstJob(cluster), PutNamespaceNamed(cluster, earlierNamespace));
        for (var i = 0; i < earlierCount; i++)
        {
            cluster.SavedStates.Put(new SavedStateView(i + 2, ns));
        }

        return SavesWithinShare(cluster, new SaveState(lease, 1, default, ""));
    }

    private static bool Suspends(long timeoutMs, int earlierCount = 0) => InGroup(cluster =>
    {
        var lease = LeaseFirstJob(cluster);
        cluster.Submit(1);
        cluster.SavedStates.Put(new SavedStateView(1, 1) { SuspensionCount = earlierCount });
        var suspension = new Suspension([new WaitTarget(2, IsBatch: false)], timeoutMs);
        return cluster.Apply(new SaveState(lease, 1, default, "") { Suspension = suspension }).Code == ResultCode.Done;
    });
}
