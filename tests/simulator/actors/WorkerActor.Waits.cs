using System.Text;
using Sched.Sdk;
using Sched.Tests.Checker;
using Sched.Tests.Simulator.Clock;

namespace Sched.Tests.Simulator.Actors;

/// <content>Handlers that save raw state, read their dependencies and wait for other jobs.</content>
internal sealed partial class WorkerActor
{
    // This worker also lacks a job type, so it never counts as idle.
    private bool IsOld => _world.Options.HasOldWorker && _space == "default" && _process.Name == "w2";

    // Jobs with one attempt cannot save, a target may be unknown or behind the job, a family may exceed a
    // tenant's quota, and the level may be too low.
    private static bool IsExpected(SchedException error) => error.IsTransient || error.Reason
        is ErrorReasons.LeaseLost or ErrorReasons.InvalidState or ErrorReasons.JobNotFound
        or ErrorReasons.DependencyCycle or ErrorReasons.FamilyTooLarge or ErrorReasons.FeatureNotEnabled;

    // Returns the IDs of the jobs for which the handler will wait; usually none.
    private async Task<List<string>> UseWaitsAsync(JobContext job)
    {
        if (!_world.Options.HasWaits || _space != "default" || IsOld)
        {
            return [];
        }

        var random = new SeededRandom(_world.Options.Seed, $"waits {job.FencingToken}");
        try
        {
            await CheckAwaitedAsync(job);
            if (IsParent(job))
            {
                return [];
            }

            for (var saves = random.Happens(1, 12) ? random.Below(3) + 1 : 0; saves > 0; saves--)
            {
                await job.SaveStateAsync(Encoding.UTF8.GetBytes($"saved {job.FencingToken} {saves}"), $"step-{saves}");
            }

            return random.Happens(1, job.SavedState.IsEmpty ? 40 : 5) ? ChooseTargets(random) : [];
        }
        catch (SchedException error)
        {
            FailUnlessExpected(error);
            return [];
        }
    }

    private async Task CheckAwaitedAsync(JobContext job)
    {
        if (JobRegistry.IsDependent(job.Id) && await job.GetDependenciesAsync() is var dependencies
            && (dependencies.Count == 0 || dependencies.Any(IsPending)))
        {
            _world.Fail(new PropertyViolationException("waits", $"{job.Id} started before its dependencies."));
        }

        if (job.SavedState.Span.StartsWith("suspended"u8) && await job.GetWaitOutcomeAsync() is var outcome
            && (outcome.Targets.Count == 0 || outcome.HasTimedOut != outcome.Targets.Any(IsPending)))
        {
            _world.Fail(new PropertyViolationException("waits", $"{job.Id} has a wrong outcome of its suspension."));
        }

        static bool IsPending(AwaitedTarget target) => target.Status == TargetStatus.Pending;
    }

    private List<string> ChooseTargets(SeededRandom random) =>
        [.. Enumerable.Range(0, random.Below(3) + 1).Select(_ => _world.Jobs.PickRecentId(random)).Distinct()];

    // Returns only if the suspension was rejected.
    private async Task TrySuspendAsync(JobContext job, List<string> targets)
    {
        var random = new SeededRandom(_world.Options.Seed, $"timeout {job.FencingToken}");
        _running++;
        try
        {
            await job.SuspendAsync(
                Encoding.UTF8.GetBytes($"suspended {job.FencingToken}"), WaitTargets.ForJobs(targets),
                TimeSpan.FromMilliseconds(random.Between(1_000, 4_000)));
        }
        catch (SchedException error)
        {
            FailUnlessExpected(error);
        }
        finally
        {
            _running--;
        }
    }

    private void FailUnlessExpected(Exception error)
    {
        if (error is not SchedException rejection || !IsExpected(rejection))
        {
            _world.Fail(error);
        }
    }
}
