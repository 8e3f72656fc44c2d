namespace Sched.JepsenStyle;

/// <summary>Starts requests at their planned times, without waiting for responses.</summary>
internal static class OpenLoop
{
    /// <summary>Completes when all requests have. A request that is late starts at once.</summary>
    /// <param name="getPlannedTime">When the request with a number is due; null ends the load.</param>
    /// <param name="send">Sends the request with a number, given its planned time.</param>
    /// <param name="cancellation">Ends the load with an exception.</param>
    public static async Task RunAsync(
        Func<int, DateTimeOffset?> getPlannedTime, Func<int, DateTimeOffset, Task> send, CancellationToken cancellation)
    {
        // A dedicated thread keeps the pace when the thread pool is busy, and sleeps more precisely than a timer.
        var pending = new Queue<Task>();
        await Task.Factory.StartNew(SendAll, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await Task.WhenAll(pending);

        void SendAll()
        {
            for (var number = 0; getPlannedTime(number) is { } planned; number++)
            {
                cancellation.ThrowIfCancellationRequested();
                while (TimeProvider.System.GetUtcNow() < planned)
                {
                    Thread.Sleep(1);
                }

                pending.Enqueue(send(number, planned));
                while (pending.TryPeek(out var oldest) && oldest.IsCompletedSuccessfully)
                {
                    _ = pending.Dequeue();
                }
            }
        }
    }
}
