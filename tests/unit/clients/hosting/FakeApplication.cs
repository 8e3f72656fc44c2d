using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Sched.Hosting;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Hosting;

/// <summary>
/// A .NET application with Sched. The cluster and the clock are fakes, and the test's thread runs all tasks.
/// </summary>
internal sealed class FakeApplication : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly IHost _host;

    public FakeApplication(
        JobCatalog jobs, Action<IServiceCollection>? services = null, params (string Name, string Value)[] settings)
        : this(jobs, services, null, settings)
    {
    }

    public FakeApplication(
        JobCatalog jobs,
        Action<IServiceCollection>? services,
        Action<SchedOptions>? configure,
        params (string Name, string Value)[] settings)
    {
        Cluster = new FakeCluster(Pump);
        var builder = Host.CreateEmptyApplicationBuilder(new() { ApplicationName = "shop" });
        builder.Configuration.AddInMemoryCollection(
            settings.Select(static each => KeyValuePair.Create($"Sched:{each.Name}", (string?)each.Value)));
        builder.Logging.AddProvider(new OneLog(Log));
        builder.Services.AddSingleton<TimeProvider>(_time);
        services?.Invoke(builder.Services);
        builder.AddSched(jobs, sched =>
        {
            configure?.Invoke(sched);
            sched.Client = options => options with
            {
                Connect = Cluster.Connect,
                TimeProvider = _time,
                Scheduler = Pump,
            };
            sched.Worker = options => options with
            {
                Connect = Cluster.Connect,
                TimeProvider = _time,
                Scheduler = Pump,
                HandlerScheduler = Pump,
            };
        });
        _host = builder.Build();
    }

    public PumpedScheduler Pump { get; } = new();

    public FakeCluster Cluster { get; }

    public LineLog Log { get; } = new();

    public DateTimeOffset Now => _time.GetUtcNow();

    public T Get<T>()
        where T : notnull => _host.Services.GetRequiredService<T>();

    public void Start() => Run(() => _host.StartAsync());

    public Task StopAsync() => BeginAsync(() => _host.StopAsync());

    /// <summary>Runs tasks until the host has stopped, which also takes steps on other threads.</summary>
    public Task FinishAsync(Task stop)
    {
        // After 30 seconds, the host's own shutdown timeout would end a stop that hangs.
        Assert.True(SpinWait.SpinUntil(RunAndCheck, TimeSpan.FromSeconds(25)), "The host does not stop.");
        return stop;

        bool RunAndCheck()
        {
            Pump.RunAll();
            return stop.IsCompleted;
        }
    }

    /// <summary>Starts a task on the test thread and runs it until it has to wait.</summary>
    public Task BeginAsync(Func<Task> body) =>
        Task.Factory.StartNew(body, CancellationToken.None, TaskCreationOptions.None, Pump).Unwrap();

    public void Run(Func<Task> body) => Pump.RunHere(async () =>
    {
        await body();
        return true;
    });

    /// <summary>Advances the clock until the condition holds. Returns the elapsed time.</summary>
    public TimeSpan PassUntil(Func<bool> holds)
    {
        var begin = _time.GetUtcNow();
        _time.AdvanceUntil(Pump, holds);
        return _time.GetUtcNow() - begin;
    }

    /// <summary>Advances the clock and runs everything that becomes due.</summary>
    public void Pass(TimeSpan time)
    {
        var end = _time.GetUtcNow() + time;
        PassUntil(() => _time.GetUtcNow() >= end);
    }

    public void Dispose() => _host.Dispose();

    private sealed class OneLog(LineLog log) : ILoggerProvider
    {
        public ILogger CreateLogger(string categoryName) => log;

        public void Dispose()
        {
        }
    }
}
