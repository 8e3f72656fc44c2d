using System.Linq.Expressions;
using System.Net.Http.Json;
using System.Text;
using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Programs;

/// <summary>
/// Tests the shop sample compiled with Native AOT, with two scoped handlers and a schedule. The shop also exchanges the
/// messages in Shipping.cs with this JIT-compiled test process.
/// </summary>
[Collection(nameof(ExternalProjectDir))]
[Trait("Category", "Packages")]
public sealed class NativeShopTests(ExternalProjectDir outside, OneNode node) : IClassFixture<OneNode>
{
    private const string Native = "<PublishAot>true</PublishAot>";

    // Without reflection, every serialized type needs source-generated JSON metadata, including the types that ASP.NET
    // Core serializes.
    private const string Json = """

        [System.Text.Json.Serialization.JsonSerializable(typeof(OrderPlaced))]
        [System.Text.Json.Serialization.JsonSerializable(typeof(string))]
        internal sealed partial class ShopJson : System.Text.Json.Serialization.JsonSerializerContext;
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_Native_AOT_application_runs_jobs_and_schedules()
    {
        await ExternalProjectDir.RequireAsync(
            Native + "<UseCurrentRuntimeIdentifier>true</UseCurrentRuntimeIdentifier>",
            """<FrameworkReference Include="Microsoft.AspNetCore.App" />""");
        var program = await File.ReadAllTextAsync(
            Path.Combine(Checkout.Root, "docs", "samples", "shop", "Program.cs"), Cancelled);
        var shipping = await File.ReadAllTextAsync(
            Path.Combine(Checkout.Root, "tests", "integration", "programs", "Shipping.cs"), Cancelled);
        const string Begin = "builder.AddSched();";
        Assert.Contains(Begin, program, StringComparison.Ordinal);
        program = program.Replace(
            Begin,
            "builder.Services.ConfigureHttpJsonOptions(json => "
                + "json.SerializerOptions.TypeInfoResolverChain.Insert(0, ShopJson.Default));"
                + "builder.Services.AddSingleton(Console.Out);"
                + $"builder.AddSched(sched => sched.AllowMethodCalls<{typeof(Dispatcher)}>());",
            StringComparison.Ordinal);
        var directory = outside.NewDirectory(
            "NativeShop",
            ("Program.cs", program + Json),
            ("Shipping.cs", shipping),
            ("NativeShop.csproj", ExternalProjectDir.Project(
                Native, """<PackageReference Include="Sched.Hosting" Version="*-*" />""")
                .Replace("Microsoft.NET.Sdk", "Microsoft.NET.Sdk.Web", StringComparison.Ordinal)));
        await outside.RunAsync(directory, "publish", "--output", "native");

        using var shop = new RunningProgram(
            Path.Combine(directory, "native", "NativeShop"),
            ["--urls", "http://127.0.0.1:0", "--Sched:Endpoints", node.Endpoint],
            environment: [("DOTNET_SYSTEM_GLOBALIZATION_INVARIANT", "1")]);
        var address = new Uri(new Uri(await shop.WaitForOutputAfterAsync("Now listening on: ")), "orders");
        using var client = new HttpClient();
        var order = new { order = 7, mail = "anna@example.org" };
        using var answer = await client.PostAsJsonAsync(address, order, Cancelled);
        await shop.WaitForOutputAsync("To anna@example.org: Thank you for order 7.");
        Assert.Equal(0, (await node.RunAsync("schedule", "trigger", "nightly-report")).ExitCode);
        await shop.WaitForOutputAsync("To boss@example.org: The report of ");
        await ExchangeMessagesAsync(shop);
        shop.Signal(UnixSignal.Terminate);
        Assert.Equal(0, (await shop.EndAsync()).ExitCode);
    }

    private async Task ExchangeMessagesAsync(RunningProgram shop)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { ApplicationName = "ordinary" });
        builder.Services.AddSingleton<Receiver>().AddSingleton(TextWriter.Null);
        builder.AddSched(new JobCatalog().Add<Receiver, Shipment>(), sched =>
        {
            sched.Endpoints = [node.Endpoint];
            sched.Worker = static options => options with { Queues = ["ordinary"] };
            sched.AllowMethodCalls<Dispatcher>();
        });
        using var host = builder.Build();
        await host.StartAsync(Cancelled);
        var jobs = host.Services.GetRequiredService<IJobClient>();
        var received = host.Services.GetRequiredService<Receiver>().Received.Reader;

        var sent = new Shipment(
            Carrier.Rail, Carrier.Air, Care.Cool | Care.Fragile, new() { [Carrier.Road] = 2 }, (1, 2), "Привет😀");
        var job = jobs.JobFor(sent);
        var names = Encoding.UTF8.GetString(job.Payload.Span);
        Assert.StartsWith(
            """{"carrier":"Rail","backup":"by-air","care":"Cool, Fragile",""", names, StringComparison.Ordinal);
        foreach (var payload in new[] { names, names.Replace("\"Rail\"", "1", StringComparison.Ordinal) })
        {
            await host.Services.GetRequiredService<SchedClient>().SubmitAsync(
                job with { Payload = Encoding.UTF8.GetBytes(payload) }, Cancelled);
            var returned = await received.ReadAsync(Cancelled).AsTask().WaitAsync(Timeout, Cancelled);
            Assert.Equal(names, returned.Payload);
            Assert.Equivalent(sent, returned.Message, strict: true);
        }

        // Simulate a call enqueued by an older build whose method had no 'backup' parameter. The call also specifies a
        // culture, which the shop must tolerate although it has no ICU data.
        var call = jobs.JobFor<Expression<Func<Dispatcher, Task>>>(
            dispatcher => dispatcher.BookAsync(Carrier.Road, null));
        await jobs.EnqueueAsync(
            call.With("culture", "de-DE") with { Payload = """{"carrier":"by-air"}"""u8.ToArray() }, Cancelled);
        await shop.WaitForOutputAsync("Booked Air or Rail in culture ''.");
        await host.StopAsync(Cancelled);
    }

    private sealed class Receiver : IJob<Shipment>
    {
        public Channel<(Shipment Message, string Payload)> Received { get; } =
            Channel.CreateUnbounded<(Shipment, string)>();

        public Task RunAsync(Shipment message, JobContext job, CancellationToken cancellationToken) =>
            Received.Writer.WriteAsync((message, Encoding.UTF8.GetString(job.Payload.Span)), cancellationToken)
                .AsTask();
    }
}
