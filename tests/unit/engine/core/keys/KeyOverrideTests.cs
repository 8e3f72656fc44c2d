using Sched.Engine;
using Sched.Tests.Model;
using Xunit;
using static Sched.Tests.Engine.KeyedEngine;

namespace Sched.Tests.Engine;

/// <summary>A key's own limits, their quota and their versions.</summary>
public sealed class KeyOverrideTests : IDisposable
{
    private static readonly KeyOverride Heavy = new(default, 5);

    private readonly KeyedEngine _cluster = new();

    private KeyQueries Keys => _cluster.Engine.Keys;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void An_override_replaces_the_per_key_concurrency_upward_or_downward()
    {
        _cluster.SetQueue(PerKey(2));
        _cluster.Override("up", concurrency: 3);
        _cluster.Override("down", concurrency: 1);
        _cluster.Submit("up", "up", "up", "up", "down", "down", "other", "other", "other");

        Assert.Equal([1, 2, 3, 5, 7, 8], _cluster.LeaseSeqs().Order());
        Assert.True(Keys.IsHeldByOverride(Queue, "down"));
        Assert.False(Keys.IsHeldByOverride(Queue, "other"));
    }

    [Fact]
    public void A_changed_or_removed_override_applies_to_waiting_jobs_and_stops_no_lease()
    {
        _cluster.SetQueue(PerKey(1));
        _cluster.Submit("a", "a", "a", "a");
        var first = _cluster.Lease(9);

        _cluster.Override("a", concurrency: 2);
        Assert.Equal([Queue], _cluster.Effects.NewlyLeasableQueues);
        var second = _cluster.Lease(9);
        _cluster.Override("a");
        Assert.Equal(2, _cluster.QueueView.LeasedCount);

        _cluster.Ack(AckType.Success, first);
        Assert.Empty(_cluster.LeaseSeqs());
        _cluster.Ack(AckType.Success, second);
        Assert.Equal([3], _cluster.LeaseSeqs());
    }

    [Fact]
    public void An_unset_field_follows_the_queue_and_a_set_field_does_not()
    {
        var rate = new Rate(1, 60_000, 2);
        _cluster.Override("a", rate: rate);
        _cluster.Submit("a", "a", "a");
        _cluster.SetQueue(new QueueLimits(default, new RunLimit(7, new Rate(1_000, 1_000, 1_000))));
        _cluster.Advance(0);

        Assert.Equal(new RunLimit(7, rate), Keys.Get(Queue, "a").EffectiveLimit);
        Assert.Equal([1, 2], _cluster.LeaseSeqs());
    }

    [Fact]
    public void A_key_with_its_own_rate_is_not_prefetched_and_cannot_reset_the_rate_by_going_idle()
    {
        _cluster.Override("a", rate: new Rate(1, 1_000, 1));
        _cluster.Submit("a");
        Assert.Empty(_cluster.LeaseSeqs(0, prefetch: 9));

        _cluster.Ack(AckType.Success, _cluster.Lease(1));
        _cluster.Submit("a");
        _cluster.Advance(999);
        Assert.Empty(_cluster.LeaseSeqs());
        _cluster.Advance(1);
        Assert.Equal([2], _cluster.LeaseSeqs());
    }

    [Fact]
    public void The_queue_limit_and_the_order_still_apply()
    {
        _cluster.SetQueue(new QueueLimits(new RunLimit(2, default), default), KeyOrdering.Block);
        _cluster.Override("a", concurrency: 9, weight: 100);
        _cluster.Submit("a", "a", "b", "c");

        Assert.Equal([1, 3], _cluster.LeaseSeqs());
    }

    [Fact]
    public void The_quota_rejects_only_new_keys_and_ignores_handler_pauses()
    {
        _cluster.Apply(new PutNamespace(Namespace, null) { Limits = new NamespaceLimits(KeyOverrides: 2) });
        _cluster.Override("a", weight: 2);
        _cluster.Pause("b", PauseSource.Application);
        _cluster.Submit("c");

        Assert.Equal(RunState.Ready, _cluster.RateLimit(_cluster.Lease(1)[0], 5_000).State);
        Assert.Equal(ResultCode.KeyOverrideQuotaExceeded, _cluster.Override("c", weight: 2));
        Assert.Equal(ResultCode.KeyOverrideQuotaExceeded, _cluster.Pause("d", PauseSource.Application));
        Assert.Equal(ResultCode.KeyOverrideQuotaExceeded, SetInQueue("new", Heavy));
        Assert.Equal(1, _cluster.Engine.Queues.Count);
        Assert.Equal(ResultCode.Done, _cluster.Pause("a"));
        Assert.Equal(ResultCode.Done, _cluster.Pause("", PauseSource.Application));
        Assert.Equal(2, Keys.CountOverrides(Namespace));

        _cluster.Resume("b", PauseSource.Application);
        Assert.Equal(ResultCode.Done, _cluster.Override("c", weight: 2));
    }

    [Fact]
    public void An_operator_can_pause_a_key_when_an_application_has_used_up_the_quota()
    {
        _cluster.Apply(new PutNamespace(Namespace, null) { Limits = new NamespaceLimits(KeyOverrides: 1) });
        _cluster.Pause("a", PauseSource.Application);

        Assert.Equal(ResultCode.Done, _cluster.Pause("b", PauseSource.Operator));
        Assert.Equal(2, Keys.CountOverrides(Namespace));
    }

    [Fact]
    public void A_versioned_removal_in_a_missing_queue_supersedes_older_changes_and_creates_no_queue()
    {
        var set = new SetKeyOverride(Namespace, "new", "a", Heavy) { Version = 1 };
        var pause = new SetPause(Namespace, "new", "a", PauseSource.Application, long.MaxValue) { Version = 1 };

        Assert.Equal(ResultCode.Done, _cluster.Apply(set with { Override = default, Version = 2 }).Code);
        Assert.Equal(ResultCode.Done, _cluster.Apply(pause with { UntilMs = 0, Version = 2 }).Code);

        Assert.Equal(ResultCode.Superseded, _cluster.Apply(set).Code);
        Assert.Equal(ResultCode.Superseded, _cluster.Apply(pause).Code);
        Assert.Equal(1, _cluster.Engine.Queues.Count);
    }

    [Fact]
    public void A_lower_version_is_superseded_until_its_retention_ends()
    {
        var set = new SetKeyOverride(Namespace, "q", "a", Heavy) { Version = 1 };
        var pause = new SetPause(Namespace, "q", "a", PauseSource.Application, long.MaxValue) { Version = 1 };
        _cluster.Apply(set with { Override = default, Version = 2 });

        Assert.Equal(ResultCode.Superseded, _cluster.Apply(set).Code);
        Assert.Equal(ResultCode.Done, _cluster.Apply(pause).Code);
        Assert.Equal(ResultCode.Superseded, _cluster.Apply(pause).Code);
        Assert.Equal(ResultCode.Done, _cluster.Apply(pause with { Source = PauseSource.Operator }).Code);

        _cluster.Advance(Limits.KeyVersionRetentionMs);
        Assert.Equal(2, Keys.Get(Queue, "a").Pauses.Length);
        Assert.Equal(ResultCode.Done, _cluster.Apply(set).Code);
    }

    [Fact]
    public void A_put_creates_its_queue_and_a_deletion_removes_the_settings()
    {
        Assert.Equal(ResultCode.QueueNotFound, SetInQueue("new", default));
        Assert.Equal(ResultCode.Done, SetInQueue("new", Heavy));
        _cluster.Apply(new SetPause(Namespace, "new", "", PauseSource.Application, _cluster.ClockMs + 5_000));

        Assert.Equal(ResultCode.Done, _cluster.Apply(new DeleteQueue(Namespace, "new")).Code);
        Assert.Equal(0, Keys.CountOverrides(Namespace));
        Assert.Equal(long.MaxValue, _cluster.Engine.DueRunQueries.NextDueMs);

        // The new queue gets the number of the deleted queue.
        _cluster.Advance(Limits.MinRetentionMs);
        _cluster.Apply(new PutQueue(Namespace, "new", RunPolicy.Unset));
        Assert.Equal(2, _cluster.Engine.Queues.Count);
        Assert.Empty(Keys.List(2, "", 9));
        Assert.Empty(Keys.GetQueuePauses(2));
    }

    [Fact]
    public void Keys_are_listed_in_ordinal_order_and_in_pages()
    {
        _cluster.Pause("", PauseSource.Application);
        _cluster.Pause("b");
        _cluster.Override("a", weight: 2);
        _cluster.Override("Z", weight: 2);

        Assert.Equal(["Z", "a"], Keys.List(Queue, "", 2).Select(static view => view.Key));
        Assert.Equal(["b"], Keys.List(Queue, "a", 2).Select(static view => view.Key));
        Assert.Empty(Keys.List(Queue, "b", 2));
    }

    [Fact]
    public void The_commands_take_effect_only_from_their_feature_level()
    {
        using var old = new KeyedEngine(FeatureLevels.Initial);
        old.Submit("a", "b", "b", "b");
        Assert.Equal(ResultCode.OutOfBounds, old.Override("b", weight: 100));

        old.RaiseFeatureLevel();
        Assert.Equal(ResultCode.Done, old.Override("b", weight: 100));
        Assert.Equal([2, 3, 4, 1], old.LeaseSeqs());
    }

    [Fact]
    public void A_snapshot_is_not_affected_by_later_changes_of_settings()
    {
        using var large = new KeyedEngine(hasTwin: false);
        for (var i = 0; i < 5_000; i++)
        {
            large.Engine.KeySettingsHandler.Set(new SetKeyOverride(Namespace, "q", $"k{i}", Heavy));
        }

        var before = SnapshotBytes.Of(large.Engine);
        var write = SnapshotBytes.Begin(large.Engine);
        large.Override("k1");
        large.Pause("k2");

        Assert.Null(before.FirstDifference(write()));
        large.Engine.ReleaseSnapshot();
        using var restored = before.Restore(new InMemoryJobStore());
        Assert.Equal(5_000, restored.Keys.CountOverrides(Namespace));
    }

    private static QueueLimits PerKey(int concurrency) => new(default, new RunLimit(concurrency, default));

    private ResultCode SetInQueue(string queue, KeyOverride keyOverride) =>
        _cluster.Apply(new SetKeyOverride(Namespace, queue, "a", keyOverride)).Code;
}
