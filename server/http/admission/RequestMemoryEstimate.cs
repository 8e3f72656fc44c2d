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
    /// <summary>The most that one byte of a request can need.</summary>
    public const int MaxBytesPerByte = BytesPerObject / 2;

    /// <summary>A string or a list item, without its contents.</summary>
    public const int BytesPerValue = 32;

    // An unknown field, or about the largest message of a request without its contents.
    private const int BytesPerObject = 512;

    // A list item, in an array that grows by doubling.
    private const int BytesPerPackedItem = 2 * sizeof(long);

    // An empty list or map, and each of a map's entries.
    private const int BytesPerList = 48;
    private const int BytesPerMap = 160;

    // The protobuf parser's nesting limit. Recursing deeper here could overflow the stack.
    private const int MaxParserDepth = 100;

    // A call with a few fields.
    private const int MaxUnparsedBytes = 8 * BytesPerObject;

    private const int MaxVarintBytes = 10;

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

    /// <summary>Returns the bytes that parsing a request allocates, apart from copies of its strings.</summary>
    /// <param name="method">The path of the RPC. The estimate is 0 if there is no such RPC.</param>
    /// <param name="request">The JSON body, or the gRPC message without its header.</param>
    /// <param name="isJson">Whether the request is JSON.</param>
    public static long EstimateBytes(string method, in ReadOnlySequence<byte> request, bool isJson)
    {
        if (!InputsByMethod.TryGetValue(method, out var input))
        {
            return 0;
        }

        if (isJson)
        {
            return JsonMemoryEstimate.EstimateBytes(request, input.Json);
        }

        // The parser tolerates encodings that no client produces, such as a length whose high bits it ignores. Such a
        // message counts as the worst case, so the estimate need not read it exactly as the parser does.
        var reader = new SequenceReader<byte>(request);
        var bytes = 0L;
        return TryAddMessage(ref reader, request.Length, input.Shape, depth: 0, ref bytes)
            ? bytes
            : request.Length * MaxBytesPerByte;
    }

    /// <summary>
    /// Like <see cref="EstimateBytes"/>, but does not parse JSON whose worst case is small beside the request itself.
    /// </summary>
    public static long EstimateBytesQuickly(string method, in ReadOnlySequence<byte> request, bool isJson) =>
        isJson && CountMaxJsonValues(request) * BytesPerObject is var worst
        && worst <= Math.Max(request.Length, MaxUnparsedBytes)
            ? worst
            : EstimateBytes(method, request, isJson);

    /// <summary>The size of an empty message of a request, or of a map's entry.</summary>
    public static int GetEmptyBytes(MessageDescriptor type) => ShapesByMessageType[type].EmptyBytes;

    // Every value but the first follows one of these characters.
    private static long CountMaxJsonValues(in ReadOnlySequence<byte> json)
    {
        var count = 1L;
        foreach (var segment in json)
        {
            count += segment.Span.CountAny(",[{"u8);
        }

        return count;
    }

    private static MessageDescriptor GetJsonBodyType(MethodDescriptor method) =>
        HttpRoute.AllRoutes.FirstOrDefault(route => route.RpcMethod == method)
            is { BodyField: not ("" or "*") and var body }
            ? method.InputType.FindFieldByName(body).MessageType
            : method.InputType;

    // Returns false unless the message is well-formed and ends exactly at the given position. Unknown fields are
    // rejected only after they are parsed, so each of them counts as an object. So does a field of the wrong wire type.
    private static bool TryAddMessage(ref SequenceReader<byte> reader, long end, Shape shape, int depth, ref long bytes)
    {
        bytes += shape.EmptyBytes;
        while (reader.Consumed < end)
        {
            if (!TryReadFieldHead(ref reader, out var tag, out var length) || length > end - reader.Consumed)
            {
                return false;
            }

            var (number, type) = (WireFormat.GetTagFieldNumber(tag), WireFormat.GetTagWireType(tag));
            var field = number < shape.Fields.Length ? shape.Fields[number] : null;
            if (field is { Message: { } inner } && type == field.Type && depth < MaxParserDepth)
            {
                if (!TryAddMessage(ref reader, reader.Consumed + length, inner, depth + 1, ref bytes))
                {
                    return false;
                }

                continue;
            }

            bytes += field switch
            {
                not null when type == field.Type => BytesPerValue,
                { IsRepeated: true } when type == WireFormat.WireType.LengthDelimited =>
                    BytesPerValue + (BytesPerPackedItem * length),
                _ => BytesPerObject,
            };
            reader.Advance(length);
        }

        return true;
    }

    // Reads a field up to its contents, which have the given length. No message has groups.
    private static bool TryReadFieldHead(ref SequenceReader<byte> reader, out uint tag, out long length)
    {
        var isRead = TryReadVarint(ref reader, out var head) && head <= uint.MaxValue;
        (tag, length) = ((uint)head, 0);
        switch (WireFormat.GetTagWireType(tag))
        {
            case WireFormat.WireType.Varint:
                return isRead && TryReadVarint(ref reader, out _);
            case WireFormat.WireType.LengthDelimited when TryReadVarint(ref reader, out var stated):
                length = (long)stated;
                return isRead && stated <= int.MaxValue;
            case WireFormat.WireType.Fixed64:
                length = sizeof(long);
                return isRead;
            case WireFormat.WireType.Fixed32:
                length = sizeof(int);
                return isRead;
            default:
                return false;
        }
    }

    private static bool TryReadVarint(ref SequenceReader<byte> reader, out ulong number)
    {
        number = 0;
        for (var i = 0; i < MaxVarintBytes && reader.TryRead(out var part); i++)
        {
            number |= (ulong)(part & 0x7F) << (7 * i);
            if (part < 0x80)
            {
                return true;
            }
        }

        return false;
    }

    private static Shape GetShape(MessageDescriptor type)
    {
        if (!ShapesByMessageType.TryGetValue(type, out var shape))
        {
            var fields = type.Fields.InFieldNumberOrder();
            var emptyBytes = type.IsMapEntry ? BytesPerMap : BytesPerValue + fields.Sum(
                static field => field.IsMap ? BytesPerMap : field.IsRepeated ? BytesPerList : sizeof(long));
            ShapesByMessageType[type] =
                shape = new Shape(emptyBytes, new Field[fields.Count == 0 ? 0 : fields[^1].FieldNumber + 1]);
            foreach (var field in fields)
            {
                shape.Fields[field.FieldNumber] = new Field(
                    GetWireType(field.FieldType), field.IsRepeated,
                    field.FieldType == FieldType.Message ? GetShape(field.MessageType) : null);
            }
        }

        return shape;
    }

    private static WireFormat.WireType GetWireType(FieldType type) => type switch
    {
        FieldType.Message or FieldType.String or FieldType.Bytes => WireFormat.WireType.LengthDelimited,
        FieldType.Double or FieldType.Fixed64 or FieldType.SFixed64 => WireFormat.WireType.Fixed64,
        FieldType.Float or FieldType.Fixed32 or FieldType.SFixed32 => WireFormat.WireType.Fixed32,
        _ => WireFormat.WireType.Varint,
    };

    /// <summary>The size of an empty message of a type, and the type's fields by number.</summary>
    private sealed record Shape(int EmptyBytes, Field?[] Fields);

    /// <summary>A field, with the wire type of a single value.</summary>
    private sealed record Field(WireFormat.WireType Type, bool IsRepeated, Shape? Message);
}
