using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>Adds saved state, children and parents to jobs, regardless of their other options.</summary>
internal sealed class WaitGenerator(Application app)
{
    // Parents are among this many newest jobs and batches, because older ones have usually finished.
    private const int RecentJobs = 8;
    private const int RecentBatches = 2;

    // Outlasts the lease deadline of a job with a run timeout of one second, and the backoff after it.
    private const int OverrunMs = 2_800;

    // A job with the long timeout starts again during a round only if its children wake it.
    private const int ShortWaitMs = 1_500;
    private const int LongWaitMs = 3_600_000;

    private readonly List<string> _ids = [];

    // A namespace at its quota would reject the children.
    private bool HasChildren => app.Has(Feature.Suspensions) && !app.Has(Feature.Quotas);

    /// <summary>Changes a job that is about to be submitted. Later jobs may depend on it.</summary>
    /// <param name="job">The job.</param>
    /// <param name="batches">The batches so far. Some may be open or expired, so that the job is rejected.</param>
    public JobSpec Extend(JobSpec job, IEnumerable<string> batches)
    {
        if (_ids.Count > 0 && app.Uses(Feature.Dependencies, 4))
        {
            job.After = NewParents([.. batches.TakeLast(RecentBatches)]);
        }

        if (job is { Delivery: not Delivery.AtMostOnce, Retry: null })
        {
            AddScript(job);
        }

        _ids.Add(Observations.IdOf(job));
        return job;
    }

    private Dependencies NewParents(string[] batches)
    {
        string[] recent = [.. _ids.TakeLast(RecentJobs)];
        var after = new Dependencies
        {
            OnFailure = app.Pick(ParentFailure.Wait, ParentFailure.Cancel, ParentFailure.Run),
        };
        if (batches.Length > 0 && app.OneIn(4))
        {
            after.Batches.Add(app.Pick(batches));
        }

        var count = app.Random.Next(1 - after.Batches.Count, 3);
        after.Jobs.Add(Enumerable.Range(0, count).Select(_ => app.Pick(recent)).Distinct());
        return after;
    }

    private void AddScript(JobSpec job)
    {
        if (HasChildren && app.OneIn(8))
        {
            // The steps name the same children with different content, of which the first wins.
            job.Payload = new Script([NewParent(HandlerOutcome.Success), NewParent(NewOutcome())]).ToPayload();
        }
        else if (app.Uses(Feature.SavedState, 4))
        {
            var overruns = app.Uses(Feature.SlowHandlers, 6);
            job.RunTimeout = overruns ? JobGenerator.Ms(1_000) : job.RunTimeout;
            var saving = NewStep(NewOutcome()) with { Saves = true };
            var last = NewStep(HandlerOutcome.Success) with { Saves = app.OneIn(2) };
            job.Payload = new Script([overruns ? saving with { Ms = OverrunMs } : saving, last]).ToPayload();
        }
    }

    private ScriptStep NewParent(HandlerOutcome outcome) => NewStep(outcome) with
    {
        Saves = app.Uses(Feature.SavedState, 2),
        Children = [.. Enumerable.Range(0, app.Random.Next(1, 3)).Select(_ => NewChild())],
        WaitMs = app.OneIn(3) ? ShortWaitMs : LongWaitMs,
    };

    private ScriptStep NewChild()
    {
        var step = NewStep(app.Uses(Feature.Failures, 4) ? HandlerOutcome.Fail : HandlerOutcome.Success);
        return app.Uses(Feature.SlowHandlers, 8) ? step with { Ms = ShortWaitMs + 500 } : step;
    }

    // Most outcomes lead to another attempt, which receives the state.
    private HandlerOutcome NewOutcome() => app.Uses(Feature.Failures, 4)
        ? HandlerOutcome.Fail
        : app.Pick(HandlerOutcome.Retry, HandlerOutcome.Snooze);

    private ScriptStep NewStep(HandlerOutcome outcome) => new($"{outcome}", app.Random.Next(100));
}
