using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>A random application. It runs in rounds, each of which ends with reads of everything.</summary>
internal sealed class Workload
{
    private readonly Application _app;
    private readonly JobGenerator _generator;
    private readonly JobActor _jobs;
    private readonly ScheduleActor[] _schedules;
    private readonly KeyActor? _keys;
    private readonly FinalReader _reader;
    private PingActor? _pings;

    public Workload(Application app)
    {
        (_app, _generator) = (app, new JobGenerator(app));
        _jobs = new JobActor(app, _generator);
        _schedules = app.Has(Feature.Schedules) ? [new(app, _generator, "first"), new(app, _generator, "second")] : [];
        _keys = app.Has(Feature.KeySettings) ? new KeyActor(app, _generator) : null;
        _pings = app.Ping is { } ping && app.Has(Feature.Pings) ? new PingActor(app, _generator, ping) : null;
        _reader = new FinalReader(
            app,
            _jobs.Batches,
            [.. _schedules.Select(static each => each.Name), PingActor.Schedule, .. OutboxActor.Schedules]);
    }

    /// <summary>Creates the namespace and its queues. Call this before a worker can receive one of the jobs.</summary>
    public async Task PrepareAsync()
    {
        // The byte quota is above the size of all old schedule definitions, which it would otherwise remove.
        _app.Quotas = !_app.Has(Feature.Quotas) ? null : _app.Random.Next(5) switch
        {
            0 => new NamespaceLimits { Submits = 3 },
            < 3 => new NamespaceLimits { Jobs = _app.Random.Next(4, _app.Has(Feature.Families) ? 16 : 30) },
            _ => new NamespaceLimits { Bytes = _app.Random.Next(64, 128) * 1_024 },
        };
        await _app.RequireAsync<PutNamespaceResponse>(
            new PutNamespaceRequest { Name = _app.Namespace, Limits = _app.Quotas });
        foreach (var queue in (string[])[.. Queues.Shared, Queues.Outbox, Queues.Shell, Queues.Http, PingActor.Queue])
        {
            var hasKeySettings = _keys is not null && queue == Queues.Plain;
            await _app.RequireAsync<PutQueueResponse>(new PutQueueRequest
            {
                Name = queue,
                Retry = new RetryPolicy { MaxAttempts = Queues.MaxAttempts, Delays = { JobGenerator.Ms(200) } },
                Ordering = Queues.OrderingOf(queue),
                Limits = hasKeySettings ? new() { MaxConcurrencyPerKey = KeyActor.MaxConcurrencyPerKey } : null,

                // This also bounds a pause that began while the clocks were ahead.
                MaxHandlerPause = hasKeySettings ? JobGenerator.Ms(KeyActor.MaxHandlerPauseMs) : null,
            });
        }
    }

    /// <summary>
    /// Makes calls until the given time, by which all faults must have ended. Returns null if the cluster comes to
    /// rest afterwards, and otherwise what keeps it busy.
    /// </summary>
    public async Task<string?> RunRoundAsync(DateTimeOffset until)
    {
        _app.Start(until);
        _jobs.BeginRound();
        await Task.WhenAll(
        [
            RunAsync(Feature.Families, new FamilyActor(_app, _generator).RunAsync),
            _jobs.RunAsync(), _jobs.RunAsync(), _jobs.ReadAsync(), _jobs.RepairAsync(), _jobs.SubmitLargeCallsAsync(),
            .. _schedules.Select(static schedule => schedule.RunAsync()),
            _keys?.RunAsync() ?? Task.CompletedTask,
            _pings?.RunAsync() ?? Task.CompletedTask,
            _app.Outboxes.Count > 0 ? new OutboxActor(_app, _generator).RunAsync() : Task.CompletedTask,
            RunAsync(Feature.BulkOperations, new BulkActor(_app, _jobs, _generator).RunAsync),
            RunAsync(Feature.ScheduleSets, new ScheduleSetActor(_app, _generator).RunAsync),
            RunAsync(Feature.Deletions, new DeletionActor(_app, _generator).RunAsync),
            RunAsync(Feature.PartialSettings, new SettingsActor(_app, _generator).RunAsync),
            RunAsync(Feature.ContestedKeys, new OrderActor(_app, _generator).ContestKeysAsync),
            RunAsync(Feature.HeldLines, new OrderActor(_app, _generator).HoldLineAsync),
            RunAsync(Feature.Signals, new SignalActor(_app, _generator).RunAsync),
            RunAsync(Feature.Erasures, new ErasureActor(_app, _generator).RunAsync),
        ]);
        _pings = null;

        // The outbox retries a job that exceeds a quota, and blocked keys can keep the namespace full forever.
        if (_app is { Quotas: not null, Outboxes.Count: > 0 })
        {
            await _app.RemoveQuotasAsync();
        }

        await _app.WaitAsync(_app.QuietTime);
        return await ReadAsync();
    }

    /// <summary>Makes the reads with which a round ends, and returns what <see cref="RunRoundAsync"/> does.</summary>
    public Task<string?> ReadAsync() => _reader.ReadAsync();

    private Task RunAsync(Feature feature, Func<Task> actor) => _app.Has(feature) ? actor() : Task.CompletedTask;
}
