using System.Text;
using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>
/// Updating a namespace preserves omitted settings, even across a restart. A rejected command creates no queue.
/// </summary>
public sealed class NamespaceTests : IDisposable
{
    private readonly ModelCheckedEngine _engine = new();

    public NamespaceTests() => _engine.Apply(0, ModelCheckedEngine.Genesis);

    public void Dispose() => _engine.Dispose();

    [Fact]
    public void Omitted_settings_do_not_change()
    {
        Put(new PutNamespace("shop", CreateQueues: null));
        Assert.Equal((true, 1_000L), Shown);

        Put(new PutNamespace("shop", CreateQueues: false));
        Put(new PutNamespace("shop", CreateQueues: null) { ScheduleIntervalMs = 250 });
        _engine.Restart();
        Assert.Equal((false, 250L), Shown);

        Put(new PutNamespace("shop", CreateQueues: true));
        Assert.Equal((true, 250L), Shown);
    }

    [Fact]
    public void The_events_of_a_namespace_that_was_deleted_before_level_3_are_retired_when_the_level_rises()
    {
        using var cluster = new KeyedEngine(FeatureLevels.Version1);
        cluster.Apply(new PutNamespace("shop", CreateQueues: null));
        cluster.Apply(new PutQueue("shop", "old", RunPolicy.Unset));
        cluster.Apply(new DeleteNamespace("shop"));
        cluster.Apply(new PutNamespace("shop", CreateQueues: null));
        Assert.Equal(4, cluster.Engine.Cluster.ListAuditEvents("shop", long.MaxValue, 9).Count);

        cluster.RaiseFeatureLevel();
        cluster.Advance(0);

        Assert.Equal(
            ["shop", "shop (deleted)", "shop (deleted)", "shop (deleted)"],
            cluster.Engine.Cluster.ListAuditEvents("", long.MaxValue, 4).Select(static row => row.Namespace));
    }

    [Fact]
    public void The_alerts_of_a_deleted_namespace_leave_its_name()
    {
        Put(new PutNamespace("shop", CreateQueues: null));
        Alert[] alerts = [new(new("shop", "NO_WORKERS", "q"), 0, 1), new(new("default", "NO_WORKERS", "q"), 0, 1)];
        _engine.Apply(0, new ChangeAlerts(alerts, []));

        _engine.Apply(0, new DeleteNamespace("shop"));

        Assert.Equal(
            ["default", "shop (deleted)"], _engine.Engine.Cluster.FiringAlerts.Select(static it => it.Key.Namespace));
    }

    [Fact]
    public void A_job_of_a_missing_batch_is_no_duplicate_of_a_job_with_the_same_full_id()
    {
        using var cluster = new KeyedEngine();
        var job = KeyedEngine.Job("") with { Id = "a/b/c"u8.ToArray() };
        cluster.Submit(job);

        var result = cluster.SubmitOne(job with { BatchName = "a/b"u8.ToArray() });

        Assert.Equal(new ItemResult(ResultCode.BatchNotFound), result);
    }

    [Fact]
    public void A_queue_is_created_only_for_a_job_that_moves_there()
    {
        var answer = Assert.Single(_engine.Apply(0, new MoveJobs("default", [new JobRef("none"u8.ToArray())], "typo")));

        Assert.Equal(ResultCode.JobNotFound, Assert.Single(answer.Items).Code);
        Assert.True(_engine.Engine.Namespaces.TryGetNumber("default", out var number));
        Assert.False(_engine.Engine.Queues.TryGetNumber(number, "typo", out _));
    }

    [Fact]
    public void Creating_and_deleting_queues_and_namespaces_leaks_nothing()
    {
        const long dayMs = 24 * 3_600_000;
        for (var day = 1; day <= 100; day++)
        {
            var (space, id) = ($"space-{day}", Encoding.UTF8.GetBytes($"job-{day}"));
            var job = new NewJob { Id = id, Spec = new JobSpec { Body = new byte[9] } };
            _engine.Apply(day * dayMs, new PutNamespace(space, null), new SubmitJobs(space, ["mail"], [job]));
            var results = _engine.Apply(
                day * dayMs, new CancelJobs(space, [new JobRef(id)], Force: false), new DeleteNamespace(space));
            Assert.Equal(ResultCode.Done, results[1].Code);
            if (day % 30 == 0)
            {
                _engine.Restart();
            }
        }

        // Only the queues of the last 14 days remain, because a deleted queue is kept as long as its cancelled job is
        // retained.
        Assert.Equal(14, _engine.Engine.Queues.Count);
        Put(new PutNamespace("last", null));
        Assert.True(_engine.Engine.Namespaces.TryGetNumber("last", out var number));
        Assert.InRange(number, 2U, 15U);
    }

    private (bool CreatesQueues, long ScheduleIntervalMs) Shown =>
        _engine.Engine.Namespaces.TryGetNumber("shop", out var number)
            ? (_engine.Engine.Queues.CanSubmitTo(number, "new"),
                _engine.Engine.Namespaces.GetMinScheduleIntervalMs("shop"))
            : throw new InvalidOperationException("There is no namespace.");

    private void Put(PutNamespace put) => Assert.Equal(ResultCode.Done, _engine.Apply(0, put)[0].Code);
}
