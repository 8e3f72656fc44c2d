using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.BlackBox;

/// <summary>The rules for saved state, dependents and suspensions accept good histories and report bad ones.</summary>
public sealed class WaitGuaranteeTests
{
    private const int WaitMs = 5_000;

    private readonly History _history = new(static () => At(0)) { ClockTolerance = TimeSpan.Zero };
    private readonly WorkerProcess _worker = new("worker", 1);

    [Theory]
    [InlineData(true, 2, false)]
    [InlineData(true, 1, true)]
    [InlineData(false, 2, false)]
    [InlineData(false, 1, false)]
    [InlineData(false, 0, true)]
    [InlineData(false, 7, true)]
    public void An_attempt_receives_the_last_acknowledged_save_or_a_later_one(
        bool isSecondAcknowledged, long received, bool isViolation)
    {
        AddRun("a", 1, 100).AcceptedSaveSent = At(150);
        AddRun("a", 2, 300).AcceptedSaveSent = isSecondAcknowledged ? At(350) : null;
        AddRun("a", 3, 500).ReceivedSave = received;

        AssertViolation(SavedStateRules.Latest, isViolation);
    }

    [Fact]
    public void An_unacknowledged_save_must_stay_once_an_attempt_has_received_it()
    {
        AddRun("a", 1, 100);
        AddRun("a", 2, 300).ReceivedSave = 1;
        AddRun("a", 3, 500).ReceivedSave = 0;

        AssertViolation(SavedStateRules.Latest, isViolation: true);
    }

    [Theory]
    [InlineData(250, false)]
    [InlineData(350, true)]
    public void A_save_that_was_sent_after_the_next_start_must_not_be_accepted(int sentMs, bool isViolation)
    {
        AddRun("a", 1, 100).AcceptedSaveSent = At(sentMs);
        AddRun("a", 2, 300);

        AssertViolation(SavedStateRules.Fenced, isViolation);
    }

    [Theory]
    [InlineData(ParentFailure.Wait, JobState.Succeeded, 1, false)]
    [InlineData(ParentFailure.Wait, JobState.Succeeded, 3, true)]
    [InlineData(ParentFailure.Wait, JobState.Dead, 1, true)]
    [InlineData(ParentFailure.Cancel, JobState.Dead, 1, true)]
    [InlineData(ParentFailure.Run, JobState.Dead, 1, false)]
    [InlineData(ParentFailure.Run, JobState.Dead, 3, true)]
    public void A_dependent_starts_only_after_its_parent(
        ParentFailure onFailure, JobState parent, long parentToken, bool isViolation)
    {
        AddJob("parent", parent);
        AddRun("parent", parentToken, (int)parentToken * 200).Outcome =
            parent == JobState.Succeeded ? HandlerOutcome.Success : HandlerOutcome.Fail;
        AddDependent(JobState.Succeeded, onFailure);
        AddRun("dependent", 2, 400);

        AssertViolation(DependencyRules.NotBeforeParents, isViolation);
    }

    [Fact]
    public void A_parent_may_run_again_after_a_requeue()
    {
        AddJob("parent", JobState.Succeeded);
        AddRun("parent", 1, 100).Outcome = HandlerOutcome.Fail;
        AddDependent(JobState.Succeeded, ParentFailure.Run);
        AddRun("dependent", 2, 400);
        Add(500, new RequeueJobsRequest { Ids = { "parent" } });
        AddRun("parent", 3, 600);

        AssertViolation(DependencyRules.NotBeforeParents, isViolation: false);
    }

    [Theory]
    [InlineData(ParentFailure.Wait, JobState.Scheduled, false)]
    [InlineData(ParentFailure.Wait, JobState.Dead, false)]
    [InlineData(ParentFailure.Wait, JobState.Succeeded, true)]
    [InlineData(ParentFailure.Wait, JobState.Cancelled, true)]
    [InlineData(ParentFailure.Cancel, JobState.Dead, true)]
    [InlineData(ParentFailure.Run, JobState.Dead, true)]
    public void A_dependent_waits_only_while_its_parent_holds_it(
        ParentFailure onFailure, JobState parent, bool isViolation)
    {
        AddJob("parent", parent);
        AddDependent(JobState.Scheduled, onFailure).WaitsFor.Add(new AwaitedTarget { Job = "parent" });

        AssertViolation(DependencyRules.NotStranded, isViolation);
    }

    [Theory]
    [InlineData(ParentFailure.Wait, JobState.Expired, true)]
    [InlineData(ParentFailure.Wait, JobState.Dead, false)]
    [InlineData(ParentFailure.Cancel, JobState.Dead, true)]
    [InlineData(ParentFailure.Cancel, JobState.Succeeded, false)]
    [InlineData(ParentFailure.Run, JobState.Expired, false)]
    public void Only_some_outcomes_of_a_parent_explain_a_cancellation(
        ParentFailure onFailure, JobState parent, bool isExplained)
    {
        AddJob("parent", parent);
        AddDependent(JobState.Cancelled, onFailure);

        var seen = new Observations(_history);
        Assert.Equal(isExplained, DependencyRules.MayBeCancelledByParent(seen.Find("dependent")!, seen));
    }

    [Theory]
    [InlineData(JobState.Succeeded, 1_200, 1, false)]
    [InlineData(JobState.Succeeded, 1_100, 1, true)]
    [InlineData(JobState.Succeeded, 1_200, 2, true)]
    [InlineData(JobState.Ready, 1_200, 1, true)]
    [InlineData(JobState.Ready, 200 + WaitMs, 1, false)]
    public void A_suspension_lasts_a_second_and_until_the_child_or_the_timeout_and_uses_no_attempt(
        JobState child, int startMs, int attempt, bool isViolation)
    {
        AddSuspendedJob(JobState.Succeeded, child);
        AddRun("parent", 2, startMs, attempt);

        AssertViolation(SuspensionRules.Resumed, isViolation);
    }

    [Theory]
    [InlineData(JobState.Scheduled, false)]
    [InlineData(JobState.Dead, true)]
    public void A_job_stays_suspended_only_while_a_child_is_unfinished(JobState child, bool isViolation)
    {
        AddSuspendedJob(JobState.Scheduled, child).Suspended = true;

        AssertViolation(SuspensionRules.Resumed, isViolation);
    }

    [Theory]
    [InlineData("c0", "child", true, false)]
    [InlineData("c1", "other", false, false)]
    [InlineData("c0", "child", false, true)]
    [InlineData("c0", "other", true, true)]
    [InlineData("c1", "child", true, true)]
    [InlineData("c1", "missing", false, true)]
    public void A_name_stands_for_one_child(string name, string id, bool isDuplicate, bool isViolation)
    {
        AddSuspendedJob(JobState.Succeeded, JobState.Succeeded);
        AddJob("other", JobState.Succeeded);
        _history.AddChild(new ChildSubmission(AddRun("parent", 2, 2_000), name, id, isDuplicate));

        AssertViolation(SuspensionRules.OneChildPerName, isViolation);
    }

    private static DateTimeOffset At(int ms) => DateTimeOffset.UnixEpoch.AddMilliseconds(ms);

    private void AssertViolation(Func<Observations, IEnumerable<Finding>> rule, bool isViolation) =>
        Assert.Equal(isViolation, rule(new Observations(_history)).Any());

    private void Add(int atMs, IMessage request, IMessage? response = null) => _history.Calls.Add(
        new Call("client", "", request, At(atMs)) { End = At(atMs + 1), Reply = new Reply(response ?? new Empty()) });

    // Each handler runs for 100 ms.
    private HandlerRun AddRun(string id, long token, int startMs, int attempt = 1) => _history.AddRun(
        new HandlerRun(_worker, id, Queues.Plain, token, attempt, At(startMs))
        {
            End = At(startMs + 100),
            Outcome = HandlerOutcome.Success,
        });

    // Returns the final read's response, whose Spec is also that of the submission.
    private Job AddJob(string id, JobState state)
    {
        var spec = new JobSpec { Id = id, Queue = Queues.Plain };
        var accepted = new SubmitJobsResponse { Results = { new SubmitResult { Submitted = new() } } };
        var job = new Job { Spec = spec, State = state, SubmittedAt = Timestamp.FromDateTimeOffset(At(10)) };
        Add(10, new SubmitJobsRequest { Jobs = { spec } }, accepted);
        Add(10_000, new GetJobRequest { Id = id }, job);
        return job;
    }

    private Job AddDependent(JobState state, ParentFailure onFailure)
    {
        var job = AddJob("dependent", state);
        job.Spec.After = new Dependencies { Jobs = { "parent" }, OnFailure = onFailure };
        return job;
    }

    // The job suspends at 200 ms.
    private Job AddSuspendedJob(JobState state, JobState child)
    {
        var (job, run) = (AddJob("parent", state), AddRun("parent", 1, 100));
        job.Spec.Payload = new Script([new ScriptStep("Success", 0) { WaitMs = WaitMs }]).ToPayload();
        job.History.Add(new Attempt { FencingToken = run.Token, Outcome = AttemptOutcome.Suspended });
        run.Outcome = HandlerOutcome.Suspended;
        AddJob("child", child);
        _history.AddChild(new ChildSubmission(run, "c0", "child", IsDuplicate: false));
        return job;
    }
}
