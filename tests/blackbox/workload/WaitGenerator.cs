using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>Adds saved state, waits, stages and dependencies to jobs, regardless of their other options.</summary>
internal sealed class WaitGenerator(Application app)
{
    // Dependencies and targets are among this many newest jobs and batches, because older ones have usually finished.
    private const int RecentJobs = 8;
    private const int RecentBatches = 2;

    // Outlasts the lease deadline of a job with a run timeout of one second, and the backoff after it.
    private const int OverrunMs = 2_800;

    // A job with the long timeout starts again during a round only if its targets wake it.
    private const int ShortWaitMs = 1_500;
    private const int LongWaitMs = 3_600_000;

    private readonly FamilyGenerator _families = new(app);
    private readonly List<string> _ids = [];

    /// <summary>Changes a job that is about to be submitted. Later jobs may depend on it.</summary>
    /// <param name="job">The job.</param>
    /// <param name="batches">The batches so far. Some may be open or expired, so that the job is rejected.</param>
    public JobSpec Extend(JobSpec job, IEnumerable<string> batches)
    {
        if (_ids.Count > 0 && app.Uses(Feature.Dependencies, 4))
        {
            job.After = NewDependencies([.. batches.TakeLast(RecentBatches)]);
        }

        if (job is { Delivery: not Delivery.AtMostOnce, Retry: null })
        {
            AddScript(job);
        }

        _ids.Add(Observations.IdOf(job));
        return job;
    }

    private Dependencies NewDependencies(string[] batches)
    {
        var after = new Dependencies
        {
            OnFailure = app.Pick(DependencyFailure.Wait, DependencyFailure.Cancel, DependencyFailure.Run),
        };
        if (batches.Length > 0 && app.OneIn(4))
        {
            after.Batches.Add(app.Pick(batches));
        }

        after.Jobs.Add(PickRecentJobs(app.Random.Next(1 - after.Batches.Count, 3)));
        return after;
    }

    private string[] PickRecentJobs(int maxCount)
    {
        string[] recent = [.. _ids.TakeLast(RecentJobs)];
        return [.. Enumerable.Range(0, maxCount).Select(_ => app.Pick(recent)).Distinct()];
    }

    private void AddScript(JobSpec job)
    {
        if (app.Uses(Feature.Families, 8))
        {
            job.Payload = _families.NewScript().ToPayload();
        }
        else if (_ids.Count > 0 && app.Uses(Feature.Suspensions, 8))
        {
            var timeoutMs = app.OneIn(3) ? ShortWaitMs : LongWaitMs;
            var wait = new Stage(timeoutMs) { Targets = PickRecentJobs(app.Random.Next(1, 3)) };
            var others = app.Uses(Feature.Families, 3) ? _families.NewScript().Stages! : [];
            job.Payload = _families.NewScript(app.OneIn(2) ? [wait, .. others] : [.. others, wait]).ToPayload();
        }
        else if (app.Uses(Feature.SavedState, 4))
        {
            var overruns = app.Uses(Feature.SlowHandlers, 6);
            job.RunTimeout = overruns ? JobGenerator.Ms(1_000) : job.RunTimeout;
            var saving = NewBehavior(NewOutcome()) with { Saves = true };
            var last = NewBehavior(HandlerOutcome.Success) with { Saves = app.OneIn(2) };
            job.Payload = new Script([overruns ? saving with { Ms = OverrunMs } : saving, last]).ToPayload();
        }
    }

    // Most outcomes lead to another attempt, which receives the state.
    private HandlerOutcome NewOutcome() => app.Uses(Feature.Failures, 4)
        ? HandlerOutcome.Fail
        : app.Pick(HandlerOutcome.Retry, HandlerOutcome.Snooze);

    private Behavior NewBehavior(HandlerOutcome outcome) => new($"{outcome}", app.Random.Next(100));
}
