using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Sched.Sdk;
using Sched.Server.Alerts;
using Sched.Server.Auth;
using Sched.Server.Cluster;
using Sched.Server.Jobs;
using Sched.Server.Queues;
using Sched.Server.Schedules;
using Sched.Server.Workers;
using Sched.V1;

namespace Sched.Server.Http;

/// <summary>
/// Invokes this node's RPCs in-process, for the dashboard and notifications. They go through the same authentication,
/// authorization and forwarding as remote RPCs, without the network or serialization.
/// </summary>
internal sealed class InProcessInvoker : ServiceBinderBase
{
    private static readonly TimeSpan AdminClientTimeout = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, Delegate> _typedUnaryHandlers = new(StringComparer.Ordinal);

    // The same methods, for requests whose type is known only at runtime.
    private readonly Dictionary<string, Func<IMessage, ServerCallContext, Task<IMessage>>> _untypedUnaryHandlers =
        new(StringComparer.Ordinal);

    private readonly Dictionary<string, Func<IMessage, Func<IMessage, Task>, ServerCallContext, Task>>
        _streamingHandlers = new(StringComparer.Ordinal);

    private readonly Interceptor[] _interceptors;

    public InProcessInvoker(IServiceProvider services)
    {
        // Innermost first, because each step wraps the previous one.
        _interceptors =
            [.. AdmissionPipeline.InterceptorTypes.Reverse().Select(services.GetRequiredService).Cast<Interceptor>()];
        JobService.BindService(this, services.GetRequiredService<JobEndpoint>());
        ScheduleService.BindService(this, services.GetRequiredService<ScheduleEndpoint>());
        QueueService.BindService(this, services.GetRequiredService<QueueEndpoint>());
        StreamingWorkerService.BindUnaryMethods(this, services.GetRequiredService<WorkerEndpoint>());
        AlertService.BindService(this, services.GetRequiredService<AlertEndpoint>());
        ClusterService.BindService(this, services.GetRequiredService<ClusterEndpoint>());
        AccessService.BindService(this, services.GetRequiredService<AccessEndpoint>());
        MulticallService.BindService(this, services.GetRequiredService<MulticallEndpoint>());
    }

    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, UnaryServerMethod<TRequest, TResponse>? handler)
    {
        foreach (var interceptor in _interceptors)
        {
            var next = handler!;
            handler = (request, context) => interceptor.UnaryServerHandler(request, context, next);
        }

        _typedUnaryHandlers.Add(method.FullName, handler!);
        _untypedUnaryHandlers.Add(method.FullName, async (request, context) =>
            (IMessage)(object)await handler!((TRequest)request, context));
    }

    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, ServerStreamingServerMethod<TRequest, TResponse>? handler)
    {
        foreach (var interceptor in _interceptors)
        {
            var next = handler!;
            handler = (request, stream, context) =>
                interceptor.ServerStreamingServerHandler(request, stream, context, next);
        }

        _streamingHandlers.Add(method.FullName, (request, write, context) =>
            handler!((TRequest)request, new MessageStream<TResponse>(write), context));
    }

    /// <summary>Invokes an RPC on behalf of a non-gRPC client, or for a multicall.</summary>
    /// <param name="method">The method path: <c>/package.Service/Method</c>.</param>
    /// <param name="request">The request message.</param>
    /// <param name="http">The client's HTTP request, which identifies the caller.</param>
    /// <param name="headers">The call's gRPC headers. Default: those of the HTTP request.</param>
    /// <exception cref="RpcException">The call is rejected.</exception>
    public Task<IMessage> InvokeUnaryAsync(
        string method, IMessage request, HttpContext http, Metadata? headers = null) =>
        _untypedUnaryHandlers[method](
            request, new InProcessCallContext(method, http, headers ?? CallerHeaders.CreateGrpcHeaders(http)));

    /// <summary>Like <see cref="InvokeUnaryAsync"/>, for a server-streaming RPC.</summary>
    public Task InvokeStreamingAsync(string method, IMessage request, HttpContext http, Func<IMessage, Task> write) =>
        _streamingHandlers[method](
            request, write, new InProcessCallContext(method, http, CallerHeaders.CreateGrpcHeaders(http)));

    /// <summary>Returns an invoker whose calls appear to come from the given address.</summary>
    /// <param name="address">The client's address, for the audit log.</param>
    /// <param name="isAdministrator">Whether the node itself makes the calls, and so needs no token.</param>
    public CallInvoker CreateCallInvoker(IPAddress? address, bool isAdministrator = false) =>
        new Invoker(_typedUnaryHandlers, address, isAdministrator);

    /// <summary>Creates a client for the node's own requests.</summary>
    /// <param name="name">The client name, for the audit log.</param>
    /// <param name="address">The user's address, if any.</param>
    public SchedClient CreateAdminClient(string name, IPAddress? address = null) => new(new SchedClientOptions
    {
        Connect = _ => CreateCallInvoker(address, isAdministrator: true),
        Token = "",
        Namespace = "",
        ClientName = name,
        Timeout = AdminClientTimeout,
    });

    private sealed class Invoker(Dictionary<string, Delegate> methods, IPAddress? address, bool isAdministrator)
        : CallInvoker
    {
        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request)
        {
            var http = new DefaultHttpContext { RequestAborted = options.CancellationToken };
            http.Connection.RemoteIpAddress = address;
            http.Request.Headers.Authorization = options.Headers?.GetValue("authorization");
            http.Features.Set(
                new RequestClass(isAdministrator ? ListenerKind.AdminSocket : ListenerKind.Api, RequestKind.Grpc));
            var context = new InProcessCallContext(method.FullName, http, options.Headers ?? []);
            var handler = (UnaryServerMethod<TRequest, TResponse>)methods[method.FullName];

            // Use the thread pool, so that the service does not run on the caller's scheduler.
            var response = Task.Run(() => handler(request, context), options.CancellationToken);
            return new AsyncUnaryCall<TResponse>(
                response, GetResponseHeadersAsync(response, http), static () => Status.DefaultSuccess, static () => [],
                static () => { });
        }

        public override TResponse BlockingUnaryCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
            throw new NotSupportedException();

        public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
            throw new NotSupportedException();

        public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options) => throw new NotSupportedException();

        public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options) => throw new NotSupportedException();

        private static async Task<Metadata> GetResponseHeadersAsync(Task response, HttpContext http)
        {
            await response.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var headers = new Metadata();
            foreach (var (name, value) in http.Response.Headers)
            {
                headers.Add(name, value.ToString());
            }

            return headers;
        }
    }

    private sealed class InProcessCallContext : ServerCallContext
    {
        // The key under which the gRPC library looks up the HttpContext.
        private const string HttpContextKey = "__HttpContext";

        public InProcessCallContext(string method, HttpContext http, Metadata headers)
        {
            (MethodCore, RequestHeadersCore, CancellationTokenCore) = (method, headers, http.RequestAborted);
            UserState[HttpContextKey] = http;
        }

        protected override string MethodCore { get; }

        protected override Metadata RequestHeadersCore { get; }

        protected override CancellationToken CancellationTokenCore { get; }

        protected override string HostCore => "";

        protected override string PeerCore => "";

        protected override DateTime DeadlineCore => DateTime.MaxValue;

        protected override Metadata ResponseTrailersCore { get; } = [];

        protected override Status StatusCore { get; set; }

        protected override WriteOptions? WriteOptionsCore { get; set; }

        protected override AuthContext AuthContextCore => new(null, []);

        protected override ContextPropagationToken CreatePropagationTokenCore(ContextPropagationOptions? options) =>
            throw new NotSupportedException();

        protected override Task WriteResponseHeadersAsyncCore(Metadata responseHeaders) => Task.CompletedTask;
    }
}
