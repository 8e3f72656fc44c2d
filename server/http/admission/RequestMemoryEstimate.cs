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
    public const int FreeRequestBytes = 2 * FreeBytes / BytesPerObject;

    public const int BytesPerObject = 512;

    /// <summary>A string or a list item, without its contents.</summary>
    public const int BytesPerValue = 32;

    // The protobuf parser's nesting limit. Recursing deeper here could overflow the stack.
    private const int ParserDepthMax = 100;

    // The allowance of each request, which does not count against the client's memory quota. It is small because a poll
    // or a wait keeps its request for a long time.
    private const int FreeBytes = 256 * BytesPerObject;

    // The allowance of bulk submissions and acks. It is enough for 1,000 jobs with a few headers and labels each.
    private const int FreeBulkBytes = 20_000 * BytesPerObject;

    private static readonly Dictionary<MessageDescriptor, Shape> Shapes = [];

    private static readonly FrozenDictionary<string, (MessageDescriptor Type, Shape Shape, MessageDescriptor Json)>
        ByMethod = PublicCalls.All.Concat(StandardCalls).ToFrozenDictionary(
            static method => $"/{method.Service.FullName}/{method.Name}",
            static method => (method.InputType, ShapeOf(method.InputType), JsonBodyOf(method)));

    private static IEnumerable<MethodDescriptor> StandardCalls =>
    [
        .. Grpc.Health.V1.Health.Descriptor.Methods, .. Grpc.Reflection.V1.ServerReflection.Descriptor.Methods,
        .. Grpc.Reflection.V1Alpha.ServerReflection.Descriptor.Methods,
    ];

    /// <summary>Returns the bytes that parsing a request allocates beyond its allowance.</summary>
    /// <param name="method">The path of the RPC. The estimate is 0 if there is no such RPC.</param>
    /// <param name="request">The JSON body, or the gRPC message including its header.</param>
    /// <param name="isJson">Whether the request is JSON.</param>
    public static long Of(string method, in ReadOnlySequence<byte> request, bool isJson)
    {
        if (!ByMethod.TryGetValue(method, out var input))
        {
            return 0;
        }

        var reader = new SequenceReader<byte>(request.Slice(Math.Min(request.Length, MessageReader.HeadBytes)));
        var bytes = isJson
            ? JsonMemoryEstimate.Of(request, input.Json)
            : BytesOf(ref reader, reader.Length, input.Shape, depth: 0);
        var isBulk = input.Type == SubmitJobsRequest.Descriptor || input.Type == WorkerMessage.Descriptor;
        return Math.Max(0, bytes - (isBulk ? FreeBulkBytes : FreeBytes));
    }

    /// <summary>Returns the most memory that a parsed request's unknown fields hold: an object per two bytes.</summary>
    public static long OfUnknownFields(IMessage request)
    {
        var known = request.Descriptor.Parser.WithDiscardUnknownFields(true).ParseFrom(request.ToByteArray());
        return (request.CalculateSize() - known.CalculateSize()) / 2L * BytesPerObject;
    }

    private static MessageDescriptor JsonBodyOf(MethodDescriptor method) =>
        HttpRoute.All.FirstOrDefault(route => route.Call == method) is { Body: not ("" or "*") and var body }
            ? method.InputType.FindFieldByName(body).MessageType
            : method.InputType;

    // The parser keeps unknown fields, so each of them counts as an object.
    private static long BytesOf(ref SequenceReader<byte> reader, long end, Shape shape, int depth)
    {
        long bytes = BytesPerObject;
        while (reader.Consumed < end)
        {
            var tag = ReadNumber(ref reader);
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
                0 => 0 * ReadNumber(ref reader),
                1 => 8UL,
                2 => ReadNumber(ref reader),
                5 => 4UL,
                _ => 0UL,
            };
            var next = reader.Consumed + (long)Math.Min(length, (ulong)reader.Remaining);
            bytes += field switch
            {
                { IsKnown: false } => BytesPerObject,
                { Message: { } inner } when depth < ParserDepthMax => BytesOf(ref reader, next, inner, depth + 1),
                { IsPacked: true } => BytesPerValue + (sizeof(long) * (next - reader.Consumed)),
                _ => BytesPerValue,
            };
            reader.Advance(Math.Max(0, next - reader.Consumed));
        }

        return bytes;
    }

    private static ulong ReadNumber(ref SequenceReader<byte> reader)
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

    private static Shape ShapeOf(MessageDescriptor type)
    {
        if (!Shapes.TryGetValue(type, out var shape))
        {
            var fields = type.Fields.InFieldNumberOrder();
            Shapes[type] = shape = new Shape(new Field[fields.Count == 0 ? 0 : fields[^1].FieldNumber + 1]);
            foreach (var field in fields)
            {
                shape.Fields[field.FieldNumber] = new Field(
                    IsKnown: true,
                    IsPacked: field is { IsRepeated: true, FieldType: not (FieldType.String or FieldType.Bytes) },
                    field.FieldType == FieldType.Message ? ShapeOf(field.MessageType) : null);
            }
        }

        return shape;
    }

    /// <summary>A message type's fields, indexed by field number.</summary>
    private sealed record Shape(Field[] Fields);

    private readonly record struct Field(bool IsKnown, bool IsPacked, Shape? Message);
}
