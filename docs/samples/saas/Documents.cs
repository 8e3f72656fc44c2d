using Microsoft.EntityFrameworkCore;
using Sched.Hosting;
using Sched.Sdk;

internal sealed record IndexDocument(Guid Blob);

internal sealed class Documents(Db db, Gateway gateway) : IJob<IndexDocument>
{
    public static async Task UploadAsync(Stream document, Db db, IJobClient jobs)
    {
        jobs.In(db).Enqueue(new IndexDocument((await db.AddBlobAsync(document)).Id));
        await db.SaveChangesAsync();
    }

    public async Task RunAsync(IndexDocument message, JobContext job, CancellationToken cancellationToken) =>
        await gateway.CallAsync("search", await db.ReadBlobAsync(message.Blob, cancellationToken));
}

[Cron("30 2 * * *", "Europe/Berlin")]
internal sealed class DeleteOldBlobs(Db db) : IJob
{
    public Task RunAsync(JobContext job, CancellationToken cancellationToken) =>
        db.Blobs.Where(blob => blob.CreatedAt < job.Due.UtcDateTime.AddDays(-30)).ExecuteDeleteAsync(cancellationToken);
}
