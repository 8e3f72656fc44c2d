using Sched.Engine;
using Sched.Sdk;
using Sched.Tests.Checker.History;

namespace Sched.Tests.Simulator.Actors;

/// <content>Jobs with the largest payload, in a namespace without workers.</content>
internal sealed partial class ClientActor
{
    private const string LargeJobsQueue = "large";

    // Submits the jobs, and cancels them with one request.
    private async Task CancelLargeJobsAsync()
    {
        await RetryAsync(() => Queues.PutNamespaceAsync(new() { Name = _client.Namespace }).ResponseAsync);
        await RetryAsync(() => PutQueueAsync(LargeJobsQueue));
        var bytes = _world.Options.StartsAtInitialLevel
            ? Engine.Limits.MaxLevel2PayloadBytes
            : Engine.Limits.MaxPayloadBytes;

        // More than one log entry may read.
        var count = (Engine.Limits.MaxReadBytesPerEntry / bytes) + 8;
        string[] ids = [.. Enumerable.Range(0, count).Select(static number => $"large-{number}")];
        var job = new JobRequest
        {
            Type = "simulated",
            Queue = LargeJobsQueue,
            Payload = new byte[bytes],
        };
        await Task.WhenAll(ids.Where(id => !_world.Jobs.IsAcknowledged(id))
            .Select(id => RetryAsync(() => SubmitAsync(job with { Id = id }))));
        await RetryAsync(async () =>
        {
            var calls = Array.ConvertAll(ids, _ => Ask());
            foreach (var (call, id, result) in calls.Zip(ids, await _client.CancelManyAsync(ids)))
            {
                NoteCancel(call, id, result);
            }
        });
    }

    private void NoteCancel(long call, string id, CancelResult result)
    {
        var code = result.Error switch
        {
            null => ResultCode.Done,
            { Reason: ErrorReasons.JobNotFound } => ResultCode.JobNotFound,
            { Reason: ErrorReasons.AlreadyFinished } => ResultCode.AlreadyFinished,
            _ => throw result.Error,
        };
        _world.Saw(new CancelCompleted(Now, call, NameOf(id), code, (RunState)(result.State ?? 0)));
    }
}
