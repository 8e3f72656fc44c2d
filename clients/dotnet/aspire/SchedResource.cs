namespace Aspire.Hosting.ApplicationModel;

/// <summary>A Sched development node in an Aspire application.</summary>
public sealed class SchedResource : ExecutableResource
{
    internal const string EndpointName = "http";

    internal SchedResource(string name, string dotnet, string workingDirectory)
        : base(name, dotnet, workingDirectory)
    {
        PrimaryEndpoint = new EndpointReference(this, EndpointName);
        Endpoints = ReferenceExpression.Create($"{PrimaryEndpoint.Property(EndpointProperty.Url)}");
    }

    /// <summary>The endpoint that serves the gRPC API, the HTTP API and the dashboard.</summary>
    public EndpointReference PrimaryEndpoint { get; }

    /// <summary>The URLs that applications connect to, separated by commas.</summary>
    internal ReferenceExpression Endpoints { get; set; }

    /// <summary>The node's data directory; null for a temporary directory.</summary>
    internal string? DataDirectory { get; set; }
}
