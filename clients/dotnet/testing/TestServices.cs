using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Sched.Engine;
using Sched.Hosting;

namespace Sched.Testing;

/// <summary>Adds a test node and a fake clock to an application.</summary>
internal static class TestServices
{
    /// <summary>Call this after <c>AddSched</c>, because it modifies the options registered there.</summary>
    public static void Add(IServiceCollection services, DateTimeOffset? start)
    {
        var clock = new TestClock(start ?? WholeSeconds(TimeProvider.System.GetUtcNow()));
        services.RemoveAll<TimeProvider>();
        services.AddSingleton<TimeProvider>(clock);
        if (services.LastOrDefault(static each => each.ServiceType == typeof(SchedOptions)) is { } added)
        {
            // Remove the background outbox relay. SchedTest runs the relay explicitly, so that it cannot consider the
            // node idle while an outbox job is still in flight.
            services.Remove(services.Single(static each => each.ImplementationType == typeof(OutboxRelays)));
            services.AddSingleton<OutboxRelays>();
            services.AddSingleton<ResumePoints>();
            services.AddSingleton(
                application => new TestNode(clock, NodeLog.To(application.GetRequiredService<ILoggerFactory>())));
            services.Replace(ServiceDescriptor.Singleton(application => Connect(
                (SchedOptions)added.ImplementationFactory!(application),
                clock,
                application.GetRequiredService<TestNode>(),
                application.GetRequiredService<ResumePoints>())));
        }
    }

    private static SchedOptions Connect(SchedOptions settings, TestClock clock, TestNode node, ResumePoints resumes)
    {
        settings.OnRun((_, _, next) => clock.RunAsync(next));
        if (settings.Namespace.Length == 0)
        {
            settings.Namespace = JobEngine.DefaultNamespace;
        }

        if (settings.Namespace != JobEngine.DefaultNamespace)
        {
            node.AddNamespace(settings.Namespace);
        }

        var (client, worker) = (settings.Client, settings.Worker);
        settings.Endpoints = [TestNode.Address];
        settings.Token ??= "";
        settings.Client = options => (client?.Invoke(options) ?? options) with
        {
            Connect = _ => node.ConnectAsApplication(),

            // During an outage, a call fails without waiting for its timeout.
            ConnectTimeout = TimeSpan.Zero,
        };
        settings.Worker = options => (worker?.Invoke(options) ?? options) with
        {
            Connect = _ => node.Connect(),
            ResumesAt = resumes.TryAdd,
        };
        return settings;
    }

    private static DateTimeOffset WholeSeconds(DateTimeOffset time) =>
        new(time.UtcTicks - (time.UtcTicks % TimeSpan.TicksPerSecond), TimeSpan.Zero);
}
