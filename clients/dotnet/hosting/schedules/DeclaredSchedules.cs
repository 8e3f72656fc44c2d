using System.Reflection;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// Sends the schedules and queues that are declared in code to the cluster, as the application's schedule set.
/// The cluster decides which build's declarations apply.
/// </summary>
internal sealed partial class DeclaredSchedules(
    JobCatalog catalog,
    SchedOptions settings,
    SchedClient client,
    IServiceScopeFactory scopes,
    IHostEnvironment application,
    ILogger<DeclaredSchedules> logger)
{
    private static readonly TimeSpan GoodbyeTimeout = TimeSpan.FromSeconds(2);

    private readonly long _process = Random.Shared.NextInt64();
    private readonly HashSet<string> _logged = new(StringComparer.Ordinal);
    private readonly TaskCompletionSource _queuesDeclared = new();

    // The ID of this build. In development, every start gets a new ID, so that the process counts as the newest build
    // and takes over the schedule set even if the code was reverted.
    private readonly string _build = application.IsDevelopment() ? Guid.NewGuid().ToString("N") : BuildOf(catalog);

    private V1.ApplyScheduleSetRequest? _request;
    private bool _wasOwner = true;

    /// <summary>
    /// Completes when the declared queues are applied, or when another build turns out to own the schedule set.
    /// </summary>
    public Task QueuesAreDeclared => HasQueuePolicy ? _queuesDeclared.Task : Task.CompletedTask;

    private bool HasQueuePolicy => settings.Queues.Values.Any(static queue => queue.HasPolicy);

    private string Set => settings.Name ?? application.ApplicationName;

    /// <summary>Applies the schedule set repeatedly while the application runs, and then releases it.</summary>
    public async Task KeepAsync(TimeProvider time, CancellationToken cancellationToken)
    {
        var willRetry = false;
        try
        {
            while (true)
            {
                await Task.Delay(await ApplyAsync(cancellationToken), time, cancellationToken);
            }
        }
        catch (Exception error) when (IsPermanent(error))
        {
            // Let the worker start: the API token may be allowed to run jobs but not to manage schedules. The caller
            // logs the error. The worker would create its queues unordered, so it waits for their ordering.
            await DeclareOrderingAsync(cancellationToken);
            _queuesDeclared.TrySetResult();
            throw;
        }
        catch (SchedException) when (!cancellationToken.IsCancellationRequested)
        {
            // The process is still running, so an older build must not take over the set.
            willRetry = true;
            throw;
        }
        finally
        {
            if (!willRetry)
            {
                await UnregisterAsync();
            }
        }
    }

    /// <summary>Sends the declarations once, and logs the outcomes.</summary>
    /// <returns>The delay before the next request.</returns>
    public async Task<TimeSpan> ApplyAsync(CancellationToken cancellationToken)
    {
        V1.ApplyScheduleSetResponse response;
        try
        {
            _request ??= NewRequestWithDeclarations();
            response = await SendAsync(_request, cancellationToken);
            (_request.Settled, _request.WasOwner) = (response.Settled, response.IsOwner);
        }
        catch (Exception error) when (IsPermanent(error) && HasQueuePolicy)
        {
            // The schedules may be the cause, and the worker must not start without its limits and ordering.
            var queuesOnly = NewRequestWithQueues();
            queuesOnly.Partial = true;
            response = await SendAsync(queuesOnly, cancellationToken);
            Log.SchedulesNotApplied(logger, Set, error.Message);
        }

        _queuesDeclared.TrySetResult();
        LogResponse(response);
        return response.NextRequestDelay.ToTimeSpan();
    }

    /// <summary>Creates the ordered queues, for a process that does not apply the schedule set.</summary>
    public async Task DeclareOrderingAsync(CancellationToken cancellationToken)
    {
        var request = new V1.DeclareQueueOrderingRequest { Namespace = client.Namespace };
        request.Queues.Add(settings.GetOrderedQueues().Select(
            static queue => new V1.OrderedQueue { Name = queue.Key, Ordering = ToMessage(queue.Value) }));
        if (request.Queues.Count == 0)
        {
            return;
        }

        var response = await new V1.QueueService.QueueServiceClient(client.Invoker)
            .DeclareQueueOrderingAsync(request, cancellationToken: cancellationToken);
        foreach (var queue in response.RejectedQueues)
        {
            if (_logged.Add($"queue {queue.Name} {queue.Error.Reason}"))
            {
                Log.OrderingNotApplied(logger, queue.Name, queue.Error.Message);
            }
        }
    }

    private static bool IsPermanent(Exception error) =>
        error is not (SchedException { IsTransient: true } or OperationCanceledException);

    /// <summary>
    /// Reports that this process is stopping. If it was the build's last process, any older build that is still running
    /// can take over the set.
    /// </summary>
    private async Task UnregisterAsync()
    {
        var goodbye = NewRequest();
        goodbye.Stopping = true;
        using var limit = new CancellationTokenSource(GoodbyeTimeout);
        try
        {
            await SendAsync(goodbye, limit.Token);
        }
        catch (Exception error) when (error is SchedException or OperationCanceledException)
        {
            // Ignore the failure, because the cluster counts the build as stopped after a timeout.
        }
    }

    private async Task<V1.ApplyScheduleSetResponse> SendAsync(
        V1.ApplyScheduleSetRequest request, CancellationToken cancellationToken) =>
        await new V1.ScheduleService.ScheduleServiceClient(client.Invoker)
            .ApplyScheduleSetAsync(request, cancellationToken: cancellationToken);

    private V1.ApplyScheduleSetRequest NewRequest() => new()
    {
        Namespace = client.Namespace,
        Set = Set,
        Build = _build,
        Process = _process,
    };

    private V1.ApplyScheduleSetRequest NewRequestWithDeclarations()
    {
        using var scope = scopes.CreateScope();
        var request = NewRequestWithQueues();
        request.Schedules.Add(catalog.Entries.Where(static entry => entry.Times is not null)
            .Select(entry => Read(entry, scope.ServiceProvider).ToMessage()));
        return request;
    }

    private V1.ApplyScheduleSetRequest NewRequestWithQueues()
    {
        var request = NewRequest();
        request.Queues.Add(settings.Queues.Select(static queue => new V1.DeclaredQueue
        {
            Name = queue.Key,
            Limits = queue.Value.Limits.ToMessage(),
            Ordering = ToMessage(queue.Value.Ordering),
        }));
        return request;
    }

    private static V1.Ordering ToMessage(QueueOrdering ordering) =>
        ordering == QueueOrdering.None ? V1.Ordering.Unspecified : (V1.Ordering)(ordering + 1);

    private ScheduleRequest Read(JobEntry entry, IServiceProvider services) => new()
    {
        Name = entry.Kind.Type,
        Times = entry.Times!,
        Job = settings.Change(null, entry.Kind.NewJob(settings.Queue), services),
        Policy = new SchedulePolicy { LateAfter = entry.LateAfter },
    };

    private void LogResponse(V1.ApplyScheduleSetResponse response)
    {
        if (_wasOwner && !response.IsOwner)
        {
            Log.NewerBuild(logger, Set);
        }

        _wasOwner = response.IsOwner;
        foreach (var queue in response.RejectedQueues)
        {
            if (_logged.Add($"queue {queue.Name} {queue.Error.Reason}"))
            {
                var level = queue.Error.Reason == ErrorReasons.InvalidState ? LogLevel.Error : LogLevel.Information;
                Log.OtherRules(logger, level, queue.Error.Message);
            }
        }

        foreach (var schedule in response.Schedules)
        {
            if (schedule.Outcome == V1.ApplyOutcome.Paused)
            {
                Log.LeftOut(logger, schedule.Name, Set);
            }
            else if (schedule.Outcome == V1.ApplyOutcome.StaysDeleted && _logged.Add($"deleted {schedule.Name}"))
            {
                Log.Deleted(logger, schedule.Name);
            }
            else if (schedule.Error is { } error && _logged.Add($"rejected {schedule.Name} {error.Reason}"))
            {
                Log.Rejected(logger, schedule.Name, error.Message);
            }
        }
    }

    // Hashes the module version IDs of the entry and handler assemblies into a build ID. Schedule names are included,
    // because the same binaries can be deployed with different schedules.
    private static string BuildOf(JobCatalog catalog)
    {
        var schedules = catalog.Entries.Where(static entry => entry.Times is not null)
            .Select(static entry => entry.Kind.Type).Order(StringComparer.Ordinal);
        var ids = catalog.Entries.Select(static entry => entry.Handler.Module)
            .Append(Assembly.GetEntryAssembly()?.ManifestModule)
            .Select(static module => module?.ModuleVersionId ?? Guid.Empty)
            .Distinct().Order()
            .SelectMany(static id => id.ToByteArray())
            .Concat(Encoding.UTF8.GetBytes(string.Join('\n', schedules)));
        return Convert.ToHexStringLower(SHA256.HashData([.. ids]).AsSpan(0, 8));
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Error, "The schedule '{Name}' was rejected and does not run as declared: {Why}")]
        public static partial void Rejected(ILogger logger, string name, string why);

        [LoggerMessage(2, LogLevel.Warning,
            "The schedule '{Name}' is paused, because '{Set}' no longer declares it. If it is not needed, "
            + "delete it: schedctl schedule delete {Name}. If another application with the same name declares it, "
            + "give that application a different Sched:Name.")]
        public static partial void LeftOut(ILogger logger, string name, string set);

        [LoggerMessage(3, LogLevel.Information,
            "A newer build of '{Set}' was running in the last ten minutes. Its schedules apply until it stops.")]
        public static partial void NewerBuild(ILogger logger, string set);

        [LoggerMessage(4, LogLevel.Information,
            "The schedule '{Name}' was deleted, and stays deleted until its declaration changes. To "
            + "restore it: schedctl schedule undo.")]
        public static partial void Deleted(ILogger logger, string name);

        [LoggerMessage(EventId = 5, Message = "{Why}")]
        public static partial void OtherRules(ILogger logger, LogLevel level, string why);

        [LoggerMessage(6, LogLevel.Error, "Cannot apply the schedules of '{Set}': {Why}")]
        public static partial void SchedulesNotApplied(ILogger logger, string set, string why);

        [LoggerMessage(7, LogLevel.Error, "Cannot apply the declared ordering of queue '{Name}': {Why}")]
        public static partial void OrderingNotApplied(ILogger logger, string name, string why);
    }
}
