using Google.Protobuf;
using Sched.V1;

namespace Sched.Server.Http;

/// <summary>Decodes one call's request and encodes its result, as JSON or as protobuf.</summary>
internal interface ICallCodec
{
    /// <summary>The path of the RPC: <c>/package.Service/Method</c>.</summary>
    string RpcPath { get; }

    /// <summary>If the request is invalid, throws an exception that <see cref="ToError"/> converts.</summary>
    IMessage ParseRequest(ReadOnlyMemory<byte> body, HttpRequest http);

    MulticallResult ToResult(IMessage response);

    /// <summary>Returns null if the exception is not a rejection of the call.</summary>
    ItemError? ToError(Exception failure);
}
