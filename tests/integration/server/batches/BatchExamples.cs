using Sched.Hosting;
using Sched.Sdk;
using static Sched.Tests.Integration.Batches.BatchScenarioTests;

namespace Sched.Tests.Integration.Batches;

/// <summary>The examples from docs/develop/batches.md, verbatim.</summary>
internal static class BatchExamples
{
    public static async Task SendAsync(IJobClient jobs, string[] readers)
    {
        var batch = await jobs.OpenBatchAsync("news-2027-01", new() { OnSuccess = new SendReport() });
        await batch.EnqueueManyAsync(readers.Select(mail => new SendIssue(mail)), issue => new() { Id = issue.Mail });
        await batch.CloseAsync();
    }
}

public sealed class SendNews(Readers readers) : IJob
{
    public Task RunAsync(JobContext job, CancellationToken cancellationToken) =>
        job.Batch.EnqueueManyAsync(
            readers.All.Select(mail => new SendIssue(mail)), issue => new() { Id = issue.Mail }, cancellationToken);
}
