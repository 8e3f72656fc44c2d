namespace Sched.Server.Http;

/// <summary>
/// The order of all steps that admit a request. The first step classifies the request. That result selects both the
/// checks and the handler, so a request cannot pass the checks for one kind and then reach the handler for another.
/// </summary>
internal static class AdmissionPipeline
{
    /// <summary>
    /// The steps for each RPC, outermost first. The gRPC library runs them after the middleware.
    /// <see cref="InProcessInvoker"/> runs them for the HTTP API, the dashboard and the node's own calls.
    /// </summary>
    public static readonly IReadOnlyList<Type> InterceptorTypes =
    [
        typeof(SubmissionCounter), typeof(ErrorInterceptor), typeof(AccessInterceptor), typeof(TracingInterceptor),
        typeof(UnknownFieldInterceptor), typeof(WaitInterceptor), typeof(WorkerInterceptor),
        typeof(ForwardingInterceptor), typeof(SeatInterceptor),
    ];

    /// <summary>Adds the middleware, and then one branch for each handler.</summary>
    public static void AddMiddleware(
        IApplicationBuilder application, Action<IEndpointRouteBuilder> mapGrpc, Action<IEndpointRouteBuilder> mapHealth)
    {
        var services = application.ApplicationServices;
        application.Use(static (context, next) =>
        {
            context.Features.Set(RequestClassifier.Classify(context));
            return next(context);
        });
        var (memory, time) =
            (services.GetRequiredService<RequestMemoryGuard>(), services.GetRequiredService<TimeProvider>());
        application.Use((context, next) => GuardedResponseWriter.GuardResponseAsync(context, next, memory, time));
        application.Use(services.GetRequiredService<RequestRecorder>().RecordIfApiRequestAsync);
        application.Use(AbortedStreamLimiter.TrackRequestAsync);
        application.Use(ListenerFilter.CheckGrpcMethodAsync);
        application.Use(services.GetRequiredService<SeatInterceptor>().DelayRejectionAsync);
        application.Use(memory.GuardRequestAsync);
        application.Use(services.GetRequiredService<PeerAuthenticator>().AuthorizeRequestAsync);
        application.Use(services.GetRequiredService<ListenerFilter>().FilterRequestAsync);
        application.Use(services.GetRequiredService<ParseLimiter>().LimitAsync);

        // Each branch has its own routes. A request that matches no branch receives status 404.
        var transcoder = services.GetRequiredService<JsonTranscoder>();
        Map(RequestKind.Grpc, branch => branch.Use(services.GetRequiredService<RoleFilter>().CheckCallerRoleAsync)
            .Use(GrpcErrors.AddErrorDetailsAsync).UseRouting().UseEndpoints(mapGrpc));
        Map(RequestKind.HttpApi, branch => branch.Run(transcoder.HandleAsync));
        Map(RequestKind.Ping, branch => branch.Run(transcoder.HandleAsync));
        Map(RequestKind.Health, branch => branch.UseRouting().UseEndpoints(mapHealth));
        Map(RequestKind.Metrics, branch => branch.UseInternalErrorAlert("metrics").UseRouting().UseEndpoints(
            routes => routes.Map(
                "/metrics", context => services.GetRequiredService<MetricsEndpoint>().HandleScrapeAsync(context))));
        Map(RequestKind.Dashboard, branch => DashboardHost.MapDashboard(branch.UseInternalErrorAlert("dashboard")));

        void Map(RequestKind kind, Action<IApplicationBuilder> branch) =>
            application.MapWhen(context => RequestClass.FromContext(context).Kind == kind, branch);
    }
}
