using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <content>The limits of children, precedence and progress. Job 1 is leased.</content>
public sealed partial class LimitTests
{
    private static readonly Dictionary<string, Func<long, bool>> FamilyRows = new()
    {
        [nameof(Limits.MaxChildrenPerGroup)] = n => InFamily((cluster, lease) =>
            cluster.RunGroup(lease, (int)n).Code == ResultCode.ChildrenMissing),
        [nameof(Limits.MaxChildrenPerJob)] = n => InFamily((cluster, lease) =>
            Enumerable.Range(0, (int)n).Chunk(Limits.MaxChildrenPerGroup)
                .All(part => cluster.RunGroup(lease, part.Length, $"{part[0]}").Code == ResultCode.ChildrenMissing)),
        [nameof(Limits.MaxGroupsPerJob)] = n => InFamily((cluster, lease) =>
            Enumerable.Range(0, (int)n).All(i => cluster.RunGroup(lease, 0, $"{i}").Code == ResultCode.Done)),
        [nameof(Limits.MaxFamilyDepth)] = n => InFamily((cluster, lease) =>
        {
            for (var level = 1; level < n; level++)
            {
                lease = cluster.LeaseJob(cluster.AwaitChildren(lease, 1)[0]);
            }

            return cluster.RunGroup(lease, 1).Code == ResultCode.ChildrenMissing;
        }),
        [nameof(Limits.MaxChildErrorBytes)] = n => KeepsErrorBytes(new string('e', (int)n)) == n,
        [nameof(Limits.ReferencesPerGroup)] = n => InFamily((cluster, lease) =>
            cluster.RunGroup(lease, 0).Code == ResultCode.Done && cluster.Engine.State.Waits.ReferenceCount == n),
        [nameof(Limits.ReferencesPerChild)] = n => InFamily((cluster, lease) =>
            cluster.AwaitChildren(lease, 1) is [_]
                && cluster.Engine.State.Waits.ReferenceCount == Limits.ReferencesPerGroup + n),
        [nameof(Limits.MinChildRetryMs)] = n => n >= GetRetryDelayMs(tries: 1),
        [nameof(Limits.MaxChildRetryMs)] = n => n <= GetRetryDelayMs(tries: 20),
        [nameof(Limits.PrecedenceTimeoutMs)] = n => InFamily((cluster, lease) =>
        {
            cluster.SetQuotas(new NamespaceLimits(Jobs: 1));
            cluster.AwaitChildren(lease, 1);
            cluster.Advance(n - 1);
            return cluster.Engine.Capacity.GetPrecedence(1).HolderSeq == 1;
        }),
        [nameof(Limits.MaxChildrenPerStep)] = n => InFamily((cluster, lease) =>
        {
            var children = cluster.AwaitChildren(lease, (int)n);
            cluster.CancelJob(1);
            return cluster.Apply(new ChildStep(1, GroupStage.Cancelling, 1, children)).Code == ResultCode.Done;
        }),
        [nameof(Limits.MaxUnpinsPerEntry)] = n => InFamily((cluster, lease) =>
        {
            cluster.RunGroup(lease, (int)n);
            cluster.Submit([.. Enumerable.Range(0, (int)n).Select(i => cluster.Engine.CreateChild(lease, i, default))]);
            cluster.AckLease(lease, AckType.Success);
            return cluster.GetUsedBytes() == n;
        }),
        [nameof(Limits.MaxFamilyUpdatesPerEntry)] = n => WakesInOneEntry((int)n),
        [nameof(Limits.MaxFailuresPerJob)] = n => InFamily((cluster, lease) =>
        {
            cluster.ReleaseStarted(lease);
            return n <= ProgressTests.CountFailures(cluster);
        }),
    };

    [Fact]
    public void The_error_of_a_child_is_not_cut_inside_a_character() => Assert.Equal(
        Limits.MaxChildErrorBytes - 1, KeepsErrorBytes(new string('e', Limits.MaxChildErrorBytes - 1) + "é"));

    [Theory]
    [InlineData(Limits.MaxFamilyUpdatesPerEntry, true)]
    [InlineData(Limits.MaxFamilyUpdatesPerEntry + 1, false)]
    public void One_entry_admits_a_bounded_number_of_waiting_jobs(int count, bool admitsAll) =>
        Assert.Equal(admitsAll, AdmitsInOneEntry(count));

    private static T InFamily<T>(Func<KeyedEngine, LeaseRef, T> measure)
    {
        using var cluster = new KeyedEngine(hasTwin: false);
        return measure(cluster, cluster.StartJob());
    }

    private static int KeepsErrorBytes(string error) => InFamily((cluster, lease) =>
    {
        var child = cluster.LeaseJob(cluster.AwaitChildren(lease, 1)[0]);
        AckItem failure = new(child.Seq, child.Token, AckType.Fail, System.Text.Encoding.UTF8.GetBytes(error));
        cluster.Apply(new AckRuns(child.Session, default, 0, default, [failure]));
        return cluster.ListChildren(1)[0].Error.Length;
    });

    private static long GetRetryDelayMs(int tries) => InFamily((cluster, lease) =>
    {
        var delayMs = 0L;
        for (var i = 0; i < tries; i++)
        {
            cluster.RunGroup(lease, 1, action: ChildrenAction.RetryLater);
            cluster.Advance(delayMs = cluster.GetRun(1).DueMs - cluster.ClockMs);
            lease = cluster.LeaseJob(1);
        }

        return delayMs;
    });

    private static bool WakesInOneEntry(int count) => InFamily((cluster, _) =>
    {
        Array.ForEach(LeaseNewJobs(cluster, count), parent => cluster.AwaitChildren(parent, 1));
        var children = Enumerable.Range(0, count).Chunk(Limits.MaxRunsPerGrant);
        cluster.Ack(AckType.Success, [.. children.SelectMany(part => cluster.Lease(part.Length))]);
        return cluster.QueueView.ReadyCount == count;
    });

    private static bool AdmitsInOneEntry(int count) => InFamily((cluster, holder) =>
    {
        var parents = LeaseNewJobs(cluster, count);
        cluster.SetQuotas(new NamespaceLimits(Jobs: 1));
        Array.ForEach([holder, .. parents], parent => cluster.RunGroup(parent, 1));
        cluster.SetQuotas(new NamespaceLimits(Jobs: Limits.MaxLiveJobs));
        return cluster.QueueView.ReadyCount == count;
    });

    private static LeaseRef[] LeaseNewJobs(KeyedEngine cluster, int count) =>
    [
        .. Enumerable.Repeat("", count).Chunk(Limits.MaxRunsPerGrant).SelectMany(keys =>
        {
            cluster.Submit(keys);
            return cluster.LeaseResumable(keys.Length);
        }),
    ];
}
