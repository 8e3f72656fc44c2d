using System.Globalization;
using Sched.Hosting;
using Sched.Sdk;

namespace Sched.Tests.ConformanceDriver;

[Job("sumParents")]
internal sealed record SumParents : IReturns<Reply>;

[Job(RetryDelays = "10ms")]
internal sealed record Stepped : IReturns<Reply>;

internal sealed record Parent(int Count) : IReturns<Reply>;

/// <summary>The handlers that use dependencies, steps and children.</summary>
internal sealed class ResumingHandlers(IJobClient jobs)
    : IJob<SumParents, Reply>, IJob<Stepped, Reply>, IJob<Parent, Reply>
{
    private const int LastNumber = 3;

    public async Task<Reply> RunAsync(SumParents message, JobContext job, CancellationToken cancellationToken) =>
        Handlers.Begin(job, 1 + Sum(await job.GetParentsAsync(cancellationToken), job));

    public async Task<Reply> RunAsync(Stepped message, JobContext job, CancellationToken cancellationToken)
    {
        var reply = Handlers.Begin(job, LastNumber);
        await job.RunStepsAsync(
            [
                new("first", (_, _) => Console.Out.WriteLineAsync($"step {job.Id} first")),
                new("count", (step, token) => CountAsync(job, step, token)),
            ],
            cancellationToken);
        return reply;
    }

    public async Task<Reply> RunAsync(Parent message, JobContext job, CancellationToken cancellationToken)
    {
        var reply = Handlers.Begin(job, 0);
        await job.RunStepsAsync([new("fanOut", FanOutAsync)], cancellationToken);
        return reply with { Value = Sum((await job.GetWaitOutcomeAsync(cancellationToken)).Targets, job) };

        async Task FanOutAsync(StepContext step, CancellationToken token)
        {
            var children = await jobs.EnqueueManyAsync(
                Enumerable.Range(0, message.Count).Select(static i => new Add(i, 1)),
                add => new JobOptions { ChildOf = job, Id = $"c{add.A}" },
                token);
            var targets = WaitTargets.ForJobs(children.Select(static child => child.Id));
            await step.WaitForAsync(targets, cancellationToken: token);
        }
    }

    private static async Task CountAsync(JobContext job, StepContext step, CancellationToken cancellationToken)
    {
        var saved = int.Parse(step.Cursor ?? "0", CultureInfo.InvariantCulture);
        for (var number = saved + 1; number <= LastNumber; number++)
        {
            Console.WriteLine($"step {job.Id} count {number}");
            await step.SaveAsync($"{number}", cancellationToken);
            if (number == 2)
            {
                throw new InvalidOperationException("Not now.");
            }
        }
    }

    private static int Sum(IEnumerable<AwaitedTarget> targets, JobContext job) =>
        targets.Sum(target => target.GetResult<Reply>(job).Value);
}
