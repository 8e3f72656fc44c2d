using System.Text;
using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>A log entry reads and writes a bounded number of bytes, however large the jobs that it names are.</summary>
public sealed class ReadBudgetTests : IDisposable
{
    private const string Namespace = "default";
    private const int Count = 200;
    private const long NowMs = 1_000;

    // With their keys, this many jobs just exceed the budget.
    private const int JobsPerEntry = Limits.MaxReadBytesPerEntry / PayloadBytes;
    private const int PayloadBytes = 64 * 1024;

    private static readonly byte[] Payload = new byte[PayloadBytes];
    private static readonly JobRef[] Ids = [.. Enumerable.Range(0, Count).Select(static i => new JobRef(IdOf(i)))];

    private readonly ModelCheckedEngine _cluster = new();

    public static TheoryData<string> CommandNames => [.. Commands.Keys];

    private static Dictionary<string, Command> Commands { get; } = new()
    {
        ["cancel"] = new CancelJobs(Namespace, Ids, Force: false),
        ["requeue"] = new RequeueJobs(Namespace, Ids, AllowDuplicateRun: false),
        ["reschedule"] = new RescheduleJobs(Namespace, Ids, 5_000, DueIsDelay: true, AllowDuplicateRun: false),
        ["move"] = new MoveJobs(Namespace, Ids, "other"),
        ["delete"] = new DeleteJobs(Namespace, Ids),
        ["repeated IDs"] = Submit(static i => new NewJob { Id = IdOf(i) }),
        ["unique keys"] = Submit(static i => new NewJob { Spec = new JobSpec { Unique = KeyOf(i) } }),
    };

    public void Dispose() => _cluster.Dispose();

    [Theory, MemberData(nameof(CommandNames))]
    public void A_command_that_names_large_jobs_is_cut_short(string name)
    {
        StartWithLargeJobs();

        var first = Apply(Commands[name]);

        Assert.Equal((true, JobsPerEntry), (first.IsCutShort, first.Items.Length));
        var rest = Apply(Commands[name].Slice(first.Items.Length..));
        Assert.Equal((false, Count), (rest.IsCutShort, first.Items.Length + rest.Items.Length));
        _cluster.CheckViews();
    }

    [Theory, MemberData(nameof(CommandNames))]
    public void At_feature_level_1_a_command_is_applied_whole_and_read_in_chunks(string name)
    {
        StartWithLargeJobs(FeatureLevels.Initial);

        var result = Apply(Commands[name]);

        Assert.Equal((false, Count), (result.IsCutShort, result.Items.Length));
        Assert.Equal(RecordPrefetcher.RecordsPerChunk, _cluster.Store.LargestJobRead);
    }

    [Fact]
    public void After_the_budget_is_spent_only_commands_that_need_a_job_record_wait()
    {
        StartWithLargeJobs();

        var results = _cluster.Apply(
            NowMs, Commands["cancel"], new CancelByKey(Namespace, IdOf(Count - 1)), Submit(static _ => new NewJob()));

        Assert.Equal((true, 0), (results[1].IsCutShort, results[1].Items.Length));
        Assert.Equal((false, Count), (results[2].IsCutShort, results[2].Items.Length));
    }

    [Fact]
    public void A_job_that_is_named_many_times_is_charged_once()
    {
        StartWithLargeJobs();

        Assert.False(Apply(new CancelJobs(Namespace, [.. Enumerable.Repeat(Ids[0], Count)], Force: false)).IsCutShort);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Compaction_does_not_change_where_a_command_is_cut_short(bool isCompacted)
    {
        const long YearMs = 365 * 24 * 3_600_000L;
        JobRef[] ids = [.. Enumerable.Range(1, Count).Select(static seq => new JobRef(JobIds.FormatFromSeq(seq)))];
        Apply(ModelCheckedEngine.Genesis);
        Apply(Submit(static _ => new NewJob()));
        Apply(new CancelJobs(Namespace, ids, Force: false));
        _cluster.Apply(YearMs, new NewTerm());
        if (isCompacted)
        {
            _cluster.Compact();
        }

        var result = _cluster.Apply(YearMs, new DeleteJobs(Namespace, ids))[0];

        Assert.Equal(isCompacted ? 0 : Count, _cluster.Store.JobsCount);
        Assert.Equal(RecordPrefetcher.RecordsPerChunk, result.Items.Length);
    }

    [Fact]
    public void A_bulk_operation_keeps_the_runs_that_its_step_could_not_read()
    {
        StartWithLargeJobs();
        var number = Apply(new StartBulkOperation(
            Namespace, "all", new BulkAction(BulkKind.Cancel), new BulkScope("", 0, false), default)).ReturnValue;
        long[] runs = [.. Enumerable.Range(1, Count).Select(static seq => (long)seq)];

        Apply(new BulkStep(number, 1, runs, default));
        _cluster.Restart();

        var marked = _cluster.Engine.BulkOperations.ListMarked(Namespace, "all", Count);
        var deferred = Assert.Single(_cluster.Engine.BulkOperations.ListRunning()).DeferredRuns;
        Assert.Equal(runs[marked.Length..], deferred);
        Apply(new BulkStep(number, 2, deferred, default));
        var changed = (int)Apply(BulkStep.Sweep(number, 3, runs, Count)).ReturnValue;
        Assert.Equal(runs[changed..], _cluster.Engine.BulkOperations.ListMarked(Namespace, "all", Count));
        Assert.Equal(Count - changed, Apply(BulkStep.Sweep(number, 4, runs[changed..], Count)).ReturnValue);
        Assert.Empty(_cluster.Engine.BulkOperations.ListRunning());
    }

    [Fact]
    public void A_put_leaves_waiting_occurrences_beyond_the_budget_until_they_start_with_its_job()
    {
        const int MaxRunsPerEntry = Limits.MaxSubmitBytes / PayloadBytes;
        var small = new ScheduleSpec { Name = "s"u8.ToArray(), Rules = new SchedulePolicy { MaxConcurrent = 1 } };
        var large = small with
        {
            Job = new NewJob { ContentHash = 1, Spec = new JobSpec { Body = Payload } },
            Rules = new SchedulePolicy { MaxConcurrent = Count },
        };
        using var cluster = new NearLimitEngine();
        var seq = cluster.Apply(new PutSchedules(Namespace, ["q"], [small])).Items[0].RunSeq;
        cluster.ClockMs = Count;
        PlannedOccurrence[] missed =
            [.. Enumerable.Range(1, Count).Select(static ms => new PlannedOccurrence(ms, ms, OccurrenceKind.CatchUp))];
        cluster.Apply(new PlanOccurrences([new ScheduleStep(seq, seq, 0, null, missed, IsLast: true)]));
        Assert.Equal(Count - 1, cluster.Engine.Schedules.Find(seq)!.WaitingOccurrenceCount);

        Command next = new PutSchedules(Namespace, ["q"], [large]);
        for (var entries = 0; entries < 4; entries++, next = new AdvanceTime(Count))
        {
            var before = cluster.Store.JobsCount;
            cluster.Apply(next);
            Assert.InRange(cluster.Store.JobsCount - before, 1, MaxRunsPerEntry + 1);
        }

        Assert.Equal(Count, cluster.Engine.Runs.LiveCount);
        long[] live = [.. cluster.Store.JobSeqs.Where(run => cluster.Engine.Runs.Find(run) is not null).Order()];
        var jobs = new JobRecord[live.Length];
        cluster.Store.ReadJobs(live, jobs);
        Assert.Equal(Count - 1, jobs.Count(static job => job.Spec.Body.Length == Payload.Length));
    }

    private static byte[] IdOf(int job) => Encoding.UTF8.GetBytes($"{job:000}");

    private static UniqueRule KeyOf(int job) => new(IdOf(job), UniqueScope.WhileActive, UniqueConflict.Reject);

    private static SubmitJobs Submit(Func<int, NewJob> job) =>
        new(Namespace, ["q"], [.. Enumerable.Range(0, Count).Select(job)]);

    private void StartWithLargeJobs(int level = FeatureLevels.Version1Rc3)
    {
        _cluster.FeatureLevel = level;
        Apply(ModelCheckedEngine.Genesis with { Level = level });
        Apply(Submit(static i => new NewJob { Id = IdOf(i), Spec = new() { Body = Payload, Unique = KeyOf(i) } }));
    }

    private Result Apply(Command command) => _cluster.Apply(NowMs, command)[0];
}
