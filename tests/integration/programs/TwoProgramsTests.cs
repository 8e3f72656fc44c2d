using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Programs;

/// <summary>
/// A submitter and a worker share a project of message types, and only that project references the Sched NuGet package.
/// The worker is built with the compiler of an older .NET SDK.
/// </summary>
[Collection(nameof(ExternalProjectDir))]
public sealed class TwoProgramsTests(ExternalProjectDir outside)
{
    private const string OldCompiler =
        """<PackageReference Include="Microsoft.Net.Compilers.Toolset" Version="4.14.0" />""";

    private const string Package = """<PackageReference Include="Sched.Hosting" Version="*-*" />""";

    private const string Messages = """
        namespace Shop;

        [Sched.Hosting.Job(Queue = "mail")]
        public sealed record OrderPlaced(int Order, string Mail);
        """;

    private const string Worker = """
        using Microsoft.Extensions.Hosting;
        using Sched.Hosting;
        using Sched.Sdk;
        using Shop;

        var builder = Host.CreateApplicationBuilder(args);
        builder.AddSched();
        builder.Build().Run();

        internal sealed class SendConfirmation : IJob<OrderPlaced>
        {
            public Task RunAsync(OrderPlaced message, JobContext job, CancellationToken stop) =>
                Console.Out.WriteLineAsync($"To {message.Mail}: order {message.Order}");
        }
        """;

    private const string Sender = """
        using Microsoft.Extensions.DependencyInjection;
        using Microsoft.Extensions.Hosting;
        using Sched.Hosting;
        using Shop;

        var builder = Host.CreateApplicationBuilder(args);
        builder.AddSched();
        using var host = builder.Build();
        await host.StartAsync();
        await host.Services.GetRequiredService<IJobClient>().EnqueueAsync(new OrderPlaced(7, "anna@example.org"));
        await host.StopAsync();
        """;

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_submitter_and_a_worker_need_to_share_only_the_messages()
    {
        await ExternalProjectDir.RequireAsync("", OldCompiler);
        outside.NewDirectory(
            "Messages", ("Messages.csproj", ExternalProjectDir.Project("", Package)), ("OrderPlaced.cs", Messages));
        var worker = NewProgram("Worker", Worker, OldCompiler);
        var sender = NewProgram("Sender", Sender);
        await outside.RunAsync(worker, "build", "--output", "built");
        await outside.RunAsync(sender, "build", "--output", "built");

        // Each program finds or starts the development node automatically.
        using var receiving = outside.StartBuilt(Path.Combine(worker, "built", "Worker"));

        // The worker must own the node, because the node stops with the program that started it.
        await receiving.WaitForOutputAsync(
            static log => LogEvent.DevNodeStarted.IsIn(log) || LogEvent.DevNodeReused.IsIn(log),
            "the development node is running");
        using var sending = outside.StartBuilt(Path.Combine(sender, "built", "Sender"));
        var sent = await sending.EndAsync();
        Assert.True(sent.ExitCode == 0, sent.Text);
        await receiving.WaitForOutputAsync("To anna@example.org: order 7");
    }

    private string NewProgram(string name, string code, string more = "") => outside.NewDirectory(
        name,
        ($"{name}.csproj", ExternalProjectDir.Project(
            "<OutputType>Exe</OutputType>", $"""<ProjectReference Include="../Messages/Messages.csproj" />{more}""")),
        ("Program.cs", code));
}
