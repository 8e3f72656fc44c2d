using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>Adds Sched to an application.</summary>
public static class SchedServiceCollectionExtensions
{
    /// <summary>
    /// Adds <see cref="IJobClient"/> and <see cref="SchedClient"/>, a worker for the catalog's handlers, its schedules,
    /// and a health check named <c>sched</c>. The source generator adds an <c>AddSched()</c> overload that discovers
    /// the handlers.
    /// </summary>
    /// <param name="builder">The application.</param>
    /// <param name="jobs">The handlers.</param>
    /// <param name="configure">Adjusts the options after the configuration is read. Default: null.</param>
    /// <returns>The application, for chaining.</returns>
    /// <example>
    /// Most applications call <c>builder.AddSched()</c>. To choose the handlers explicitly:
    /// <code>
    /// builder.AddSched(new JobCatalog().Add&lt;SendReceipt, OrderPlaced&gt;(), sched =&gt; sched.Queue = "shop");
    ///
    /// public sealed record OrderPlaced(int OrderId);
    ///
    /// public sealed class SendReceipt : IJob&lt;OrderPlaced&gt;
    /// {
    ///     public Task RunAsync(OrderPlaced message, JobContext job, CancellationToken cancellationToken) =&gt;
    ///         Console.Out.WriteLineAsync($"Receipt for order {message.OrderId}");
    /// }
    /// </code>
    /// </example>
    public static IHostApplicationBuilder AddSched(
        this IHostApplicationBuilder builder, JobCatalog jobs, Action<SchedOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(jobs);
        foreach (var service in jobs.Entries.Select(static entry => entry.Service).OfType<ServiceDescriptor>())
        {
            builder.Services.TryAdd(service);
        }

        // Register a TimeProvider for handlers to inject, so that tests can replace it with a fake clock.
        builder.Services.TryAddSingleton(TimeProvider.System);
        builder.Services
            .AddSingleton(services => WithCalls(jobs, builder.Services, services))
            .AddSingleton(services => Settings(services, configure))
            .AddSingleton(Client)
            .AddSingleton<JobKinds>()
            .AddSingleton<Outbox>()
            .AddSingleton<OutboxVersionCheck>()

            // Transient, so that each instance captures the current request's services.
            .AddTransient<JobFactory>()
            .AddTransient<JobClient>()
            .AddTransient<IJobClient>(static services => services.GetRequiredService<JobClient>())
            .AddSingleton<DeclaredSchedules>()
            .AddSingleton<HandlerScope>()
            .AddSingleton<CallCulture>()
            .AddSingleton<JobOutputLogger>()
            .AddSingleton<ILoggerProvider>(static services => services.GetRequiredService<JobOutputLogger>())
            .AddSingleton<DevNode>()
            .AddHostedService(static services => services.GetRequiredService<DevNode>())

            // Hosted services stop in reverse order. Register the outbox relays before JobService, so that they can
            // still submit jobs that handlers add to the outbox during shutdown.
            .AddHostedService<OutboxRelays>()
            .AddHostedService<JobService>()
            .AddHealthChecks()

            // Degraded rather than Unhealthy: the application still serves requests without the cluster, and a restart
            // would not help.
            .AddCheck<SchedHealthCheck>("sched", HealthStatus.Degraded);
        return builder;
    }

    // Reads the options at startup rather than at registration, so that tests can still change the configuration.
    private static SchedOptions Settings(IServiceProvider services, Action<SchedOptions>? configure)
    {
        var environment = services.GetRequiredService<IHostEnvironment>();
        var settings = new SchedOptions { IsDevelopment = environment.IsDevelopment() };
        OptionsBinder.Read(services.GetRequiredService<IConfiguration>(), settings);
        configure?.Invoke(settings);

        // Other packages add to the options, as Sched.EntityFrameworkCore does for the outbox.
        foreach (var addition in services.GetServices<IConfigureOptions<SchedOptions>>())
        {
            addition.Configure(settings);
        }

        settings.Codec ??= services.GetService<IPayloadCodec>();
        PayloadSerializer.Complete(settings.Json);
        return settings;
    }

    private static JobCatalog WithCalls(JobCatalog jobs, IServiceCollection registered, IServiceProvider services)
    {
        var settings = services.GetRequiredService<SchedOptions>();
        settings.Calls.CheckAttributes(registered);
        if (settings.RunWorker)
        {
            settings.Calls.Check(services.GetRequiredService<IServiceProviderIsService>());
        }

        return jobs.With(settings.Calls.Entries);
    }

    private static SchedClient Client(IServiceProvider services)
    {
        var settings = services.GetRequiredService<SchedOptions>();
        var application = services.GetRequiredService<IHostEnvironment>().ApplicationName;
        var options = new SchedClientOptions
        {
            Endpoints = settings.Endpoints,
            Token = settings.Token,
            TokenFile = settings.TokenFile,
            CaFile = settings.CaFile,
            Namespace = settings.Namespace,
            ClientName = $"{application}@{Environment.MachineName}",
            Timeout = settings.Timeout,
            Codec = settings.Codec,
            OrderedQueues = settings.GetOrderedQueues(),

            // Give each node a third of the timeout, so that there is time left to try another node if one hangs.
            PerNodeTimeout = settings.Timeout / 3,
        };
        options = settings.Client?.Invoke(options) ?? options;

        // Require an explicit namespace: only the cluster can resolve a token's namespace, and the outbox must work
        // while the cluster is unreachable.
        return settings.Outbox is null || options.Namespace.Length > 0
            || string.IsNullOrEmpty(options.TokenFile ?? options.Token)
            ? new SchedClient(options)
            : throw new InvalidOperationException(
                "An application with an outbox and an API token must set its namespace, which is stored with each "
                + "outbox job. Set Sched:Namespace to the token's namespace, such as \"default\".");
    }
}
