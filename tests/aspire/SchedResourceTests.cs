using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Sched.Tests.AspireModel;

/// <summary>The application model that <c>AddSched</c> builds. No process is started.</summary>
public sealed class SchedResourceTests
{
    [Fact]
    public async Task The_resource_runs_the_bundled_schedd_on_its_target_port()
    {
        var builder = NewBuilder();
        var node = Allocate(builder.AddSched("jobs", port: 7100));

        string[] arguments = [.. (await ResolveAsync(builder, node)).Arguments.Select(static each => each.Value)];

        Assert.True(File.Exists(node.Command));
        Assert.True(File.Exists(arguments[0]));
        Assert.Equal("schedd.dll", Path.GetFileName(arguments[0]));
        Assert.Equal(["--dev", "--api", "127.0.0.1:7200"], arguments[1..]);
        Assert.Equal(7100, Assert.Single(node.Annotations.OfType<EndpointAnnotation>()).Port);
        Assert.Single(node.Annotations.OfType<HealthCheckAnnotation>());
    }

    [Fact]
    public async Task The_last_data_directory_applies_and_is_relative_to_the_AppHost()
    {
        var builder = NewBuilder();
        var node = Allocate(builder.AddSched("jobs").WithDataDirectory("first").WithDataDirectory("second"));

        var arguments = (await ResolveAsync(builder, node)).Arguments.Select(static each => each.Value);

        Assert.Equal(["--data-dir", Path.Combine(builder.AppHostDirectory, "second")], arguments.Skip(4));
    }

    [Fact]
    public async Task A_reference_gives_every_client_the_URL_of_the_node()
    {
        var builder = NewBuilder();
        var jobs = builder.AddSched("jobs");
        var shop = builder.AddExecutable("shop", "shop", ".").WithReference(jobs).Resource;
        Allocate(jobs);

        var variables = (await ResolveAsync(builder, shop)).EnvironmentVariables.ToDictionary();

        Assert.Equal("http://localhost:7100", variables["Sched__Endpoints"]);
        Assert.Equal("http://localhost:7100", variables["SCHED_ENDPOINTS"]);
    }

    [Fact]
    public async Task A_published_application_gets_a_parameter_instead_of_a_development_node()
    {
        var builder = NewBuilder("--operation", "publish");
        var jobs = builder.AddSched("jobs");
        var shop = builder.AddExecutable("shop", "shop", ".").WithReference(jobs).Resource;

        var variables = (await ResolveAsync(builder, shop)).EnvironmentVariables.ToDictionary();

        Assert.Equal("{jobs-endpoints.value}", variables["Sched__Endpoints"]);
        Assert.Contains(ManifestPublishingCallbackAnnotation.Ignore, jobs.Resource.Annotations);
    }

    private static IDistributedApplicationBuilder NewBuilder(params string[] args) =>
        DistributedApplication.CreateBuilder(
            new DistributedApplicationOptions { Args = args, DisableDashboard = true });

    // Assigns the ports, as the orchestrator does at startup.
    private static SchedResource Allocate(IResourceBuilder<SchedResource> node)
    {
        var endpoint = Assert.Single(node.Resource.Annotations.OfType<EndpointAnnotation>());
        endpoint.AllocatedEndpoint = new AllocatedEndpoint(endpoint, "localhost", 7100, targetPortExpression: "7200");
        return node.Resource;
    }

    private static async Task<IExecutionConfigurationResult> ResolveAsync(
        IDistributedApplicationBuilder builder, IResource resource)
    {
        await using var application = builder.Build();
        var result = await ExecutionConfigurationBuilder.Create(resource)
            .WithArgumentsConfig()
            .WithEnvironmentVariablesConfig()
            .BuildAsync(builder.ExecutionContext, NullLogger.Instance, TestContext.Current.CancellationToken);
        Assert.Null(result.Exception);
        return result;
    }
}
