using System.Text;
using Sched.Sdk;
using Sched.Tests.Checker;
using Sched.Tests.Simulator.Clock;

namespace Sched.Tests.Simulator.Actors;

/// <content>Handlers that save state, read their parents, submit children and suspend their jobs.</content>
internal sealed partial class WorkerActor
{
    private SchedClient? _client;

    // This worker also lacks a job type, so it never counts as idle.
    private bool IsOld => _world.Options.HasOldWorker && _space == "default" && _process.Name == "w2";

    private SchedClient Client => _client ??= new SchedClient(ClientActor.OptionsOf(_world, _process));

    // Jobs with one attempt cannot save, a target may be unknown or behind the job, and the level may be too low.
    private static bool IsExpected(SchedException error) => error.IsTransient || error.Reason
        is ErrorReasons.LeaseLost or ErrorReasons.InvalidState or ErrorReasons.JobNotFound
        or ErrorReasons.DependencyCycle or ErrorReasons.FeatureNotEnabled;

    // Returns the IDs of the jobs for which the handler will wait; usually none. A job that has saved is more likely to
    // wait, and so to repeat a child's name.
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
            for (var saves = random.Happens(1, 12) ? random.Below(3) + 1 : 0; saves > 0; saves--)
            {
                await job.SaveStateAsync(Encoding.UTF8.GetBytes($"saved {job.FencingToken} {saves}"), $"step-{saves}");
            }

            return random.Happens(1, job.SavedState.IsEmpty ? 40 : 5) ? await ChooseTargetsAsync(job, random) : [];
        }
        catch (SchedException error)
        {
            FailUnlessExpected(error);
            return [];
        }
    }

    private async Task CheckAwaitedAsync(JobContext job)
    {
        if (JobRegistry.IsDependent(job.Id) && await job.GetParentsAsync() is var parents
            && (parents.Count == 0 || parents.Any(IsPending)))
        {
            _world.Fail(new PropertyViolationException("waits", $"{job.Id} started before its parents had finished."));
        }

        if (job.SavedState.Span.StartsWith("suspended"u8) && await job.GetWaitOutcomeAsync() is var outcome
            && (outcome.Targets.Count == 0 || outcome.HasTimedOut != outcome.Targets.Any(IsPending)))
        {
            _world.Fail(new PropertyViolationException("waits", $"{job.Id} has a wrong outcome of its suspension."));
        }

        static bool IsPending(AwaitedTarget target) => target.Status == TargetStatus.Pending;
    }

    private async Task<List<string>> ChooseTargetsAsync(JobContext job, SeededRandom random)
    {
        List<string> targets = random.Happens(1, 3) ? [_world.Jobs.IdOf(random.Below(100))] : [];
        for (var children = random.Below(3); children > 0 || targets.Count == 0; children--)
        {
            var child = await Client.SubmitAsync(new JobRequest
            {
                Id = $"c{children}",
                ChildOf = job,
                Type = "simulated",
                Queue = World.Queues[random.Below(World.Queues.Length)],
                Delay = TimeSpan.FromMilliseconds(random.Happens(1, 3) ? random.Below(3_000) : 0),
            });
            targets.Add(child.Id);
        }

        return targets;
    }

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

    private void FailUnlessExpected(SchedException error)
    {
        if (!IsExpected(error))
        {
            _world.Fail(error);
        }
    }
}
