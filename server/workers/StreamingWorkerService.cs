using System.Buffers;
using Google.Protobuf;
using Grpc.Core;
using Sched.V1;
using Sched.Wire.Api;

namespace Sched.Server.Workers;

/// <summary>
/// Replaces the generated base class of the worker service. It encodes responses directly when they are written, which
/// avoids allocating a protobuf object per lease.
/// </summary>
[BindServiceMethod(typeof(StreamingWorkerService), nameof(Bind))]
internal abstract class StreamingWorkerService
{
    public const string WorkRpcPath = "/sched.v1.WorkerService/Work";

    private static readonly Method<WorkerMessage, Action<ProtobufOutput>> WorkRpcMethod = new(
        MethodType.DuplexStreaming,
        WorkerService.Descriptor.FullName,
        nameof(Work),
        Marshallers.Create(
            static (message, context) => context.Complete(message.ToByteArray()),
            static context => WorkerMessage.Parser.ParseFrom(context.PayloadAsReadOnlySequence())),
        Marshallers.Create<Action<ProtobufOutput>>(SerializeResponse, static _ => throw new NotSupportedException()));

    /// <param name="responses">Each item writes one <see cref="ServerMessage"/>.</param>
    public abstract Task Work(
        IAsyncStreamReader<WorkerMessage> requests,
        IServerStreamWriter<Action<ProtobufOutput>> responses,
        ServerCallContext context);

    public abstract Task<PollJobsResponse> PollJobs(PollJobsRequest request, ServerCallContext context);

    public abstract Task<AckLeaseResponse> AckLease(AckLeaseRequest request, ServerCallContext context);

    public abstract Task<AckLeasesResponse> AckLeases(AckLeasesRequest request, ServerCallContext context);

    public abstract Task<SaveStateResponse> SaveState(SaveStateRequest request, ServerCallContext context);

    public abstract Task<SaveStepResponse> SaveStep(SaveStepRequest request, ServerCallContext context);

    public abstract Task<ListStepsResponse> ListSteps(ListStepsRequest request, ServerCallContext context);

    public abstract Task<ListAwaitedResponse> ListAwaited(ListAwaitedRequest request, ServerCallContext context);

    public abstract Task<RunChildrenResponse> RunChildren(RunChildrenRequest request, ServerCallContext context);

    public abstract Task<ListChildOutcomesResponse> ListChildOutcomes(
        ListChildOutcomesRequest request, ServerCallContext context);

    public abstract Task<ReportCaughtInterruptionResponse> ReportCaughtInterruption(
        ReportCaughtInterruptionRequest request, ServerCallContext context);

    public abstract Task<RenewSessionResponse> RenewSession(RenewSessionRequest request, ServerCallContext context);

    public abstract Task<SendOutputResponse> SendOutput(SendOutputRequest request, ServerCallContext context);

    public abstract Task<ListWorkersResponse> ListWorkers(ListWorkersRequest request, ServerCallContext context);

    public abstract Task<DrainWorkerResponse> DrainWorker(DrainWorkerRequest request, ServerCallContext context);

    /// <summary>Called by the gRPC library. With a null service, it only registers the methods.</summary>
    public static void Bind(ServiceBinderBase binder, StreamingWorkerService? service)
    {
        binder.AddMethod(
            WorkRpcMethod,
            service is null
                ? null
                : new DuplexStreamingServerMethod<WorkerMessage, Action<ProtobufOutput>>(service.Work));
        BindUnaryMethods(binder, service);
    }

    /// <summary>Registers the unary methods.</summary>
    public static void BindUnaryMethods(ServiceBinderBase binder, StreamingWorkerService? service)
    {
        AddUnaryMethod<PollJobsRequest, PollJobsResponse>(
            binder, nameof(PollJobs), service is null ? null : service.PollJobs);
        AddUnaryMethod<AckLeaseRequest, AckLeaseResponse>(
            binder, nameof(AckLease), service is null ? null : service.AckLease);
        AddUnaryMethod<AckLeasesRequest, AckLeasesResponse>(
            binder, nameof(AckLeases), service is null ? null : service.AckLeases);
        AddUnaryMethod<SaveStateRequest, SaveStateResponse>(
            binder, nameof(SaveState), service is null ? null : service.SaveState);
        AddUnaryMethod<SaveStepRequest, SaveStepResponse>(
            binder, nameof(SaveStep), service is null ? null : service.SaveStep);
        AddUnaryMethod<ListStepsRequest, ListStepsResponse>(
            binder, nameof(ListSteps), service is null ? null : service.ListSteps);
        AddUnaryMethod<ListAwaitedRequest, ListAwaitedResponse>(
            binder, nameof(ListAwaited), service is null ? null : service.ListAwaited);
        AddUnaryMethod<RunChildrenRequest, RunChildrenResponse>(
            binder, nameof(RunChildren), service is null ? null : service.RunChildren);
        AddUnaryMethod<ListChildOutcomesRequest, ListChildOutcomesResponse>(
            binder, nameof(ListChildOutcomes), service is null ? null : service.ListChildOutcomes);
        AddUnaryMethod<ReportCaughtInterruptionRequest, ReportCaughtInterruptionResponse>(
            binder, nameof(ReportCaughtInterruption), service is null ? null : service.ReportCaughtInterruption);
        AddUnaryMethod<RenewSessionRequest, RenewSessionResponse>(
            binder, nameof(RenewSession), service is null ? null : service.RenewSession);
        AddUnaryMethod<SendOutputRequest, SendOutputResponse>(
            binder, nameof(SendOutput), service is null ? null : service.SendOutput);
        AddUnaryMethod<ListWorkersRequest, ListWorkersResponse>(
            binder, nameof(ListWorkers), service is null ? null : service.ListWorkers);
        AddUnaryMethod<DrainWorkerRequest, DrainWorkerResponse>(
            binder, nameof(DrainWorker), service is null ? null : service.DrainWorker);
    }

    private static void AddUnaryMethod<TRequest, TResponse>(
        ServiceBinderBase binder, string name, UnaryServerMethod<TRequest, TResponse>? method)
        where TRequest : class
        where TResponse : class =>
        binder.AddMethod(
            ProtobufMethod<TRequest, TResponse>.Create($"/{WorkerService.Descriptor.FullName}/{name}"), method);

    private static void SerializeResponse(Action<ProtobufOutput> write, SerializationContext context)
    {
        using var output = new ProtobufOutput();
        write(output);
        context.SetPayloadLength(output.Written.Length);
        context.GetBufferWriter().Write(output.Written);
        context.Complete();
    }
}
