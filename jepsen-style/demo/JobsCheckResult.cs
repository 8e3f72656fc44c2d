using Sched.JepsenStyle.Guarantees;
using Sched.JepsenStyle.Workers;
using Sched.Tests.BlackBox;
using Sched.V1;

namespace Sched.JepsenStyle.Demo;

/// <summary>
/// What the black-box checker finds in a demo's history. A demo is stricter, because all its jobs must succeed, and no
/// job is changed, times out, has ten leases or meets a quarantined worker.
/// </summary>
/// <param name="Submitted">The jobs that were sent, with or without a response.</param>
/// <param name="Reruns">All starts except each job's first.</param>
/// <param name="Violations">The first finding of each violated rule.</param>
internal sealed record JobsCheckResult(int Submitted, int Accepted, int Succeeded, int Reruns, string[] Violations)
{
    public bool Holds => Succeeded == Submitted && Accepted == Submitted && Violations.Length == 0;

    /// <summary>Adds the workers' runs to a history, except those of schedules, and checks it.</summary>
    /// <param name="history">The submissions, and a final read of each job.</param>
    /// <param name="logs">The lines of each worker's <see cref="HandlerLog"/>.</param>
    public static JobsCheckResult Of(History history, IReadOnlyDictionary<string, string[]> logs)
    {
        string[] lines = [.. logs.Values.SelectMany(static log => log)];
        foreach (var (worker, log) in logs)
        {
            Array.ForEach(log, new HandlerRecorder(history, new WorkerProcess(worker, slots: 0)).Record);
        }

        var scheduled = OccurrenceRun.Parse(lines).Select(static run => run.Job).ToHashSet();
        history.Runs.RemoveAll(run => scheduled.Contains(run.JobId));
        JobHistory[] jobs = [.. new Observations(history).Jobs.Where(static job => job.Submissions.Count > 0)];
        return new JobsCheckResult(
            jobs.Length, jobs.Count(static job => job.Accepted < DateTimeOffset.MaxValue),
            jobs.Count(static job => job.Final?.State == JobState.Succeeded),
            jobs.Sum(static job => Math.Max(0, job.Runs.Count - 1)),
            [
                .. GuaranteeChecker.Check(history).Select(static violation => $"{violation}"),
                .. Report("attempts", "Its leases do not explain an attempt's number.", jobs, HasWrongAttempt),
                .. Report("flagged", "A lost lease did not set may_have_run_twice.", jobs, LacksFlag),
                .. lines.Select(static line => line.Split(' ')).Where(static words => words[0] == "accepted")
                    .CountBy(static words => words[1]).Where(static token => token.Value > 1).Take(1)
                    .Select(static token => $"accepted-once: The success of the lease {token.Key} counted twice."),
            ]);
    }

    private static string[] Report(string rule, string message, JobHistory[] jobs, Predicate<JobHistory> isWrong) =>
        Array.FindAll(jobs, job => job.Final is not null && isWrong(job)) is [var first, ..] wrong
            ? [$"{new Violation(rule, new Finding(message, first), wrong.Length)}"]
            : [];

    private static bool HasWrongAttempt(JobHistory job) => job.Runs.Exists(run => run.Attempt != 1
        + new Sdk.JobInfo(job.Final!).History.Count(lease => lease.FencingToken < run.Token && !lease.IsFreeReturn));

    // The checker requires the flag only if it has seen the lost lease's handler start.
    private static bool LacksFlag(JobHistory job) => !job.Final!.MayHaveRunTwice && job.Final.History.Any(
        lease => lease.Outcome is AttemptOutcome.WorkerLost or AttemptOutcome.TimedOut
            && job.Runs.Exists(run => run.Token > lease.FencingToken));
}
