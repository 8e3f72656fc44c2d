using Sched.V1;
using Xunit;
using static Sched.Tests.BlackBox.HistoryBuilder;

namespace Sched.Tests.BlackBox;

/// <summary>The rules for saved state, dependents and suspensions accept good histories and report bad ones.</summary>
public sealed class WaitGuaranteeTests
{
    private const int WaitMs = 5_000;

    private readonly HistoryBuilder _history = new();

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
        _history.AddRun("a", 1, 100).AcceptedSaveSent = At(150);
        _history.AddRun("a", 2, 300).AcceptedSaveSent = isSecondAcknowledged ? At(350) : null;
        _history.AddRun("a", 3, 500).ReceivedSave = received;

        _history.AssertViolation(SavedStateRules.Latest, isViolation);
    }

    [Fact]
    public void An_unacknowledged_save_must_stay_once_an_attempt_has_received_it()
    {
        _history.AddRun("a", 1, 100);
        _history.AddRun("a", 2, 300).ReceivedSave = 1;
        _history.AddRun("a", 3, 500).ReceivedSave = 0;

        _history.AssertViolation(SavedStateRules.Latest, isViolation: true);
    }

    [Theory]
    [InlineData(250, false)]
    [InlineData(350, true)]
    public void A_save_that_was_sent_after_the_next_start_must_not_be_accepted(int sentMs, bool isViolation)
    {
        _history.AddRun("a", 1, 100).AcceptedSaveSent = At(sentMs);
        _history.AddRun("a", 2, 300);

        _history.AssertViolation(SavedStateRules.Fenced, isViolation);
    }

    [Theory]
    [InlineData(DependencyFailure.Wait, JobState.Succeeded, 1, false)]
    [InlineData(DependencyFailure.Wait, JobState.Succeeded, 3, true)]
    [InlineData(DependencyFailure.Wait, JobState.Dead, 1, true)]
    [InlineData(DependencyFailure.Cancel, JobState.Dead, 1, true)]
    [InlineData(DependencyFailure.Run, JobState.Dead, 1, false)]
    [InlineData(DependencyFailure.Run, JobState.Dead, 3, true)]
    public void A_dependent_starts_only_after_its_dependency(
        DependencyFailure onFailure, JobState dependency, long dependencyToken, bool isViolation)
    {
        _history.AddJob("dependency", dependency);
        _history.AddRun("dependency", dependencyToken, (int)dependencyToken * 200).Outcome =
            dependency == JobState.Succeeded ? HandlerOutcome.Success : HandlerOutcome.Fail;
        AddDependent(JobState.Succeeded, onFailure);
        _history.AddRun("dependent", 2, 400);

        _history.AssertViolation(DependencyRules.NotBeforeDependencies, isViolation);
    }

    [Fact]
    public void A_dependency_may_run_again_after_a_requeue()
    {
        _history.AddJob("dependency", JobState.Succeeded);
        _history.AddRun("dependency", 1, 100).Outcome = HandlerOutcome.Fail;
        AddDependent(JobState.Succeeded, DependencyFailure.Run);
        _history.AddRun("dependent", 2, 400);
        _history.Add(500, new RequeueJobsRequest { Ids = { "dependency" } });
        _history.AddRun("dependency", 3, 600);

        _history.AssertViolation(DependencyRules.NotBeforeDependencies, isViolation: false);
    }

    [Theory]
    [InlineData(DependencyFailure.Wait, JobState.Scheduled, false)]
    [InlineData(DependencyFailure.Wait, JobState.Dead, false)]
    [InlineData(DependencyFailure.Wait, JobState.Succeeded, true)]
    [InlineData(DependencyFailure.Wait, JobState.Cancelled, true)]
    [InlineData(DependencyFailure.Cancel, JobState.Dead, true)]
    [InlineData(DependencyFailure.Run, JobState.Dead, true)]
    public void A_dependent_waits_only_while_its_dependency_holds_it(
        DependencyFailure onFailure, JobState dependency, bool isViolation)
    {
        _history.AddJob("dependency", dependency);
        AddDependent(JobState.Scheduled, onFailure).WaitsFor.Add(new AwaitedTarget { Job = "dependency" });

        _history.AssertViolation(DependencyRules.NotStranded, isViolation);
    }

    [Theory]
    [InlineData(DependencyFailure.Wait, JobState.Expired, true)]
    [InlineData(DependencyFailure.Wait, JobState.Dead, false)]
    [InlineData(DependencyFailure.Cancel, JobState.Dead, true)]
    [InlineData(DependencyFailure.Cancel, JobState.Succeeded, false)]
    [InlineData(DependencyFailure.Run, JobState.Expired, false)]
    public void Only_some_outcomes_of_a_dependency_explain_a_cancellation(
        DependencyFailure onFailure, JobState dependency, bool isExplained)
    {
        _history.AddJob("dependency", dependency);
        AddDependent(JobState.Cancelled, onFailure);

        var seen = _history.Observe();
        Assert.Equal(isExplained, DependencyRules.MayBeCancelledByDependency(seen.Find("dependent")!, seen));
    }

    [Theory]
    [InlineData(JobState.Succeeded, 1_200, 1, false)]
    [InlineData(JobState.Succeeded, 1_100, 1, true)]
    [InlineData(JobState.Succeeded, 1_200, 2, true)]
    [InlineData(JobState.Ready, 1_200, 1, true)]
    [InlineData(JobState.Ready, 200 + WaitMs, 1, false)]
    public void A_suspension_lasts_a_second_and_until_the_target_or_the_timeout_and_uses_no_attempt(
        JobState target, int startMs, int attempt, bool isViolation)
    {
        AddSuspendedJob(JobState.Succeeded, target);
        _history.AddRun("waiter", 2, startMs, attempt);

        _history.AssertViolation(SuspensionRule.Resumed, isViolation);
    }

    [Theory]
    [InlineData(JobState.Scheduled, false)]
    [InlineData(JobState.Dead, true)]
    public void A_job_stays_suspended_only_while_a_target_is_unfinished(JobState target, bool isViolation)
    {
        AddSuspendedJob(JobState.Scheduled, target).Suspended = true;

        _history.AssertViolation(SuspensionRule.Resumed, isViolation);
    }

    private Job AddDependent(JobState state, DependencyFailure onFailure)
    {
        var job = _history.AddJob("dependent", state);
        job.Spec.After = new Dependencies { Jobs = { "dependency" }, OnFailure = onFailure };
        return job;
    }

    // The job suspends at 200 ms.
    private Job AddSuspendedJob(JobState state, JobState target)
    {
        var job = _history.AddJob("waiter", state, new Stage(WaitMs) { Targets = ["target"] });
        job.History.Add(new Attempt { FencingToken = 1, Outcome = AttemptOutcome.Suspended });
        _history.AddRun("waiter", 1, 100).Stages.Add(new StageRun(At(200)));
        _history.AddJob("target", target);
        return job;
    }
}
