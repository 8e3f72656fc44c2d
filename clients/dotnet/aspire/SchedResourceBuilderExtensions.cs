using System.Runtime.InteropServices;
using Aspire.Hosting.ApplicationModel;

namespace Aspire.Hosting;

/// <summary>Adds Sched to an Aspire AppHost.</summary>
public static class SchedResourceBuilderExtensions
{
    /// <summary>
    /// Adds a development node with a health check and a link to its dashboard. Its jobs are deleted when it stops,
    /// unless you call <see cref="WithDataDirectory"/>. The node is not published: a published application gets the
    /// URLs of your cluster from the parameter <c>NAME-endpoints</c>.
    /// </summary>
    /// <param name="builder">The AppHost's builder.</param>
    /// <param name="name">The name of the resource.</param>
    /// <param name="port">The port on which applications reach the node. Default: null, a free port.</param>
    /// <exception cref="InvalidOperationException">The AppHost was not built with this package's targets.</exception>
    public static IResourceBuilder<SchedResource> AddSched(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int? port = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        var node = new SchedResource(name, FindDotnet(), builder.AppHostDirectory);
        var resource = builder.AddResource(node).ExcludeFromManifest();
        if (builder.ExecutionContext.IsPublishMode)
        {
            node.Endpoints = ReferenceExpression.Create($"{builder.AddParameter($"{name}-endpoints").Resource}");
            return resource;
        }

        var api = ReferenceExpression.Create($"127.0.0.1:{node.PrimaryEndpoint.Property(EndpointProperty.TargetPort)}");
        return resource
            .WithHttpEndpoint(port, name: SchedResource.EndpointName)
            .WithArgs(FindSchedd(), "--dev", "--api", api)
            .WithArgs(context =>
            {
                if (node.DataDirectory is { } directory)
                {
                    context.Args.Add("--data-dir");
                    context.Args.Add(directory);
                }
            })
            .WithHttpHealthCheck("/health/ready", endpointName: SchedResource.EndpointName)
            .WithUrlForEndpoint(SchedResource.EndpointName, static url => url.DisplayText = "Dashboard");
    }

    /// <summary>Keeps the node's jobs and schedules across restarts.</summary>
    /// <param name="builder">The node.</param>
    /// <param name="path">The data directory. A relative path starts at the AppHost's project directory.</param>
    public static IResourceBuilder<SchedResource> WithDataDirectory(
        this IResourceBuilder<SchedResource> builder, string path)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        builder.Resource.DataDirectory = Path.GetFullPath(path, builder.ApplicationBuilder.AppHostDirectory);
        return builder;
    }

    /// <summary>
    /// Connects a resource to the node. Sets <c>Sched__Endpoints</c> for <c>AddSched()</c> in .NET, and
    /// <c>SCHED_ENDPOINTS</c> for <c>schedctl</c> and the other clients.
    /// </summary>
    /// <typeparam name="T">The type of the application's resource.</typeparam>
    /// <param name="builder">The application.</param>
    /// <param name="source">The node.</param>
    public static IResourceBuilder<T> WithReference<T>(
        this IResourceBuilder<T> builder, IResourceBuilder<SchedResource> source)
        where T : IResourceWithEnvironment
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(source);
        return builder
            .WithEnvironment("Sched__Endpoints", source.Resource.Endpoints)
            .WithEnvironment("SCHED_ENDPOINTS", source.Resource.Endpoints);
    }

    // The build targets of Sched.Hosting write this file.
    private static string FindSchedd()
    {
        var file = Path.Combine(AppContext.BaseDirectory, "schedd.path");
        return File.Exists(file)
            ? File.ReadAllText(file).Trim()
            : throw new InvalidOperationException(
                $"Cannot find schedd: '{file}' is missing. Reference Sched.Aspire from the AppHost project without "
                + "ExcludeAssets, and run the AppHost from its build output.");
    }

    // Finds the dotnet executable three levels above the runtime directory, or else leaves it to the PATH.
    private static string FindDotnet()
    {
        var name = OperatingSystem.IsWindows() ? "dotnet.exe" : "dotnet";
        var dotnet = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "..", name));
        return File.Exists(dotnet) ? dotnet : name;
    }
}
