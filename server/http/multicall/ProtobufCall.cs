using Google.Protobuf;
using Grpc.Core;
using Sched.V1;

namespace Sched.Server.Http;

/// <summary>One call of a multicall that came over gRPC.</summary>
/// <exception cref="RpcException">There is no such public RPC.</exception>
internal sealed class ProtobufCall(string rpcPath) : ICallCodec
{
    private readonly RpcOptions _rpc = RpcOptions.Find(rpcPath) ?? throw ApiErrors.NotSupported(rpcPath).ToException();

    public string RpcPath => rpcPath;

    public IMessage ParseRequest(ReadOnlyMemory<byte> body, HttpRequest http) =>
        _rpc.Method.InputType.Parser.ParseFrom(body.Span);

    public MulticallResult ToResult(IMessage response) => new() { Response = response.ToByteString() };

    public ItemError? ToError(Exception failure) => failure switch
    {
        InvalidProtocolBufferException => GrpcErrors.MapParseError(failure.Message).ToItemError(),
        RpcException rpc => HttpResponseWriter.ToItemError(rpc),
        _ => null,
    };
}
