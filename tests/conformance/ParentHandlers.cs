using Sched.Hosting;
using Sched.Sdk;

namespace Sched.Tests.ConformanceDriver;

internal sealed record Parent(int Count, int Depth = 0) : IReturns<Reply>;

internal sealed record Group(JobOrder[] Children, bool Outcomes) : IReturns<Reply>;

internal sealed record Document(string Gate) : IReturns<Reply>;

/// <summary>The handlers that run children.</summary>
internal sealed class ParentHandlers(IJobClient jobs, Gates gates)
    : IJob<Parent, Reply>, IJob<Group, Reply>, IJob<Document, Reply>
{
    private static readonly Add[] Pages = [new(0, 1), new(1, 1), new(2, 1)];

    public async Task<Reply> RunAsync(Parent message, JobContext job, CancellationToken cancellationToken)
    {
        var reply = Handlers.Begin(job, 0);
        var children = Enumerable.Range(0, message.Count).Select(IReturns<Reply> (index) =>
            message.Depth > 0 ? message with { Depth = message.Depth - 1 } : new Add(index, 1));
        return Report(job, reply, await job.RunChildrenAsync<IReturns<Reply>, Reply>(
            "fanOut", children, cancellationToken));
    }

    public async Task<Reply> RunAsync(Group message, JobContext job, CancellationToken cancellationToken)
    {
        var reply = Handlers.Begin(job, 0);
        var children = Array.ConvertAll(message.Children, Driver.MessageOf);
        JobOptions OptionsOf(IReturns<Reply> child) =>
            Driver.OptionsOf(message.Children[Array.FindIndex(children, each => ReferenceEquals(each, child))]);

        if (!message.Outcomes)
        {
            return Report(job, reply, await job.RunChildrenAsync<IReturns<Reply>, Reply>(
                "group", children, OptionsOf, cancellationToken));
        }

        var outcomes = await job.RunChildrenWithOutcomesAsync<IReturns<Reply>, Reply>(
            "group", children, OptionsOf, cancellationToken);
        Print(job, outcomes.Select(static each => each.IsSuccess ? $"{each.Result.Value}" : $"{each.Id} {each.Error}"));
        return reply with { Value = outcomes.Sum(static each => each.IsSuccess ? each.Result.Value : 0) };
    }

    public async Task<Reply> RunAsync(Document message, JobContext job, CancellationToken cancellationToken)
    {
        await job.RunChildrenAsync("pages", Pages, cancellationToken);
        var name = await job.StepAsync("name", () => $"{job.Id}-{Guid.NewGuid()}", cancellationToken);
        await job.StepAsync("submit", stop => SubmitBatchAsync(name, job.Key, stop), cancellationToken);
        await job.StepAsync("wait", WaitAsync, cancellationToken);
        gates.FailUnlessOpen(message.Gate);
        return Handlers.Begin(job, 0);

        Task WaitAsync(CancellationToken stop) => job.WaitForAsync(WaitTargets.ForBatch(name), cancellationToken: stop);
    }

    private async Task SubmitBatchAsync(string name, string key, CancellationToken cancellationToken)
    {
        var batch = await jobs.OpenBatchAsync(name, cancellationToken: cancellationToken);
        await batch.EnqueueManyAsync(Pages, page => new() { Id = $"{page.A}", Key = key }, cancellationToken);
        await batch.CloseAsync(cancellationToken);
    }

    private static Reply Report(JobContext job, Reply reply, IReadOnlyList<Reply> results)
    {
        Print(job, results.Select(static result => $"{result.Value}"));
        return reply with { Value = results.Sum(static result => result.Value) };
    }

    private static void Print(JobContext job, IEnumerable<string> values) =>
        Console.WriteLine($"results {job.Id} {string.Join(',', values)}");
}
