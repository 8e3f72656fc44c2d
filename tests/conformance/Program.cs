// The conformance driver of the .NET client. DESIGN.md describes the protocol.
using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Tests.ConformanceDriver;

var hasWorker = args is not ["--submit-only"];
using var listener = new ActivityListener
{
    ShouldListenTo = source => hasWorker && (source.Name is SchedTelemetry.Name or Driver.Client),
    Sample = static (ref _) => ActivitySamplingResult.AllDataAndRecorded,
};
ActivitySource.AddActivityListener(listener);

var (database, workerName) = args is [var connection, "--workload", var name] ? (connection, name) : (null, "");
var catalog = database is not null ? new JobCatalog().Add<ScriptedHandler, Scripted, string>() : new JobCatalog()
    .Add<Handlers, Add, Reply>()
    .Add<Handlers, Twice, Reply>()
    .Add<Handlers, Hold, Reply>()
    .Add<Handlers, Hang, Reply>()
    .Add<Handlers, Flaky, Reply>()
    .Add<IsolationHandlers, Remember, Reply>()
    .Add<IsolationHandlers, Stray, Reply>()
    .Add<Handlers, Limited, Reply>()
    .Add<Handlers, Gated, Reply>()
    .Add<Handlers, SumDependencies, Reply>()
    .Add<OcrHandler, OcrPage, OcrResult>()
    .Add<StepHandlers, Stepped, Reply>()
    .Add<StepHandlers, Export, Reply>()
    .Add<StepHandlers, Order, Reply>()
    .Add<StepHandlers, Backfill, Reply>()
    .Add<StepHandlers, Versioned, Reply>()
    .Add<ReviewHandler, Review, Reply>()
    .Add<ParentHandlers, Parent, Reply>()
    .Add<ParentHandlers, Group, Reply>()
    .Add<ParentHandlers, Document, Reply>()
    .Add<Tick>();
var builder = Host.CreateEmptyApplicationBuilder(new());
builder.Logging.SetMinimumLevel(database is null ? LogLevel.Warning : LogLevel.None)
    .AddConsole(static console => console.LogToStandardErrorThreshold = LogLevel.Warning);
builder.Services.AddSingleton<Gates>().AddSingleton<Releases>().AddSingleton<Driver>().AddSingleton<Database>()
    .AddSingleton(_ => NpgsqlDataSource.Create(database!));
builder.AddSched(catalog, sched =>
{
    sched.Namespace = args is ["--namespace", var other] ? other : "conformance";
    sched.Name = sched.Queue = Driver.Client;
    sched.Timeout = TimeSpan.FromSeconds(60);
    sched.Slots = 2;
    sched.RunWorker = hasWorker;
    if (Environment.GetEnvironmentVariable("CODEC_KEY") is { } key)
    {
        sched.Codec = new Sched.Sdk.AesGcmCodec(new Dictionary<string, string?> { ["a"] = key }, "a", key);
        sched.EncodeErrors = Environment.GetEnvironmentVariable("CODEC_ERRORS") is not null;
    }

    sched.Worker = static options => options with { StopGrace = TimeSpan.FromMilliseconds(500) };
    if (database is not null)
    {
        sched.Slots = 4;
        sched.Outbox = _ => new NpgsqlConnection(database);
        sched.Client = static options => options with { MaxJobsPerRequest = 3 };
        sched.Worker = options => options with
        {
            Name = workerName,
            Queues = ["plain", "block", "continue", "outbox"],
            Observer = new AckReporter(),
        };
    }
});

var host = builder.Build();
var lifetime = host.Services.GetRequiredService<IHostApplicationLifetime>();
lifetime.ApplicationStopping.Register(static () => Console.WriteLine("stopping"));
var driver = host.Services.GetRequiredService<Driver>();
lifetime.ApplicationStarted.Register(() => new Thread(driver.Serve) { IsBackground = true }.Start());
await host.RunAsync();
