using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Sched.Tests.Integration.Server;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <summary>Invokes any API method with an empty request.</summary>
internal static class AnyCall
{
    /// <summary>The error reasons that mean access was denied.</summary>
    public static string[] Rejections { get; } =
        ["PERMISSION_DENIED", "NAMESPACE_NOT_FOUND", "TOKEN_REQUIRED", "TOKEN_INVALID"];

    /// <summary>Sends an empty request. Returns the error reason, or an empty string on success.</summary>
    public static async Task<string> ReasonAsync(
        CallInvoker invoker, MethodDescriptor method, string space, string? secret)
    {
        var headers = new Metadata();
        if (secret is not null)
        {
            headers.Add("authorization", $"Bearer {secret}");
        }

        using var limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(TimeSpan.FromSeconds(30));
        try
        {
            await CallAsync(invoker, method, RequestOf(method, space), new CallOptions(
                headers, cancellationToken: limit.Token));
            return "";
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Cancelled && !limit.IsCancellationRequested)
        {
            // The stream closed before its status arrived, so retry.
            return await ReasonAsync(invoker, method, space, secret);
        }
        catch (RpcException e)
        {
            return e.Trailers.Count > 0 ? Rejection.Of(e).Reason.ToString() : $"{e.StatusCode}";
        }
    }

    private static async Task CallAsync(
        CallInvoker invoker, MethodDescriptor method, byte[] request, CallOptions options)
    {
        var type = (method.IsClientStreaming, method.IsServerStreaming) switch
        {
            (true, _) => MethodType.DuplexStreaming,
            (_, true) => MethodType.ServerStreaming,
            _ => MethodType.Unary,
        };
        var bytes = Marshallers.Create(static (byte[] sent) => sent, static read => read);
        var call = new Method<byte[], byte[]>(type, method.Service.FullName, method.Name, bytes, bytes);
        switch (type)
        {
            case MethodType.Unary:
                await invoker.AsyncUnaryCall(call, null, options, request);
                break;
            case MethodType.ServerStreaming:
                using (var stream = invoker.AsyncServerStreamingCall(call, null, options, request))
                {
                    await stream.ResponseStream.MoveNext(options.CancellationToken);
                }

                break;
            default:
                using (var stream = invoker.AsyncDuplexStreamingCall(call, null, options))
                {
                    await stream.RequestStream.WriteAsync(request);
                    await stream.ResponseStream.MoveNext(options.CancellationToken);
                }

                break;
        }
    }

    // Builds a nearly empty request. If it is authorized, it either fails validation or has no effect, except that
    // RewriteStores has no field that could be invalid.
    private static byte[] RequestOf(MethodDescriptor method, string space)
    {
        if (method.IsClientStreaming)
        {
            return new WorkerMessage { Hello = new Hello { Namespace = space, Queues = { "q" } } }.ToByteArray();
        }

        var request = (IMessage)Activator.CreateInstance(method.InputType.ClrType)!;
        request.Descriptor.FindFieldByName("namespace")?.Accessor.SetValue(request, space);
        switch (request)
        {
            case TransferLeadershipRequest transfer:
                transfer.Name = "nobody";
                break;
            case PauseClusterRequest pause:
                // An empty request is valid, and no job would be leased in the tests that follow.
                pause.Note = new string('x', 300);
                break;
            case ListScheduleChangesRequest list:
                // Without a name, the RPC lists changes to all schedules, which an application token may not do.
                list.Name = "unknown";
                break;
        }

        return request.ToByteArray();
    }
}
