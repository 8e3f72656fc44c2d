using Sched.Hosting;
using Sched.Sdk;

namespace Sched.Tests.ConformanceDriver;

internal sealed record Review(string Text) : IReturns<Reply>;

internal sealed record Approval(string ApprovedBy);

/// <summary>Keeps a large value in a step, sleeps, and waits for two signals.</summary>
internal sealed class ReviewHandler : IJob<Review, Reply>
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    public async Task<Reply> RunAsync(Review message, JobContext job, CancellationToken cancellationToken)
    {
        var draft = await job.StepAsync("draft", () => $"{Driver.Client} {message.Text}", cancellationToken);
        await job.SleepAsync("cool-off", Second, cancellationToken);
        var approval = await job.WaitForSignalAsync<Approval>("approval", cancellationToken: cancellationToken);
        var veto = await job.WaitForSignalAsync<Approval>("veto", Second, cancellationToken);
        return new Reply(veto is null ? 0 : 1, Driver.Client, $"{draft} {approval!.ApprovedBy}");
    }
}
