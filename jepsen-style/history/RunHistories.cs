using Sched.Sdk;

namespace Sched.JepsenStyle.History;

/// <summary>The histories of all jobs.</summary>
internal sealed class RunHistories
{
    private readonly Dictionary<string, RunHistory> _runs = [];

    public IReadOnlyCollection<RunHistory> All => _runs.Values;

    public int Succeeded { get; private set; }

    public void Add(RequestedJob submit)
    {
        var run = Of(submit.Id);
        run.DueUs = submit.DueUs;
        run.IsAcknowledged = submit.Acknowledged;
    }

    public void Add(HistoryEvent entry)
    {
        var run = Of(entry.Job);
        var before = run.HasSucceeded;
        run.Add(entry);
        Succeeded += !before && run.HasSucceeded ? 1 : 0;
    }

    /// <summary>Adds a job as read from the cluster.</summary>
    public void Add(JobInfo job)
    {
        Of(job.Id).Stored = job;
        if (job.State == JobState.Succeeded)
        {
            Add(new RunAcked(job.Id, job.FencingToken, AckResponse.ReadBack));
        }
    }

    private RunHistory Of(string job)
    {
        if (!_runs.TryGetValue(job, out var run))
        {
            run = new RunHistory(job);
            _runs.Add(job, run);
        }

        return run;
    }
}
