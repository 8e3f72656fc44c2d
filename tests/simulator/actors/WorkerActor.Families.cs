using Sched.Sdk;
using Sched.Tests.Checker;
using Sched.Tests.Simulator.Clock;

namespace Sched.Tests.Simulator.Actors;

/// <content>Handlers that run steps and children. The job's ID decides which, so that all attempts agree.</content>
internal sealed partial class WorkerActor
{
    // The payloads of a child that has children, and of one that fails in half of its attempts.
    private static readonly byte[] Nested = [.. "nested"u8];
    private static readonly byte[] Flaky = [.. "flaky"u8];

    // A tenant's few jobs must fill its quota.
    private bool IsParent(JobContext job) => _world.Options.HasWaits && !IsOld
        && (job.Payload.Span.SequenceEqual(Nested)
            || new SeededRandom(_world.Options.Seed, $"parent {job.ExecutionId}")
                .Happens(1, _space == "default" ? 50 : job.Id.Contains("bill", StringComparison.Ordinal) ? 2 : 20));

    private static bool IsFlaky(JobContext job) => job.Payload.Span.SequenceEqual(Flaky);

    // A suspension, a failed child or an expected rejection ends the attempt with its exception.
    private async Task RunFamilyAsync(JobContext job)
    {
        var random = new SeededRandom(_world.Options.Seed, $"family {job.ExecutionId}");
        if (_space == "default")
        {
            _world.Jobs.LastParent = job.Id;
        }

        _running++;
        try
        {
            for (var stages = random.Below(2) + 1; stages > 0; stages--)
            {
                await RunGroupAsync(job, $"group-{stages}", random);
                await (random.Happens(1, 2) ? job.StepAsync($"step-{stages}", () => job.Attempt) : Task.CompletedTask);
            }
        }
        catch (Exception error) when (error is not (OperationCanceledException or ChildFailedException))
        {
            FailUnlessExpected(error);
            throw;
        }
        finally
        {
            _running--;
        }
    }

    private async Task RunGroupAsync(JobContext job, string name, SeededRandom random)
    {
        JobRequest[] children = [.. Enumerable.Range(0, random.Below(4)).Select(_ => new JobRequest
        {
            Type = "simulated",
            Queue = _queues[random.Below(_queues.Length)],
            Delay = TimeSpan.FromMilliseconds(random.Happens(1, 3) ? random.Below(3_000) : 0),
            Payload = random.Happens(1, 8) ? Nested : random.Happens(1, 3) ? Flaky : [],
        })];
        if (job.FencingToken % 3 != 0)
        {
            await job.RunChildrenAsync(name, children);
        }
        else if (await job.RunChildrenWithOutcomesAsync(name, children) is var outcomes
            && (outcomes.Count != children.Length || outcomes.Any(static each => each.Status == TargetStatus.Pending)))
        {
            _world.Fail(new PropertyViolationException("waits", $"{job.Id} has wrong outcomes of its children."));
        }
    }
}
