using Sched.Hosting;
using Sched.Sdk;

namespace Sched.Tests.ConformanceDriver;

[Job("sumParents")]
internal sealed record SumParents : IReturns<Reply>;

[Job(RetryDelays = "10ms")]
internal sealed record Stepped : IReturns<Reply>;

internal sealed record Parent(int Count) : IReturns<Reply>;

/// <summary>The handlers that use dependencies, steps and children.</summary>
internal sealed class ResumingHandlers : IJob<SumParents, Reply>, IJob<Stepped, Reply>, IJob<Parent, Reply>
{
    private const int LastNumber = 3;

    public async Task<Reply> RunAsync(SumParents message, JobContext job, CancellationToken cancellationToken) =>
        Handlers.Begin(job, 1 + Sum(await job.GetDependenciesAsync(cancellationToken), job));

    public async Task<Reply> RunAsync(Stepped message, JobContext job, CancellationToken cancellationToken)
    {
        var reply = Handlers.Begin(job, LastNumber);
        await job.StepAsync("first", () => Console.WriteLine($"step {job.Id} first"), cancellationToken);
        await job.StepAsync("count", stop => CountAsync(job, stop), cancellationToken);
        return reply;
    }

    public async Task<Reply> RunAsync(Parent message, JobContext job, CancellationToken cancellationToken)
    {
        var reply = Handlers.Begin(job, 0);
        var children = Enumerable.Range(0, message.Count).Select(static i => new Add(i, 1));
        var sums = await job.RunChildrenAsync<Add, Reply>("fanOut", children, cancellationToken);
        return reply with { Value = sums.Sum(static sum => sum.Value) };
    }

    private static async Task CountAsync(JobContext job, CancellationToken cancellationToken)
    {
        for (var number = job.GetCursor<int>() + 1; number <= LastNumber; number++)
        {
            Console.WriteLine($"step {job.Id} count {number}");
            await job.SaveCursorAsync(number, cancellationToken);
            if (number == 2)
            {
                throw new InvalidOperationException("Not now.");
            }
        }
    }

    private static int Sum(IEnumerable<AwaitedTarget> targets, JobContext job) =>
        targets.Sum(target => target.GetResult<Reply>(job).Value);
}
