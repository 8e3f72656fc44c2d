using System.Buffers;
using System.Collections.Frozen;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Sched.V1;

namespace Sched.Server.Http;

/// <summary>
/// Estimates how much memory a deserialized request needs. Its wire size is not enough to tell, because two bytes can
/// deserialize into a 512-byte object.
/// </summary>
internal static class RequestMemoryEstimate
{
    /// <summary>A request of up to this length cannot exceed its allowance, so it needs no estimate.</summary>
    public const int SkipEstimateUpToBytes = 2 * RequestAllowanceBytes / BytesPerObject;

    public const int BytesPerObject = 512;

    /// <summary>A string or a list item, without its contents.</summary>
    public const int BytesPerValue = 32;

    // The protobuf parser's nesting limit. Recursing deeper here could overflow the stack.
    private const int MaxParserDepth = 100;

    // The allowance of each request, which does not count against the client's memory quota. It is small because a poll
    // or a wait keeps its request for a long time.
    private const int RequestAllowanceBytes = 256 * BytesPerObject;

    // The allowance of bulk submissions and acks. It is enough for 1,000 jobs with a few headers and labels each.
    private const int BulkAllowanceBytes = 20_000 * BytesPerObject;

    private static readonly Dictionary<MessageDescriptor, Shape> ShapesByMessageType = [];

    private static readonly FrozenDictionary<string, (MessageDescriptor Type, Shape Shape, MessageDescriptor Json)>
        InputsByMethod = PublicCalls.All.Concat(HealthAndReflectionMethods).ToFrozenDictionary(
            static method => $"/{method.Service.FullName}/{method.Name}",
            static method => (method.InputType, GetShape(method.InputType), GetJsonBodyType(method)));

    private static IEnumerable<MethodDescriptor> HealthAndReflectionMethods =>
    [
        .. Grpc.Health.V1.Health.Descriptor.Methods, .. Grpc.Reflection.V1.ServerReflection.Descriptor.Methods,
        .. Grpc.Reflection.V1Alpha.ServerReflection.Descriptor.Methods,
    ];

    /// <summary>Returns the bytes that parsing a request allocates beyond its allowance.</summary>
    /// <param name="method">The path of the RPC. The estimate is 0 if there is no such RPC.</param>
    /// <param name="request">The JSON body, or the gRPC message including its header.</param>
    /// <param name="isJson">Whether the request is JSON.</param>
    public static long EstimateBytesOverAllowance(string method, in ReadOnlySequence<byte> request, bool isJson)
    {
        if (!InputsByMethod.TryGetValue(method, out var input))
        {
            return 0;
        }

        var reader = new SequenceReader<byte>(request.Slice(Math.Min(request.Length, MessageReader.GrpcHeaderBytes)));
        var bytes = isJson
            ? JsonMemoryEstimate.EstimateBytes(request, input.Json)
            : EstimateMessageBytes(ref reader, reader.Length, input.Shape, depth: 0);
        var isBulk = input.Type == SubmitJobsRequest.Descriptor || input.Type == RunChildrenRequest.Descriptor
            || input.Type == WorkerMessage.Descriptor;
        return Math.Max(0, bytes - (isBulk ? BulkAllowanceBytes : RequestAllowanceBytes));
    }

    private static MessageDescriptor GetJsonBodyType(MethodDescriptor method) =>
        HttpRoute.AllRoutes.FirstOrDefault(route => route.RpcMethod == method)
            is { BodyField: not ("" or "*") and var body }
            ? method.InputType.FindFieldByName(body).MessageType
            : method.InputType;

    // Unknown fields are rejected only after they are parsed, so each of them counts as an object.
    private static long EstimateMessageBytes(ref SequenceReader<byte> reader, long end, Shape shape, int depth)
    {
        long bytes = BytesPerObject;
        while (reader.Consumed < end)
        {
            var tag = ReadVarint(ref reader);
            if ((WireFormat.WireType)(tag & 7) == WireFormat.WireType.StartGroup)
            {
                // No message has groups, so the parser may take all that follows for unknown fields.
                bytes += reader.Remaining / 2 * BytesPerObject;
                reader.AdvanceToEnd();
                break;
            }

            var field = tag >> 3 < (ulong)shape.Fields.Length ? shape.Fields[tag >> 3] : default;
            var length = (tag & 7) switch
            {
                0 => 0 * ReadVarint(ref reader),
                1 => 8UL,
                2 => ReadVarint(ref reader),
                5 => 4UL,
                _ => 0UL,
            };
            var next = reader.Consumed + (long)Math.Min(length, (ulong)reader.Remaining);
            bytes += field switch
            {
                { IsKnown: false } => BytesPerObject,
                { Message: { } inner } when depth < MaxParserDepth =>
                    EstimateMessageBytes(ref reader, next, inner, depth + 1),
                { IsPacked: true } => BytesPerValue + (sizeof(long) * (next - reader.Consumed)),
                _ => BytesPerValue,
            };
            reader.Advance(Math.Max(0, next - reader.Consumed));
        }

        return bytes;
    }

    private static ulong ReadVarint(ref SequenceReader<byte> reader)
    {
        var number = 0UL;
        for (var shift = 0; reader.TryRead(out var part); shift += 7)
        {
            number |= (ulong)(part & 0x7F) << shift;
            if (part < 0x80)
            {
                break;
            }
        }

        return number;
    }

    private static Shape GetShape(MessageDescriptor type)
    {
        if (!ShapesByMessageType.TryGetValue(type, out var shape))
        {
            var fields = type.Fields.InFieldNumberOrder();
            ShapesByMessageType[type] =
                shape = new Shape(new Field[fields.Count == 0 ? 0 : fields[^1].FieldNumber + 1]);
            foreach (var field in fields)
            {
                shape.Fields[field.FieldNumber] = new Field(
                    IsKnown: true,
                    IsPacked: field is { IsRepeated: true, FieldType: not (FieldType.String or FieldType.Bytes) },
                    field.FieldType == FieldType.Message ? GetShape(field.MessageType) : null);
            }
        }

        return shape;
    }

    /// <summary>A message type's fields, indexed by field number.</summary>
    private sealed record Shape(Field[] Fields);

    private readonly record struct Field(bool IsKnown, bool IsPacked, Shape? Message);
}
