using System.Data.Common;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// Waits until a job has left the outbox, and throws if it did not reach the cluster. It reads the database, because
/// the cluster never learns of a rollback, and any instance's relay may handle the job.
/// </summary>
internal sealed class OutboxArrival(SchedClient client, OutboxOperation operation)
{
    // A job normally leaves the outbox within the first pause, so most waits read the database once.
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(5);

    /// <exception cref="JobNotSubmittedException">The job did not reach the cluster.</exception>
    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        for (var pause = MinPause; ; pause = TimeSpan.FromTicks(Math.Min(pause.Ticks * 2, MaxPause.Ticks)))
        {
            await Task.Delay(pause, cancellationToken);
            try
            {
                if (await HasArrivedAsync(cancellationToken))
                {
                    return;
                }
            }
            catch (Exception error) when (error is DbException or SchedException { IsTransient: true })
            {
                // The relay outlasts an outage of the database or the cluster, so the wait does too.
            }
        }
    }

    // The order of the checks matters: only after the transaction has ended does a missing row mean that the relay is
    // done, and only then does a missing job mean that it will never arrive.
    private async Task<bool> HasArrivedAsync(CancellationToken cancellationToken)
    {
        var receipt = operation.Receipt ?? throw Failure(
            NotSubmittedReason.NotCommitted, "it has not been saved. Call SaveChanges before you wait for the job.");
        if (receipt.TransactionId == 0
            ? !receipt.HasEnded()
            : await receipt.Database.IsInProgressAsync(receipt.TransactionId, cancellationToken))
        {
            return false;
        }

        await (receipt.Database.RelayOnDemand?.Invoke() ?? Task.CompletedTask);
        var (isWaiting, rejection, keyVersion) = await receipt.Database.UseAsync(
            table => table.InspectAsync(operation.Id, operation.KeyHash, receipt.Position, cancellationToken),
            cancellationToken);
        if (isWaiting)
        {
            return false;
        }

        if (rejection is not null)
        {
            throw Failure(NotSubmittedReason.Rejected, $"the cluster rejected it. {rejection}");
        }

        return await ExistsAsync(cancellationToken) ? true : throw Explain(receipt, keyVersion);
    }

    private async Task<bool> ExistsAsync(CancellationToken cancellationToken)
    {
        try
        {
            return IsSameJob(await client.GetAsync(operation.Id, cancellationToken));
        }
        catch (SchedException error) when (error.Reason == ErrorReasons.JobNotFound)
        {
            return false;
        }
    }

    // After a rollback, an ID that the caller chose may belong to a different job. The cluster omits a payload that was
    // deleted, or that the caller may not read.
    private bool IsSameJob(JobInfo found) =>
        operation is not { HasGeneratedId: false, Job: { } job }
        || found.IsDeleted
        || (found.Type == job.Type && (found.Payload.IsEmpty || found.Payload.Span.SequenceEqual(job.Payload.Span)));

    // A rollback also undoes the key's new version. A unique key without a version leaves no such evidence.
    private JobNotSubmittedException Explain(OutboxReceipt receipt, long keyVersion) => operation switch
    {
        { KeyHash: not null } when keyVersion >= receipt.Version => Failure(
            NotSubmittedReason.Superseded, $"a later operation on the key '{operation.UniqueKey}' superseded it."),
        { KeyHash: null, UniqueKey: { } key } => Failure(
            NotSubmittedReason.Superseded, $"another job held the key '{key}', or its transaction was rolled back."),
        _ => Failure(
            NotSubmittedReason.NotCommitted,
            "its transaction was rolled back, unless the job has already finished and its retention has expired."),
    };

    private JobNotSubmittedException Failure(NotSubmittedReason reason, string why) =>
        new(operation.Id, reason, $"Job '{operation.Id}' was not submitted: {why}");
}
