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
        // The outbox retries a job that exceeds a quota, and blocked keys can keep the namespace full forever.
        var limits = !_app.Has(Feature.Quotas) || _app.Outboxes.Count > 0 ? null
            : _app.OneIn(3) ? new NamespaceLimits { Submits = 3 }
            : new NamespaceLimits { Jobs = _app.Random.Next(4, 30) };
        await _app.RequireAsync<PutNamespaceResponse>(
            new PutNamespaceRequest { Name = _app.Namespace, Limits = limits });
        foreach (var queue in Queues.Shared.Append(Queues.Outbox).Append(PingActor.Queue))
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
            _jobs.RunAsync(), _jobs.RunAsync(), _jobs.ReadAsync(), _jobs.RepairAsync(), _jobs.SubmitLargeCallsAsync(),
            .. _schedules.Select(static schedule => schedule.RunAsync()),
            _keys?.RunAsync() ?? Task.CompletedTask,
            _pings?.RunAsync() ?? Task.CompletedTask,
            _app.Outboxes.Count > 0 ? new OutboxActor(_app, _generator).RunAsync() : Task.CompletedTask,
        ]);
        _pings = null;
        await _app.WaitAsync(_app.QuietTime);
        return await ReadAsync();
    }

    /// <summary>Makes the reads with which a round ends, and returns what <see cref="RunRoundAsync"/> does.</summary>
    public Task<string?> ReadAsync() => _reader.ReadAsync();
}
