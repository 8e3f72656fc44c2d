using Sched.Engine;
using Sched.Tests.Format;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>Every command is either audited or listed here with a reason.</summary>
public sealed class AuditTests
{
    private const string InHistory = "The history of schedules has it, with its caller.";
    private const string IsWork = "Applications and workers do this all the time.";
    private const string IsOwn = "Only the leader proposes it.";

    private static readonly Dictionary<Type, string> LeftOut = new()
    {
        [typeof(PutSchedules)] = InHistory,
        [typeof(ChangeSchedules)] = InHistory,
        [typeof(SubmitJobs)] = IsWork,
        [typeof(SubmitBlock)] = IsWork,
        [typeof(OpenBatch)] = IsWork,
        [typeof(ClaimScheduleSet)] = IsWork,
        [typeof(OpenSession)] = IsWork,
        [typeof(AckRuns)] = IsWork,
        [typeof(ReleaseRuns)] = IsWork,
        [typeof(SaveState)] = IsWork,
        [typeof(SaveStep)] = IsWork,
        [typeof(SendSignal)] = IsWork,
        [typeof(DeferRun)] = IsOwn,
        [typeof(GrantCapableLeases)] = IsOwn,
        [typeof(RunChildren)] = IsWork,
        [typeof(ChildStep)] = IsOwn,
        [typeof(Genesis)] = IsOwn,
        [typeof(NewTerm)] = IsOwn,
        [typeof(AdvanceTime)] = IsOwn,
        [typeof(GrantLeases)] = IsOwn,
        [typeof(GrantResumableLeases)] = IsOwn,
        [typeof(ExpireSession)] = IsOwn,
        [typeof(RecordCaughtInterruption)] = "A worker reports it, and the job's history shows it.",
        [typeof(DrainSession)] = "It changes no job and no setting, and ends with its session.",
        [typeof(PlanOccurrences)] = IsOwn,
        [typeof(BulkStep)] = IsOwn,
        [typeof(ChangeAlerts)] = IsOwn,
        [typeof(AckNotifications)] = IsOwn,
    };

    [Fact]
    public void Each_command_is_audited_or_excluded_with_a_reason()
    {
        var done = new Result(ResultCode.Done, [new ItemResult(ResultCode.Done)], []);

        Assert.Equal(
            Samples.Commands.Where(command => command.CreateAuditRow(done, null) is null).Select(Name).Order(),
            LeftOut.Keys.Select(static type => type.Name).Order());
    }

    // A setting missing from AuditSettings could be changed without an audit record.
    [Fact]
    public void Each_queue_setting_is_audited()
    {
        var rules = new PutQueue("default", "q", RunPolicy.Unset);
        var retry = new RunPolicy(5, 0, 0);
        PutQueue[] changes =
        [
            rules with { Defaults = retry },
            rules with { Defaults = retry with { BackoffMs = 1_500 } },
            rules with { Defaults = retry with { BackoffMs = 1_500, BackoffMaxMs = 5_000 } },
            rules with { Defaults = retry with { Delays = new RetryDelays(1_000, 60_000) } },
            rules with { Defaults = retry with { MaxAgeMs = 5_000 } },
            rules with { Defaults = RunPolicy.Unset with { RunTimeoutMs = 5_000 } },
            rules with { Limits = new QueueLimits(new RunLimit(1, default), default) },
            rules with { Limits = new QueueLimits(new RunLimit(0, new Rate(1, 1_000, 1)), default) },
            rules with { Limits = new QueueLimits(default, new RunLimit(1, default)) },
            rules with { Limits = new QueueLimits(default, new RunLimit(0, new Rate(1, 1_000, 2))) },
            rules with { History = new RetentionPolicy(5, 0) },
            rules with { History = new RetentionPolicy(0, 5) },
            rules with { AgingMs = 5_000 },
            rules with { AgingMs = 5_000, MaxHandlerPauseMs = 5_000 },
            rules,
        ];
        using var cluster = new NearLimitEngine();
        foreach (var change in changes.Prepend(rules with { Name = "new" }))
        {
            cluster.Apply(change);
        }

        var rows = cluster.Engine.Cluster.ListAuditEvents("default", long.MaxValue, 100);
        Assert.Equal(1 + changes.Length, rows.Count);
        Assert.Contains(new AuditSetting("retry_delays", "1s 1m"), rows.SelectMany(static row => row.NewSettings));
        Assert.Contains(new AuditSetting("key_rate", "1/1s burst 2"), rows.SelectMany(static row => row.OldSettings));
    }

    [Fact]
    public void Changes_of_overrides_and_pauses_are_audited_but_repeats_and_handler_pauses_are_not()
    {
        using var cluster = new KeyedEngine();
        cluster.Submit("a");
        cluster.RateLimit(cluster.Lease(1)[0], 5_000);
        for (var i = 0; i < 2; i++)
        {
            cluster.Override("a", concurrency: 2, weight: 3);
            cluster.Pause("a", PauseSource.Application, cluster.ClockMs + 60_000);
        }

        for (var i = 0; i < 2; i++)
        {
            cluster.Override("a");
            cluster.Resume("a", PauseSource.Application);
        }

        cluster.Pause("", PauseSource.Application);
        cluster.Resume("", PauseSource.Application);

        AuditRow[] rows = [.. cluster.Engine.Cluster.ListAuditEvents("default", long.MaxValue, 100).Reverse()];
        Assert.Equal(
            [
                AuditAction.PutKeyOverride, AuditAction.PauseKey, AuditAction.DeleteKeyOverride, AuditAction.ResumeKey,
                AuditAction.PauseQueue, AuditAction.ResumeQueue,
            ],
            rows.Select(static row => row.Action));
        Assert.Equal(["q", "a"], rows[0].ObjectNames);
        Assert.Equal([new AuditSetting("max_concurrency", "2"), new AuditSetting("weight", "3")], rows[0].NewSettings);
        Assert.Equal([new AuditSetting("application_pause", "1m")], rows[1].NewSettings);
    }

    [Theory]
    [InlineData(3_599_998, "1h")]
    [InlineData(90_400, "90s")]
    [InlineData(1, "1s")]
    public void The_length_of_a_pause_is_rounded_to_seconds(long lengthMs, string expected)
    {
        using var cluster = new KeyedEngine();

        cluster.Pause("a", untilMs: cluster.ClockMs + lengthMs);

        var row = cluster.Engine.Cluster.ListAuditEvents("default", long.MaxValue, 1)[0];
        Assert.Equal([new AuditSetting("operator_pause", expected)], row.NewSettings);
    }

    [Theory]
    [InlineData(FeatureLevels.Initial, 1)]
    [InlineData(FeatureLevels.Version1, 2)]
    public void From_feature_level_2_a_new_caller_evicts_from_the_busiest_caller(int level, long evicted)
    {
        var list = new AuditList(new ApplyContext { FeatureLevel = level }, maxRows: 4);
        foreach (var (i, caller) in "anna bot bot bot new".Split(' ').Index())
        {
            list.Add(new AuditRow(AuditAction.PauseKey, "shop", []) { Caller = caller, EventNumber = i + 1 });
        }

        Assert.Equal(4, list.Rows.Count);
        Assert.DoesNotContain(list.Rows, row => row.EventNumber == evicted);
    }

    [Theory]
    [InlineData(FeatureLevels.Initial)]
    [InlineData(FeatureLevels.Version1)]
    public void A_busy_caller_evicts_only_its_own_rows(int level)
    {
        var list = new AuditList(new ApplyContext { FeatureLevel = level }, maxRows: 8);
        for (var i = 0; i < 10; i++)
        {
            var caller = i == 0 ? "anna (::1)" : $"bot ({i})";
            list.Add(new AuditRow(AuditAction.AddMember, "", []) { Caller = caller, EventNumber = i });
        }

        Assert.Equal([0, 3, 4, 5, 6, 7, 8, 9], list.Rows.Select(static row => row.EventNumber));
    }

    private static string Name(Command command) => command.GetType().Name;
}
