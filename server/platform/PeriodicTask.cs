namespace Sched.Server.Platform;

/// <summary>
/// Runs a task immediately and then at a fixed interval until disposed. It continues after an error; otherwise one
/// error would stop disk or clock monitoring permanently.
/// </summary>
internal sealed partial class PeriodicTask(TimeSpan interval, Func<CancellationToken, Task> work, ILogger logger)
    : IMonitor
{
    private readonly CancellationTokenSource _stopping = new();
    private Task _loop = Task.CompletedTask;
    private string? _lastLoggedError;

    public event Action<Exception>? Failed;

    public void Start() => _loop = Task.Run(RunLoopAsync);

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _loop;
        _stopping.Dispose();
    }

    private async Task RunLoopAsync()
    {
        using var timer = new PeriodicTimer(interval);
        try
        {
            do
            {
                await RunOnceAsync();
            }
            while (await timer.WaitForNextTickAsync(_stopping.Token));
        }
        catch (Exception) when (_stopping.IsCancellationRequested)
        {
            // The node is shutting down, so ignore any error from the last run.
        }
    }

    private async Task RunOnceAsync()
    {
        try
        {
            await work(_stopping.Token);
            _lastLoggedError = null;
        }
        catch (Exception e) when (!_stopping.IsCancellationRequested)
        {
            // The same error may come back several times a second. Log it once.
            if (_lastLoggedError != e.Message)
            {
                Log.Failed(logger, e);
            }

            _lastLoggedError = e.Message;
            Failed?.Invoke(e);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Error, "A periodic check failed and will be retried.")]
        public static partial void Failed(ILogger logger, Exception error);
    }
}
