using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// Runs the application's handlers and applies its schedules. Startup does not wait for the cluster, and the
/// application keeps running if the cluster is unreachable or rejects it.
/// </summary>
internal sealed partial class JobService(
    JobCatalog catalog,
    SchedOptions settings,
    DeclaredSchedules schedules,
    HandlerScope handlers,
    DevNode devNode,
    IHostEnvironment application,
    IOptions<HostOptions> host,
    ILoggerFactory logs) : IHostedLifecycleService, IDisposable
{
    private static readonly int MaxQueuesPerWorker = FieldRanges.Hello.QueuesLength.Max;

    // The delay before restarting the worker or the schedule updates after an error. Errors such as an unknown
    // namespace need an operator, so faster retries would not help.
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(10);

    private readonly ILogger _log = logs.CreateLogger("Sched");
    private readonly CancellationTokenSource _stop = new();
    private JobWorkerOptions _options = new();
    private Task _running = Task.CompletedTask;

    private bool RunsWorker => settings.RunWorker && catalog.Entries.Count > 0;

    /// <summary>Validates the options, so that invalid options fail at startup.</summary>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (settings.Queues.FirstOrDefault(static queue => queue.Value is { RunWorker: false, Slots: not null }).Key
            is { } name)
        {
            throw new InvalidOperationException(
                $"Queue '{name}' has Slots, but its RunWorker is false, so the slots would be unused. Remove one.");
        }

        _options = OptionsOfWorker();
        if (RunsWorker)
        {
            Array.ForEach(SplitOptions(), options => NewWorker(options));
        }

        return Task.CompletedTask;
    }

    /// <summary>Starts the worker when all other services have started, because handlers may need them.</summary>
    public Task StartedAsync(CancellationToken cancellationToken)
    {
        if (RunsWorker)
        {
            _running = RunAsync(_stop.Token);
        }
        else if (settings.GetOrderedQueues().Count > 0)
        {
            _running = DeclareOrderingAsync(_stop.Token);
        }

        if (!RunsWorker && catalog.Entries.FirstOrDefault(static entry => entry.Times is not null) is { } scheduled)
        {
            Log.SchedulesNotApplied(_log, scheduled.Kind.Type);
        }

        return Task.CompletedTask;
    }

    /// <summary>
    /// Stops the worker before any other service, so that handlers get the whole shutdown timeout, even while a web
    /// server drains its requests.
    /// </summary>
    public Task StoppingAsync(CancellationToken cancellationToken)
    {
#pragma warning disable CA1849 // This token's callbacks only queue a task.
        _stop.Cancel();
#pragma warning restore CA1849
        return Task.CompletedTask;
    }

    /// <summary>Waits for the worker to stop. If handlers do not finish in time, the worker itself logs them.</summary>
    public async Task StopAsync(CancellationToken cancellationToken) =>
        await _running.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Also stops the worker if startup failed, in which case StopAsync is never called.</summary>
    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        await devNode.Found.WaitAsync(cancellationToken);
        await Task.WhenAll(
            WorkAsync(cancellationToken),
            InsistAsync(
                "Applying the schedules", put => schedules.KeepAsync(_options.TimeProvider, put), cancellationToken));
    }

    // Does not wait for this process's first request, because another process may relay its outbox jobs.
    private async Task DeclareOrderingAsync(CancellationToken cancellationToken)
    {
        await devNode.Found.WaitAsync(cancellationToken);
        await InsistAsync("Declaring the ordered queues", schedules.DeclareOrderingAsync, cancellationToken);
    }

    private async Task WorkAsync(CancellationToken cancellationToken)
    {
        // Wait until the declared queues are applied. Otherwise the worker could create them unordered, or start the
        // whole backlog simultaneously.
        await schedules.QueuesAreDeclared.WaitAsync(cancellationToken);

        // Handlers inherit the factory, so that setting it again for each job is free.
        AmbientJobFactory.Use(handlers.Factory);

        // Each worker is retried on its own, because the cluster can reject one queue and accept the others.
        await Task.WhenAll(SplitOptions().Select(options => InsistAsync(
            $"The worker '{options.Name}'", stop => NewWorker(options).RunAsync(stop), cancellationToken)));
    }

    /// <summary>
    /// Returns the options of one worker for each queue that has dedicated slots, and of one for the other queues.
    /// </summary>
    private JobWorkerOptions[] SplitOptions()
    {
        var alone = _options.Queues.Where(queue => SlotsOf(queue) is not null).ToArray();
        string[] others = [.. _options.Queues.Except(alone)];
        if (others.Length > MaxQueuesPerWorker)
        {
            // Several workers could not share the slots.
            throw new InvalidOperationException(
                $"{others.Length} queues share the worker's slots, but the limit is {MaxQueuesPerWorker}. In "
                + $"sched.Queues, set Slots or RunWorker = false for some of them, such as '{others[^1]}'.");
        }

        return
        [
            .. others.Length == 0 ? [] : new[] { _options with { Queues = others } },
            .. alone.Select(queue => _options with
            {
                Name = $"{_options.Name}/{queue}", Queues = [queue], Slots = SlotsOf(queue)!.Value,
            }),
        ];
    }

    private int? SlotsOf(string queue) => settings.Queues.TryGetValue(queue, out var rules) ? rules.Slots : null;

    private JobWorker NewWorker(JobWorkerOptions options)
    {
        var worker = new JobWorker(options);
        foreach (var entry in catalog.Entries)
        {
            foreach (var type in entry.Kind.Types)
            {
                worker.On(type, (job, cancellationToken) => handlers.RunAsync(entry, job, cancellationToken));
            }
        }

        return worker;
    }

    private JobWorkerOptions OptionsOfWorker()
    {
        var (finish, leave) = ShutdownBudget.Within(host.Value.ShutdownTimeout);
        var options = new JobWorkerOptions
        {
            Endpoints = settings.Endpoints,
            Token = settings.Token,
            TokenFile = settings.TokenFile,
            CaFile = settings.CaFile,
            Namespace = settings.Namespace,
            Queues = settings.GetServedQueues(catalog),
            Slots = settings.Slots,
            Json = settings.Json,
            Codec = settings.Codec,
            EncodeErrors = settings.EncodeErrors,
            ShutdownTimeout = finish,
            ShutdownGrace = leave,
            Name = $"{application.ApplicationName}@{Environment.MachineName}/{Environment.ProcessId}",
            Observer = new UnsupportedTypeLog(_log, catalog),
            Logger = _log,
        };
        return settings.Worker?.Invoke(options) ?? options;
    }

    private async Task InsistAsync(string what, Func<CancellationToken, Task> work, CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                await work(cancellationToken);
                return;
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception error)
            {
                // The request was rejected or no node responded. This must not take down the application.
                Log.Failed(_log, what, PauseAfterFailure.TotalSeconds, error.Message);
            }

            await Task.Delay(PauseAfterFailure, _options.TimeProvider, cancellationToken).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "{What} failed and will be retried in {Seconds} s: {Why}")]
        public static partial void Failed(ILogger logger, string what, double seconds, string why);

        [LoggerMessage(2, LogLevel.Information,
            "RunWorker is false, so this process does not apply its declared schedules, such as '{Name}'. A worker "
            + "must declare them too.")]
        public static partial void SchedulesNotApplied(ILogger logger, string name);
    }
}
