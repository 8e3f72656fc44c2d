using System.Xml.Linq;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Programs;

/// <summary>Installs and runs the .NET tools and the Aspire integration from their packages.</summary>
[Collection(nameof(ExternalProjectDir))]
[Trait("Category", "Packages")]
public sealed class PlatformPackageTests(ExternalProjectDir outside)
{
    // Enqueues a job at startup, and reports where it ran.
    private const string Shop = """
        using Microsoft.Extensions.DependencyInjection;
        using Microsoft.Extensions.Hosting;
        using Sched.Hosting;
        using Sched.Sdk;

        var builder = Host.CreateApplicationBuilder(args);
        builder.AddSched();
        using var host = builder.Build();
        await host.StartAsync();
        using var scope = host.Services.CreateScope();
        await scope.ServiceProvider.GetRequiredService<IJobClient>().EnqueueAsync(new Order(7));
        await host.WaitForShutdownAsync();

        internal sealed record Order(int Number);

        internal sealed class OrderHandler : IJob<Order>
        {
            public Task RunAsync(Order message, JobContext job, CancellationToken cancellationToken)
            {
                Console.WriteLine($"Ran {job.Id}");
                return Task.CompletedTask;
            }
        }
        """;

    // Replaces the last statement of the documented AppHost. It prints the dashboard link once the shop's job has run.
    private const string Observer = """
        await using var app = builder.Build();
        await app.StartAsync();
        var node = await app.ResourceNotifications.WaitForResourceHealthyAsync("jobs");
        var shop = await app.ResourceNotifications.WaitForResourceAsync(
            "shop", each => each.Snapshot.State?.Text == "Running");
        var logs = (ResourceLoggerService)app.Services.GetService(typeof(ResourceLoggerService))!;
        await foreach (var lines in logs.WatchAsync(shop.ResourceId))
        {
            Console.WriteLine(string.Join('\n', lines.Select(line => line.Content)));
            if (lines.Any(line => line.Content.Contains("Ran "))) break;
        }

        var link = node.Snapshot.Urls.Single(url => url.DisplayProperties.DisplayName == "Dashboard").Url;
        using var http = new HttpClient();
        Console.WriteLine($"Dashboard: {(await http.GetAsync(link)).Content.Headers.ContentType}");
        Console.WriteLine($"Jobs: {await http.GetStringAsync(new Uri(new Uri(link), "v1/jobs"))}");
        await app.StopAsync();
        """;

    [Fact]
    public async Task The_installed_tools_run_a_job()
    {
        var tools = outside.NewDirectory("tools");
        string[] install = ["tool", "install", "--tool-path", ".", "--prerelease", "--source", outside.Feed];
        await outside.RunAsync(tools, [.. install, "schedd"]);
        await outside.RunAsync(tools, [.. install, "schedctl"]);
        var api = $"127.0.0.1:{Ports.Hold()}";

        using var node = new RunningProgram($"{tools}/schedd", ["--dev", "--api", api]);
        await node.WaitForOutputAsync("schedd --dev:");
        using var submit = Schedctl("job", "submit", "--type", "greet", "--payload", "from a tool\n");
        Assert.Equal(0, (await submit.EndAsync()).ExitCode);
        using var worker = Schedctl("worker", "run", "--queue", "default", "--", "cat");
        await worker.WaitForOutputAsync("from a tool");

        foreach (var program in new[] { worker, node })
        {
            program.Signal(UnixSignal.Terminate);
            Assert.Equal(0, (await program.EndAsync()).ExitCode);
        }

        RunningProgram Schedctl(params string[] words) => new($"{tools}/schedctl", words, $"http://{api}");
    }

    [Fact]
    public async Task An_AppHost_starts_the_node_and_connects_an_application()
    {
        var version = XDocument.Load(Path.Combine(Checkout.Root, "Directory.Packages.props"))
            .Descendants("PackageVersion")
            .Single(static package => package.Attribute("Include")!.Value == "Aspire.Hosting")
            .Attribute("Version")!.Value;
        const string Program = "<OutputType>Exe</OutputType>";
        var sdk = $"Aspire.AppHost.Sdk/{version}";
        await ExternalProjectDir.RequireAsync(Program, sdk: sdk);
        var example = Assert.Single(new MarkdownPage("clients/dotnet/aspire/README.md").Code("csharp"))
            .Replace("builder.Build().Run();", Observer, StringComparison.Ordinal);
        var shop = outside.NewDirectory(
            "Aspire/Shop",
            ("Shop.csproj", ExternalProjectDir.Project(Program, Reference("Sched.Hosting"))),
            ("Program.cs", Shop));
        var host = outside.NewDirectory(
            "Aspire/AppHost",
            ("AppHost.csproj", ExternalProjectDir.Project(Program, Reference("Sched.Aspire"), sdk)),
            ("Program.cs", example));
        await outside.RunAsync(shop, "build");
        await outside.RunAsync(host, "build");

        using var running = outside.Start(
            host,
            "bin/Debug/net10.0/AppHost.dll",
            "--ASPIRE_ALLOW_UNSECURED_TRANSPORT=true",
            $"--ASPNETCORE_URLS=http://127.0.0.1:{Ports.Hold()}",
            $"--ASPIRE_DASHBOARD_OTLP_ENDPOINT_URL=http://127.0.0.1:{Ports.Hold()}");
        var job = await running.WaitForOutputAfterAsync("Ran ");
        var end = await running.EndAsync();

        Assert.True(end.ExitCode == 0, end.Text);
        Assert.Contains("Dashboard: text/html", end.Out, StringComparison.Ordinal);
        Assert.Contains(job.Trim(), end.Out.Split("Jobs: ")[1], StringComparison.Ordinal);
    }

    private static string Reference(string package) => $"""<PackageReference Include="{package}" Version="*-*" />""";
}
