using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sched.Hosting;
using Sched.Sdk;

namespace Sched.Tests.ConformanceDriver;

/// <summary>A job in a request.</summary>
internal sealed record JobOrder(
    string Type, JsonElement Payload, string? Id = null, string? Key = null, string? Queue = null, string? Delay = null,
    JobOrder? OnSuccess = null);

/// <summary>A request. Each operation uses only some of the properties.</summary>
internal sealed record Request(int Number, string Op, string Id, string Name, string Delay, JobOrder Job)
{
    public JobOrder[] Jobs { get; init; } = [];

    public JsonElement[] Specs { get; init; } = [];

    public string Endpoint { get; init; } = "";

    public OutboxStep[] Steps { get; init; } = [];

    public string[] Names { get; init; } = [];

    public Dictionary<string, string> Variables { get; init; } = [];

    public string Text { get; init; } = "";

    public string Cron { get; init; } = "";

    public string? Key { get; init; }

    public bool? Paused { get; init; }

    public bool Commits { get; init; }

    public bool Force { get; init; }

    public int Count { get; init; }

    public int MaxConcurrency { get; init; }

    public int RatePerMinute { get; init; }

    public int Weight { get; init; }
}

/// <summary>Translates requests into calls of the client.</summary>
internal sealed class Driver(
    IJobClient jobs, SchedClient client, Gates gates, Releases releases, IServiceProvider services)
{
    public const string Client = "dotnet";

    private static readonly ActivitySource Source = new(Client);
    private static readonly object Empty = new();

    private readonly ConcurrentDictionary<string, JobHandle<Reply>> _handles = new();

    private Database Database => services.GetRequiredService<Database>();

    public void Serve()
    {
        while (Console.ReadLine() is { } line)
        {
            _ = RespondAsync(JsonSerializer.Deserialize<Request>(line, JsonSerializerOptions.Web)!);
        }

        Environment.Exit(1);
    }

    public static JobOptions OptionsOf(JobOrder order) => new()
    {
        Id = order.Id,
        Key = order.Key,
        Queue = order.Queue,
        Delay = order.Delay is null ? null : Parse(order.Delay),
        OnSuccess = order.OnSuccess is null ? null : MessageOf(order.OnSuccess),
    };

    public static IReturns<Reply> MessageOf(JobOrder order) => (IReturns<Reply>)order.Payload.Deserialize(
        order.Type switch
        {
            "add" => typeof(Add),
            "twice" => typeof(Twice),
            "hold" => typeof(Hold),
            "hang" => typeof(Hang),
            "flaky" => typeof(Flaky),
            "remember" => typeof(Remember),
            "stray" => typeof(Stray),
            "limited" => typeof(Limited),
            "gated" => typeof(Gated),
            "export" => typeof(Export),
            "order" => typeof(Order),
            "backfill" => typeof(Backfill),
            "versioned" => typeof(Versioned),
            "review" => typeof(Review),
            "group" => typeof(Group),
            "document" => typeof(Document),
            "tuned" => typeof(Tuned),
            _ => throw new ArgumentException($"Unknown job type '{order.Type}'.", nameof(order)),
        },
        JsonSerializerOptions.Web)!;

    private async Task RespondAsync(Request request)
    {
        object response;
        try
        {
            response = await RunAsync(request);
        }
        catch (JobResultException error)
        {
            response = new { State = NameOf(error.State), error.Error };
        }
        catch (SchedException error)
        {
            response = new { Rejected = error.Reason };
        }
        catch (Exception error)
        {
            response = new { Exception = error.ToString() };
        }

        Console.WriteLine($"#{request.Number} {JsonSerializer.Serialize(response, JsonSerializerOptions.Web)}");
    }

    private async Task<object> RunAsync(Request request) => request.Op switch
    {
        "submit" => await SubmitAsync(request.Job),
        "submitMany" => await SubmitManyAsync(request.Jobs),
        "set" => await SetAsync(request.Name, request.Job),
        "findByUniqueKey" => new { Id = (await jobs.FindByUniqueKeyAsync(request.Name))?.Id ?? "" },
        "result" => await _handles[request.Id].GetResultAsync(),
        "wait" => Describe(await _handles[request.Id].WaitAsync()),
        "watch" => await WatchAsync(request.Id),
        "cancel" => await DoneAsync(jobs.CancelAsync(request.Id)),
        "signal" => await DoneAsync(jobs.SignalAsync(request.Id, request.Name, new Approval(request.Text), default)),
        "cancelByKey" => await DoneAsync(jobs.CancelByUniqueKeyAsync(request.Name)),
        "reschedule" => await DoneAsync(jobs.RescheduleAsync(request.Id, Parse(request.Delay))),
        "batch" => await BatchAsync(request),
        "waitBatch" => new { (await client.Batches.WaitAsync(request.Name)).Succeeded },
        "setKeyOverride" => await DoneAsync(jobs.Keys.SetOverrideAsync(Client, request.Name, LimitsOf(request))),
        "removeKeyOverride" => await DoneAsync(jobs.Keys.RemoveOverrideAsync(Client, request.Name)),
        "pauseKey" => await DoneAsync(jobs.Keys.PauseAsync(Client, request.Name, Parse(request.Delay))),
        "resumeKey" => await DoneAsync(jobs.Keys.ResumeAsync(Client, request.Name)),
        "getKey" => Describe(await jobs.Keys.GetAsync(Client, request.Name)),
        "listKeys" => new { Results = await jobs.Keys.ListAsync(Client).Select(static each => each.Key).ToListAsync() },
        "putSchedule" or "getSchedule" or "listSchedules" or "previewSchedule" or "pauseSchedule" or "resumeSchedule"
            or "triggerSchedule" or "backfillSchedule" or "deleteSchedule" =>
            await new CustomerSchedules(jobs).RunAsync(request),
        "diamond" => await DiamondAsync(request.Id),
        "ocr" => await OcrHandler.SubmitAsync(jobs, request.Name),
        "steps" => await RunToEndAsync(new Stepped(), request.Id),
        "fanOut" => await RunToEndAsync(new Parent(request.Count), request.Id),
        "deploy" => releases[request.Id] = new Release(request.Names, request.Name),
        "open" => new { Opened = gates[request.Name].TrySetResult() },
        "submitWithEnvironment" => await SubmitWithEnvironmentAsync(request),
        "submitToOrderedQueue" => await SubmitToOrderedQueueAsync(request.Name, request.Job),
        "submitSpecs" => await SubmitSpecsAsync(client, request.Specs),
        "submitSpecsTo" => await SubmitSpecsToAsync(request),
        "cancelById" => await DoneAsync(client.CancelAsync(request.Id, request.Force)),
        "transact" => await DoneAsync(Database.TransactAsync(request.Steps, request.Commits)),
        "countOutbox" => new { Rows = await Database.CountOutboxAsync() },
        _ => throw new ArgumentException($"Unknown operation '{request.Op}'.", nameof(request)),
    };

    private async Task<object> SubmitAsync(JobOrder order)
    {
        using var span = Source.StartActivity("request");
        var handle = await jobs.EnqueueAsync(MessageOf(order), OptionsOf(order));
        _handles[handle.Id] = handle;
        return new { handle.Id, Duplicate = handle.IsDuplicate, Trace = $"{span?.TraceId}" };
    }

    private async Task<object> SubmitManyAsync(JobOrder[] orders)
    {
        IReadOnlyList<SubmitResult> results;
        try
        {
            results = await client.SubmitManyAsync(
                [.. orders.Select(order => jobs.JobFor(MessageOf(order), OptionsOf(order)))]);
            Trace.Assert(results.All(static result => result.Error is null), "A rejection must throw.");
        }
        catch (SubmitManyException error)
        {
            results = error.Results;
        }

        return new { Results = results.Select(static result => result.Error?.Reason ?? result.Id) };
    }

    private async Task<object> DiamondAsync(string id)
    {
        JobRequest Sum(string name, params string[] dependencies) => jobs.JobFor(
            new SumDependencies(),
            new() { Id = $"{id}-{name}", After = WaitTargets.ForJobs(dependencies.Select(each => $"{id}-{each}")) });

        var first = jobs.JobFor(new Add(1, 2), new() { Id = $"{id}-a" });
        var results = await client.SubmitManyAsync([first, Sum("b", "a"), Sum("c", "a"), Sum("d", "b", "c")]);
        return await jobs.GetResultAsync<Reply>(results[^1].Id);
    }

    private async Task<object> RunToEndAsync(IReturns<Reply> message, string id) =>
        await (await jobs.EnqueueAsync(message, new JobOptions { Id = id })).GetResultAsync();

    private static async Task<object> SubmitWithEnvironmentAsync(Request request)
    {
        foreach (var (name, value) in request.Variables)
        {
            Environment.SetEnvironmentVariable(name, value);
        }

        using var configured = new SchedClient(
            request.Name is null ? null : new SchedClientOptions { Namespace = request.Name });
        try
        {
            return await DoneAsync(configured.SubmitAsync(new JobRequest { Type = "configured", Id = request.Id }));
        }
        catch (SchedException error)
        {
            return new { Error = error.Message };
        }
    }

    private static async Task<object> SubmitToOrderedQueueAsync(string queue, JobOrder order)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.AddSched(new JobCatalog(), sched =>
        {
            sched.Namespace = "conformance";
            sched.Name = sched.Queue = queue;
            sched.RunWorker = false;
            sched.Queues[queue] = new() { Ordering = QueueOrdering.Block };
        });
        using var host = builder.Build();
        await host.StartAsync();
        var declaring = host.Services.GetRequiredService<IJobClient>();
        var handle = await declaring.EnqueueAsync(MessageOf(order), OptionsOf(order));
        await host.StopAsync();
        return new { handle.Id };
    }

    private static async Task<object> SubmitSpecsToAsync(Request request)
    {
        using var other = new SchedClient(new SchedClientOptions
        {
            Endpoints = [request.Endpoint],
            Namespace = request.Name,
            Timeout = TimeSpan.FromSeconds(15),
        });
        return await SubmitSpecsAsync(other, request.Specs);
    }

    private static async Task<object> SubmitSpecsAsync(SchedClient submitter, JsonElement[] specs)
    {
        var results = await submitter.TrySubmitManyAsync(
            [.. specs.Select(static spec => JobRequest.FromJson(spec.GetRawText()))]);
        return new
        {
            Results = results.Select(static each =>
                each.Error?.Reason ?? (each.Job!.IsDuplicate ? "duplicate" : "new")),
        };
    }

    private async Task<object> SetAsync(string key, JobOrder order) =>
        new { (await jobs.SetByUniqueKeyAsync(key, MessageOf(order), OptionsOf(order))).Id };

    private async Task<object> WatchAsync(string id)
    {
        JobInfo? last = null;
        await foreach (var update in _handles[id].WatchAsync())
        {
            last = update;
            if (update.Progress is { } progress)
            {
                Console.WriteLine($"progress {id} {progress.Percent} {progress.Note}");
            }
        }

        return Describe(last!);
    }

    private async Task<object> BatchAsync(Request request)
    {
        var batch = await jobs.OpenBatchAsync(request.Name, new() { OnSuccess = MessageOf(request.Job) });
        foreach (var order in request.Jobs)
        {
            await batch.EnqueueAsync(MessageOf(order), OptionsOf(order));
        }

        return await DoneAsync(batch.CloseAsync());
    }

    private static KeyLimits LimitsOf(Request request) => new()
    {
        MaxConcurrency = request.MaxConcurrency,
        Rate = new RateLimit { Count = request.RatePerMinute, Period = TimeSpan.FromMinutes(1) },
        Weight = request.Weight,
    };

    private static TimeSpan Parse(string seconds) =>
        TimeSpan.FromSeconds(int.Parse(seconds.TrimEnd('s'), CultureInfo.InvariantCulture));

    private static object Describe(JobInfo job) => new { State = NameOf(job.State), job.Error };

    private static object Describe(KeySettings key) => new
    {
        Value = key.EffectiveLimits.Weight,
        Results = key.Pauses.Select(static pause => pause.Source.ToString().ToUpperInvariant()),
    };

    private static string NameOf(JobState state) => state.ToString().ToUpperInvariant();

    private static async Task<object> DoneAsync(Task call)
    {
        await call;
        return Empty;
    }
}
