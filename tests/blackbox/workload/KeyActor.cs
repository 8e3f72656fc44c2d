using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>
/// Gives new keys overrides, pauses and rate-limited jobs. A delayed copy of a request can arrive at any time, so a
/// pause ends at an absolute time, and each change or resume has a higher version than what it replaces.
/// </summary>
internal sealed class KeyActor(Application app, JobGenerator generator)
{
    /// <summary>The queue's default, which the overrides replace in both directions.</summary>
    public const int MaxConcurrencyPerKey = 3;

    /// <summary>
    /// Above <see cref="Script.RateLimitTime"/>, because the leader adds the lag of cluster time to a pause, and the
    /// queue's maximum applies to the sum.
    /// </summary>
    public const int MaxHandlerPauseMs = 10_000;

    private const int HandlerMs = 150;

    private static readonly PauseSource[] Sources = [PauseSource.Operator, PauseSource.Application];

    // The sources that have not paused the whole queue yet.
    private readonly Queue<PauseSource> _queueSources = new(Sources);

    public async Task RunAsync()
    {
        for (; app.IsBusy; await app.PauseAsync(200, 2_000))
        {
            if (app.OneIn(4) && _queueSources.TryDequeue(out var source))
            {
                await app.RequireAsync<PutQueueResponse>(
                    new PauseQueueRequest { Name = Queues.Plain, Source = source, Until = Soon() });
            }

            await UseKeyAsync(app.NewName("tenant-"));
        }
    }

    private async Task UseKeyAsync(string key)
    {
        var first = app.OneIn(4) ? null : NewOverride(key, version: 1);
        if (first is not null)
        {
            await ChangeAsync(first);
        }

        await (app.Uses(Feature.Families, 2) ? SubmitParentAsync(key) : SubmitAsync(key, app.Random.Next(4)));
        PauseKeyRequest[] pauses = [.. Sources.Where(_ => app.OneIn(2)).Select(source => NewPause(key, source))];
        foreach (var pause in pauses)
        {
            await ChangeAsync(pause);
        }

        await SubmitAsync(key, app.Random.Next(2, 6));
        foreach (var pause in pauses.Where(static pause => pause.Until is null))
        {
            await app.PauseAsync(100, 1_000);
            await ChangeAsync(
                new ResumeKeyRequest { Queue = Queues.Plain, Key = key, Source = pause.Source, Version = 2 });
        }

        if (app.OneIn(3))
        {
            await ChangeAsync(app.OneIn(3)
                ? new DeleteKeyOverrideRequest { Queue = Queues.Plain, Key = key, Version = KeyHistory.ChangeVersion }
                : NewOverride(key, KeyHistory.ChangeVersion));

            // The first version is now superseded.
            await (first is null ? Task.CompletedTask : ChangeAsync(first));
            await SubmitAsync(key, app.Random.Next(3, 7));
        }

        await app.PauseAsync(100, 1_000);
        await app.CallAsync(new GetKeyRequest { Queue = Queues.Plain, Key = key });
    }

    // A new version counts toward the namespace's submission rate.
    private async Task ChangeAsync(IMessage request)
    {
        if (await app.RequireQuotaAsync(request) is { Response: null } call)
        {
            throw new InvalidOperationException($"Unexpected rejection: {call.Describe()}");
        }
    }

    private PutKeyOverrideRequest NewOverride(string key, long version) =>
        new() { Queue = Queues.Plain, Key = key, Limits = NewLimits(), Version = version };

    private KeyLimits NewLimits() => new()
    {
        MaxConcurrency = app.Pick(0, 1, 1, 1, 2, MaxConcurrencyPerKey + 1),
        Rate = app.OneIn(4) ? new Rate { Count = 2, Period = JobGenerator.Ms(1_000), Burst = 1 } : null,
        Weight = app.Pick(1, 2, 100),
    };

    private PauseKeyRequest NewPause(string key, PauseSource source) => app.OneIn(2)
        ? new PauseKeyRequest { Queue = Queues.Plain, Key = key, Source = source, Version = 1 }
        : new PauseKeyRequest { Queue = Queues.Plain, Key = key, Source = source, Until = Soon() };

    private Timestamp Soon() =>
        Timestamp.FromDateTimeOffset(app.History.Now().AddMilliseconds(app.Random.Next(1_000, 3_000)));

    // The parent is usually running when its key is paused, and then submits its children.
    private async Task SubmitParentAsync(string key)
    {
        var script = new Script([new Behavior(nameof(HandlerOutcome.Success), HandlerMs)]);
        await SubmitAsync(key, script with { Stages = [new Stage(0) { Children = [script, script] }] });
        await app.PauseAsync(0, HandlerMs);
    }

    // One call for each job, so that the history shows their order.
    private async Task SubmitAsync(string key, int count)
    {
        var success = new Behavior(nameof(HandlerOutcome.Success), HandlerMs);
        var limited = new Behavior(nameof(HandlerOutcome.RateLimited), HandlerMs);
        for (var i = 0; i < count; i++)
        {
            await SubmitAsync(key, new Script(app.OneIn(4) ? [limited, success] : [success]));
        }
    }

    private async Task SubmitAsync(string key, Script script)
    {
        var job = generator.NewBasic(Queues.Plain);
        (job.Id, job.Key, job.Payload) = (app.NewName("job-"), key, script.ToPayload());
        await app.CallAsync(new SubmitJobsRequest { Jobs = { job } });
    }
}
