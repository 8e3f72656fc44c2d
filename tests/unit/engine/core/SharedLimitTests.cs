using System.Text;
using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>What namespaces that exhaust a cluster-wide limit can do to other namespaces.</summary>
public sealed class SharedLimitTests
{
    [Fact]
    public void Each_greedy_namespace_gets_half_of_what_is_left() => Assert.Equal(
        [500, 250, 125, 63], FillNamespaces(4, static (all, own) => SharedCapacity.Allows(1_000, all, own)));

    [Theory]
    [InlineData(FeatureLevels.Initial, new[] { 1_000, 0, 0 })]
    [InlineData(FeatureLevels.Version1, new[] { 900, 50, 25 })]
    public void From_feature_level_2_the_last_tenth_of_a_limit_is_shared(int level, int[] expected) => Assert.Equal(
        expected, FillNamespaces(3, (all, own) => SharedCapacity.AllowsWithReserve(level, 1_000, all, own)));

    [Fact]
    public void Adding_several_items_is_like_adding_them_one_by_one()
    {
        var cases = from all in Enumerable.Range(0, 42)
                    from own in Enumerable.Range(0, all + 1)
                    from added in Enumerable.Range(1, 5)
                    select (all, own, added);
        foreach (var (all, own, added) in cases)
        {
            Assert.Equal(
                Enumerable.Range(0, added).All(i => SharedCapacity.Allows(40, all + i, own + i)),
                SharedCapacity.Allows(40, all, own, added));
            Assert.Equal(
                Enumerable.Range(0, added).All(i => SharedCapacity.AllowsWithReserve(2, 40, all + i, own + i)),
                SharedCapacity.AllowsWithReserve(2, 40, all, own, added));
        }
    }

    [Fact]
    public void Two_namespaces_cannot_use_up_the_sessions()
    {
        using var cluster = CreateCluster("a", "b", "c");
        var id = 1UL;

        int[] counts = [.. "abc".Select(ns => CountAccepted(cluster, _ => Open($"{ns}", ++id)))];

        // The default namespace has one session.
        Assert.Equal([17_999, 1_000, 500], counts);
    }

    [Fact]
    public void Ten_namespaces_cannot_use_up_the_calendars()
    {
        string[] namespaces = [.. Enumerable.Range(0, 11).Select(static i => $"n{i}")];
        using var cluster = CreateCluster(namespaces);

        int[] counts = [.. namespaces.Select(ns => CountAccepted(cluster, i => new PutCalendar(ns, $"{i}", default)))];

        Assert.Equal([100, 50, 25], counts[^3..]);
    }

    [Fact]
    public void The_last_queue_schedule_job_and_key_are_left_to_a_namespace_without_any()
    {
        using var cluster = CreateCluster("greedy", "new");
        cluster.FillSchedules(Limits.MaxSchedules - 2);
        (cluster.LiveJobs, cluster.KeySettingsInCluster) = (Limits.MaxLiveJobs - 2, Limits.MaxKeySettings - 2);

        ResultCode[] Add(string ns, string name) =>
        [
            cluster.Apply(NewSchedule(ns, name)).Items[0].Code,
            cluster.Apply(new SubmitJobs(ns, ["q"], [default])).Items[0].Code,
            cluster.Apply(new SetKeyOverride(ns, "q", name, new KeyOverride(default, 2))).Code,
        ];

        Assert.All(Add("greedy", "first"), static code => Assert.Equal(ResultCode.Done, code));
        Assert.Equal(
            [ResultCode.TooManySchedules, ResultCode.TooManyJobs, ResultCode.KeyOverrideQuotaExceeded],
            Add("greedy", "second"));
        Assert.All(Add("new", "first"), static code => Assert.Equal(ResultCode.Done, code));

        cluster.FillQueues(Limits.MaxQueues - 1);
        Assert.Equal(ResultCode.TooManyQueues, cluster.Apply(new PutQueue("greedy", "r", RunPolicy.Default)).Code);
    }

    private static PutSchedules NewSchedule(string ns, string name) =>
        new(ns, ["q"], [new ScheduleSpec { Name = Encoding.UTF8.GetBytes(name), IsPaused = true }]);

    private static OpenSession Open(string ns, ulong id) => new(new SessionId(2, id), ns, ["q"], 0, "");

    private static NearLimitEngine CreateCluster(params string[] namespaces)
    {
        var cluster = new NearLimitEngine();
        cluster.Apply([.. namespaces.Select(static name => new PutNamespace(name, true))]);
        return cluster;
    }

    private static int CountAccepted(NearLimitEngine cluster, Func<int, Command> create) =>
        Enumerable.Range(0, 100_000).TakeWhile(i => cluster.Apply(create(i)).Code == ResultCode.Done).Count();

    private static int[] FillNamespaces(int count, Func<int, int, bool> allows)
    {
        var held = new int[count];
        for (var ns = 0; ns < count; ns++)
        {
            while (allows(held.Sum(), held[ns]))
            {
                held[ns]++;
            }
        }

        return held;
    }
}
