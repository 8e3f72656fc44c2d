using System.Collections.Concurrent;
using Sched.JepsenStyle.Cluster;
using Sched.Sdk;

namespace Sched.JepsenStyle.Demo;

/// <summary>
/// Simulates an SMTP outage in which all email jobs fail: half of them are dead and half are waiting for a retry. One
/// bulk operation then requeues them all, and the leader is killed partway through it. Each email must be sent exactly
/// once.
/// </summary>
internal sealed class OutageDemo(HarnessRun harness, LocalCluster cluster, int mails)
{
    private const string Queue = "mail";

    private static readonly JobFilter Failed = new() { Queue = Queue, Failed = true };
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private readonly ConcurrentDictionary<string, int> _sent = [];
    private bool _isUnreachable = true;

    public static async Task<bool> TellAsync(HarnessRun harness, CancellationToken cancellation)
    {
        var mails = harness.Options.Number("--jobs", 20_000, 2, 1_000_000);
        var cluster = await harness.StartThreeAsync(cancellation);
        var outcome = await new OutageDemo(harness, cluster, mails).RunAsync(cancellation);
        harness.Print("outage", outcome);
        return outcome.Holds;
    }

    private async Task<OutageCheckResult> RunAsync(CancellationToken cancellation)
    {
        using var client = cluster.NewClient();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var working = new JobWorker(
            new JobWorkerOptions { Endpoints = cluster.Endpoints, Queues = [Queue], Slots = 256, Prefetch = 512 },
            Send).RunAsync(stop.Token);
        await SubmitAsync(client, cancellation);
        harness.Say($"The SMTP server is down. Submitted {mails:N0} emails, half of them with a single attempt.");
        await UntilFailedAsync(client, cancellation);
        var errors = (await client.CountErrorsAsync(Failed, cancellationToken: cancellation)).Errors;
        harness.Say(string.Join("; ", errors.Select(static error => $"{error.Count:N0} × {error.Error}")));

        // Pause the queue, because automatic retries would otherwise send some emails before the bulk operation
        // requeues them, and the requeued count would be too low.
        await client.Admin.PauseQueueAsync(Queue, cancellationToken: cancellation);
        await Task.Delay(Pause, cancellation);
        _isUnreachable = false;
        harness.Say("The SMTP server is back. Requeuing all failed emails with one bulk operation.");
        var change = await client.BulkOperations.RequeueAsync(Failed, cancellationToken: cancellation);
        var killedAt = await KillLeaderAsync(client, change.Id, cancellation);
        change = await client.BulkOperations.WaitAsync(change.Id, cancellationToken: cancellation);
        harness.Say($"The bulk operation requeued {change.Changed:N0} emails; {change.Rejected:N0} were rejected.");
        await client.Admin.ResumeQueueAsync(Queue, cancellation);
        while ((await client.CountAsync(new JobFilter { Queue = Queue }, cancellationToken: cancellation)).States
            .GetValueOrDefault(JobState.Succeeded) < mails)
        {
            await Task.Delay(Pause, cancellation);
        }

        await stop.CancelAsync();
        await working;
        return new OutageCheckResult(
            mails, killedAt, change.Changed, mails - _sent.Count, _sent.Values.Count(static times => times > 1));
    }

    private ValueTask<JobResult> Send(JobContext job, CancellationToken cancelled)
    {
        if (_isUnreachable)
        {
            return ValueTask.FromResult(JobResult.Retry("connection refused"));
        }

        _sent.AddOrUpdate(job.Id, 1, static (_, times) => times + 1);
        return ValueTask.FromResult(JobResult.Success());
    }

    private async Task SubmitAsync(SchedClient client, CancellationToken cancellation)
    {
        var once = new RetryPolicy { MaxAttempts = 1 };
        var results = await client.TrySubmitManyAsync(
            [
                .. Enumerable.Range(0, mails).Select(number => new JobRequest
                {
                    Id = $"mail-{number}",
                    Type = "send-mail",
                    Queue = Queue,
                    Retry = number % 2 == 0 ? once : null,
                }),
            ],
            cancellation);
        if (results.FirstOrDefault(static result => result.Error is not null) is { Error: { } error })
        {
            throw error;
        }
    }

    private async Task UntilFailedAsync(SchedClient client, CancellationToken cancellation)
    {
        while ((await client.CountAsync(Failed, cancellationToken: cancellation)).Total < mails)
        {
            await Task.Delay(Pause, cancellation);
        }
    }

    /// <summary>Kills the leader during the bulk operation. Returns how many emails were requeued by then.</summary>
    private async Task<long> KillLeaderAsync(SchedClient client, string change, CancellationToken cancellation)
    {
        var leader = await cluster.FindLeaderAsync(cancellation);
        while (true)
        {
            var progress = await client.BulkOperations.GetAsync(change, cancellation);
            if (progress.Changed >= mails / 4 || progress.State != BulkOperationState.Running)
            {
                await leader.KillAsync();
                harness.Say($"Killed the leader, node {leader.Name}, after {progress.Changed:N0} emails.");
                return progress.Changed;
            }
        }
    }
}

/// <summary>How many emails were requeued and sent.</summary>
internal sealed record OutageCheckResult(
    int Mails, long RequeuedBeforeKill, long Requeued, int NeverSent, int SentTwice)
{
    public bool Holds => RequeuedBeforeKill < Mails && Requeued == Mails && NeverSent == 0 && SentTwice == 0;
}
