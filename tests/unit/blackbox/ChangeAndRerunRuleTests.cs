using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.BlackBox;

/// <summary>The rules for repeated runs, changes and wrong clocks accept good histories and report bad ones.</summary>
public sealed class ChangeAndRerunRuleTests
{
    private readonly History _history = new(static () => At(0)) { ClockTolerance = TimeSpan.Zero };
    private readonly WorkerProcess _worker = new("worker", 1);

    [Theory]
    [InlineData(2, true, true, false)]
    [InlineData(2, true, false, true)]
    [InlineData(2, false, true, true)]
    [InlineData(1, false, false, false)]
    public void A_run_without_a_start_report_needs_the_flag_and_the_filter_at_level_2(
        int level, bool isFlagged, bool isListed, bool isViolation)
    {
        var job = AddJobThatRanTwice(level);
        job.MayHaveRunTwice = isFlagged;
        Add(
            11_000,
            new ListJobsRequest { Filter = new() { MaybeDuplicated = true } },
            isListed ? new ListJobsResponse { Jobs = { job } } : new ListJobsResponse());

        AssertViolation(RerunRules.Visible, isViolation);
    }

    [Theory]
    [InlineData(2, Delivery.Unspecified, true)]
    [InlineData(1, Delivery.Unspecified, false)]
    [InlineData(1, Delivery.AtMostOnce, true)]
    public void Only_level_1_repeats_a_job_with_one_attempt(int level, Delivery delivery, bool isViolation)
    {
        var spec = AddJobThatRanTwice(level).Spec;
        (spec.Retry, spec.Delivery) = (new RetryPolicy { MaxAttempts = 1 }, delivery);

        AssertViolation(RerunRules.AtMostOnce, isViolation);
    }

    [Theory]
    [InlineData(2, false, true)]
    [InlineData(2, true, false)]
    [InlineData(1, false, false)]
    public void A_job_with_a_key_leaves_an_ordered_queue_only_by_force(int level, bool force, bool isViolation)
    {
        Add(0, new GetClusterRequest(), new Cluster { FeatureLevel = level });
        var job = AddJob(JobState.Succeeded);
        job.Spec = new JobSpec(job.Spec) { Queue = Queues.Plain };
        Add(100, new MoveJobsRequest { Ids = { "a" }, Queue = Queues.Plain, Force = force });

        AssertViolation(ChangeRule.TakesEffect, isViolation);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void A_bulk_move_must_take_an_ordered_job_only_if_the_level_stayed_1(int laterLevel, bool isViolation)
    {
        Add(0, new GetClusterRequest(), new Cluster { FeatureLevel = 1 });
        AddJob(JobState.Scheduled).Spec.Labels[Labels.Group] = "selected";
        var filter = new JobFilter { Labels = { [Labels.Group] = "selected" } };
        Add(
            100,
            new StartBulkOperationRequest { Id = "bulk", Filter = filter, Move = new() { Queue = Queues.Plain } },
            new BulkOperation { Id = "bulk", State = BulkState.BulkDone });
        Add(200, new GetClusterRequest(), new Cluster { FeatureLevel = laterLevel });

        AssertViolation(ChangeRule.TakesEffect, isViolation);
    }

    [Theory]
    [InlineData("selected", JobState.Cancelled, false)]
    [InlineData("selected", JobState.Scheduled, true)]
    [InlineData("other", JobState.Cancelled, true)]
    [InlineData("other", JobState.Scheduled, false)]
    public void A_bulk_cancel_cancels_exactly_the_selected_jobs(string group, JobState state, bool isViolation)
    {
        AddJob(state).Spec.Labels[Labels.Group] = group;
        var filter = new JobFilter { Labels = { [Labels.Group] = "selected" } };
        Add(
            100,
            new StartBulkOperationRequest { Id = "bulk", Filter = filter, Cancel = new() },
            new BulkOperation { Id = "bulk", State = BulkState.BulkDone });

        AssertViolation(
            static seen => ChangeRule.TakesEffect(seen).Concat(LifecycleRules.Accounted(seen)), isViolation);
    }

    [Theory]
    [InlineData(900, true)]
    [InlineData(1_100, false)]
    [InlineData(3_900, false)]
    [InlineData(4_100, true)]
    public void Wrong_clocks_excuse_an_early_start_until_twice_the_error_has_passed(int startMs, bool isViolation)
    {
        _history.Faults.Add(new InjectedFault("", At(1_000), At(2_000), TimeSpan.FromSeconds(1)));
        AddJob(JobState.Succeeded).Spec.Due = Timestamp.FromDateTimeOffset(At(startMs + 500));
        AddRun(1, startMs);

        AssertViolation(DueTimeRule.NotEarly, isViolation);
    }

    private static DateTimeOffset At(int ms) => DateTimeOffset.UnixEpoch.AddMilliseconds(ms);

    private void AssertViolation(Func<Observations, IEnumerable<Finding>> rule, bool isViolation) =>
        Assert.Equal(isViolation, rule(new Observations(_history)).Any());

    private void Add(int atMs, IMessage request, IMessage? response = null) => _history.Calls.Add(
        new Call("client", "", request, At(atMs)) { End = At(atMs + 1), Reply = new Reply(response ?? new Empty()) });

    private void AddRun(long token, int startMs) =>
        _history.AddRun(new HandlerRun(_worker, "a", Queues.Block, token, Attempt: 1, At(startMs)));

    // Returns the final read's response, whose Spec is also that of the submission.
    private Job AddJob(JobState state)
    {
        var spec = new JobSpec { Id = "a", Queue = Queues.Block, Key = "key" };
        var accepted = new SubmitJobsResponse { Results = { new SubmitResult { Submitted = new() } } };
        var job = new Job { Spec = spec, State = state };
        Add(10, new SubmitJobsRequest { Jobs = { spec } }, accepted);
        Add(10_000, new GetJobRequest { Id = spec.Id }, job);
        return job;
    }

    private Job AddJobThatRanTwice(int level)
    {
        Add(0, new GetClusterRequest(), new Cluster { FeatureLevel = level });
        var job = AddJob(JobState.Succeeded);
        job.FencingToken = 2;
        job.History.Add(new Attempt { FencingToken = 1, Outcome = AttemptOutcome.WorkerLost, NoStartReported = true });
        AddRun(1, 100);
        AddRun(2, 5_000);
        return job;
    }
}
