using Sched.Hosting;
using Sched.Sdk;

namespace Sched.Tests.ConformanceDriver;

internal sealed record Remember(int Value) : IReturns<Reply>;

[Job(MaxAttempts = 1)]
internal sealed record Stray(bool Awaits) : IReturns<Reply>;

internal sealed class IsolationHandlers : IJob<Remember, Reply>, IJob<Stray, Reply>
{
    private static readonly AsyncLocal<int> Ambient = new();

    public Task<Reply> RunAsync(Remember message, JobContext job, CancellationToken cancellationToken)
    {
        var reply = Handlers.Begin(job, Ambient.Value);
        Ambient.Value = message.Value;
        return Task.FromResult(reply);
    }

    public async Task<Reply> RunAsync(Stray message, JobContext job, CancellationToken cancellationToken)
    {
        var reply = Handlers.Begin(job, 0);
        var task = Task.Run(static () => throw new InvalidOperationException("stray-task"), cancellationToken);
        await Task.WhenAny(task);
        if (message.Awaits)
        {
            // This lambda is async void, so nothing can catch its exception.
            Action rethrow = async () => await task;
            rethrow();
            await task;
        }

        return reply;
    }
}
