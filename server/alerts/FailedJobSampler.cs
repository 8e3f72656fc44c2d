using System.Text;
using Sched.Engine;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.V1;
using Sched.Wire.Api;

namespace Sched.Server.Alerts;

/// <summary>Samples a few failed jobs to determine what they have in common and why they fail.</summary>
internal sealed class FailedJobSampler(Replica node)
{
    public const int MaxSampledJobs = 8;

    // The job states to search. Expired is excluded because those jobs were never leased and so did not fail.
    private static readonly JobState[] SearchedStates =
        [JobState.Scheduled, JobState.Ready, JobState.Leased, JobState.Dead, JobState.Unknown];

    /// <summary>The newest failed jobs of a queue.</summary>
    public Task<List<FoundJob>> ListNewestFailedJobsAsync(string ns, string queue) =>
        SearchJobsAsync(
            ns, new JobFilter { Queue = queue, Failed = true, States = { SearchedStates } }, MaxSampledJobs);

    /// <summary>
    /// Returns the error of the newest matching failed job, the time at which that job's retries end, and the keys of
    /// the newest failed jobs.
    /// </summary>
    public async Task<AlertCause> FindFailureCauseAsync(string ns, JobFilter filter)
    {
        filter.Failed = true;
        filter.States.Add(SearchedStates);
        var found = await SearchJobsAsync(ns, filter, MaxSampledJobs);
        var cause = found.Count == 0 ? default : CreateAlertCause(found[0]);
        return cause with { Text = cause.Text + DescribeKeys(found.Select(static job => job.Job)) };
    }

    /// <summary>Returns a sentence that names the keys of a few matching jobs; empty if they have none.</summary>
    public async Task<string> DescribeKeysAsync(string ns, JobFilter filter) =>
        DescribeKeys((await SearchJobsAsync(ns, filter, MaxSampledJobs)).Select(static job => job.Job));

    /// <summary>Returns a sentence, with a leading space, that names the jobs' keys; empty if they have none.</summary>
    public static string DescribeKeys(IEnumerable<JobRecord> jobs) =>
        KeyText.Describe(jobs.Where(static job => job.Seq > 0).Select(GetFairnessKey)) is { Length: > 0 } keys
            ? $" This affects {keys}."
            : "";

    /// <summary>Whether the failed jobs share one key, while a job with another key runs and has not failed.</summary>
    public async Task<bool> IsOnlyOneKeyFailingAsync(string ns, string queue, IEnumerable<FoundJob> failed)
    {
        string[] keys = [.. failed.Select(static job => GetFairnessKey(job.Job)).Distinct()];
        var running = new JobFilter { Queue = queue, Running = true, WithoutFailed = true };
        return keys is [{ Length: > 0 }]
            && (await SearchJobsAsync(ns, running, MaxSampledJobs)).Exists(job => GetFairnessKey(job.Job) != keys[0]);
    }

    /// <summary>Why the newest run of a schedule has not succeeded.</summary>
    public async Task<AlertCause> FindLateScheduleCauseAsync(string ns, string schedule)
    {
        var found = await SearchJobsAsync(ns, new JobFilter { Schedule = schedule }, maxCount: 1);
        return found switch
        {
            [{ HasFailed: false, State: not RunState.Succeeded } run]
                when PingQueue.ScheduleOf(
                    node.Host.Read(engine => engine.Queues.GetView(run.UnfinishedRun.QueueNumber).Name))
                    is not null =>
                new AlertCause("Its external job has not reported completion."),
            [] or [{ State: RunState.Succeeded }] => new AlertCause("Its last run was skipped."),
            [{ State: RunState.Expired }] => new AlertCause("No worker started its last run in time."),
            [{ HasFailed: true } run] => CreateAlertCause(run),
            [{ State: RunState.Leased }] => new AlertCause("Its run has started but not finished."),
            [{ State: RunState.Ready } run]
                when node.Host.Read(engine => engine.Keys.IsRunPaused(run.Job.Seq, run.UnfinishedRun.QueueNumber)) =>
                new AlertCause("Its run is waiting, because its key or its queue is paused."),
            [{ State: RunState.Ready }] => new AlertCause("Its run is waiting for a free worker."),
            [{ IsUnfinished: true }] => new AlertCause("Its run is waiting."),
            _ => new AlertCause("Its last run was cancelled."),
        };
    }

    private static string GetFairnessKey(JobRecord job) => Encoding.UTF8.GetString(job.Spec.Key.Span);

    private AlertCause CreateAlertCause(FoundJob job)
    {
        var untilMs = job.IsUnfinished
            ? node.Host.Read(engine => JobMessageBuilder.EstimateFinalAttemptAtMs(
                engine, job.Job.Seq, job.UnfinishedRun,
                engine.Queues.GetEffectivePolicy(job.Job, job.UnfinishedRun.QueueNumber)))
            : 0;
        return new AlertCause(ErrorFingerprinter.QuoteHeadline(job.ErrorOrResultText), untilMs);
    }

    private async Task<List<FoundJob>> SearchJobsAsync(string ns, JobFilter filter, int maxCount)
    {
        var search = new JobSearch(
            node, node.Host.Read(engine => JobCondition.FromFilter(filter, ns, engine)), default);
        var found = new List<FoundJob>();

        // Finding enough jobs may take several steps, because unfinished and finished jobs are searched separately.
        for (var steps = 0; steps < 3 && found.Count < maxCount && search.ResumeCursor is not null; steps++)
        {
            found.AddRange(await search.FindNextMatchesAsync(maxCount - found.Count));
        }

        return found;
    }
}
