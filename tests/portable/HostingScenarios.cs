using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Testing;
using Xunit;

namespace Sched.Tests.Portable;

/// <summary>Sched.Hosting and Sched.Testing.</summary>
internal static class HostingScenarios
{
    public static async Task AddSched_starts_and_stops_its_node(Workspace workspace)
    {
        var (builder, received) = NewApplication(workspace);
        using (var application = builder.Build())
        {
            await application.StartAsync(workspace.Deadline);
            await using (var scope = application.Services.CreateAsyncScope())
            {
                await scope.ServiceProvider.GetRequiredService<IJobClient>().EnqueueAsync(new Greeting("hello"));
            }

            Assert.Equal("hello", await received);
            await application.StopAsync(workspace.Deadline);
        }

        using var probe = new TcpClient();
        await Assert.ThrowsAsync<SocketException>(() => probe.ConnectAsync(IPAddress.Loopback, workspace.Port));
        var data = Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData);
        Directory.Delete(Path.Combine(data, "sched", $"dev-{workspace.Port}"), recursive: true);
    }

    public static async Task SchedTest_runs_a_delayed_job(Workspace workspace)
    {
        var (builder, received) = NewApplication(workspace);
        await using var sched = await SchedTest.StartAsync(builder);
        await using var scope = sched.Services.CreateAsyncScope();
        var job = scope.ServiceProvider.GetRequiredService<IJobClient>().JobFor(new Greeting("later"));

        await sched.Services.GetRequiredService<SchedClient>().SubmitAsync(job with { Delay = TimeSpan.FromHours(1) });
        await sched.RunDueAsync();
        Assert.False(received.IsCompleted);

        await sched.AdvanceAsync(TimeSpan.FromHours(2));
        Assert.Equal("later", await received);
    }

    private static (HostApplicationBuilder Builder, Task<string> Received) NewApplication(Workspace workspace)
    {
        var received = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var builder = Host.CreateApplicationBuilder(
            new HostApplicationBuilderSettings { EnvironmentName = Environments.Development });
        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        builder.Services.AddSingleton(received);
        builder.AddSched(sched => (sched.DevPort, sched.Timeout) = (workspace.Port, TimeSpan.FromMinutes(2)));
        return (builder, received.Task);
    }
}

internal sealed record Greeting(string Text);

internal sealed class GreetingHandler(TaskCompletionSource<string> received) : IJob<Greeting>
{
    public Task RunAsync(Greeting message, JobContext job, CancellationToken cancellationToken)
    {
        received.TrySetResult(message.Text);
        return Task.CompletedTask;
    }
}
