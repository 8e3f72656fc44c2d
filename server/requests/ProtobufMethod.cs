using Google.Protobuf;
using Grpc.Core;

namespace Sched.Server.Requests;

/// <summary>Describes a method of any service, so that the same code can forward all of them.</summary>
internal static class ProtobufMethod<TRequest, TResponse>
    where TRequest : class
    where TResponse : class
{
    private static readonly Marshaller<TRequest> RequestMarshaller = CreateMarshaller<TRequest>();
    private static readonly Marshaller<TResponse> ResponseMarshaller = CreateMarshaller<TResponse>();

    /// <param name="fullName">The RPC path: <c>/package.Service/Method</c>.</param>
    /// <param name="type">Whether the RPC streams.</param>
    public static Method<TRequest, TResponse> Create(string fullName, MethodType type = MethodType.Unary)
    {
        var nameStart = fullName.LastIndexOf('/');
        return new Method<TRequest, TResponse>(
            type, fullName[1..nameStart], fullName[(nameStart + 1)..], RequestMarshaller, ResponseMarshaller);
    }

    private static Marshaller<T> CreateMarshaller<T>() => Marshallers.Create(
        static message => ((IMessage)message!).ToByteArray(),
        static bytes =>
        {
            var message = (IMessage)Activator.CreateInstance<T>()!;
            message.MergeFrom(bytes);
            return (T)message;
        });
}
