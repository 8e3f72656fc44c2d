using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using Grpc.AspNetCore.Server;
using Grpc.Reflection;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Sched.Raft;
using Sched.Server.Alerts;
using Sched.Server.Auth;
using Sched.Server.Cluster;
using Sched.Server.Http;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.Server.Queues;
using Sched.Server.Schedules;
using Sched.Server.Settings;
using Sched.Server.Tls;
using Sched.Server.Workers;
using Sched.Wire.Api;

namespace Sched.Server;

/// <summary>Sets up a node's services and its client and peer listeners.</summary>
internal static class NodeWebHost
{
    // What a connection buffers before its requests are parsed and charged. Thousands of connections can fill it.
    private const int SocketReadBufferBytes = 64 * 1024;

    private static readonly TimeSpan KeepAlivePingDelay = TimeSpan.FromSeconds(10);

    // Well-behaved clients send request headers within milliseconds.
    private static readonly TimeSpan RequestHeadersTimeout = TimeSpan.FromSeconds(10);

    /// <param name="configureServer">
    /// Configures the server: <see cref="ConfigureListeners"/>, or an in-memory server.
    /// </param>
    /// <param name="components">The objects that the services' constructors require. The caller disposes them.</param>
    public static WebApplication BuildApplication(
        LocalNode node, NodeStatus status, IClusterLog raft, Action<IWebHostBuilder> configureServer,
        object[] components)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        configureServer(builder.WebHost);
        builder.Services.AddSingleton(node.Loggers).AddSingleton(node.Time).AddSingleton(raft);
        foreach (var component in components.Concat([node, node.Settings, status, status.Alerts]))
        {
            builder.Services.AddSingleton(component.GetType(), component);
        }

        builder.Services.AddSingleton<JobEndpoint>();
        builder.Services.AddSingleton<ScheduleEndpoint>();
        builder.Services.AddSingleton<QueueEndpoint>();
        builder.Services.AddSingleton<AlertEndpoint>();
        builder.Services.AddSingleton<ClusterEndpoint>();
        builder.Services.AddSingleton<AccessEndpoint>();
        builder.Services.AddSingleton<MulticallEndpoint>();
        AddGrpcHealthAndReflection(builder.Services);
        builder.Services.AddSingleton<TokenLookup>();
        builder.Services.AddSingleton(new AuthFailureTracker(
            node.Time, node.Loggers.CreateLogger<AuthFailureTracker>()));
        builder.Services.AddSingleton<StreamTokenMonitor>();
        builder.Services.AddSingleton<Authenticator>();
        builder.Services.AddSingleton<ConnectionRotator>().AddSingleton<RequestRecorder>();
        builder.Services.AddSingleton<ListenerFilter>().AddSingleton<RoleFilter>();
        builder.Services.AddSingleton<RequestMemoryGuard>();
        builder.Services.AddSingleton<ParseLimiter>();
        builder.Services.AddSingleton<PeerAuthenticator>();
        builder.Services.AddSingleton<ForwardedRequestHandler>();
        builder.Services.AddSingleton<PeerEndpoint>();
        builder.Services.AddSingleton<MetricsEndpoint>();
        builder.Services.AddSingleton<InProcessInvoker>();
        builder.Services.AddSingleton<PingHandler>();
        builder.Services.AddSingleton<JsonTranscoder>();
        builder.Services.AddSingleton(new ErrorTranslator(
            status.Alerts.ReportCorruption, status.Alerts.InternalErrorTracker.ReportFailure, node.Time,
            node.Loggers.CreateLogger<ErrorTranslator>()));
        foreach (var interceptor in AdmissionPipeline.InterceptorTypes)
        {
            builder.Services.AddSingleton(interceptor);
            builder.Services.Configure<GrpcServiceOptions>(options => options.Interceptors.Add(interceptor));
        }

        builder.Services.AddRouting();
        builder.Services.AddGrpc(options =>
        {
            options.MaxReceiveMessageSize = FieldValidator.MaxMessageBytes;
            options.MaxSendMessageSize = null;

            // Puts the exception's type into the status message, which GrpcErrors uses to classify the error.
            // GrpcErrors replaces the message, so callers never see it.
            options.EnableDetailedErrors = true;
        });

        // Disable compression: a few kilobytes of compressed data can expand to a gigabyte.
        builder.Services.PostConfigure<GrpcServiceOptions>(static options => options.CompressionProviders = []);
        builder.Services.Configure<HostOptions>(options => options.ShutdownTimeout = Node.StopTimeout);

        var application = builder.Build();
        AdmissionPipeline.AddMiddleware(application, MapGrpcServices, MapHealthChecks);
        return application;
    }

    /// <summary>Listens on the configured ports.</summary>
    /// <param name="plain">The socket from <see cref="PlainListener.Bind"/>.</param>
    [SuppressMessage("Reliability", "CA2000", Justification = "The web server disposes the socket that it is given.")]
    public static void ConfigureListeners(
        IWebHostBuilder web, LocalNode node, Socket? plain, CertificateMonitor? certificate, PeerTls? peerTls)
    {
        var socket = node.Settings.AdminSocketPath is { } path
            ? AdminSocket.Bind(path, node.Loggers.CreateLogger(typeof(AdminSocket).FullName!))
            : null;
        web.UseKestrelCore()
            .UseSockets(sockets => sockets.CreateBoundListenSocket = at =>
                at is UnixDomainSocketEndPoint ? socket!
                : plain is not null && at.Equals(node.Settings.HttpEndPoint) ? plain
                : SocketTransportOptions.CreateDefaultBoundListenSocket(at))
            .UseSockets(static sockets => sockets.MaxReadBufferSize = SocketReadBufferBytes)
            .ConfigureKestrel(kestrel => ConfigureKestrel(
                kestrel, node, certificate, peerTls, hasPlain: plain is not null, hasSocket: socket is not null));
    }

    private static void ConfigureKestrel(
        KestrelServerOptions kestrel, LocalNode node, CertificateMonitor? certificate, PeerTls? peerTls, bool hasPlain,
        bool hasSocket)
    {
        var settings = node.Settings;
        var limiter = new ConnectionLimiter(node.Loggers.CreateLogger<ConnectionLimiter>(), node.Time);
        kestrel.AddServerHeader = false;

        // TLS between peers is set up below the HTTP layer, so allow their requests to use the "http" scheme on a TLS
        // connection.
        kestrel.AllowAlternateSchemes = true;
        kestrel.Limits.RequestHeadersTimeout = RequestHeadersTimeout;
        kestrel.Limits.MaxRequestBodySize = null;
        kestrel.Limits.MinRequestBodyDataRate = null;
        kestrel.Limits.MinResponseDataRate = null;
        kestrel.Limits.Http2.KeepAlivePingDelay = KeepAlivePingDelay;
        kestrel.Limits.Http2.KeepAlivePingTimeout = KeepAlivePingDelay;
        kestrel.Limits.Http2.MaxStreamsPerConnection = 1_000;
        kestrel.Limits.Http2.InitialConnectionWindowSize = 4 << 20;
        kestrel.Limits.Http2.InitialStreamWindowSize = RequestMemoryGuard.StreamWindowBytes;
        kestrel.Listen(settings.ApiEndPoint, options =>
        {
            limiter.ApplyToListener(options);
            if (certificate is null)
            {
                CleartextProtocolSelector.ConfigureListener(options, RequestHeadersTimeout);
            }
            else
            {
                options.Protocols = HttpProtocols.Http1AndHttp2;
                options.UseHttps(certificate.CreateHandshakeOptions(settings.RequestsClientCertificates));
            }

            ConnectionWriter.ConfigureListener(options, node.Time);
        });
        if (hasPlain)
        {
            kestrel.Listen(settings.HttpEndPoint, options =>
            {
                limiter.ApplyToListener(options);
                PlainListener.ConfigureListener(options);
                ConnectionWriter.ConfigureListener(options, node.Time);
            });
        }

        if (hasSocket)
        {
            kestrel.ListenUnixSocket(settings.AdminSocketPath!, options =>
            {
                AdminSocket.ConfigureListener(options);
                ConnectionWriter.ConfigureListener(options, node.Time);
            });
        }

        kestrel.Listen(settings.PeerEndPoint, options =>
        {
            options.Protocols = HttpProtocols.Http2;
            PeerAuthenticator.ConfigureListener(options, peerTls);
        });
    }

    private static void MapGrpcServices(IEndpointRouteBuilder routes)
    {
        routes.MapGrpcService<JobEndpoint>();
        routes.MapGrpcService<ScheduleEndpoint>();
        routes.MapGrpcService<WorkerEndpoint>();
        routes.MapGrpcService<QueueEndpoint>();
        routes.MapGrpcService<AlertEndpoint>();
        routes.MapGrpcService<ClusterEndpoint>();
        routes.MapGrpcService<AccessEndpoint>();
        routes.MapGrpcService<MulticallEndpoint>();
        routes.MapGrpcService<PeerEndpoint>();
        routes.MapGrpcService<HealthEndpoint>();
        routes.MapGrpcService<ReflectionV1ServiceImpl>();
        routes.MapGrpcService<ReflectionServiceImpl>();
    }

    // Adds gRPC health and reflection. Reflection omits the peer service, and has two versions because many clients
    // support only v1alpha.
    private static void AddGrpcHealthAndReflection(IServiceCollection services)
    {
        Google.Protobuf.Reflection.ServiceDescriptor[] descriptors =
        [
            .. V1.PublicCalls.All.Select(static method => method.Service).Distinct(),
            Grpc.Health.V1.Health.Descriptor,
        ];
        services.AddSingleton<HealthEndpoint>();
        services.AddSingleton(_ => new ReflectionV1ServiceImpl(descriptors));
        services.AddSingleton(_ => new ReflectionServiceImpl(descriptors));
    }

    // Maps the health checks: live (the process responds), ready (this node has caught up with a leader) and leader
    // (this node is the leader).
    private static void MapHealthChecks(IEndpointRouteBuilder routes)
    {
        var node = routes.ServiceProvider.GetRequiredService<Replica>();
        var readiness = routes.ServiceProvider.GetRequiredService<ReadinessCheck>();
        var peers = routes.ServiceProvider.GetRequiredService<PeerTable>();
        routes.Map("/health/live", static context => WriteHealthAsync(context, failureReason: null));
        routes.Map("/health/ready", context => WriteHealthAsync(context, readiness.GetNotReadyReason()));
        routes.Map("/health/leader", context =>
        {
            context.Response.Headers[NodeHeaders.ClusterId] = peers.GetClusterId()?.ToString();
            return WriteHealthAsync(context, node.IsLeading ? null : "this node is not the leader");
        });
        routes.Map(NodeTrust.Path, context => SendCaCertificateAsync(context, node.Settings));
    }

    private static async Task SendCaCertificateAsync(HttpContext context, NodeSettings settings)
    {
        if (!settings.IssuesOwnCertificate)
        {
            context.Response.StatusCode = (int)HttpStatusCode.NotFound;
            await HttpResponseWriter.SendAsync(
                context, "This node's certificate is not self-issued. Get the CA from its issuer.");
            return;
        }

        context.Response.ContentType = "application/x-pem-file";
        await context.Response.SendFileAsync(SelfIssuedCertificate.GetCaCertificatePath(settings.DataDirectory));
    }

    private static Task WriteHealthAsync(HttpContext context, string? failureReason)
    {
        context.Response.StatusCode =
            (int)(failureReason is null ? HttpStatusCode.OK : HttpStatusCode.ServiceUnavailable);
        context.Response.ContentType = "text/plain; version=0.0.4";
        return HttpResponseWriter.SendAsync(context, failureReason is null ? "yes" : $"no: {failureReason}");
    }
}
