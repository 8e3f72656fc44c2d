using Sched.JepsenStyle.History;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Jepsen;

/// <summary>Compares the cluster's record of a job's leases with the workers' histories.</summary>
public sealed class RememberedLeaseTests
{
    private const long DiedUs = 10_000_000;

    private readonly RunHistories _histories = new();

    [Fact]
    public void A_rerun_with_a_recorded_first_lease_is_accepted()
    {
        Start(token: 1, attempt: 1);
        Start(token: 5, attempt: 2);
        Remember(Lease(1, AttemptOutcome.WorkerLost));

        Assert.True(Check().Holds);
    }

    [Fact]
    public void A_rerun_without_a_recorded_first_lease_is_a_silent_double()
    {
        Start(token: 1, attempt: 1);
        Start(token: 5, attempt: 2);
        Remember();

        Assert.Equal(1, Check().SilentDoubles);
    }

    [Fact]
    public void An_attempt_that_ended_before_its_start_was_recorded_is_not_a_gap()
    {
        Start(token: 5, attempt: 2);
        Remember(Lease(1, AttemptOutcome.WorkerLost));

        Assert.True(Check().Holds);
    }

    [Theory]
    [InlineData(AttemptOutcome.WorkerLost, 1)]
    [InlineData(AttemptOutcome.WorkerLostBeforeStart, 2)]
    [InlineData(AttemptOutcome.Released, 2)]
    public void An_attempt_missing_in_the_record_is_a_silent_double(AttemptOutcome end, int attempt)
    {
        Start(token: 1, attempt: 1);
        Start(token: 5, attempt);
        Remember(Lease(1, end));

        Assert.Equal(1, Check().SilentDoubles);
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1)]
    public void A_lease_that_was_lost_before_its_start_report_uses_no_attempt(int attempt, int silentDoubles)
    {
        Start(token: 1, attempt: 1);
        Start(token: 5, attempt);
        Remember(Lease(1, AttemptOutcome.WorkerLost, noStartReported: true));

        Assert.Equal(silentDoubles, Check().SilentDoubles);
    }

    [Theory]
    [InlineData(AttemptOutcome.WorkerLost, true, 1)]
    [InlineData(AttemptOutcome.WorkerLost, false, 2)]
    [InlineData(AttemptOutcome.TimedOut, false, 2)]
    [InlineData(AttemptOutcome.Released, false, 1)]
    public void A_rerun_after_a_lost_or_interrupted_lease_without_the_flag_is_a_silent_double(
        AttemptOutcome end, bool noStartReported, int attempt)
    {
        Start(token: 1, attempt: 1);
        Start(token: 5, attempt);
        Remember(mayHaveRunTwice: false, Lease(1, end, noStartReported: noStartReported));

        Assert.Equal(1, Check().SilentDoubles);
    }

    [Fact]
    public void A_start_after_the_release_of_a_prefetched_job_needs_no_flag()
    {
        Start(token: 5, attempt: 1);
        Remember(mayHaveRunTwice: false, Lease(1, AttemptOutcome.Released));

        Assert.True(Check().Holds);
    }

    [Fact]
    public void A_retry_after_a_failure_needs_no_flag()
    {
        Start(token: 1, attempt: 1);
        Start(token: 5, attempt: 2);
        Remember(mayHaveRunTwice: false, Lease(1, AttemptOutcome.Failed));

        Assert.True(Check().Holds);
    }

    [Fact]
    public void A_success_with_a_different_token_than_in_the_history_is_a_silent_double()
    {
        Start(token: 1, attempt: 1);
        _histories.Add(new RunAcked("a", 1, AckResponse.Accepted));
        _histories.Add(new RunEnded("a", 5, HandlerOutcome.Success));
        Remember();

        Assert.Equal(1, Check().SilentDoubles);
    }

    [Fact]
    public void The_time_to_a_rerun_counts_from_the_death_of_its_worker()
    {
        Start(token: 1, attempt: 1, wallUs: DiedUs - 500);
        Start(token: 5, attempt: 2, wallUs: DiedUs + 4_000_000);
        Start(token: 9, attempt: 3, wallUs: DiedUs + 9_000_000);
        Remember(Lease(1, AttemptOutcome.WorkerLost), Lease(5, AttemptOutcome.WorkerLost, worker: "heartbeat"));

        Assert.Equal([4_000_000], RestartLatency.TimesUs(_histories, Deaths()));
    }

    [Fact]
    public void A_run_that_the_dead_worker_had_not_started_counts_too()
    {
        Start(token: 5, attempt: 1, wallUs: DiedUs + 3_000_000);
        Remember(Lease(1, AttemptOutcome.WorkerLostBeforeStart));

        Assert.Equal([3_000_000], RestartLatency.TimesUs(_histories, Deaths()));
    }

    private static Dictionary<string, long> Deaths() => new() { ["dead"] = DiedUs };

    private static JobAttempt Lease(
        long token, AttemptOutcome end, string worker = "dead", bool noStartReported = false) => new(new V1.Attempt
        {
            FencingToken = token,
            Outcome = (V1.AttemptOutcome)end,
            Worker = worker,
            NoStartReported = noStartReported,
        });

    private HistoryCheckResult Check() => HistoryCheckResult.Of(_histories, []);

    private void Start(long token, int attempt, long wallUs = DiedUs) =>
        _histories.Add(new RunStarted("a", token, attempt, wallUs));

    private void Remember(params JobAttempt[] leases) => Remember(mayHaveRunTwice: true, leases);

    // Records a job with the given lease history, whose last attempt succeeded.
    private void Remember(bool mayHaveRunTwice, params JobAttempt[] leases)
    {
        const long Last = 5;
        _histories.Add(new RequestedJob("a", 0, Acknowledged: true));
        _histories.Add(new RunEnded("a", Last, HandlerOutcome.Success));
        _histories.Add(new JobInfo(new V1.Job
        {
            Spec = new V1.JobSpec { Id = "a" },
            State = V1.JobState.Succeeded,
            FencingToken = Last,
            MayHaveRunTwice = mayHaveRunTwice,
            History = { leases.Select(static lease => lease.Proto) },
        }));
    }
}
