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
    [InlineData(Rules.Initial, new[] { 1_000, 0, 0 })]
    [InlineData(Rules.Rc2, new[] { 900, 50, 25 })]
    public void From_feature_level_2_the_last_tenth_of_a_limit_is_shared(Rules rules, int[] expected) => Assert.Equal(
        expected, FillNamespaces(3, (all, own) => SharedCapacity.AllowsWithReserve(rules, 1_000, all, own)));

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
                Enumerable.Range(0, added).All(i => SharedCapacity.AllowsWithReserve(Rules.Rc2, 40, all + i, own + i)),
                SharedCapacity.AllowsWithReserve(Rules.Rc2, 40, all, own, added));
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

    [Theory]
    [InlineData(FeatureLevels.Initial, 2)]
    [InlineData(FeatureLevels.Version1, 1)]
    public void From_feature_level_2_rejected_follow_ups_evict_from_the_namespace_with_the_most(int level, long oldest)
    {
        using var cluster = new NearLimitEngine(level);
        cluster.Apply(new PutNamespace("flood", true));
        cluster.Apply(Open("flood", 1));
        var tooLate = new NewJob { DueMs = Limits.MaxDueMs + 1 };

        SubmitFollowUp(cluster, "default", session: 1, tooLate);
        for (var i = 0; i < 100; i++)
        {
            SubmitFollowUp(cluster, "flood", session: 2, tooLate);
        }

        var rejected = cluster.Engine.History.RejectedFollowUps;
        Assert.Equal((100, oldest), (rejected.Count, rejected[0].FollowUp.ParentSeq));
        using var restored = SnapshotBytes.Of(cluster.Engine).Restore(cluster.Store);
        Assert.Equal(rejected, restored.History.RejectedFollowUps);
    }

    [Theory]
    [InlineData(FeatureLevels.Initial, ResultCode.TooManyPolicies)]
    [InlineData(FeatureLevels.Version1, ResultCode.Done)]
    public void From_feature_level_2_a_follow_up_may_exceed_the_policy_limit(int level, ResultCode expected)
    {
        using var cluster = new NearLimitEngine(level);
        var job = new NewJob { Spec = new JobSpec { Policy = new RunPolicy(1, 1, 1) } };
        cluster.Policies = Limits.MaxPoliciesPerNamespace;

        Assert.Equal(ResultCode.TooManyPolicies, cluster.Submit(1, job).Items[0].Code);
        Assert.Equal(expected, SubmitFollowUp(cluster, "default", session: 1, job));
    }

    [Fact]
    public void Many_applications_in_many_namespaces_evict_only_their_own_audit_events()
    {
        string[] namespaces = [.. Enumerable.Range(0, 200).Select(static i => $"n{i}")];
        using var cluster = CreateCluster(namespaces);
        cluster.Caller = "admin (10.0.0.1)";
        cluster.Apply([.. Enumerable.Repeat(new RecordAuditEvent(AuditAction.AddMember, "n"), 3_000)]);
        cluster.Apply(new PutQueue("n0", "mail", RunPolicy.Default), new PutQueue("default", "r", RunPolicy.Default));
        var before = ListEventNumbers(cluster);

        for (var i = 0; i < 2 * Limits.MaxAuditEvents; i++)
        {
            cluster.Caller = $"app{i % 1_000} (10.0.0.2)";
            cluster.Apply(new SetKeyOverride(namespaces[i % 200], "q", $"{i}", new KeyOverride(default, 2)));
        }

        var after = ListEventNumbers(cluster);
        Assert.Equal(Limits.MaxAuditEvents, after.Length);
        Assert.Empty(before.Except(after));
    }

    [Fact]
    public void Failed_authentications_from_many_addresses_evict_no_login()
    {
        using var cluster = new NearLimitEngine { Caller = "anna" };
        cluster.Apply(new RecordAuditEvent(AuditAction.LogIn, "anna"), new RecordAuditEvent(AuditAction.LogIn, "bob"));

        for (var i = 0; i < Limits.MaxLoginAuditEvents; i++)
        {
            cluster.Caller = $"2001:db8:{i}::";
            cluster.Apply(new RecordAuditEvent(AuditAction.AuthFailed, ""));
        }

        Assert.Equal([5L, 2L, 1L], ListEventNumbers(cluster)[^3..]);
    }

    [Theory]
    [InlineData(FeatureLevels.Initial, 0)]
    [InlineData(FeatureLevels.Version1, 1)]
    public void From_feature_level_2_schedule_changes_are_evicted_from_the_namespace_with_the_most(int level, int kept)
    {
        using var cluster = new NearLimitEngine(level);
        cluster.PutSchedule("quiet");
        cluster.Apply(new PutNamespace("busy", true), NewSchedule("busy", "a"));
        cluster.FillChanges(Limits.MaxScheduleChangesPerCluster);

        cluster.Apply(NewSchedule("busy", "b"));

        Assert.Equal(kept, cluster.ListScheduleChanges().Count);
    }

    [Fact]
    public void Closed_sessions_are_evicted_from_the_namespace_with_the_most_also_after_a_restore()
    {
        using var cluster = CreateCluster("busy");
        var (quiet, reused) = (new SessionId(1, 1), new SessionId(2, 1));
        cluster.Apply(new ExpireSession(1, []), Open("default", reused.Low), new ExpireSession(2, []));

        foreach (var chunk in Enumerable.Range(1, Limits.MaxClosedSessions).Chunk(1_000))
        {
            cluster.Apply([.. chunk.SelectMany(
                static i => new Command[] { Open("busy", (ulong)i), new ExpireSession((uint)i + 2, []) })]);
        }

        using var restored = SnapshotBytes.Of(cluster.Engine).Restore(cluster.Store);
        Assert.All([cluster.Engine, restored], engine => Assert.Equal(
            (true, false),
            (engine.Sessions.TryFindNumber(quiet, out _), engine.Sessions.TryFindNumber(reused, out _))));
    }

    [Fact]
    public void Deleting_a_namespace_frees_the_saved_states_and_references_of_its_dead_jobs()
    {
        const int Count = 1_000;
        using var cluster = CreateCluster("old");
        cluster.Apply(Open("old", 1), new SubmitJobs("old", ["q"], [default]));
        cluster.Apply(new SubmitJobs("old", ["q"], [.. Enumerable.Repeat(WaitJobs.After(1), Count)]));
        cluster.Apply(new GrantLeases(2, 1, 1, long.MaxValue));
        var success = new AckItem(1, cluster.Effects.GrantedLeases[0].FirstToken, AckType.Success, default);
        cluster.Apply(new AckRuns(2, default, 0, default, [success]));
        var leases = new List<LeaseRef>();
        while (cluster.Apply(new GrantLeases(2, Count, Count, long.MaxValue)).ReturnValue > 0)
        {
            leases.AddRange(cluster.Effects.GrantedLeases.SelectMany(static block =>
                block.Runs.Select((run, i) => new LeaseRef(2, run.Seq, block.FirstToken.Plus(i)))));
        }

        leases.ForEach(lease => cluster.Apply(
            new SaveState(lease, 1, default, ""),
            new AckRuns(2, default, 0, default, [new AckItem(lease.Seq, lease.Token, AckType.Fail, default)])));
        cluster.Apply(new ExpireSession(2, []));
        Assert.Equal((Count, 2L * Count), (cluster.SavedStates.Count, cluster.Waits.ReferenceCount));

        Assert.Equal(ResultCode.Partial, cluster.Apply(new DeleteNamespace("old")).Code);
        Assert.Equal(ResultCode.Done, cluster.Apply(new DeleteNamespace("old")).Code);

        Assert.Equal((0, 0L), (cluster.SavedStates.Count, cluster.Waits.ReferenceCount));
    }

    [Theory]
    [InlineData(FeatureLevels.Initial, ResultCode.Done)]
    [InlineData(FeatureLevels.Version1, ResultCode.BatchQuota)]
    public void From_feature_level_2_finished_batches_use_quota_until_they_expire(int level, ResultCode expected)
    {
        using var cluster = new NearLimitEngine(level);
        cluster.Apply(new PutNamespace("default", null) { Limits = new NamespaceLimits(Jobs: 1) });
        cluster.FinishBatches(Limits.BatchQuotaPerJob);
        cluster.ClockMs += (24 * 3_600_000) - 1;

        Assert.Equal(ResultCode.Duplicate, cluster.Apply(OpenBatch("batch-0")).Code);
        Assert.Equal(expected, cluster.Apply(OpenBatch("early")).Code);
        cluster.ClockMs++;
        Assert.Equal(ResultCode.Done, cluster.Apply(OpenBatch("late")).Code);
    }

    [Fact]
    public void A_schedule_run_opens_its_batch_beyond_the_quota()
    {
        using var cluster = new NearLimitEngine();
        cluster.Apply(new PutNamespace("default", null) { Limits = new NamespaceLimits(Jobs: 1) });
        cluster.FinishBatches(Limits.BatchQuotaPerJob);
        var run = cluster.Occur(ScheduleOverlap.AllowAll, 1, OccurrenceKind.OnTime).LiveRunSeqs[0];

        Assert.Equal(ResultCode.Done, cluster.Apply(OpenBatch("run") with { Run = run }).Code);
    }

    // Runs a job that has a follow-up, and then submits the follow-up as the leader would.
    private static ResultCode SubmitFollowUp(NearLimitEngine cluster, string ns, uint session, NewJob followUp)
    {
        cluster.Apply(new SubmitJobs(ns, ["q"], [new NewJob { Spec = new JobSpec { OnSuccess = "f"u8.ToArray() } }]));
        cluster.Apply(new GrantLeases(session, 1, 1, long.MaxValue));
        var block = cluster.Effects.GrantedLeases.Single();
        var success = new AckItem(block.Runs[0].Seq, block.FirstToken, AckType.Success, default);
        cluster.Apply(new AckRuns(session, default, 0, default, [success]));
        var job = followUp with { SourceFollowUp = cluster.Effects.FollowUpsToSubmit.Single() };
        return cluster.Apply(new SubmitJobs(ns, ["q"], [job])).Items[0].Code;
    }

    private static OpenBatch OpenBatch(string name) => new("default", new NewJob { Id = Encoding.UTF8.GetBytes(name) });

    private static long[] ListEventNumbers(NearLimitEngine cluster) =>
        [.. cluster.Engine.Cluster.ListAuditEvents("", long.MaxValue, int.MaxValue)
            .Select(static row => row.EventNumber)];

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
